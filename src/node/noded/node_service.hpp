// noded/node_service.hpp — slurmd's requests, answered.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "noded/context/node_context.hpp"
#include "noded/jobs/file_receiver.hpp"
#include "noded/jobs/job_terminator.hpp"
#include "noded/jobs/launcher.hpp"
#include "noded/monitor/gpu_list.hpp"
#include "noded/monitor/job_memory_limit.hpp"
#include "noded/monitor/output_reader.hpp"
#include "noded/monitor/permission_check.hpp"
#include "noded/monitor/usage_monitor.hpp"
#include "noded/reporting/registration.hpp"
#include "noded/reporting/reporter.hpp"
#include "rpc/message.hpp"
#include "rpc/request_table.hpp"
#include "wire/msg/daemon_control.hpp"

namespace flurm::noded {

/// What only the program around the service can do.
struct NodeActions {
  std::function<void()> reconfigure;  ///< read the configuration again
  /// REQUEST_RECONFIGURE_WITH_CONFIG: take the files and read them.
  std::function<void(const wire::ConfigResponse&)> take_configuration;
  std::function<void()> shut_down;
};

class NodeService {
 public:
  NodeService(NodeContext& node, std::string version, NodeActions actions);

  /// Finds running steps, checks that it can launch, then registers. Requests may come before it is done; those about jobs wait.
  io::Task<void> start();
  io::Task<rpc::Reply> handle(rpc::Request request);
  /// Call after the node's configuration was replaced.
  void reconfigured();
  /// Drains the node until reconfigured() is called.
  void reject_configuration();
  GpuList& gpus() { return gpus_; }
  NodeFaults& faults() { return reporter_.faults(); }
  /// What the daemon answers, for docs/develop/protocol/flurmnd.md.
  static std::vector<rpc::RequestFacts> requests();

 private:
  using Method = io::Task<rpc::Reply> (NodeService::*)(rpc::Request);
  struct Route {
    Method method;
    enum class Sender : std::uint8_t { anybody, concerned, daemons } sender;  ///< concerned: the handler decides
    bool writes;
    bool silent = false;  ///< slurmd never answers it, not even a refusal
  };
  static const std::map<wire::MsgType, Route>& routes();

  io::Task<rpc::Reply> ping(rpc::Request request);
  io::Task<rpc::Reply> registration_wanted(rpc::Request request);
  io::Task<rpc::Reply> reconfigure(rpc::Request request);
  io::Task<std::string> check_configuration();
  void check_readiness();
  io::Task<rpc::Reply> shut_down(rpc::Request request);
  io::Task<rpc::Reply> change_debug_flags(rpc::Request request);
  io::Task<rpc::Reply> change_debug_level(rpc::Request request);
  io::Task<rpc::Reply> health_check(rpc::Request request);
  io::Task<rpc::Reply> reboot(rpc::Request request);
  io::Task<rpc::Reply> power_action(rpc::Request request);
  io::Task<rpc::Reply> gather_update(rpc::Request request);
  io::Task<rpc::Reply> gather_energy(rpc::Request request);
  io::Task<rpc::Reply> launch_batch(rpc::Request request);
  io::Task<rpc::Reply> launch_prolog(rpc::Request request);
  io::Task<rpc::Reply> launch_tasks(rpc::Request request);
  io::Task<rpc::Reply> step_complete(rpc::Request request);
  io::Task<rpc::Reply> relay_swait(rpc::Request request);
  io::Task<rpc::Reply> reattach_tasks(rpc::Request request);
  io::Task<rpc::Reply> file_block(rpc::Request request);
  io::Task<rpc::Reply> forward_data(rpc::Request request);
  io::Task<rpc::Reply> step_stat(rpc::Request request);
  io::Task<rpc::Reply> end_job(rpc::Request request);
  io::Task<rpc::Reply> signal_tasks(rpc::Request request);
  io::Task<rpc::Reply> terminate_tasks(rpc::Request request);
  io::Task<rpc::Reply> suspend(rpc::Request request);
  io::Task<rpc::Reply> notify(rpc::Request request);
  io::Task<rpc::Reply> memory_usage(rpc::Request request);
  io::Task<rpc::Reply> reduce_memory(rpc::Request request);
  io::Task<rpc::Reply> daemon_status(rpc::Request request);
  io::Task<rpc::Reply> step_pids(rpc::Request request);
  io::Task<rpc::Reply> job_of_process(rpc::Request request);
  io::Task<rpc::Reply> job_of_connection(rpc::Request request);
  io::Task<rpc::Reply> monitor_job(rpc::Request request);

  static io::Task<void> run_health_check(NodeService& self, std::optional<bool> healthy);
  static io::Task<void> run_reboot(NodeService& self, std::string action, std::string features);
  io::Task<Result<exec::StepState>> query(wire::StepId step, std::uint32_t uid);
  io::Task<Result<exec::StepState>> attach(wire::ReattachTasks order, std::uint16_t version, std::uint32_t uid,
                                           std::string host);
  io::Task<void> until_started();
  RawLaunch raw_launch(const rpc::Request& request) const;

  NodeContext& node_;
  std::string version_;
  NodeActions actions_;
  Reporter reporter_;
  JobTerminator terminator_;
  FileReceiver files_;
  Launcher launcher_;
  Registration registration_;
  GpuList gpus_{node_, faults().readiness(), registration_};
  UsageMonitor usage_{node_};
  JobMemoryLimit memory_limit_{node_, reporter_};
  PermissionCheck permissions_{node_};
  bool has_rejected_configuration_ = false;
  OutputReader output_{node_};
  Condition started_changed_;
  bool started_ = false, checking_health_ = false;
  TimeS controller_heard_at_;
};

}  // namespace flurm::noded
