// policy/rules.cpp — see rules.hpp.
#include "policy/rules.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "conf/config.hpp"
#include "conf/values.hpp"
#include "conf/words.hpp"
#include "fmt/format.h"

namespace flurm::policy {
namespace {

using enum Action;
using enum Role;
using enum Rule::Flag;
using conf::kPrivateAccounts, conf::kPrivateEvents, conf::kPrivateJobs, conf::kPrivateNodes, conf::kPrivatePartitions,
    conf::kPrivateReservations, conf::kPrivateUsage, conf::kPrivateUsers;

constexpr auto kRules = std::to_array<Rule>({
    {check_health, "read the status of `/health`, the versions and members of the controllers; use a sign-in link",
     stranger},
    {view_totals,
     "read the counts of jobs and nodes, metrics, and the reason of `flurm drain`",
     reader,
     0,
     {kPrivateJobs | kPrivateNodes},
     stranger},
    {view_cluster, "read the configuration, topology, licenses, QOS, triggers and statistics", reader},
    {view_nodes, "view nodes", operator_, 0, {kPrivateNodes}},
    {view_node_events,
     "view nodes' past events and failures",
     operator_,
     0,
     {kPrivateNodes | kPrivateEvents, kPrivateEvents}},
    {view_partitions, "view partitions", operator_, 0, {kPrivatePartitions}},
    {view_hidden_partitions, "list hidden and closed partitions without `--all`", operator_},
    {view_reservations, "view a reservation (its users count as owners)", operator_, kOwner, {kPrivateReservations}},
    {view_past_reservations,
     "view past reservations and their changes",
     operator_,
     0,
     {kPrivateReservations, kPrivateReservations}},
    {view_audit, "read the audit trail, as far as its objects are visible", user},
    {view_audit_details, "see the address of a request, and records about triggers, crontabs, sessions and the cluster",
     operator_, kOwner},
    {use_own_credentials, "get a token or a sign-in link, and sign out", user},
    {manage_triggers, "clear a trigger, and set one if the configuration allows it", daemon, kOwner},
    {end_reservation,
     "delete or skip a reservation (its users count as owners with `USER_DELETE` or `user_resv_delete`)", operator_,
     kOwner},
    {manage_reservations, "create and change reservations", operator_},
    {inspect_controller,
     "use `flurm inspect`, `flurm config history` and `sdiag --reset`; see the texts of rejected records", operator_},
    {change_cluster, "change nodes, partitions and debug levels; reconfigure; shut down", administrator},
    {reset_usage, "reset `RawUsage`", administrator},
    {administer_controllers, "make changes and backups with `flurm`", daemon},
    {act_for_user, "submit jobs, create tokens and end sessions for another user; use a `RootOnly` partition", daemon},
    {act_as_daemon, "send a daemon's messages; fetch the nodes' configuration files", daemon},
    {submit_job, "submit jobs, or ask when they would start", user},
    {view_job,
     "view a job in the queue, its steps, priority and explanation",
     operator_,
     kOwner | kCoordinator,
     {kPrivateJobs}},
    {view_past_job,
     "view a past job, its attempts, its losses and its audit records",
     operator_,
     kOwner | kCoordinator,
     {kPrivateJobs, kPrivateJobs}},
    {view_job_paths, "see a visible job's command and paths", user},
    {inspect_job,
     "read a job's script, layout and live usage, and its owner's crontab, limits and private burst buffers", operator_,
     kOwner},
    {read_stored_script, "read a script or an environment with `sacct`", operator_, kOwner | kCoordinator},
    {read_output, "read a job's output through the API", nobody, kOwner},
    {manage_job,
     "cancel, signal, hold, requeue, rerun or update a job; a coordinator moves it only between their own accounts",
     operator_, kOwner | kCoordinator},
    {suspend_job, "suspend or resume it", operator_, kCoordinator},
    {change_job_paths, "change its input, output or working directory, or a name that can enter a path", daemon,
     kOwner},
    {use_allocation, "start, signal or complete its steps; use `sbcast` and `scontrol notify`; change the crontab",
     daemon, kOwner},
    {overrule_job, "release an operator's hold; raise a priority or a running job's time limit", operator_},
    {administer_job, "set `AdminComment`; use `--reboot` and `scontrol --uid`", administrator},
    {view_shares,
     "view usage with `sshare`, `scontrol show assoc_mgr` and `flurm explain`",
     operator_,
     kOwner | kCoordinator,
     {kPrivateUsage}},
    {view_usage,
     "view usage in reports, the web UI and the API",
     operator_,
     kOwner | kCoordinator,
     {kPrivateUsage, kPrivateUsage}},
    {view_budget,
     "view a budget's grants and balance (the users that it covers count as owners)",
     operator_,
     kOwner | kCoordinator,
     {kPrivateUsage | kPrivateAccounts, kPrivateUsage | kPrivateAccounts}},
    {manage_budgets, "make, change and revoke grants", operator_},
    {view_users, "view users and their associations", operator_, kOwner | kCoordinator, {kPrivateUsers, kPrivateUsers}},
    {view_accounts, "view accounts", operator_, kCoordinator, {kPrivateAccounts, kPrivateAccounts}},
    {view_transactions,
     "view a transaction (its author counts as the owner)",
     operator_,
     kOwner,
     {0, kPrivateJobs | kPrivateUsers | kPrivateAccounts}},
    {set_defaults, "choose a user's default account, QOS and wckey", operator_, kOwner},
    {annotate_past_job, "change a past job's comment, exit code, or existing wckey", operator_, kOwner},
    {manage_account,
     "add and remove subaccounts, associations and coordinators; set their limits, a coordinator up to those of the "
     "parent",
     operator_, kCoordinator},
    {rename_user, "rename a user", operator_, kNotOnAdministrators},
    {remove_user, "delete a user; a coordinator needs all of their accounts", operator_,
     kCoordinator | kNotOnAdministrators},
    {operate_accounting,
     "change and delete accounts and wckeys; add TRES; change resources; list problems; fix runaway jobs; roll up; "
     "query any period",
     operator_},
    {administer_accounting,
     "set `AdminLevel`; change clusters, QOS and federations; add and delete resources; archive; reconfigure; shut "
     "down",
     administrator},
});

consteval bool has_each_action_in_order() {
  for (std::size_t i = 0; i < kRules.size(); ++i)
    if (std::to_underlying(kRules[i].action) != i) return false;
  return kRules.size() == std::to_underlying(Action::count);
}
static_assert(has_each_action_in_order());

std::string_view holders_of(Role role) {
  constexpr std::array kNames = {"anybody",        "any reader",      "any user", "operators",
                                 "administrators", "root, SlurmUser", ""};
  return kNames[std::to_underlying(role)];
}

std::string holders_of(const Rule& rule) {
  std::string text = rule.flags & kOwner ? "the owner, " : "";
  if (rule.flags & kCoordinator) text += "coordinators, ";
  text += holders_of(rule.role);
  if (rule.role == nobody) text.resize(text.size() - 2);
  return rule.flags & kNotOnAdministrators ? text + "; if it is an administrator, only administrators" : text;
}

std::string words_of(std::uint16_t bits) {
  std::string text;
  for (const conf::Word& word : conf::kPrivateDataWords) {
    if ((bits & word.value) == 0) continue;
    text += fmt::format("{}`{}`", text.empty() ? "" : ", ", word.name);
    bits = static_cast<std::uint16_t>(bits & ~word.value);  // its other spellings follow
  }
  return text;
}

}  // namespace

std::uint16_t private_bits(std::string_view value) {
  return static_cast<std::uint16_t>(conf::parse_flags(value, conf::kPrivateDataWords).value_or(kAllPrivate));
}

const Rule& rule_of(Action action) { return kRules[std::to_underlying(action)]; }

std::string permissions_table() {
  std::string always = "| action | who may |\n|---|---|\n";
  std::string by_setting =
      "| action | by default | with `PrivateData` | in `slurm.conf` | or in `slurmdbd.conf` |\n|---|---|---|---|---|\n";
  for (const Rule& rule : kRules) {
    if (rule.hidden_by == PrivateData())
      always += fmt::format("| {} | {} |\n", rule.text, holders_of(rule));
    else
      by_setting +=
          fmt::format("| {} | {} | {} | {} | {} |\n", rule.text, holders_of(rule.role_if_public), holders_of(rule),
                      words_of(rule.hidden_by.controller), words_of(rule.hidden_by.accounting));
  }
  return always + "\n" + by_setting;
}

std::string summary_of(Action action) {
  const Rule& rule = rule_of(action);
  if (rule.hidden_by != PrivateData()) return "any user; with PrivateData: " + holders_of(rule);
  return rule.role <= user ? "any user" : holders_of(rule);
}

}  // namespace flurm::policy
