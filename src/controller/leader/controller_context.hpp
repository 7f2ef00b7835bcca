// leader/controller_context.hpp — what all parts of a controller work with.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "auth/authenticator.hpp"
#include "auth/hosts.hpp"
#include "auth/users.hpp"
#include "base/daily_window.hpp"
#include "base/log.hpp"
#include "conf/config.hpp"
#include "conf/lua_options.hpp"
#include "conf/recovery_policy.hpp"
#include "conf/retry_options.hpp"
#include "io/loop.hpp"
#include "leader/statistics.hpp"
#include "model/config_files.hpp"
#include "replica/replica.hpp"

namespace flurm::ctld {

using NodeFilter = std::function<bool(const model::Node&)>;

/// Owned by the controller's core; loop thread only.
struct ControllerContext {
  io::Loop& loop;
  Replica& replica;
  auth::Users& users;
  auth::Hosts& hosts;
  const auth::Authenticator& authenticator;
  std::shared_ptr<const conf::Config> config;  ///< another one after each reading of the files
  std::uint32_t slurm_user = 0;                ///< uid
  TimeS boot_time;                             ///< of this process
  Statistics statistics;
  std::string config_file{};  ///< path of slurm.conf
  /// The files of `config`; another object after each reconfiguration.
  std::shared_ptr<const model::ConfigFiles> texts = std::make_shared<const model::ConfigFiles>();
  std::function<void(Error)> give_up{};  ///< ends the controller, which cannot begin as it is configured
  bool scheduler_suspended = false;      ///< because it keeps crashing
  DailyWindow power_save_window{};
  model::BackfillPolicy backfill_policy{};
  std::string default_qos_list{};
  conf::RetryRules retry_rules{};
  conf::RecoveryPolicy recovery_policy{};
  conf::LuaOptions lua{};
  auth::User node_user{};              ///< SlurmdUser
  std::string own_fault{};             ///< what keeps this host from taking requests or reaching others; empty: nothing
  bool is_cut_off_from_nodes = false;  ///< by that fault; a wrong clock or a slow disk does not make nodes silent
  /// Asked before nodes are set DOWN. False: their silence may be this controller's fault.
  std::function<io::Task<bool>(std::vector<model::NodeId>)> confirm_silence{};
  /// Has every node read its configuration again; configless ones are sent the files.
  std::function<void()> reconfigure_nodes{};
  /// Checks the next request of a job whose run has failed. Errors: eagain.
  std::function<io::Task<Result<state::RetryChecked>>(std::shared_ptr<const model::Job>)> check_retry{};
  /// Makes the report for a mail about that record of a job, on any thread; see http_api/mail_report.hpp.
  using MailReport = std::function<std::string()>;
  std::function<MailReport(std::shared_ptr<const model::Job>, std::uint16_t event)> mail_report{};
};

}  // namespace flurm::ctld
