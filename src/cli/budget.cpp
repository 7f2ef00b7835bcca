// cli/budget.cpp — see budget.hpp.
#include "cli/budget.hpp"

#include <cstdio>

#include "CLI/CLI.hpp"
#include "base/utf8.hpp"
#include "cli/confirmation.hpp"
#include "cli/control.hpp"
#include "cli/observe.hpp"
#include "fmt/format.h"

namespace flurm::cli {
namespace {

int budget_status(const Result<void>& result) {
  if (!result) fmt::print(stderr, "flurm: {}\n", result.error().text);
  return result ? 0 : 1;
}

/// Only what the user has given is sent, so that the controller tells an empty value from a missing one.
CLI::Option* add_field(CLI::App& command, Fields& fields, const std::string& option, const std::string& field,
                       const std::string& description) {
  const auto store = [&fields, field](const CLI::results_t& values) {
    fields[field] = values.back();
    return true;
  };
  return command.add_option(option, CLI::callback_t(store), description)->type_name("TEXT");
}

/// `format`: in the place of text or JSON.
int print_budget_report(ObserveOptions options, const std::string& path, const Fields& fields,
                        const std::string& format = "") {
  std::string parameters = format.empty() ? "" : "format=" + format + "&";
  for (const auto& [name, value] : fields) {
    if (value.empty()) return budget_status(fail(Errc::einval, "the {} is empty", name));
    parameters += fmt::format("{}={}&", name, percent_encoded(value));
  }
  options.json = options.json || !format.empty();
  return budget_status(print_report(options, path, false, parameters));
}

int remove_budget(const std::string& local_dir, const Fields& fields, bool is_confirmed) {
  const std::string question =
      fmt::format("Remove the {} budget of account {}, so that it no longer limits jobs?",
                  fields.contains("tres") ? fields.at("tres") : "billing", fields.at("account"));
  if (!is_confirmed && budget_status(confirm(printable(question))) != 0) return 1;
  return order_and_print(local_dir, "/api/budgets/remove", fields);
}

}  // namespace

void budget_commands(CLI::App& app, int& status) {
  static ObserveOptions options;
  static Fields fields;
  static bool yes = false;
  auto* parent = app.add_subcommand("budget", "grant hours to accounts, and choose what happens when they are used up");
  parent->require_subcommand(1);
  const auto add_order = [&](const std::string& name, const std::string& description) {
    auto* command = parent->add_subcommand(name, description);
    add_field(*command, fields, "ACCOUNT", "account", "the account; its budget also covers its subaccounts")
        ->required();
    add_field(*command, fields, "--tres", "tres", "what the budget counts, such as cpu or gres/gpu (default: billing)")
        ->type_name("TRES");
    command->callback([&status, name] { status = order_and_print(options.local_dir, "/api/budgets/" + name, fields); });
    return command;
  };
  const std::string until = "the first date, in UTC, on which the grant no longer applies, or 'never'";

  auto* grant = add_order("grant", "add a grant to an account's budget, which is made if there is none");
  add_field(*grant, fields, "AMOUNT", "amount", "with a unit of time: 5000h, 1.5Mh or 30000min")->required();
  add_field(*grant, fields, "--every", "every",
            "renew it every day, week, month, quarter or year; what is left then expires")
      ->type_name("PERIOD");
  add_field(*grant, fields, "--from", "from",
            "a date in UTC, such as 2027-01-31 (default: now, or the start of the present period)")
      ->type_name("DATE");
  add_field(*grant, fields, "--until", "until", until)->type_name("DATE");
  add_field(*grant, fields, "--name", "name",
            "a name that the budget does not have yet (default: grant-1, grant-2, ...)")
      ->type_name("NAME");

  auto* change = add_order("change", "change the amount or the end of a grant");
  add_field(*change, fields, "--amount", "amount", "the new amount, which also applies to the present period")
      ->type_name("AMOUNT");
  add_field(*change, fields, "--until", "until", until)->type_name("DATE");
  auto* revoke = add_order("revoke", "end a grant now; the budget still applies");
  for (auto* each : {change, revoke}) add_field(*each, fields, "NAME", "name", "the grant")->required();

  auto* set = add_order("set", "choose what happens when a budget is used up");
  add_field(*set, fields, "--when-empty", "when_empty", "hold or reject jobs, or move them with qos:NAME")
      ->type_name("RULE");
  add_field(*set, fields, "--warn-at", "warn_at",
            "mail the coordinators when so much is left, such as 10%; 0% for no mail")
      ->type_name("PERCENT");

  auto* remove = add_order("remove", "remove a budget with its grants, which lifts the limit");
  remove->add_flag("--yes", yes, "do not ask");
  remove->callback([&status] { status = remove_budget(options.local_dir, fields, yes); });

  auto* list = parent->add_subcommand("list", "show the budgets and their grants");
  list->add_flag("--json", options.json, "print JSON");
  list->callback([&status] { status = print_budget_report(options, "/api/budgets", fields); });
  auto* dump = parent->add_subcommand("dump", "print the budgets as lines for the file of 'flurm accounts'");
  dump->callback([&status] { status = print_budget_report(options, "/api/budgets", fields, "file"); });
  for (auto* each : {list, dump}) add_field(*each, fields, "ACCOUNT", "account", "only those of this account");
  for (auto* each : {grant, change, revoke, set, remove, list, dump})
    each->add_option("--dir", options.local_dir, "directory of a local cluster")->type_name("DIR");
}

void balance_command(CLI::App& app, int& status) {
  static ObserveOptions options;
  static Fields fields;
  static bool wants_statement = false, wants_csv = false;
  auto* balance =
      app.add_subcommand("balance", "show what is left of your accounts' budgets and quotas, or a monthly statement");
  add_field(*balance, fields, "ACCOUNT", "account", "default: your accounts; for an operator, and for statements, all");
  auto* statement = balance->add_flag("--statement", wants_statement, "show what was granted and charged in one month");
  add_field(*balance, fields, "--month", "month", "such as 2027-01, in UTC (default: the present one)")
      ->type_name("MONTH")
      ->needs(statement);
  auto* json = balance->add_flag("--json", options.json, "print JSON");
  balance->add_flag("--csv", wants_csv, "print the statement as CSV")->needs(statement)->excludes(json);
  balance->add_option("--dir", options.local_dir, "directory of a local cluster")->type_name("DIR");
  balance->callback([&status] {
    status = print_budget_report(options, wants_statement ? "/api/statements" : "/api/balance", fields,
                                 wants_csv ? "csv" : "");
  });
}

}  // namespace flurm::cli
