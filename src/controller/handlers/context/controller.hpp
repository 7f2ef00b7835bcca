// handlers/context/controller.hpp — what the handlers of requests work with.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/health.hpp"
#include "conf/flurm_conf.hpp"
#include "handlers/context/call.hpp"
#include "handlers/context/info_cache.hpp"
#include "handlers/context/next_job_guess.hpp"
#include "handlers/context/node_records.hpp"
#include "handlers/context/partition_records.hpp"
#include "handlers/context/recent_step_kills.hpp"
#include "handlers/context/sackd_hosts.hpp"
#include "handlers/context/sluids.hpp"
#include "handlers/context/spare_planner.hpp"
#include "handlers/context/step_rounds.hpp"
#include "handlers/context/submit_throttle.hpp"
#include "io/gate.hpp"
#include "io/timer.hpp"
#include "jobsubmit/judges.hpp"
#include "leader/leader.hpp"
#include "policy/actor.hpp"
#include "rpc/stats.hpp"
#include "sched/types/plan.hpp"
#include "translate/build_info.hpp"

namespace flurm::ctld {

using policy::Action;

/// What only the program around the handlers can do.
class ControllerProcess {
 public:
  /// Puts the files on this host into force. Errors: need_restart, it has, but some settings wait for a restart.
  virtual io::Task<Result<void>> reconfigure(state::audit::Origin origin) = 0;
  virtual void shut_down(bool nodes_too) = 0;
  virtual rpc::Stats server_stats() const = 0;
  virtual void reset_server_stats() = 0;

 protected:
  ~ControllerProcess() = default;
};

/// Owned by the controller's core; loop thread only.
struct Controller : ControllerContext {
  Controller(ControllerContext context, Leader& its_leader, ControllerProcess& its_process)
      : ControllerContext(std::move(context)), leader(its_leader), process(its_process) {
    reconfigure_nodes = [this] { send_reconfiguration(); };
  }

  Leader& leader;
  ControllerProcess& process;
  std::string member_name;                   ///< of this controller
  std::map<std::string, std::string> files;  ///< texts of slurm.conf and the files beside it, for configless nodes
  BuildFacts build_facts;                    ///< what `scontrol show config` tells beyond slurm.conf
  InfoCache info_cache{[this](std::shared_ptr<InfoRecords> outdated) {
    loop.queue_work([outdated = std::move(outdated)]() mutable { outdated.reset(); }, [] {});
  }};
  std::shared_ptr<PartitionRecords> partition_records = std::make_shared<PartitionRecords>();  ///< and the workers'
  std::shared_ptr<NodeRecords> node_records = std::make_shared<NodeRecords>();                 ///< the same
  NextJobGuess next_job;
  Sluids sluids;
  health::Condition failed_lookup;  ///< of a user, on a node
  io::Timer failed_lookup_timer{loop, [this] { failed_lookup.clear(); }};
  SackdHosts sackd_hosts;
  RecentStepKills recent_step_kills;
  StepRounds step_rounds{loop, replica};
  sched::Planner admission;                                  ///< whether a submitted job could ever run
  io::FairGate forecasts{loop, {.each_user = 1, .all = 2}};  ///< each is a plan of the whole queue
  SparePlanner forecaster{loop};
  io::FairGate searches{loop, {.each_user = 1, .all = 2}};         ///< of the whole queue, for scancel's filters
  io::FairGate large_changes{loop, {.each_user = 1, .all = 1}};    ///< jobs/command_parts.hpp
  io::FairGate trigger_checks{loop, {.each_user = 1, .all = 16}};  ///< a program's file system may hang
  io::Gate accounting_news{loop, 1};                               ///< they are taken in the order of their coming
  io::Gate reservation_changes{loop, 1}, power_exception_changes{loop, 1};  ///< in_turn.hpp
  conf::Exemptions exemptions;
  SubmitThrottle throttle;
  conf::WebOptions web;
  conf::FlurmConf::HttpRead http_read = conf::FlurmConf::HttpRead::token;
  std::map<std::uint32_t, std::uint64_t> names_checked_ms;  ///< by UID: when the name service was last asked
  std::shared_ptr<jobsubmit::Judges> judges;                ///< run job_submit.lua, once there was something to ask
  std::multiset<std::uint32_t> buffer_calls;                ///< for whose requests functions of burst_buffer.lua run
  std::set<JobId> allocations_ending;  ///< their clients have said so, and it is not in the log yet
  Replica::Snapshot with_slurms;       ///< our jobs and those of a slurmctld beside us, seconds old; or null

  Replica::Snapshot state_for(const Call& call) { return call.shown ? call.shown : replica.snapshot(); }
  Replica::Snapshot whole_cluster() {
    return with_slurms && replica.migration().beside_slurm() ? with_slurms : replica.snapshot();
  }
  /// What configless nodes get, or clients.
  wire::ConfigResponse config_files(bool for_node) const;
  /// To all nodes that the configuration has, or to those of them that `only` chooses.
  void send_reconfiguration(const NodeFilter& only = nullptr);
  LeaderProxy& leader_proxy() { return replica.leader_proxy(); }
  /// Root and SlurmUser: daemons speak as these.
  bool is_slurm_user(std::uint32_t uid) const { return uid == 0 || uid == slurm_user; }
  /// For Slurm's requests, to which only the PrivateData of slurm.conf applies. The name must be cached already
  /// (access/user_lookup.hpp).
  policy::Actor actor(std::uint32_t uid) const;
  policy::Actor actor(policy::Identity identity) const;
  bool may(std::uint32_t uid, policy::Action action, const policy::Target& target = {}) const {
    return actor(uid).may(action, target);
  }
};

}  // namespace flurm::ctld
