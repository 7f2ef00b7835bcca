// cli/reports.cpp — see reports.hpp.
#include "cli/reports.hpp"

#include <cstdio>

#include "CLI/CLI.hpp"
#include "cli/observe.hpp"
#include "fmt/format.h"

namespace flurm::cli {
namespace {

/// One subcommand, whose options are the parameters of its route.
class ReportCommand {
 public:
  ReportCommand(CLI::App& parent, int& status, const char* name, const char* path, const char* description)
      : command_(parent.add_subcommand(name, description)) {
    command_->add_option("--dir", query_->observe.local_dir, "directory of a local cluster")->type_name("DIR");
    command_->add_flag("--json", query_->observe.json, "print JSON");
    command_->callback([&status, path, query = query_] {
      const Result<void> printed = print_report(query->observe, path, query->parameters, query->takes_times);
      if (!printed) fmt::print(stderr, "flurm: {}\n", printed.error().text);
      status = printed ? 0 : 1;
    });
  }

  CLI::Option* parameter(const char* name, const char* type, const std::string& description) {
    // The command's callback owns the query.
    const auto store = [name, query = query_.get()](const std::string& value) {
      if (value.empty()) throw CLI::ValidationError(std::string("--") + name, "the value is empty");
      query->parameters[name] = value;
    };
    return command_->add_option_function<std::string>(std::string("--") + name, store, description)->type_name(type);
  }

  void period(int usual_days) {
    query_->takes_times = true;
    parameter("days", "N", fmt::format("length of the period (default: {})", usual_days));
    parameter("since", "TIME", "its beginning instead, such as 2026-11-21T22:00 (local time) or 2026-11-21");
    parameter("until", "TIME", "its end (default: now)");
  }

 private:
  struct Query {
    ObserveOptions observe;
    Parameters parameters;
    bool takes_times = false;
  };

  CLI::App* command_;
  std::shared_ptr<Query> query_ = std::make_shared<Query>();
};

}  // namespace

void report_commands(CLI::App& app, int& status) {
  CLI::App& parent = *app.add_subcommand("report", "report on goodput, idle time, efficiency and the health of nodes");
  parent.require_subcommand(1);

  ReportCommand goodput(parent, status, "goodput", "/api/goodput",
                        "show the CPU and GPU hours that were useful, idle or lost, and the worst nodes and jobs");
  goodput.parameter("days", "N", "length of the period (default: 7)")->check(CLI::Range(1, 400));
  goodput.parameter("until", "DATE", "its last day, in UTC, such as 2026-01-31 (default: today)");

  ReportCommand idle(parent, status, "idle", "/api/idle", "show why CPUs and GPUs were idle, by hour");
  idle.period(1);

  ReportCommand efficiency(parent, status, "efficiency", "/api/efficiency",
                           "show what users and accounts requested and used, and the requests that would have done");
  efficiency.period(7);
  efficiency.parameter("user", "NAME|UID", "only the jobs of this user");
  efficiency.parameter("account", "NAME", "only the jobs of this account and its subaccounts");

  const ReportCommand nodes(parent, status, "nodes", "/api/node-health",
                            "list the nodes and GPUs that are suspect, quarantined, avoided or due for a check");
}

}  // namespace flurm::cli
