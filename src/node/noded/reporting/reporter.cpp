// noded/reporting/reporter.cpp — see reporter.hpp.
#include "noded/reporting/reporter.hpp"

#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/debug_flags.hpp"
#include "base/log.hpp"
#include "exec/cgroup.hpp"
#include "exec/plugstack.hpp"
#include "exec/pmix_directory.hpp"
#include "io/timer.hpp"
#include "io/worker.hpp"
#include "model/job_state.hpp"
#include "noded/reporting/late_report.hpp"
#include "noded/context/scripts.hpp"
#include "noded/reporting/job_requeue.hpp"
#include "noded/supervisors/orphaned_steps.hpp"
#include "noded/supervisors/step_accounting.hpp"
#include "wire/msg/job_control.hpp"
#include "wire/msg/kill_job.hpp"

namespace flurm::noded {
namespace {

constexpr std::uint32_t kJobPending = 0;
/// How long what was killed may take to be gone: two seconds. What hangs in the kernel longer keeps its group.
constexpr int kCgroupTries = 100;
constexpr std::uint64_t kCgroupPauseMs = 20;
constexpr std::uint64_t kUnkillableProgramMs = 300'000;

std::string step_name(std::uint32_t step_id) {
  if (step_id == kBatchStep) return "batch";
  if (step_id == kExternStep) return "extern";
  return step_id == kInteractiveStep ? "interactive" : std::to_string(step_id);
}

wire::StepId batch_step(std::uint32_t job_id) {
  wire::StepId step;
  step.job_id = JobId{job_id};
  step.step_id = kBatchStep;
  return step;
}

}  // namespace

wire::CompleteBatchScript batch_completion(const exec::StepState& state, const std::string& node_name,
                                           const std::vector<wire::TresRec>& tres) {
  wire::CompleteBatchScript report;
  report.step_id = batch_step(state.key.job_id);
  report.user_id = state.uid;
  report.node_name = node_name;
  if (state.end) {
    report.job_rc = state.end->wait_status;
    report.slurm_rc = static_cast<std::uint32_t>(state.end->slurm_rc);
    report.jobacct = step_accounting(state, tres);
    // A job's own limits or quota can cause these, and a controller would drain the node for them.
    const auto code = static_cast<Errc>(state.end->slurm_rc);
    if (code == Errc::node_fork_failed || code == Errc::node_create_batch_dir || code == Errc::node_create_batch_script)
      report.slurm_rc = static_cast<std::uint32_t>(Errc::node_job_not_running);
    if (report.slurm_rc == static_cast<std::uint32_t>(Errc::node_job_not_running) && report.job_rc == 0)
      report.job_rc = W_EXITCODE(1, 0);
  } else {
    report.job_rc = SIGKILL;  // the supervisor was killed, and its processes with it
  }
  return report;
}

wire::StepComplete step_completion(const exec::StepState& state, const std::vector<wire::TresRec>& tres) {
  wire::StepComplete report;
  report.step_id = wire_step(state.key);
  report.range_first = report.range_last = state.node_rank;
  report.step_rc = state.end ? state.end->wait_status : std::uint32_t{SIGKILL};
  if (state.end && state.end->slurm_rc != 0 && report.step_rc == 0) {
    report.step_rc = static_cast<std::uint32_t>(state.end->slurm_rc);
  }
  // Accounting would take the code of a refusal for a signal, and record the step as cancelled.
  if (const auto code = static_cast<Errc>(state.end ? state.end->slurm_rc : 0);
      code == Errc::node_execve_failed || code == exec::kPluginFailed || code == Errc::spank_job_failed ||
      code == Errc::spank_node_failed)
    report.step_rc = W_EXITCODE(1, 0);
  report.jobacct = step_accounting(state, tres);
  return report;
}

void Reporter::step_over(NodeJobPtr job, StepLink::Ptr link) {
  ++job->reports;
  job->changed.notify();
  std::string left;  // by a supervisor that died
  if (!link->state().end) left = step_directory(node_.setup.settings.spool_directory, job->id(), link->state().key.step_id);
  exec::StepState state = link->state();
  if (link->signals_succeed && state.end && state.end->wait_status != exec::kSignalOutOfMemory &&
      WIFSIGNALED(static_cast<int>(state.end->wait_status)))
    state.end->wait_status = 0;
  io::spawn(report(*this, std::move(job), link, std::move(state), std::move(left)));
}

void Reporter::step_found_dead(NodeJobPtr job, exec::StepState state, std::string directory) {
  ++job->reports;
  if (state.end && state.key.step_id == kBatchStep) job->end_is_untold = true;
  io::spawn(report(*this, std::move(job), nullptr, std::move(state), std::move(directory)));
}

io::Task<std::optional<std::uint32_t>> Reporter::ask_while_wanted(NodeJobPtr job, Outgoing message) {
  Backoff backoff;
  while (!job->aborted) {
    auto code = co_await node_.controller.ask(message);
    if (code) co_return *code;
    const std::uint64_t pause_ms = backoff.next_ms();
    log(Level::warn, "noded.controller_silent",
        {{"message", wire::msg_type_name(message.type)}, {"error", code.error().text}, {"retry_ms", pause_ms}});
    if (job->aborted) break;
    co_await node_.pause_before_retry(pause_ms);
  }
  co_return std::nullopt;
}

io::Task<void> Reporter::clean_up_after(exec::StepState state) {
  const NodeSetup& setup = node_.setup;
  exec::StepKey step = state.key;
  if (state.het_job_id != 0) step.job_id = state.het_job_id;
  auto killing = io::on_slow_worker(
      node_.loop, [facts = setup.facts, step, uid = state.uid] { return kill_orphans(facts, step, uid); });
  (void)co_await killing;
  remove_dead_sockets(setup.settings.spool_directory, setup.facts.node_name, state.key);
  for (int i = 0; i < kCgroupTries && state.cgroup && !exec::clear_cgroup(*state.cgroup); ++i) {
    co_await io::sleep(node_.loop, kCgroupPauseMs);
  }
}

io::Task<void> Reporter::remove_pmix_files(const exec::StepState& state) {
  const std::string job_directory = exec::job_directory(node_.setup.settings.spool_directory, state.key.job_id);
  const std::string path = exec::pmix_directory(job_directory, state.key, state.mpi_job_id);
  if (struct stat about{}; lstat(path.c_str(), &about) != 0 || about.st_uid != state.uid) co_return;
  auto removing =
      remove_files(state.key.job_id, state.uid, "PMIx directory", [path] { return exec::remove_pmix_directory(path); });
  co_await removing;
}

io::Task<void> Reporter::remove_files(std::uint32_t job_id, std::uint32_t uid, std::string what,
                                      std::function<Result<void>()> remove) {
  const Result<void> removed = co_await removals_.on_worker<io::Queue::slow>(uid, std::move(remove));
  if (removed) co_return;
  log(Level::error, "noded.job_space", {{"job_id", job_id}, {"error", removed.error().text}});
  co_await faults_.drain(fmt::format("Cannot remove the {} of job {}", what, job_id));
}

/// Its user can stop a client. That keeps no job from its end: the telling goes on without it.
io::Task<void> Reporter::wait_for_clients(NodeJobPtr job, io::Event told) {
  constexpr std::uint64_t kPatienceMs = 3000;
  constexpr std::uint64_t kBeforeRestartMs = 200;  // its srun may have been on the node that failed
  while (!told.is_set() && !job->terminating) {
    auto changing = job->changed.changed(io::Deadline::in_ms(kPatienceMs));
    (void)co_await changing;
  }
  auto waiting = told.wait(io::Deadline::in_ms(job->restarts ? kBeforeRestartMs : kPatienceMs));
  (void)co_await waiting;
}

io::Task<bool> Reporter::handle_fault(NodeJobPtr job, exec::StepState state) {
  if (!state.end || (state.end->slurm_rc == 0 && state.end->node_fault.empty())) co_return false;
  const Activity::Scope busy(node_.activity);
  const std::string fault = co_await faults_.diagnose(*state.end);
  if (fault.empty()) co_return false;
  if (static_cast<Errc>(state.end->slurm_rc) == Errc::node_setup_environment && !state.end->node_fault.empty())
    log(Level::error, "noded.confinement_failed", {{"job_id", state.key.job_id}, {"error", state.end->node_fault}});
  co_await faults_.take_out(fault);
  if (state.key.step_id != kBatchStep || state.end->slurm_rc == 0 || job->aborted) co_return false;
  job->script_started = false;
  job->restart_count = state.key.restart_count;  // which a step proxy has not set
  co_return co_await requeue_elsewhere(node_, job);
}

/// `directory`: to be cleaned up by us, because no supervisor is left to do it; else empty.
io::Task<void> Reporter::report(Reporter& self, NodeJobPtr job, StepLink::Ptr link, exec::StepState state,
                                std::string directory) {
  const bool was_killed = !state.end;
  // Files in a tmpfs can keep a job at its limit when its tasks are gone. Then the kernel kills the step daemon, too.
  if (was_killed && state.cgroup && exec::has_oom_kill(*state.cgroup))
    state.end = exec::StepEnd{.wait_status = exec::kSignalOutOfMemory, .usage = state.usage};
  if (!directory.empty()) {
    co_await self.clean_up_after(state);
  }
  if (state.end && state.end->left_processes) {  // first: the job's end makes room for others
    co_await self.kill_failed(state.key);
  }
  const bool is_requeued = co_await self.handle_fault(job, state);
  const bool batch = state.key.step_id == kBatchStep;
  if (!batch) {
    co_await self.remove_pmix_files(state);
  }
  io::Event told(self.node_.loop);
  if (!batch) {
    io::spawn(tell_clients(self, job, link, state, was_killed, told));
  } else {
    told.set({});
  }
  if (state.end)
    FLURM_TRACE("noded.usage", {"job_id", state.key.job_id}, {"step", exec::step_file_name(state.key.step_id)},
                {"user_us", state.end->usage.user_us}, {"system_us", state.end->usage.system_us},
                {"rss_max_bytes", state.end->usage.rss_max_bytes});
  // Who aborts a job does not ask how it ended. Its srun does.
  if (!is_requeued && !job->aborted && !(state.end && state.end->aborted)) {
    log(Level::verbose, "noded.step_complete",
        {{"job_id", state.key.job_id},
         {"step", exec::step_file_name(state.key.step_id)},
         {"status", state.end ? state.end->wait_status : SIGKILL},
         {"slurm_rc", state.end ? state.end->slurm_rc : 0}});
    const TimeS end = state.end ? state.end->ended_at : TimeS{};
    auto asking =
        batch ? self.ask_while_wanted(job, with_end_delay(wire::MsgType::REQUEST_COMPLETE_BATCH_SCRIPT,
                                                          batch_completion(state, self.node_.setup.facts.node_name,
                                                                           self.node_.tres.list()), end))
              : self.report_step(job, step_completion(state, self.node_.tres.list()), end);
    const std::uint32_t code = (co_await asking).value_or(0);
    if (code != 0 && code != static_cast<std::uint32_t>(Errc::already_done) &&
        code != static_cast<std::uint32_t>(Errc::invalid_job_id)) {
      log(Level::error, "noded.step_complete_refused", {{"job_id", state.key.job_id}, {"code", code}});
    }
  }
  co_await wait_for_clients(job, told);
  if (link && directory.empty()) {
    while (link->answers_owed > 0) {
      auto answering = job->changed.changed();
      (void)co_await answering;
    }
    auto releasing = link->ask(exec::StepFrame::release);
    if (const auto released = co_await releasing; !released)  // it was killed after the step's end
      directory = step_directory(self.node_.setup.settings.spool_directory, job->id(), state.key.step_id);
    link->close();
  }
  if (!directory.empty()) remove_step_files(directory, state.key.step_id);
  const auto it = job->steps.find(state.key.step_id);
  if (it != job->steps.end() && it->second == link) job->steps.erase(it);
  if (state.key.step_id == kBatchStep) {
    job->end_is_untold = false;
    if (!is_requeued) job->wait_status = state.end ? state.end->wait_status : std::uint32_t{SIGKILL};
  }
  --job->reports;
  job->changed.notify();
}

io::Task<std::optional<std::uint32_t>> Reporter::report_step(NodeJobPtr job, wire::StepComplete report, TimeS end) {
  const auto code = co_await step_reports_.deliver(report, end);
  if (code) co_return *code;
  auto asking = ask_while_wanted(job, with_end_delay(wire::MsgType::REQUEST_STEP_COMPLETE, std::move(report), end));
  co_return co_await asking;
}

io::Task<Result<std::uint32_t>> Reporter::pass_on(NodeJobPtr job, wire::StepComplete report) {
  ++job->reports;
  const TimeS end = wire::delayed_end(report.jobacct, monotonic_now());
  auto code = co_await step_reports_.deliver(std::move(report), end);
  --job->reports;
  job->changed.notify();
  co_return code;
}

void Reporter::step_changed(const NodeJobPtr& job, const StepLink::Ptr& link) {
  clients_.look(job, link);
  if (link->state().kill_wanted && !std::exchange(link->kill_asked, true)) {
    io::spawn(kill_step(*this, link->state()));
  }
}

/// A task gave up the whole parallel program (PMI_Abort): its fellows on other nodes end as well.
io::Task<void> Reporter::kill_step(Reporter& self, exec::StepState state) {
  wire::JobStepKill order;
  order.step_id = wire_step(state.key);
  order.sjob_id = std::to_string(state.key.job_id);
  if (state.kill_is_success) order.flags = kill_flag::no_sig_fail;
  order.signal = state.kills_gently ? std::uint16_t{exec::kSignalTermKill} : std::uint16_t{SIGKILL};
  (void)co_await self.node_.ask_until_answered(Outgoing::of(wire::MsgType::REQUEST_CANCEL_JOB_STEP, std::move(order)));
}

io::Task<void> Reporter::tell_clients(Reporter& self, NodeJobPtr job, StepLink::Ptr link, exec::StepState state,
                                      bool was_killed, io::Event told) {
  if (link) {
    co_await self.clients_.tell_all(job, link);
    state.launch_told = link->state().launch_told;
    state.tasks = link->state().tasks;
  }
  if (was_killed) {
    co_await self.clients_.tell_killed(std::move(state));
  }
  told.set({});
  job->changed.notify();
}

void Reporter::repeat_end(NodeJobPtr job) {
  log(Level::info, "noded.end_repeated", {{"job_id", job->id()}, {"status", job->wait_status}});
  ++job->reports;
  io::spawn(report_again(*this, std::move(job)));
}

io::Task<void> Reporter::report_again(Reporter& self, NodeJobPtr job) {
  wire::CompleteBatchScript report;
  report.step_id = batch_step(job->id());
  report.user_id = job->facts.uid;
  report.node_name = self.node_.setup.facts.node_name;
  report.job_rc = job->wait_status;
  auto asking =
      self.ask_while_wanted(job, Outgoing::of(wire::MsgType::REQUEST_COMPLETE_BATCH_SCRIPT, std::move(report)));
  const std::uint32_t code = (co_await asking).value_or(0);
  // Taken, it is followed by the order to clean up. Else it was known, and the launch only an old message.
  if (code != 0 && job->epilog_done && !job->terminating) self.node_.jobs.erase(job);
  --job->reports;
  job->changed.notify();
}

io::Task<void> Reporter::prolog_complete(std::uint32_t job_id, Errc rc) {
  wire::CompleteProlog report;
  report.step_id = batch_step(job_id);
  report.step_id.step_id = kNoVal32;
  report.node_name = node_.setup.facts.node_name;
  report.prolog_rc = static_cast<std::uint32_t>(rc);
  (void)co_await node_.ask_until_answered(Outgoing::of(wire::MsgType::REQUEST_COMPLETE_PROLOG, std::move(report)));
}

io::Task<void> Reporter::epilog_complete(std::uint32_t job_id, Errc rc) {
  wire::EpilogComplete report;
  report.step_id = batch_step(job_id);
  report.step_id.step_id = kNoVal32;
  report.node_name = node_.setup.facts.node_name;
  report.return_code = static_cast<std::uint32_t>(rc);
  // Slurm's controller does not answer this one. It repeats its order when it has not heard of it, and then gets
  // told that the job is complete. Only that the epilog failed, for which the node is drained, nothing else would say.
  const Outgoing message = Outgoing::of(wire::MsgType::MESSAGE_EPILOG_COMPLETE, std::move(report));
  for (Backoff backoff;;) {
    const auto told = co_await node_.controller.tell(message);
    if (!told) log(Level::warn, "noded.epilog_complete_unsent", {{"job_id", job_id}, {"error", told.error().text}});
    if (told || rc == Errc::success) co_return;
    co_await node_.pause_before_retry(backoff.next_ms());
  }
}

io::Task<void> Reporter::launch_failed(NodeJobPtr job, Errc rc) {
  log(Level::error, "noded.launch_failed", {{"job_id", job->id()}, {"error", errc_text(rc)}});
  ++job->reports;
  // The requests below name no run, and the job may have been requeued while this node did not respond.
  const std::optional<JobRun> run = co_await run_at_controller(job->id());
  if (run && run_of(*job) != kNoVal32 && run->restart_count > run_of(*job)) {
    log(Level::warn, "noded.superseded", {{"job_id", job->id()}, {"restart_count", run_of(*job)}});
  } else if (rc == Errc::node_credential_revoked) {
    co_await kill_job(job->id());
  } else {
    const bool hold = !node_.setup.config.sched_params.nohold_on_prolog_fail;
    std::string why;  // of a job whose client waits for it: source: slurm 24.05 slurmd/req.c _launch_job_fail()
    if (rc == Errc::node_prolog_failed) why = "Prolog failure on node " + node_.setup.facts.node_name;
    auto starting_over = start_over(
        job->id(), model::job_flag::launch_failed | (hold ? model::job_flag::requeue_hold : kJobPending), std::move(why));
    co_await starting_over;
  }
  --job->reports;
  job->changed.notify();
}

io::Task<void> Reporter::environment_failed(NodeJobPtr job) {
  constexpr std::uint32_t kEnvironmentFailed = 1U << 9;  // JOB_GETENV_FAILED
  ++job->reports;
  const std::optional<JobRun> run = co_await run_at_controller(job->id());
  if (run && run->active && run->restart_count == run_of(*job)) {
    auto starting_over =
        start_over(job->id(), model::job_flag::requeue_hold | model::job_flag::launch_failed | kEnvironmentFailed);
    co_await starting_over;
  }
  --job->reports;
  job->changed.notify();
}

io::Task<void> Reporter::watch_prolog(NodeJobPtr job) {
  const std::uint64_t patience_s = std::max<std::uint64_t>(node_.setup.config.msg_timeout, 4) - 2;
  const auto deadline = io::Deadline::in_ms(patience_s * 1000);
  while (job->prolog == NodeJob::Prolog::running && deadline.left_ms() > 0) {
    auto waiting = job->changed.changed(deadline);
    (void)co_await waiting;
  }
  // A batch job has no client, and its output file does not exist yet.
  if (job->prolog != NodeJob::Prolog::running || job->terminating || job->batch_ordered) co_return;
  wire::JobNotify note;
  note.step_id.job_id = JobId{job->id()};
  note.message = "Prolog hung on node " + node_.setup.facts.node_name;
  (void)co_await node_.controller.ask(Outgoing::of(wire::MsgType::REQUEST_JOB_NOTIFY, std::move(note)));
}

io::Task<void> Reporter::node_failed(NodeJobPtr job, std::string fault) {
  ++job->reports;
  co_await faults_.take_out(fault);
  auto moving = requeue_elsewhere(node_, job);
  if (const bool is_requeued = co_await moving; !is_requeued) {
    co_await kill_job(job->id(), fmt::format("Node {}: {}", node_.setup.facts.node_name, fault));
  }
  --job->reports;
  job->changed.notify();
}

io::Task<void> Reporter::step_failed(NodeJobPtr job, std::string fault) {
  const Activity::Scope busy(node_.activity);
  ++job->reports;
  co_await faults_.take_out(std::move(fault));
  --job->reports;
  job->changed.notify();
}

void Reporter::never_started(NodeJobPtr job, std::string directory, std::string note) {
  log(Level::warn, "noded.never_started", {{"job_id", job->id()}, {"restart_count", job->restart_count}});
  ++job->reports;
  io::spawn(report_never_started(*this, std::move(job), std::move(directory), std::move(note)));
}

io::Task<void> Reporter::report_never_started(Reporter& self, NodeJobPtr job, std::string directory, std::string note) {
  // The order to requeue names the job alone. While this daemon was away the job may have gone elsewhere.
  const std::optional<JobRun> run = co_await self.run_at_controller(job->id());
  if (run && run->active && run->batch_host == self.node_.setup.facts.node_name &&
      run->restart_count == job->restart_count) {
    // slurmctld passes over this flag and requeues. flurmctld answers eagain and repeats the launch, which we take for
    // a repetition until we know that no requeue is under way: so it is asked twice.
    // A prolog that was ordered apart and cut off comes only with a new run.
    const bool lacks_prolog = self.node_.setup.config.prolog_flags & conf::kPrologAlloc && !self.node_.cred_state.lives(job->id());
    for (int asked = 0; asked < 2; ++asked) {
      auto starting_over = self.start_over(job->id(), lacks_prolog ? kJobPending : model::job_flag::configuring);
      const Errc code = co_await starting_over;
      if (code != Errc::eagain) break;
      if (asked == 0) job->batch_ordered = false;
    }
  }
  unlink(note.c_str());
  rmdir(directory.c_str());
  --job->reports;
  job->changed.notify();
}

io::Task<std::optional<JobRun>> Reporter::run_at_controller(std::uint32_t job_id) {
  Backoff backoff;
  while (true) {
    auto run = co_await node_.controller.job_run(job_id);
    if (run) co_return std::move(*run);
    co_await node_.pause_before_retry(backoff.next_ms());
  }
}

io::Task<void> Reporter::kill_run(NodeJobPtr job, std::string why, std::uint16_t flags) {
  const std::optional<JobRun> run = co_await run_at_controller(job->id());
  if (!run || !run->active || run->restart_count != run_of(*job)) co_return;
  co_await kill_job(job->id(), std::move(why), flags);
}

io::Task<Errc> Reporter::start_over(std::uint32_t job_id, std::uint32_t flags, std::string why) {
  wire::JobRequeue requeue;
  requeue.step_id.job_id = JobId{job_id};
  requeue.flags = flags;
  auto asking = node_.ask_until_answered(Outgoing::of(wire::MsgType::REQUEST_JOB_REQUEUE, std::move(requeue)));
  const std::uint32_t code = co_await asking;
  const bool may_not =
      code == static_cast<std::uint32_t>(Errc::disabled) || code == static_cast<std::uint32_t>(Errc::batch_only);
  if (!may_not) co_return static_cast<Errc>(code);
  co_await kill_job(job_id, std::move(why));
  co_return static_cast<Errc>(code);
}

io::Task<void> Reporter::kill_job(std::uint32_t job_id, std::string why, std::uint16_t flags) {
  if (!why.empty()) {
    wire::JobNotify note;
    note.step_id.job_id = JobId{job_id};
    note.message = std::move(why);
    (void)co_await node_.ask_until_answered(Outgoing::of(wire::MsgType::REQUEST_JOB_NOTIFY, std::move(note)));
  }
  wire::JobStepKill order;
  order.step_id.job_id = JobId{job_id};
  order.sjob_id = std::to_string(job_id);
  order.signal = SIGKILL;
  order.flags = flags | kill_flag::array_task;  // the last task of an array has the array's ID
  (void)co_await node_.ask_until_answered(Outgoing::of(wire::MsgType::REQUEST_KILL_JOB, std::move(order)));
}

io::Task<void> Reporter::kill_failed(exec::StepKey step) {
  log(Level::error, "noded.unkillable", {{"job_id", step.job_id}, {"step", exec::step_file_name(step.step_id)}});
  if (const std::string& program = node_.setup.config.unkillable_program; !program.empty()) {
    ScriptCall call{.kind = "unkillable step", .program = program, .timeout_ms = kUnkillableProgramMs};
    for (const char* name : {"SLURM_JOBID", "SLURM_JOB_ID"}) call.env.set(name, std::to_string(step.job_id));
    for (const char* name : {"SLURM_STEPID", "SLURM_STEP_ID"}) call.env.set(name, std::to_string(step.step_id));
    (void)co_await run_script(node_.loop, node_.children, std::move(call));
  }
  co_await faults_.drain(fmt::format("Kill task failed (JobId={} StepId={})", step.job_id, step_name(step.step_id)));
}

}  // namespace flurm::noded
