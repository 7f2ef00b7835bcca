// cli/gpu.cpp — see gpu.hpp.
#include "cli/gpu.hpp"

#include <cstdio>

#include "CLI/CLI.hpp"
#include "base/hostlist.hpp"
#include "cli/control.hpp"
#include "cli/observe.hpp"
#include "fmt/format.h"

namespace flurm::cli {
namespace {

bool check_node_name(const std::string& node) {
  if (!valid_host_name(node)) fmt::print(stderr, "flurm: '{}' is not the name of one node\n", node);
  return valid_host_name(node);
}

int list_gpus(const ObserveOptions& options, const std::string& node) {
  if (!node.empty() && !check_node_name(node)) return 2;
  const Result<void> printed =
      print_report(options, node.empty() ? "/api/gpus" : "/api/nodes/" + node + "/gpus", false);
  if (!printed) fmt::print(stderr, "flurm: {}\n", printed.error().text);
  return printed ? 0 : 1;
}

int change_gpus(const std::string& local_dir, const std::string& action, const std::string& gpus,
                const std::string& reason) {
  const std::size_t colon = gpus.rfind(':');
  if (colon == std::string::npos) {
    fmt::print(stderr, "flurm: '{}' names no GPU; use NODE:NUMBERS, such as n3:2 or n3:0-1\n", gpus);
    return 2;
  }
  const std::string node = gpus.substr(0, colon);
  if (!check_node_name(node)) return 2;
  return order_and_print(local_dir, fmt::format("/api/nodes/{}/{}", node, action),
                         {{"gpus", gpus.substr(colon + 1)}, {"reason", reason}});
}

}  // namespace

void gpu_commands(CLI::App& app, int& status) {
  static ObserveOptions options;
  static std::string subject, reason;
  auto* parent = app.add_subcommand("gpu", "list single GPUs, and take them out of service or return them");
  parent->require_subcommand(1);
  auto* list = parent->add_subcommand("list", "show the status and the jobs of each GPU");
  list->add_option("NODE", subject, "only the GPUs of this node");
  list->add_flag("--json", options.json, "print JSON");
  list->callback([&status] { status = list_gpus(options, subject); });
  auto* drain = parent->add_subcommand("drain", "give GPUs to no new job; running jobs keep them");
  drain->add_option("--reason", reason, "why they are out of service")->required();
  drain->callback([&status] { status = change_gpus(options.local_dir, "drain-gpus", subject, reason); });
  auto* resume = parent->add_subcommand("resume", "return GPUs to service, and clear the evidence against them");
  resume->callback([&status] { status = change_gpus(options.local_dir, "resume-gpus", subject, ""); });
  for (auto* each : {drain, resume})
    each->add_option("GPUS", subject, "a node and the numbers of its GPUs, such as n3:2 or n3:0-1")->required();
  for (auto* each : {list, drain, resume})
    each->add_option("--dir", options.local_dir, "directory of a local cluster")->type_name("DIR");
}

int request_node_check(const std::string& local_dir, const std::string& node) {
  return check_node_name(node) ? order_and_print(local_dir, "/api/nodes/" + node + "/check", {}) : 2;
}

}  // namespace flurm::cli
