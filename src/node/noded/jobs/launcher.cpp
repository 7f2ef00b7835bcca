// noded/jobs/launcher.cpp — see launcher.hpp.
#include "noded/jobs/launcher.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>

#include "base/debug_flags.hpp"
#include "base/hostlist.hpp"
#include "base/log.hpp"
#include "conf/confinement.hpp"
#include "exec/cgroup_memory.hpp"
#include "exec/step_order.hpp"
#include "io/clock.hpp"
#include "noded/context/confinement.hpp"
#include "noded/context/device_plan.hpp"
#include "noded/context/namespace_plan.hpp"
#include "noded/context/node_config.hpp"
#include "noded/jobs/container.hpp"
#include "noded/jobs/node_check.hpp"
#include "noded/jobs/user_environment.hpp"
#include "noded/launch_spec/spank.hpp"
#include "noded/launch_spec/x11.hpp"
#include "noded/monitor/usage_monitor.hpp"
#include "noded/reporting/job_requeue.hpp"
#include "noded/resources/gres_environment.hpp"
#include "noded/supervisors/orphaned_steps.hpp"

namespace flurm::noded {
namespace {

PrologJob prolog_facts(const wire::BatchJobLaunch& order) {
  return {.job_id = order.job_id.v,
          .het_job_id = order.het_job_id.v,
          .uid = order.uid,
          .gid = order.gid,
          .user_name = order.user_name,
          .nodes = order.nodes,
          .partition = order.partition,
          .work_dir = order.work_dir,
          .alias_list = {},
          .spank_job_env = order.spank_job_env,
          .credential = order.cred};
}

PrologJob prolog_facts(const wire::PrologLaunch& order) {
  return {.job_id = order.job_id.v,
          .het_job_id = order.het_job_id.v,
          .uid = order.uid,
          .gid = order.gid,
          .user_name = order.user_name,
          .nodes = order.nodes,
          .partition = order.cred.job_partition,
          .work_dir = order.work_dir,
          .alias_list = order.alias_list,
          .spank_job_env = order.spank_job_env,
          .credential = order.cred};
}

/// From 23.11 on, user and groups travel in the credential alone, and from 25.11 the job's id.
void complete_from_credential(wire::BatchJobLaunch& order) {
  if (order.job_id.v == 0) order.job_id = order.cred.step_id.job_id;
  if (order.user_name.empty()) {
    order.uid = order.cred.id.uid;
    order.gid = order.cred.id.gid;
  }
}

bool wants_login_environment(const std::vector<std::string>& environment) {
  return std::ranges::find(environment, "SLURM_GET_USER_ENV=1") != environment.end();
}

/// A controller does not wait for the jobs of a node that was DOWN. Null if there is none, or no epilog to run.
NodeJobPtr job_with_unawaited_epilog(const NodeContext& node) {
  if (node.setup.config.epilog.empty() && !node.spank.epilog) return nullptr;
  for (const auto& [job_id, job] : node.jobs.all())
    if (job->is_unawaited) return job;
  return nullptr;
}

void log_signal(pid_t step_daemon, int wait_status) {
  if (WIFSIGNALED(wait_status))
    log(Level::warn, "noded.step_daemon_killed", {{"pid", step_daemon}, {"signal", WTERMSIG(wait_status)}});
}

/// Supervisors know no DebugFlags, so what they are told to do is logged here.
void trace_plan(const exec::StepLaunch& plan) {
  if (debug_flags() == 0) return;
  const LogField job{"job_id", plan.key.job_id}, step{"step", exec::step_file_name(plan.key.step_id)};
  FLURM_TRACE("noded.cgroup", job, step, {"path", plan.cgroup ? plan.cgroup->path.base + "/" + plan.cgroup->path.job : "none"},
              {"cpus", plan.cgroup ? plan.cgroup->step.cpus : ""},
              {"memory_mib", plan.cgroup ? plan.cgroup->step.memory_bytes >> 20 : 0},
              {"denied_devices", plan.denied_devices.size()});
  if (plan.pmi || plan.pmix) FLURM_TRACE("noded.mpi", job, step, {"kind", plan.pmix ? "pmix" : "pmi2"});
  if (plan.space)
    for (const std::string& directory : plan.space->directories)
      FLURM_TRACE("noded.namespace", job, step, {"directory", directory}, {"below", plan.space->base});
  if (const exec::ClockClaim& clocks = plan.devices.cpu_clocks; !clocks.devices.empty())
    FLURM_TRACE("noded.cpu_frequency", job, step, {"cpus", compress_hosts(clocks.devices)},
                {"governor", clocks.setting.governor});
  if (plan.imex_channel) FLURM_TRACE("noded.imex_channel", job, step, {"channel", plan.imex_channel->minor});
  if (!is_flagged("noded.cpu_bind")) return;
  for (const exec::TaskLaunch& task : plan.tasks) {
    std::string mask;
    for (const std::uint64_t word : task.cpus) mask.insert(0, fmt::format("{:016x}", word));
    log(Level::debug, "noded.cpu_bind", {job, step, {"task", task.global_id}, {"mask", mask.empty() ? "none" : mask}});
  }
}

}  // namespace

io::Task<Errc> Launcher::check(wire::Cred credential, std::uint32_t job_id, std::uint32_t uid) {
  const std::string& node_name = node_.setup.facts.node_name;
  const auto hosts = HostSet::parse(credential.job_hostlist);
  if (credential.step_id.job_id.v != job_id || credential.id.uid != uid || !hosts || !hosts->contains(node_name)) {
    log(Level::error, "noded.credential_of_another", {{"job_id", job_id}, {"nodes", credential.job_hostlist}});
    co_return Errc::node_invalid_job_credential;
  }
  if (!credential.job_selinux_context.empty()) {
    log(Level::error, "noded.credential_refused", {{"job_id", job_id}, {"error", "--context is not implemented"}});
    co_return Errc::not_supported;
  }
  // Slurm's controller leaves the credential of a batch job unsigned: the message itself, whose sender was
  // authenticated as SlurmUser, vouches for it. A signature that is there must be right.
  if (credential.signature.empty()) co_return Errc::success;
  auto verifying = node_.credentials.verify(std::move(credential.signed_bytes), std::move(credential.signature));
  auto verified = co_await verifying;
  if (verified) co_return Errc::success;
  log(Level::error, "noded.credential_refused", {{"job_id", job_id}, {"error", verified.error().text}});
  co_return verified.error().code;
}

// --- batch --------------------------------------------------------------------------------------------------------

io::Task<Errc> Launcher::launch_batch(wire::BatchJobLaunch order, RawLaunch raw) {
  complete_from_credential(order);
  const std::uint32_t job_id = order.job_id.v;
  auto checking = check(order.cred, job_id, order.uid);
  if (const Errc checked = co_await checking; checked != Errc::success) co_return checked;

  date_adopted_run(job_id, order.restart_cnt, order.cred.job_start_time ? order.cred.job_start_time : order.cred.ctime);
  auto clearing = abort_earlier_run(job_id, order.restart_cnt);
  if (const Errc cleared = co_await clearing; cleared != Errc::success) co_return cleared;
  if (NodeJobPtr known = node_.jobs.find(job_id); known && known->batch_ordered) {  // a repetition
    if (known->wait_status != kNoVal32) reporter_.repeat_end(known);
    co_return Errc::success;
  }
  if (node_.ended.refuses(job_id, order.restart_cnt, order.cred.job_start_time, order.cred.ctime)) {
    if (node_.ended.was_here(job_id, order.restart_cnt)) {
      const std::uint32_t wait_status = node_.ended.wait_status(job_id);
      if (wait_status == kNoVal32) co_return Errc::success;
      NodeJobPtr over = node_.jobs.find_or_make(job_id);
      over->facts = prolog_facts(order);
      over->restart_count = order.restart_cnt;
      over->batch_ordered = true;
      over->wait_status = wait_status;
      over->epilog_done = true;
      reporter_.repeat_end(std::move(over));
      co_return Errc::success;
    }
    log(Level::info, "noded.job_ended_before_launch", {{"job_id", job_id}});
    co_return Errc::node_credential_revoked;
  }
  NodeJobPtr job = node_.jobs.find_or_make(job_id);
  if (job->terminating) co_return Errc::node_credential_revoked;
  start_batch(std::move(job), std::move(order), &raw);
  co_return Errc::success;
}

/// raw: null if the request is saved already.
void Launcher::start_batch(NodeJobPtr job, wire::BatchJobLaunch order, const RawLaunch* raw) {
  complete_from_credential(order);
  job->restart_count = order.restart_cnt;
  job->batch_ordered = true;
  job->start_time = order.cred.job_start_time;
  // Before the answer: from then on the controller relies on hearing of this run, whatever becomes of this daemon.
  // A failure is reported afterwards too, because slurmctld would terminate a job whose launch is rejected.
  const Result<void> noted = note_order(*job, order);
  if (!noted) log(Level::error, "noded.job_directory", {{"job_id", job->id()}, {"error", noted.error().text}});
  if (noted && raw) launch_file(job->id(), order.restart_cnt, LaunchKind::batch).save(*raw);
  ++job->launching;
  if (job->prolog == NodeJob::Prolog::not_run) job->facts = prolog_facts(order);
  io::spawn(run_batch(*this, std::move(job), std::move(order), noted.has_value(), !raw || !raw->body.empty()));
}

/// A run that is still here gives way to a later one; success when none is in the way of this run.
io::Task<Errc> Launcher::abort_earlier_run(std::uint32_t job_id, std::uint32_t restart_count) {
  const auto patience = io::Deadline::in_ms(std::uint64_t{node_.setup.config.msg_timeout} * 500);
  for (NodeJobPtr known; (known = node_.jobs.find(job_id)) && known->restart_count != kNoVal32;) {
    if (known->restart_count == restart_count) co_return Errc::success;
    bool gone = false;
    if (restart_count > known->restart_count) {
      gone = co_await terminator_.abort_run(known, patience);
    }
    if (!gone) {
      log(Level::error, "noded.job_still_here", {{"job_id", job_id}});
      co_return Errc::duplicate_job_id;
    }
  }
  co_return Errc::success;
}

Result<void> Launcher::note_order(const NodeJob& job, const wire::BatchJobLaunch& order) const {
  exec::StepState ordered;
  ordered.key = {.job_id = job.id(), .step_id = kBatchStep, .restart_count = order.restart_cnt};
  ordered.uid = order.uid;
  ordered.gid = order.gid;
  ordered.started_at = io::now();
  const std::string directory = exec::job_directory(node_.setup.settings.spool_directory, job.id());
  if (job.reports != 0) {  // the run may be ordered anew: no later daemon must find the note that it never began
    const std::string name = exec::step_order_name(ordered.key);
    unlink(fmt::format("{}/{}{}", directory, name.substr(0, name.size() - exec::kOrderSuffix.size()), exec::kGivenUpSuffix).c_str());
  }
  return exec::write_step_order(directory, ordered);
}

io::Task<void> Launcher::run_batch(Launcher& self, NodeJobPtr job, wire::BatchJobLaunch order, bool is_recorded,
                                   bool is_saved) {
  const Activity::Scope busy(self.node_.activity);
  const exec::StepKey run{.job_id = job->id(), .step_id = kBatchStep, .restart_count = job->restart_count};
  std::string fault = co_await self.reporter_.faults().diagnose_clock(order.cred.ctime);
  Errc rc = !fault.empty() ? Errc::node_credential_expired : is_recorded ? Errc::success : Errc::node_create_batch_dir;
  if (rc == Errc::node_create_batch_dir) {  // the spool may have recovered, and then the job would get the blame
    fault = co_await self.reporter_.faults().diagnose();
    if (fault.empty() && self.note_order(*job, order)) rc = Errc::success;
  }
  if (const std::string problem = self.gpu_problem(order.cred); rc == Errc::success && !problem.empty()) {
    rc = Errc::node_setup_environment;
    fault = passing_fault(problem);
  }
  if (rc == Errc::success) {
    rc = co_await self.prolog_before_launch(job);
  }
  while (job->extern_awaited) {
    auto waiting = job->changed.changed();
    (void)co_await waiting;
  }
  if (is_saved) self.launch_file(run.job_id, run.restart_count, LaunchKind::batch).remove();
  if (rc == Errc::success && !job->terminating && !job->extern_failed) {
    log(Level::info, "noded.batch_launch", {{"job_id", job->id()}, {"uid", order.uid}});
    rc = co_await self.start_step(job, std::move(order));
  }
  const bool told = job->extern_failed || (job->prolog == NodeJob::Prolog::failed &&
                                           self.node_.setup.config.prolog_flags & conf::kPrologAlloc);
  if (rc != Errc::success && !told) {  // told by run_prolog_order()
    co_await self.fail_launch(job, rc, std::move(fault));
  } else {
    --job->launching;
    job->changed.notify();
  }
  // A step daemon that has failed early leaves the marker.
  if (const auto step = job->steps.find(kBatchStep); step == job->steps.end() || step->second->state().end)
    exec::remove_step_order(exec::job_directory(self.node_.setup.settings.spool_directory, job->id()), run);
}

io::Task<void> Launcher::fail_launch(NodeJobPtr job, Errc rc, std::string fault) {
  if (fault.empty()) {
    fault = co_await reporter_.faults().diagnose();
  }
  --job->launching;
  job->changed.notify();
  auto failing = fault.empty() ? reporter_.launch_failed(job, rc) : reporter_.node_failed(job, fault);
  co_await failing;
  if (fault.empty() && (rc == Errc::node_prolog_failed || rc == Errc::node_setup_environment)) node_trouble_(rc);
}

io::Task<Errc> Launcher::start_step(NodeJobPtr job, wire::BatchJobLaunch order) {
  constexpr std::uint64_t kLookupPatienceMs = 20'000;  // of the shortest time limit, a minute
  auto user = co_await node_.identity_for(order.cred.id, kLookupPatienceMs);
  if (!user) {
    log(Level::error, "noded.job_owner", {{"job_id", job->id()}, {"error", user.error().text}});
    if (user.error().code != Errc::timed_out) co_return user.error().code;
    const bool is_requeued = co_await requeue_elsewhere(node_, job);
    co_return is_requeued ? Errc::success : Errc::node_uid_not_found;
  }
  job->facts.user_name = user->name;
  auto preparing = prepare_node_check(node_, order);
  if (const Result<void> safe = co_await preparing; !safe) {
    log(Level::error, "noded.check_refused", {{"job_id", job->id()}, {"error", safe.error().text}});
    io::spawn(reporter_.kill_run(job, ""));
    co_return Errc::success;
  }
  if (wants_login_environment(order.environment)) {
    auto login = co_await user_environment(node_, job->id(), *user);
    if (login) {
      exec::Environment merged(*login);
      merged.merge(order.environment);
      order.environment = std::move(merged).take_entries();
    } else {
      log(Level::error, "noded.user_environment", {{"job_id", job->id()}, {"error", login.error().text}});
      auto failing = reporter_.environment_failed(job);
      if (!job->terminating) co_await failing;
      co_return Errc::success;
    }
  }
  if (job->terminating) co_return Errc::success;

  exec::StepLaunch plan =
      plan_batch_step(order, std::move(*user), node_.setup.facts, node_.setup.settings, node_.setup.config);
  plan_devices(plan, order.cred, tell_devices(plan, order.cred),
               {order.cpu_freq_min, order.cpu_freq_max, order.cpu_freq_gov, order.tres_freq}, node_.setup);
  bind_script(plan, order.cred, node_.setup);
  confine(plan, order.cred, order.oom_kill_step, node_.setup, node_.cgroups.tree());
  auto enclosed = co_await in_container(std::move(plan), order.container);
  if (!enclosed) co_return enclosed.error().code;
  plan = std::move(*enclosed);
  auto link = co_await supervise(job, std::move(plan));
  if (!link) {
    log(Level::error, "noded.supervisor", {{"job_id", job->id()}, {"error", link.error().text}});
    const std::string directory = exec::job_directory(node_.setup.settings.spool_directory, job->id());
    const exec::StepKey run{.job_id = job->id(), .step_id = kBatchStep, .restart_count = job->restart_count};
    auto given_up = exec::give_up_step_order(directory, exec::step_order_name(run));
    // The rename also fails on a broken spool, or without descriptors.
    const Errc code = link.error().code;
    const bool was_never_asked = code != Errc::closed && code != Errc::timed_out;
    const bool exited_before =
        code == Errc::closed && access((directory + "/" + exec::step_order_name(run)).c_str(), F_OK) == 0;
    if (given_up || was_never_asked || exited_before) {
      remove_step_files(directory, kBatchStep);
      co_return Errc::node_execve_failed;
    }
    auto recovering = recover_step(directory, kBatchStep);  // it began before it fell silent: it must not begin again
    co_await recovering;
    co_return Errc::success;
  }
  co_return Errc::success;
}

/// Batch scripts, and salloc's shell, have what the job has; other steps what they took of it.
std::vector<GresHeld> Launcher::tell_devices(exec::StepLaunch& plan, const wire::Cred& cred, bool is_launcher) const {
  const NodeSetup& setup = node_.setup;
  const bool of_job = plan.key.step_id == kBatchStep || plan.key.step_id == kInteractiveStep;
  auto held = of_job || is_launcher ? gres_of_job(setup.gres, cred, setup.facts.node_name)
                                    : gres_of_step(setup.gres, cred, setup.facts.node_name);
  if (!setup.gres.kinds.empty()) {
    exec::Environment env(std::move(plan.env));
    set_gres(env, setup.gres, held, of_job ? GresFor::job : GresFor::step, sees_own_devices());
    plan.env = std::move(env).take_entries();
  }
  deny_devices(plan, held);
  return held;
}

/// cgroup.conf ConstrainDevices.
void Launcher::deny_devices(exec::StepLaunch& plan, std::span<const GresHeld> held) const {
  if (sees_own_devices()) plan.denied_devices = denied_devices(node_.setup.gres, held);
}

std::string Launcher::gpu_problem(const wire::Cred& cred) const {
  const NodeSetup& setup = node_.setup;
  return setup.gres_source ? unknown_gpus(setup.gres, gres_of_job(setup.gres, cred, setup.facts.node_name)) : "";
}

bool Launcher::sees_own_devices() const {
  return conf::confinement_of(node_.setup.config, node_.setup.settings.cgroup).devices;
}

/// The plan itself where no container is asked for.
io::Task<Result<exec::StepLaunch>> Launcher::in_container(exec::StepLaunch plan, UserPath bundle) {
  const StepSettings& settings = node_.setup.settings;
  if (bundle.empty()) co_return plan;
  const std::uint32_t job_id = plan.key.job_id;
  if (!settings.oci) {
    constexpr const char* kWhy = "--container cannot be used, because this node has no oci.conf";
    log(Level::error, "noded.container", {{"job_id", job_id}, {"error", kWhy}});
    co_return fail(Errc::not_supported, "{}", kWhy);
  }
  auto done = co_await put_in_container(node_, std::move(plan), std::move(bundle), *settings.oci);
  if (!done) log(Level::error, "noded.container", {{"job_id", job_id}, {"error", done.error().text}});
  co_return done;
}

/// Starts a supervisor and makes its step one of the job's.
io::Task<Result<StepLink::Ptr>> Launcher::supervise(NodeJobPtr job, exec::StepLaunch plan) {
  io::ChildWatch* const children = &node_.children;
  const std::uint32_t step_id = plan.key.step_id;
  if (job->adopted_step_began && step_id != kBatchStep) plan.directory += kBesideSlurmstepd;
  std::string program = node_.setup.supervisor_program;
  if (node_.setup.config.use_pam && step_id != kExternStep) plan.pam_host = short_host_name();
  const bool has_plugins = !plan.pam_host.empty() || has_spank_plugins(node_.setup.settings);
  if (has_plugins)
    program = spank_program(program);
  else
    plan.spank.reset();
  if (plan.spank)
    plan.spank->in_space =
        node_.setup.config.slurmd_params.contain_spank || node_.setup.settings.job_container.entire_step;
  plan.virtual_percent = node_.setup.config.vsize_factor;
  plan.kill_patience_s = node_.setup.config.unkillable_timeout;
  plan.kill_wait_s = node_.setup.config.kill_wait;
  plan.suspend_grace_s = node_.setup.config.preempt_params.suspend_grace_time;
  const conf::LaunchOptions& options = node_.setup.config.launch_params;
  if (options.slurmstepd_memlock) plan.locked_memory = exec::LockedMemory::present;
  if (options.slurmstepd_memlock_all) plan.locked_memory = exec::LockedMemory::all;
  plan.limit_adopted = options.ulimit_pam_adopt;
  plan.sluid = job->known_sluid();
  if (const std::uint64_t reduced = job->reduced_memory_mib; reduced != 0) {  // the credential may be older
    plan.job_memory_mib = reduced;
    plan.memory_mib = std::min(plan.memory_mib, reduced);
    const StepSettings& settings = node_.setup.settings;
    if (plan.cgroup &&
        memory_limits(settings.cgroup, reduced, settings.real_memory_mib).memory_bytes < plan.cgroup->job.memory_bytes)
      exec::keep_lower_job_memory(plan.cgroup->path, plan.cgroup->job);
  }
  plan.space = plan_namespace(plan, job->facts, node_.setup);
  trace_plan(plan);
  if (plan.space) {
    co_await terminator_.wait_for_removal(plan.key.job_id);
  }
  co_await node_.devices.prepare(plan);
  const std::uint64_t device_sequence = plan.devices.sequence;
  // The helpers of PMIx and X11 are started from the disk, where a later release may be than a spare's.
  SpareSupervisors* const spares = has_plugins || plan.pmix || plan.x11 ? nullptr : node_.spares;
  auto launching = StepLink::launch(
      node_.loop, std::move(program), spares, std::move(plan),
      [children](pid_t pid) { children->watch(pid, [pid](int status, const rusage&) { log_signal(pid, status); }); },
      [this, job, step_id] { step_over(job, step_id); });
  auto link = co_await launching;
  if (link) add_step(job, step_id, *link);
  if (!link) node_.devices.release(device_sequence);
  co_return link;
}

void Launcher::add_step(const NodeJobPtr& job, std::uint32_t step_id, StepLink::Ptr link) {
  if (step_id == kBatchStep) job->script_started = true;
  if (link->state().sluid != 0) job->sluid = link->state().sluid;
  const std::weak_ptr<StepLink> changed = link;  // which owns what it calls
  link->on_change([this, job, changed] {
    const StepLink::Ptr alive = changed.lock();
    if (!alive) return;
    node_.devices.follow(*alive);
    if (profiler_.delays_end(*alive)) return job->changed.notify();
    reporter_.step_changed(job, alive);
  });
  link->on_parcel([this, changed](exec::StepParcel parcel) {
    if (const StepLink::Ptr alive = changed.lock()) pmix_forwarder_.carry(alive, std::move(parcel));
  });
  reporter_.step_changed(job, link);
  profiler_.follow(job, link, [this, job, link, step_id] {
    reporter_.step_changed(job, link);
    step_over(job, step_id);
  });
  job->steps[step_id] = std::move(link);
  job->changed.notify();
  step_over(job, step_id);  // it may be over already
}

void Launcher::step_over(const NodeJobPtr& job, std::uint32_t step_id) {
  const auto it = job->steps.find(step_id);
  if (it == job->steps.end()) return;
  node_.devices.follow(*it->second);
  if (profiler_.delays_end(*it->second) || !it->second->take_end()) return;
  const exec::StepState& state = it->second->state();
  if (node_.setup.settings.oci) io::spawn(remove_container(node_, state.key, state.uid, state.gid));
  note_ended_step(*job, state);
  job->outputs.note_end(it->second->output(), io::monotonic_ms());
  reporter_.step_over(job, it->second);
}

// --- prolog -------------------------------------------------------------------------------------------------------

io::Task<Errc> Launcher::launch_prolog(wire::PrologLaunch order, RawLaunch raw) {
  if (order.job_id.v == 0) order.job_id = order.cred.step_id.job_id;
  auto checking = check(order.cred, order.job_id.v, order.uid);
  if (const Errc checked = co_await checking; checked != Errc::success) co_return checked;
  if (node_.ended.refuses(order.job_id.v, order.cred.job_restart_cnt, order.cred.job_start_time, order.cred.ctime))
    co_return Errc::node_credential_revoked;
  NodeJobPtr job = node_.jobs.find_or_make(order.job_id.v);
  start_prolog(std::move(job), std::move(order), raw);
  co_return Errc::success;
}

void Launcher::start_prolog(NodeJobPtr job, wire::PrologLaunch order, const RawLaunch& raw) {
  order.job_id = JobId{job->id()};
  const std::uint32_t restart_count = order.cred.job_restart_cnt;
  if (job->prolog == NodeJob::Prolog::not_run && !job->terminating) {
    job->facts = prolog_facts(order);
    launch_file(job->id(), restart_count, LaunchKind::prolog).save(raw);
  }
  io::spawn(run_prolog_order(*this, std::move(job), restart_count,
                             x11_of(order, raw.version, node_.setup.facts, node_.setup.config)));
}

io::Task<void> Launcher::run_prolog_order(Launcher& self, NodeJobPtr job, std::uint32_t restart_count,
                                          std::optional<exec::StepX11> x11) {
  const Activity::Scope busy(self.node_.activity);
  const bool first = job->prolog == NodeJob::Prolog::not_run;
  job->prolog_unreported = job->prolog_unreported || first;
  const bool contains = first && self.node_.setup.config.prolog_flags & conf::kPrologContain;
  job->extern_awaited = job->extern_awaited || contains;
  if (first) {
    co_await self.run_prolog(job);
  }
  while (!first && (job->prolog == NodeJob::Prolog::running || job->prolog_unreported)) {
    auto waiting = job->changed.changed();
    (void)co_await waiting;
  }
  Errc rc = job->prolog == NodeJob::Prolog::failed ? Errc::node_prolog_failed
            : job->extern_failed                   ? Errc::node_execve_failed
                                                   : Errc::success;
  std::string fault;
  if (contains && rc == Errc::success && !job->terminating) {
    rc = co_await self.start_extern_step(job, std::move(x11), fault);
    job->extern_failed = rc != Errc::success;
  }
  if (contains) {
    job->extern_awaited = false;
    job->changed.notify();
  }
  if (first && rc != Errc::success) {
    ++job->reports;  // so that a registration still lists the job
    if (fault.empty()) {
      fault = co_await self.reporter_.faults().diagnose();
    }
    if (!fault.empty()) {  // first, because the script may be waiting for the result of the prolog
      co_await self.reporter_.node_failed(job, fault);
    }
    --job->reports;
  }
  job->prolog_unreported = false;
  job->changed.notify();
  // After a fault the job is requeued, and the report could be taken for one about its next run.
  if (fault.empty() && !(self.node_.setup.config.prolog_flags & conf::kPrologNoHold)) {
    co_await self.reporter_.prolog_complete(job->id(), rc);
  }
  if (first && rc != Errc::success && fault.empty()) {
    co_await self.reporter_.launch_failed(job, rc);
    self.node_trouble_(rc);
  }
  self.launch_file(job->id(), restart_count, LaunchKind::prolog).remove();
}

exec::Environment Launcher::prolog_with_devices(const NodeJob& job) const {
  exec::Environment env = prolog_environment(job.facts, node_.setup.facts);
  if (job.facts.credential)
    set_script_gres(env, gres_of_job(node_.setup.gres, *job.facts.credential, node_.setup.facts.node_name));
  return env;
}

io::Task<void> Launcher::run_prolog(NodeJobPtr job) {
  while (const NodeJobPtr other = job->terminating ? nullptr : job_with_unawaited_epilog(node_)) {
    if (std::exchange(job->prolog, NodeJob::Prolog::running) != NodeJob::Prolog::running)
      log(Level::info, "noded.waits_for_epilog", {{"job_id", job->id()}, {"of_job", other->id()}});
    auto waiting = other->changed.changed(io::Deadline::in_ms(1000));
    (void)co_await waiting;
  }
  if (job->terminating && job->prolog == NodeJob::Prolog::running) {
    job->prolog = NodeJob::Prolog::done;
    job->changed.notify();
    co_return;
  }
  if (node_.setup.config.prolog.empty() && !node_.spank.prolog) {
    job->prolog = NodeJob::Prolog::done;
  } else {
    job->prolog = NodeJob::Prolog::running;
    if (node_.scripts.has_inherited(job->id())) {
      co_await node_.scripts.wait_for_inherited(job->id());
      if (job->terminating) {  // it has had its prolog, and needs no result
        job->prolog = NodeJob::Prolog::done;
        job->changed.notify();
        co_return;
      }
    }
    auto identifying = node_.identity_for(job->facts.credential->id);
    if (auto user = co_await identifying) job->facts.user_name = user->name;
    io::spawn(reporter_.watch_prolog(job));
    auto running = node_.run_job_scripts("prolog", node_.setup.config.prolog, node_.setup.config.prolog_timeout,
                                         prolog_with_devices(*job), job->facts);
    const int status = co_await running;
    job->prolog = status == 0 ? NodeJob::Prolog::done : NodeJob::Prolog::failed;
  }
  if (job->prolog == NodeJob::Prolog::done) node_.cred_state.began(job->id(), io::now());
  job->changed.notify();
}

/// Waits for the prolog that was ordered apart, where the cluster does it so; else runs it, once per job.
io::Task<Errc> Launcher::prolog_before_launch(NodeJobPtr job) {
  using State = NodeJob::Prolog;
  const conf::Config& config = node_.setup.config;
  // An earlier daemon may have run it for a job that had no step here when this one started. But a batch script is the
  // first of its run.
  const bool may_have_run = !job->batch_ordered || config.prolog_flags & conf::kPrologAlloc;
  if (job->prolog == State::not_run && may_have_run && node_.cred_state.lives(job->id(), job->start_time))
    job->prolog = State::done;
  if (config.prolog_flags & conf::kPrologAlloc) {
    const auto deadline = io::Deadline::in_ms(std::uint64_t{config.msg_timeout} * 2000);
    while (job->prolog == State::not_run && !job->terminating) {
      auto waiting = job->changed.changed(deadline);
      if (!co_await waiting) co_return Errc::node_prolog_failed;
    }
  } else if (job->prolog == State::not_run) {
    co_await run_prolog(job);
  }
  while (job->prolog == State::running) {
    auto waiting = job->changed.changed();
    (void)co_await waiting;
  }
  co_return job->prolog == State::failed ? Errc::node_prolog_failed : Errc::success;
}

}  // namespace flurm::noded
