// noded/node_service.cpp — see node_service.hpp.
#include "noded/node_service.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "base/debug_flags.hpp"
#include "base/log.hpp"
#include "codec/unpack.hpp"
#include "base/slurm_releases.hpp"
#include "daemon/begin.hpp"
#include "io/successor.hpp"
#include "io/worker.hpp"
#include "noded/connection_owner.hpp"
#include "noded/context/scripts.hpp"
#include "noded/monitor/job_sleep.hpp"
#include "noded/reporting/client_reporter.hpp"
#include "noded/supervisors/adopted_step.hpp"
#include "noded/supervisors/step_accounting.hpp"
#include "rpc/forward.hpp"
#include "wire/cluster_stamp.hpp"
#include "wire/k12.hpp"
#include "wire/msg/daemon_control.hpp"
#include "wire/msg/job_memory.hpp"
#include "wire/msg/process_job.hpp"
#include "wire/msg/srun.hpp"
#include "wire/msg/step_layout.hpp"
#include "wire/sluids.hpp"
#include "wire/unsafe_settings.hpp"

namespace flurm::noded {
namespace {

using rpc::Reply;
using rpc::Request;
using wire::MsgType;

Reply with_credential(Reply reply) {
  reply.credential = true;  // slurmd's answers that carry data have one, in every release
  return reply;
}

/// Null where there is no such step, or it is our own.
AdoptedStep::Ptr adopted_step(const JobTable& jobs, JobId job_id, std::uint32_t step_id) {
  const NodeJobPtr job = jobs.find(job_id.v);
  return job && job->steps.contains(step_id) ? AdoptedStep::of(job->steps[step_id]) : nullptr;
}

/// The components of a heterogeneous step are addressed by their leader's job ID. srun supplies that ID, so it counts
/// only among the steps of user `uid`.
StepLink::Ptr mpi_step(const JobTable& jobs, std::uint32_t job_id, std::uint32_t step_id, std::uint32_t uid) {
  if (const NodeJobPtr job = jobs.find(job_id); job && job->steps.contains(step_id)) return job->steps[step_id];
  for (const auto& [id, job] : jobs.all()) {
    const auto step = job->steps.find(step_id);
    if (step != job->steps.end() && step->second->state().mpi_job_id == job_id && job->facts.uid == uid)
      return step->second;
  }
  return nullptr;
}

}  // namespace

NodeService::NodeService(NodeContext& node, std::string version, NodeActions actions)
    : node_(node),
      version_(version),
      actions_(std::move(actions)),
      reporter_(node),
      terminator_(node, reporter_),
      files_(node),
      launcher_(node, reporter_, terminator_, files_),
      registration_(node, reporter_.faults().readiness(), std::move(version)),
      started_changed_(node.loop) {
  launcher_.on_node_trouble([this](Errc rc) { registration_.register_node(rc); });
  faults().readiness().on_resumed = [this] { registration_.register_node(); };
  faults().check_configuration = [this] { return check_configuration(); };
  permissions_.on_late_change = [this] { check_readiness(); };
  trust_scripts_of(node_.setup.trusted);
}

io::Task<std::string> NodeService::check_configuration() {
  auto checking = permissions_.run();
  const std::string fault = co_await checking;
  co_return has_rejected_configuration_
      ? passing_fault("the configuration has errors; see the log of flurmnd, correct them and run scontrol reconfigure")
      : fault;
}

void NodeService::check_readiness() {
  if (!started_) return;  // the first check is still to come
  faults().readiness().reconfigured();
  registration_.register_node();
}

void NodeService::reject_configuration() {
  has_rejected_configuration_ = true;
  check_readiness();
}

io::Task<void> NodeService::start() {
  usage_.configure();
  co_await launcher_.find_running();
  co_await gpus_.start();
  node_.devices.start();
  const conf::Config& config = node_.setup.config;
  const std::uint16_t when = config.health_check_node_state;
  if (!config.health_check_program.empty() && (config.health_check_interval != 0 || when & conf::kHealthStartOnly) &&
      !(when & conf::kHealthRebootOnly) && !io::has_inherited()) {
    co_await run_health_check(*this, std::nullopt);
  }
  started_ = true;
  started_changed_.notify();
  co_await faults().readiness().start();
  registration_.register_node();
}

void NodeService::reconfigured() {
  has_rejected_configuration_ = false;
  node_.has_unsafe_check = false;
  trust_scripts_of(node_.setup.trusted);
  usage_.configure();
  faults().readiness().reconfigured();
  registration_.register_node();
}

io::Task<void> NodeService::until_started() {
  while (!started_) {
    auto waiting = started_changed_.changed();
    (void)co_await waiting;
  }
}

const std::map<MsgType, NodeService::Route>& NodeService::routes() {
  using enum wire::MsgType;
  using enum Route::Sender;
  constexpr bool reads = false, writes = true, silent = true;
  static const std::map<MsgType, Route> kRoutes = {
      {REQUEST_NODE_REGISTRATION_STATUS, {&NodeService::registration_wanted, daemons, reads}},
      {REQUEST_PING, {&NodeService::ping, daemons, reads}},
      {REQUEST_RECONFIGURE, {&NodeService::reconfigure, daemons, writes, silent}},
      {REQUEST_RECONFIGURE_WITH_CONFIG, {&NodeService::reconfigure, daemons, writes, silent}},
      {REQUEST_SHUTDOWN, {&NodeService::shut_down, daemons, writes, silent}},
      {REQUEST_SET_DEBUG_FLAGS, {&NodeService::change_debug_flags, daemons, writes}},
      {REQUEST_SET_DEBUG_LEVEL, {&NodeService::change_debug_level, daemons, writes}},
      {REQUEST_HEALTH_CHECK, {&NodeService::health_check, daemons, writes}},
      {REQUEST_NODE_HEALTH_CHECK, {&NodeService::health_check, daemons, writes}},
      {REQUEST_REBOOT_NODES, {&NodeService::reboot, daemons, writes, silent}},
      {REQUEST_RUN_POWER_ACTION, {&NodeService::power_action, daemons, writes, silent}},
      {REQUEST_ACCT_GATHER_UPDATE, {&NodeService::gather_update, daemons, reads}},
      {REQUEST_ACCT_GATHER_ENERGY, {&NodeService::gather_energy, daemons, reads}},
      {REQUEST_BATCH_JOB_LAUNCH, {&NodeService::launch_batch, daemons, writes}},
      {REQUEST_LAUNCH_PROLOG, {&NodeService::launch_prolog, daemons, writes}},
      {REQUEST_LAUNCH_TASKS, {&NodeService::launch_tasks, concerned, writes}},
      {REQUEST_REATTACH_TASKS, {&NodeService::reattach_tasks, concerned, writes}},
      {REQUEST_FILE_BCAST, {&NodeService::file_block, concerned, writes}},
      {REQUEST_FORWARD_DATA, {&NodeService::forward_data, concerned, writes}},
      {REQUEST_STEP_COMPLETE, {&NodeService::step_complete, daemons, writes}},
      {REQUEST_STEPS_DRAINED_SUBSCRIBE, {&NodeService::relay_swait, concerned, writes}},
      {REQUEST_JOB_STEP_STAT, {&NodeService::step_stat, concerned, reads}},
      {REQUEST_TERMINATE_JOB, {&NodeService::end_job, daemons, writes}},
      {REQUEST_KILL_TIMELIMIT, {&NodeService::end_job, daemons, writes}},
      {REQUEST_KILL_PREEMPTED, {&NodeService::end_job, daemons, writes}},
      {REQUEST_ABORT_JOB, {&NodeService::end_job, daemons, writes}},
      {REQUEST_SIGNAL_TASKS, {&NodeService::signal_tasks, concerned, writes}},
      {REQUEST_TERMINATE_TASKS, {&NodeService::terminate_tasks, concerned, writes}},
      {REQUEST_SUSPEND_INT, {&NodeService::suspend, daemons, writes}},
      {REQUEST_JOB_MEM_USAGE, {&NodeService::memory_usage, daemons, reads}},
      {REQUEST_UPDATE_JOB_MEM, {&NodeService::reduce_memory, daemons, writes}},
      {REQUEST_JOB_NOTIFY, {&NodeService::notify, concerned, writes}},
      {REQUEST_DAEMON_STATUS, {&NodeService::daemon_status, anybody, reads}},
      {REQUEST_JOB_ID, {&NodeService::job_of_process, anybody, reads}},
      {REQUEST_NETWORK_CALLERID, {&NodeService::job_of_connection, concerned, reads}},
      {REQUEST_JOB_STEP_PIDS, {&NodeService::step_pids, concerned, reads}},
  };
  return kRoutes;
}

std::vector<rpc::RequestFacts> NodeService::requests() {
  std::vector<rpc::RequestFacts> all;
  constexpr const char* kSenders[] = {"any user", "the owner, root, SlurmUser", "root, SlurmUser"};
  for (const auto& [type, route] : routes())
    all.push_back({type, kSenders[std::to_underlying(route.sender)], route.writes});
  return all;
}

io::Task<Reply> NodeService::handle(Request request) {
  const std::uint16_t version = request.version();
  gpus_.release_held_devices();  // this may be the launch of the next job
  if (request.type() == wire::kJobUsage || request.type() == wire::kJobOutput || request.type() == wire::kJobProgress ||
      request.type() == wire::kUserOutput || request.type() == wire::kUserProgress ||
      request.type() == wire::kGpuIdleTimes || request.type() == wire::kJobSleep ||
      request.type() == wire::kStepOutput) {
    co_return co_await monitor_job(std::move(request));
  }
  if (request.type() == wire::kUnsafeSettings) co_return permissions_.respond(request);
  if (request.type() == wire::kClusterStamp) {
    if (!node_.may_command(request.identity.uid)) co_return Reply::rc(Errc::user_id_missing, version);
    co_await until_started();
    co_return node_.stamp.respond(request, !node_.jobs.all().empty());
  }
  const auto route = routes().find(request.type());
  if (route == routes().end()) {
    log(Level::info, "noded.unknown_request", {{"type", rpc::type_text(request.type())}, {"peer", request.peer}});
    co_return Reply::rc(Errc::einval, version);
  }
  if (route->second.sender == Route::Sender::daemons) {
    if (!node_.may_command(request.identity.uid)) {
      log(Level::error, "noded.not_allowed",
          {{"type", rpc::type_text(request.type())}, {"uid", request.identity.uid}, {"peer", request.peer}});
      co_return route->second.silent ? Reply::none() : Reply::rc(Errc::user_id_missing, version);
    }
    controller_heard_at_ = io::now();
    // A new leader asks every node to register.
    if (request.type() == MsgType::REQUEST_PING || request.type() == MsgType::REQUEST_NODE_REGISTRATION_STATUS)
      node_.retry_now.notify();
  }
  co_await until_started();
  if (const wire::MessageInfo* info = request.message ? wire::find_message(request.type()) : nullptr;
      info && version >= wire::v25_11) {
    wire::replace_sluids(*info, request.message.get(), version,
                         [&](std::uint64_t sluid) { return node_.jobs.of_sluid(sluid); });
  }
  // On a node that no slurmd has had, one that comes is taken to be of the release of whoever launches here.
  const conf::Config& config = node_.setup.config;
  const bool launches = request.is<wire::BatchJobLaunch>() || request.is<wire::PrologLaunch>() || request.is<wire::LaunchTasks>();
  if (launches && (node_.has_prolog() || config.prolog_flags & conf::kPrologAlloc)) node_.cred_state.keep_for(version);
  if (launches && request.persistent && !request.is<wire::LaunchTasks>()) {
    auto checking = faults().check_authentication(request.is<wire::BatchJobLaunch>()
                                                      ? request.as<wire::BatchJobLaunch>().cred.ctime
                                                      : request.as<wire::PrologLaunch>().cred.ctime);
    if (const Errc code = co_await checking; code != Errc::success) co_return Reply::rc(code, version);
  }
  const Method method = route->second.method;
  auto answering = (this->*method)(std::move(request));
  co_return co_await answering;
}

// --- the node -----------------------------------------------------------------------------------------------------

io::Task<Reply> NodeService::ping(Request request) {
  memory_limit_.enforce();
  wire::PingSlurmdResponse answer;
  answer.cpu_load = cpu_load();
  answer.free_mem = free_memory_mib();
  answer.node_name = node_.setup.facts.node_name;
  co_return with_credential(Reply::of(MsgType::RESPONSE_PING_SLURMD, answer, request.version()));
}

io::Task<Reply> NodeService::registration_wanted(Request request) {
  registration_.register_node();
  co_return co_await ping(std::move(request));
}

io::Task<Reply> NodeService::reconfigure(Request request) {
  if (request.is<wire::ConfigResponse>()) {
    actions_.take_configuration(request.as<wire::ConfigResponse>());
  } else {
    actions_.reconfigure();
  }
  co_return Reply::none();
}

io::Task<Reply> NodeService::shut_down(Request) {
  log(Level::info, "noded.shutdown_ordered");
  actions_.shut_down();
  co_return Reply::none();
}

io::Task<Reply> NodeService::change_debug_flags(Request request) {
  if (!request.is<wire::SetDebugFlags>()) co_return Reply::rc(Errc::einval, request.version());
  const auto& change = request.as<wire::SetDebugFlags>();
  set_debug_flags((debug_flags() & ~change.debug_flags_minus) | change.debug_flags_plus);
  co_return Reply::rc(Errc::success, request.version());
}

io::Task<Reply> NodeService::change_debug_level(Request request) {
  if (!request.is<wire::SetDebugLevel>()) co_return Reply::rc(Errc::einval, request.version());
  constexpr std::uint32_t kDebug5 = 9;
  const auto level = static_cast<std::uint16_t>(std::min(request.as<wire::SetDebugLevel>().debug_level, kDebug5));
  node_.setup.config.slurmd_debug = level;
  log_set_level(daemon::level_of(level, 0));
  log(Level::info, "noded.debug_level", {{"level", level}, {"uid", request.identity.uid}});
  co_return Reply::rc(Errc::success, request.version());
}

io::Task<Reply> NodeService::health_check(Request request) {
  memory_limit_.enforce();
  std::optional<bool> healthy;
  if (request.type() == MsgType::REQUEST_NODE_HEALTH_CHECK) healthy = request.body() == "\1";  // one boolean
  if (!node_.setup.config.health_check_program.empty() && !checking_health_)
    io::spawn(run_health_check(*this, healthy));
  co_return Reply::rc(Errc::success, request.version());
}

io::Task<void> NodeService::run_health_check(NodeService& self, std::optional<bool> healthy) {
  self.checking_health_ = true;
  co_await self.node_.scripts.wait_for_inherited(RunningScripts::kNoJob);
  ScriptCall call{.kind = "health check",
                  .program = self.node_.setup.config.health_check_program,
                  .timeout_ms = std::uint64_t{self.node_.setup.config.health_check_timeout} * 1000};
  if (healthy) call.env.set("SLURM_NODE_IS_HEALTHY", *healthy ? "yes" : "no");
  call.env.set("SLURMD_NODENAME", self.node_.setup.facts.node_name);
  self.node_.scripts.track(call, RunningScripts::kNoJob);
  (void)co_await run_script(self.node_.loop, self.node_.children, std::move(call));
  self.checking_health_ = false;
}

io::Task<Reply> NodeService::reboot(Request request) {
  const auto order = request.is<wire::Reboot>() ? request.as<wire::Reboot>() : wire::Reboot();
  log(Level::warn, "noded.reboot", {{"features", order.features}});
  io::spawn(run_reboot(*this, order.power_action_name, order.features));
  co_return Reply::none();
}

io::Task<void> NodeService::run_reboot(NodeService& self, std::string action, std::string features) {
  const AfterHelpers next = co_await set_features(self.node_, features);
  if (next == AfterHelpers::no_reboot) {
    self.registration_.count_as_booted();
    self.registration_.register_node();
  }
  if (next != AfterHelpers::reboot) co_return;
  const bool ran = co_await run_reboot_action(self.node_, action, features);
  if (ran && self.node_.setup.config.slurmd_params.shutdown_on_reboot) self.actions_.shut_down();
}

io::Task<Reply> NodeService::power_action(Request request) {
  if (request.is<wire::RunPowerAction>())
    io::spawn(run_power_action(node_, request.as<wire::RunPowerAction>().action_name));
  co_return Reply::none();
}

io::Task<Reply> NodeService::gather_update(Request request) {
  wire::AcctGatherNodeResponse answer;
  answer.node_name = node_.setup.facts.node_name;
  answer.energy.push_back(node_.energy_now());
  co_return with_credential(Reply::of(MsgType::RESPONSE_ACCT_GATHER_UPDATE, answer, request.version()));
}

/// How old what is known may be the request says, too: it is always new.
io::Task<Reply> NodeService::gather_energy(Request request) {
  if (!request.is<wire::AcctGatherEnergyRequest>()) co_return Reply::rc(Errc::einval, request.version());
  if (request.as<wire::AcctGatherEnergyRequest>().context_id == kNoVal16)
    co_return Reply::rc(Errc::protocol_version, request.version());
  wire::AcctGatherNodeResponse answer;
  answer.energy.push_back(node_.energy_now());
  co_return with_credential(Reply::of(MsgType::RESPONSE_ACCT_GATHER_ENERGY, answer, request.version()));
}

io::Task<Reply> NodeService::daemon_status(Request request) {
  wire::SlurmdStatus status;
  const Hardware& hardware = node_.setup.measured ? *node_.setup.measured : node_.setup.hardware;
  status.booted = registration_.started_at();
  status.last_slurmctld_msg = controller_heard_at_;
  status.slurmd_debug = node_.setup.config.slurmd_debug;
  status.actual_cpus = hardware.cpus;
  status.actual_boards = hardware.boards;
  status.actual_sockets = hardware.sockets;
  status.actual_cores = hardware.cores_per_socket;
  status.actual_threads = hardware.threads_per_core;
  status.actual_real_mem = hardware.memory_mib;
  status.actual_tmp_disk = disk_mib(node_.setup.config.tmp_fs);
  status.pid = static_cast<std::uint32_t>(getpid());
  status.hostname = node_.setup.facts.node_name;
  status.slurmd_logfile = node_.setup.settings.log_file;
  status.version = version_;
  for (const auto& [job_id, job] : node_.jobs.all()) {
    for (const auto& [step_id, link] : job->steps) {
      if (!status.step_list.empty()) status.step_list += ", ";
      status.step_list += std::to_string(job_id);
      if (step_id != kBatchStep) status.step_list += "." + std::to_string(step_id);
    }
  }
  if (status.step_list.empty()) status.step_list = "NONE";
  co_return with_credential(Reply::of(MsgType::RESPONSE_SLURMD_STATUS, status, request.version()));
}

// --- jobs ---------------------------------------------------------------------------------------------------------

/// Without a prolog, a launch is over too soon to be worth saving.
RawLaunch NodeService::raw_launch(const Request& request) const {
  return {.version = request.version(), .body = node_.has_prolog() ? std::string(request.body()) : std::string()};
}

io::Task<Reply> NodeService::launch_batch(Request request) {
  if (!request.is<wire::BatchJobLaunch>()) co_return Reply::rc(Errc::einval, request.version());
  const Errc rc = co_await launcher_.launch_batch(request.take<wire::BatchJobLaunch>(), raw_launch(request));
  co_return Reply::rc(rc, request.version());
}

io::Task<Reply> NodeService::launch_prolog(Request request) {
  if (!request.is<wire::PrologLaunch>()) co_return Reply::rc(Errc::einval, request.version());
  const Errc rc = co_await launcher_.launch_prolog(request.as<wire::PrologLaunch>(), raw_launch(request));
  co_return Reply::rc(rc, request.version());
}

io::Task<Reply> NodeService::end_job(Request request) {
  if (!request.is<wire::KillJob>()) co_return Reply::rc(Errc::einval, request.version());
  if (request.type() == MsgType::REQUEST_TERMINATE_JOB) files_.forget(request.as<wire::KillJob>().step_id.job_id.v);
  const Errc rc = co_await terminator_.end_job(request.type(), request.as<wire::KillJob>());
  co_return Reply::rc(rc, request.version());
}

io::Task<Reply> NodeService::signal_tasks(Request request) {
  if (!request.is<wire::CancelTasks>()) co_return Reply::rc(Errc::einval, request.version());
  const Errc rc = co_await terminator_.signal(request.as<wire::CancelTasks>(), request.identity.uid);
  co_return Reply::rc(rc, request.version());
}

io::Task<Reply> NodeService::terminate_tasks(Request request) {
  if (!request.is<wire::CancelTasks>()) co_return Reply::rc(Errc::einval, request.version());
  const Errc rc = co_await terminator_.kill_step(request.as<wire::CancelTasks>().step_id, request.identity.uid);
  co_return Reply::rc(rc, request.version());
}

io::Task<Reply> NodeService::suspend(Request request) {
  if (!request.is<wire::SuspendInt>()) co_return Reply::rc(Errc::einval, request.version());
  const wire::SuspendInt& order = request.as<wire::SuspendInt>();
  if (order.op != wire::SuspendInt::suspend && order.op != wire::SuspendInt::resume)
    co_return Reply::rc(Errc::not_supported, request.version());
  (void)co_await terminator_.suspend(order.step_id.job_id.v, order.op == wire::SuspendInt::resume);
  co_return Reply::rc(Errc::success, request.version());
}

io::Task<Reply> NodeService::memory_usage(Request request) {
  if (!request.is<wire::JobMemUsageRequest>()) co_return Reply::rc(Errc::einval, request.version());
  const wire::StepId job = request.as<wire::JobMemUsageRequest>().step_id;
  const Result<std::uint64_t> mib = co_await memory_limit_.used_mib(job.job_id.v);
  if (!mib) co_return Reply::rc(mib.error().code, request.version());
  co_return with_credential(
      Reply::of(MsgType::RESPONSE_JOB_MEM_USAGE, wire::JobMemUsageResponse{job, *mib}, request.version()));
}

io::Task<Reply> NodeService::reduce_memory(Request request) {
  if (!request.is<wire::UpdateJobMem>()) co_return Reply::rc(Errc::einval, request.version());
  const wire::UpdateJobMem& order = request.as<wire::UpdateJobMem>();
  const Result<void> reduced = memory_limit_.reduce(order.step_id.job_id.v, order.job_mem_per_node);
  const Errc code = reduced ? Errc::success : reduced.error().code;
  if (!reduced)
    log(Level::warn, "noded.memory_not_reduced", {{"job_id", order.step_id.job_id.v}, {"error", reduced.error().text}});
  if (!order.notify_ctld) co_return Reply::rc(code, request.version());
  const auto report = [](NodeContext& node, wire::JobMemUpdated result) -> io::Task<void> {
    (void)co_await node.ask_until_answered(Outgoing::of(MsgType::RESPONSE_UPDATE_JOB_MEM, std::move(result)));
  };
  io::spawn(report(node_, {order.step_id, node_.setup.facts.node_name, order.job_mem_per_node, false,
                           static_cast<std::uint32_t>(code)}));
  co_return Reply::rc(Errc::success, request.version());
}

io::Task<Reply> NodeService::notify(Request request) {
  if (!request.is<wire::JobNotify>()) co_return Reply::rc(Errc::einval, request.version());
  co_await terminator_.notify(request.as<wire::JobNotify>(), request.identity.uid);
  co_return Reply::rc(Errc::success, request.version());
}

io::Task<Reply> NodeService::launch_tasks(Request request) {
  const std::uint16_t version = request.version();
  if (!request.is<wire::LaunchTasks>()) co_return Reply::rc(Errc::einval, version);
  auto launching = launcher_.launch_tasks(request.take<wire::LaunchTasks>(), version, request.identity.uid,
                                          rpc::numeric_host(rpc::origin(request)));
  const Result<void> launched = co_await launching;
  if (launched) co_return Reply::rc(Errc::success, version);
  const Error& error = launched.error();
  // Of bindings slurmd says more than the code does, and srun prints it. Of our bounds its user must know as much.
  const bool explains = error.code == Errc::node_cpu_bind || error.code == Errc::node_cpu_layout ||
                        error.code == Errc::pathname_too_long || error.code == Errc::node_setup_environment;
  if (!explains) co_return Reply::rc(launch_code(error.code), version);
  wire::ReturnCode2 explained;
  explained.return_code = static_cast<std::uint32_t>(error.code);
  explained.err_msg = error.text;
  co_return Reply::of(MsgType::RESPONSE_SLURM_RC_MSG, explained, version);
}

io::Task<Reply> NodeService::file_block(Request request) {
  if (!request.is<wire::FileBcast>()) co_return Reply::rc(Errc::einval, request.version());
  auto receiving = files_.receive(request.take<wire::FileBcast>(), request.identity.uid, request.identity.gid);
  const Errc rc = co_await receiving;
  co_return Reply::rc(rc, request.version());
}

/// For the process manager of a step, which Slurm names by its socket's path: "<spool>/sock.pmi2.<job>.<step>". Our own
/// nodes call PMIx's the same, with ".<uid>" in a heterogeneous job; Slurm's "stepd.slurm.pmix.<job>.<step>".
io::Task<Reply> NodeService::forward_data(Request request) {
  const std::uint16_t version = request.version();
  if (!request.is<wire::ForwardData>()) co_return Reply::rc(Errc::einval, version);
  const auto& message = request.as<wire::ForwardData>();
  const std::uint32_t sender = request.identity.uid;
  unsigned job_id = 0, step_id = 0, owner = sender;
  const std::string name = message.address.substr(message.address.rfind('/') + 1);
  const bool slurm_pmix = std::sscanf(name.c_str(), "stepd.slurm.pmix.%u.%u", &job_id, &step_id) == 2;
  if (!slurm_pmix && std::sscanf(name.c_str(), "sock.pmi2.%u.%u.%u", &job_id, &step_id, &owner) < 2) {
    co_return Reply::rc(Errc::einval, version);
  }
  const StepLink::Ptr link = mpi_step(node_.jobs, job_id, step_id, owner);
  if (!link) co_return Reply::rc(Errc::invalid_job_id, version);
  if (const std::uint32_t user = node_.may_command(sender) ? owner : sender;
      user != link->state().uid && !node_.may_command(user))
    co_return Reply::rc(Errc::eperm, version);
  FLURM_TRACE("noded.mpi_data", {"job_id", job_id}, {"step", step_id}, {"bytes", message.data.size()});
  if (const auto adopted = AdoptedStep::of(link)) {
    const auto handed = co_await adopted->take_data(name, request.identity.uid, message.data);
    co_return Reply::rc(handed ? Errc::success : Errc::node_job_not_running, version);
  }
  if (slurm_pmix) co_return Reply::rc(Errc::einval, version);
  auto asking = link->ask(exec::StepFrame::pmi, exec::StepPmiData{message.data});
  const auto reply = co_await asking;
  co_return Reply::rc(reply ? static_cast<Errc>(reply->rc) : Errc::node_job_not_running, version);
}

/// From a node below this one in the step's tree. A slurmstepd gathers these itself; for our supervisors it is done here.
io::Task<Reply> NodeService::step_complete(Request request) {
  if (!request.is<wire::StepComplete>()) co_return Reply::rc(Errc::einval, request.version());
  const auto& report = request.as<wire::StepComplete>();
  const NodeJobPtr job = node_.jobs.find(report.step_id.job_id.v);
  // What is passed on has to arrive before a later run of the job can begin: with us cleaned up, nobody waits for it.
  if (!job) {
    const bool done = node_.ended.carried_out(report.step_id.job_id.v);
    co_return Reply::rc(done ? Errc::already_done : Errc::invalid_job_id, request.version());
  }
  const std::uint32_t receiver = report.send_to_stepmgr ? kExternStep : report.step_id.step_id;
  if (const auto adopted = adopted_step(node_.jobs, report.step_id.job_id, receiver)) {
    const bool taken = co_await adopted->take_completion(report);
    co_return Reply::rc(taken ? Errc::success : Errc::node_job_not_running, request.version());
  }
  const auto code = co_await reporter_.pass_on(job, report);
  // Whatever the controller thinks of the step, it has been told.
  co_return Reply::rc(code ? Errc::success : Errc::communications_connection, request.version());
}

/// swait expects a step manager on the batch host, but the controller manages all steps.
io::Task<Reply> NodeService::relay_swait(Request request) {
  if (!request.is<wire::StepsSubscription>()) co_return Reply::rc(Errc::einval, request.version());
  auto subscription = request.take<wire::StepsSubscription>();
  subscription.step_id.step_id = request.identity.uid;
  auto asking = node_.controller.ask(Outgoing::of(MsgType::REQUEST_STEPS_DRAINED_SUBSCRIBE, std::move(subscription)));
  const Result<std::uint32_t> code = co_await asking;
  co_return Reply::rc(code ? static_cast<Errc>(*code) : Errc::controller_unreachable, request.version());
}

io::Task<Reply> NodeService::reattach_tasks(Request request) {
  if (!request.is<wire::ReattachTasks>()) co_return Reply::rc(Errc::einval, request.version());
  const auto& order = request.as<wire::ReattachTasks>();
  wire::ReattachTasksResponse answer;
  answer.node_name = node_.setup.facts.node_name;
  auto attaching = attach(order, request.version(), request.identity.uid, rpc::numeric_host(rpc::origin(request)));
  const auto state = co_await attaching;
  if (state) {
    for (const exec::TaskState& task : state->tasks) {
      answer.gtids.push_back(task.global_id);
      answer.local_pids.push_back(task.pid);
      answer.executable_names.push_back(task.program);
    }
  } else {
    answer.return_code = static_cast<std::uint32_t>(state.error().code);
  }
  co_return with_credential(Reply::of(MsgType::RESPONSE_REATTACH_TASKS, answer, request.version()));
}

io::Task<Result<exec::StepState>> NodeService::attach(wire::ReattachTasks order, std::uint16_t version,
                                                      std::uint32_t uid, std::string host) {
  NodeJobPtr job = node_.jobs.find(order.step_id.job_id.v);
  const auto it = job ? job->steps.find(order.step_id.step_id) : decltype(job->steps.end()){};
  if (!job || it == job->steps.end()) co_return fail(Errc::invalid_job_id);
  if (uid != job->facts.uid && !node_.may_command(uid)) co_return fail(Errc::eperm);
  StepLink::Ptr link = it->second;
  const std::uint32_t rank = link->state().node_rank;
  const auto port = [&](const std::vector<std::uint16_t>& ports) {
    return ports.empty() ? std::uint16_t{0} : ports[rank % ports.size()];
  };
  exec::StepAttach attach;
  attach.client = {.host = std::move(host),
                   .io_port = port(order.io_port),
                   .message_port = port(order.resp_port),
                   .version = version,
                   .io_key = version >= wire::v23_11 ? order.io_key : order.cred.signature};
  if (const auto adopted = AdoptedStep::of(link)) {
    co_return co_await adopted->attach(std::move(attach.client), uid);
  }
  attach.client.io_key = wire::io_key_proof(attach.client.io_key, version);
  auto reply = co_await link->ask(exec::StepFrame::attach, std::move(attach));
  if (!reply) co_return fail(Errc::node_job_not_running);
  if (reply->rc != 0 || !reply->state) co_return fail(static_cast<Errc>(reply->rc));
  co_return std::move(*reply->state);
}

io::Task<Result<exec::StepState>> NodeService::query(wire::StepId step, std::uint32_t uid) {
  NodeJobPtr job = node_.jobs.find(step.job_id.v);
  if (!job) co_return fail(Errc::invalid_job_id);
  if (uid != job->facts.uid && !node_.may_command(uid)) co_return fail(Errc::user_id_missing);
  const auto it = job->steps.find(step.step_id);
  if (it == job->steps.end()) co_return fail(Errc::invalid_job_id);
  StepLink::Ptr link = it->second;
  auto answer = co_await link->ask(exec::StepFrame::query);
  if (!answer || !answer->state) co_return fail(Errc::node_job_not_running);
  co_return std::move(*answer->state);
}

io::Task<Reply> NodeService::step_stat(Request request) {
  if (!request.is<wire::StepId>()) co_return Reply::rc(Errc::einval, request.version());
  auto querying = query(request.as<wire::StepId>(), request.identity.uid);
  auto state = co_await querying;
  if (!state) co_return Reply::rc(state.error().code, request.version());
  wire::JobStepStat answer;
  const auto adopted = adopted_step(node_.jobs, JobId{state->key.job_id}, state->key.step_id);
  if (!adopted) {
    answer.num_tasks = static_cast<std::uint32_t>(state->tasks.size());
    answer.jobacct = accounting_for_sstat(*state, node_.tres.list());
  } else if (node_.setup.config.job_acct_gather_type != "jobacct_gather/none") {
    auto used = co_await adopted->usage();
    if (!used) co_return Reply::rc(Errc::node_job_not_running, request.version());
    answer = std::move(*used);
  }
  answer.step_pids.node_name = node_.setup.facts.node_name;
  answer.step_pids.pid = state->pids;
  co_return with_credential(Reply::of(MsgType::RESPONSE_JOB_STEP_STAT, answer, request.version()));
}

io::Task<Reply> NodeService::monitor_job(Request request) {
  const std::uint16_t version = request.version();
  if (!node_.may_command(request.identity.uid)) co_return Reply::rc(Errc::user_id_missing, version);
  if (request.type() == wire::kGpuIdleTimes)
    co_return with_credential(Reply::of(request.type(), usage_.idle_gpus(), version));
  if (request.type() == wire::kJobSleep) {
    const auto asked = codec::unpack<wire::JobUsageRequest>(request.body(), version);
    if (!asked) co_return Reply::rc(Errc::einval, version);
    const bool sleeps = co_await waits_for_files(node_, asked->job_id);
    co_return with_credential(Reply::rc(sleeps ? Errc::eagain : Errc::success, version));
  }
  if (request.type() == wire::kJobUsage) {
    const auto asked = codec::unpack<wire::JobUsageRequest>(request.body(), version);
    co_return asked ? with_credential(Reply::of(request.type(), usage_.report(*asked), version)) : Reply::rc(Errc::einval, version);
  }
  auto asked = unpack_file_request(request.type(), request.body(), version);
  if (!asked) co_return Reply::rc(Errc::einval, version);
  if (request.type() == wire::kJobProgress || request.type() == wire::kUserProgress) {
    const wire::JobProgressResponse progress = co_await output_.sample(std::move(*asked));
    co_return with_credential(Reply::of(request.type(), progress, version));
  }
  if (request.type() == wire::kStepOutput) {
    const wire::StepOutputResponse steps = co_await output_.sample_steps(std::move(*asked));
    co_return with_credential(Reply::of(request.type(), steps, version));
  }
  const wire::JobOutputResponse output = co_await output_.read(std::move(*asked));
  co_return with_credential(Reply::of(request.type(), output, version));
}

io::Task<Reply> NodeService::step_pids(Request request) {
  if (!request.is<wire::StepId>()) co_return Reply::rc(Errc::einval, request.version());
  auto querying = query(request.as<wire::StepId>(), request.identity.uid);
  auto state = co_await querying;
  if (!state) co_return Reply::rc(state.error().code, request.version());
  wire::JobStepPids answer;
  answer.node_name = node_.setup.facts.node_name;
  answer.pid = state->pids;
  co_return with_credential(Reply::of(MsgType::RESPONSE_JOB_STEP_PIDS, answer, request.version()));
}

io::Task<Reply> NodeService::job_of_process(Request request) {
  if (!request.is<wire::ProcessJobRequest>()) co_return Reply::rc(Errc::einval, request.version());
  const std::uint32_t pid = request.as<wire::ProcessJobRequest>().job_pid;
  std::vector<StepLink::Ptr> links;  // jobs come and go while supervisors are asked
  for (const auto& [job_id, job] : node_.jobs.all())
    for (const auto& [step_id, link] : job->steps) links.push_back(link);
  for (const StepLink::Ptr& link : links) {
    const auto reply = co_await link->ask(exec::StepFrame::query);
    if (!reply || !reply->state) continue;
    if (reply->state->supervisor_pid != pid && std::ranges::count(reply->state->pids, pid) == 0) continue;
    wire::ProcessJobResponse answer;
    answer.step_id.job_id = JobId{reply->state->key.job_id};
    answer.step_id.step_id = reply->state->key.step_id;
    co_return with_credential(Reply::of(MsgType::RESPONSE_JOB_ID, answer, request.version()));
  }
  co_return Reply::rc(Errc::invalid_job_id, request.version());
}

/// Users are told of their own jobs alone.
io::Task<Reply> NodeService::job_of_connection(Request request) {
  if (!request.is<wire::CallerIdRequest>()) co_return Reply::rc(Errc::einval, request.version());
  const std::uint32_t uid = request.identity.uid;
  std::vector<StepLink::Ptr> links;
  for (const auto& [job_id, job] : node_.jobs.all())
    if (uid == job->facts.uid || node_.may_command(uid))
      for (const auto& [step_id, link] : job->steps) links.push_back(link);
  std::optional<std::uint64_t> inode;
  if (!links.empty()) {
    auto finding =
        io::on_slow_worker(node_.loop, [asked = request.as<wire::CallerIdRequest>()] { return source_socket(asked); });
    inode = co_await finding;
  }
  wire::CallerIdResponse answer;
  answer.step_id.job_id = JobId{kNoVal32};
  answer.node_name = node_.setup.facts.node_name;
  for (std::size_t i = 0; inode && i < links.size(); ++i) {
    auto asking = links[i]->ask(exec::StepFrame::query);
    const auto reply = co_await asking;
    if (!reply || !reply->state) continue;
    auto looking = io::on_slow_worker(
        node_.loop, [pids = reply->state->pids, socket = *inode] { return any_holds_socket(pids, socket); });
    if (const bool holds = co_await looking; !holds) continue;
    answer.step_id.job_id = JobId{reply->state->key.job_id};
    answer.step_id.step_id = reply->state->key.step_id;
    break;
  }
  log(Level::verbose, "noded.caller_id", {{"uid", uid}, {"job_id", answer.step_id.job_id.v}});
  co_return with_credential(Reply::of(MsgType::RESPONSE_NETWORK_CALLERID, answer, request.version()));
}

}  // namespace flurm::noded
