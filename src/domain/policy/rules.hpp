// policy/rules.hpp — what can be seen and done, and the rule for each. policy/actor.hpp applies them.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace flurm::policy {

/// Each role has the permissions of those before it.
enum class Role : std::uint8_t {
  stranger,  ///< has no credential
  reader,    ///< has none either, but HttpRead admits them
  user,
  operator_,
  administrator,
  daemon,  ///< root and SlurmUser
  nobody,  ///< in a rule: no role is enough
};

/// rules.cpp does not compile unless each has a rule, and the tables of requests and routes need one in each row.
enum class Action : std::uint8_t {
  // The cluster.
  check_health,
  view_totals,
  view_cluster,
  view_nodes,
  view_node_events,
  view_partitions,
  view_hidden_partitions,
  view_reservations,
  view_past_reservations,
  view_audit,
  view_audit_details,
  use_own_credentials,
  manage_triggers,
  end_reservation,
  manage_reservations,
  inspect_controller,
  change_cluster,
  reset_usage,
  administer_controllers,
  act_for_user,
  act_as_daemon,
  // Jobs.
  submit_job,
  view_job,
  view_past_job,
  view_job_paths,
  inspect_job,
  read_stored_script,
  read_output,
  manage_job,
  suspend_job,
  change_job_paths,
  use_allocation,
  overrule_job,
  administer_job,
  // Accounting.
  view_shares,
  view_usage,
  view_budget,
  manage_budgets,
  view_users,
  view_accounts,
  view_transactions,
  set_defaults,
  annotate_past_job,
  manage_account,
  rename_user,
  remove_user,
  operate_accounting,
  administer_accounting,
  count,
};

/// Bits of conf::kPrivate….
struct PrivateData {
  std::uint16_t controller = 0;  ///< in slurm.conf
  std::uint16_t accounting = 0;  ///< in slurmdbd.conf
  bool operator==(const PrivateData&) const = default;
};
/// What must be assumed of a file that is not known.
inline constexpr std::uint16_t kAllPrivate = 0xffff;
/// Of the value of a PrivateData key. One that cannot be read hides all.
std::uint16_t private_bits(std::string_view value);

struct Rule {
  enum Flag : std::uint8_t {
    kOwner = 1,                ///< the target's owner may, too
    kCoordinator = 2,          ///< so may the coordinators of its account
    kNotOnAdministrators = 4,  ///< if the target is an administrator, only administrators may
  };

  Action action;
  std::string_view text;  ///< for the manual
  Role role;              ///< may do it to any target
  std::uint8_t flags = 0;
  /// If there are any, all of the above applies only while one of these is set.
  PrivateData hidden_by = {};
  Role role_if_public = Role::reader;
};
const Rule& rule_of(Action action);

/// The manual's table of all rules, as Markdown.
std::string permissions_table();
/// Who may, in a few words.
std::string summary_of(Action action);

}  // namespace flurm::policy
