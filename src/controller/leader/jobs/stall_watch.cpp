// leader/jobs/stall_watch.cpp — see stall_watch.hpp.
#include "leader/jobs/stall_watch.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "conf/values.hpp"
#include "io/clock.hpp"
#include "state/jobs/retries.hpp"

namespace flurm::ctld {
namespace {

/// What a file's error says about its file system, without the path. Empty if the job itself is the cause.
std::string file_system_fault(const Error& error) {
  if (error.code != Errc::io) return "";
  if (error.text.ends_with("is not responding")) return "a file system or the name service is not responding";
  for (const int fault : {ENOSPC, EDQUOT, EROFS, EIO, ESTALE})
    if (error.text.ends_with(std::strerror(fault))) return std::strerror(fault);
  return "";
}

}  // namespace

StallWatch::StallWatch(ControllerContext& context, Delivery& delivery)
    : context_(context), delivery_(delivery), timer_(context.loop, [this] { beat(); }) {}

void StallWatch::start() { timer_.start(1000, 1000); }

void StallWatch::stop() {
  timer_.stop();
  watches_.clear();
}

void StallWatch::beat() {
  const auto state = context_.replica.snapshot();
  std::erase_if(watches_, [&](const auto& each) {
    const model::Job* job = state->stall_watched.find(each.first.v);
    return !job || !recovery::should_progress(*job) || job->restart_count != each.second->restart_count ||
           job->suspend_time != each.second->suspend_time || job->request->stall_timeout_s != each.second->timeout_s;
  });
  const std::uint64_t now_ms = io::monotonic_ms();
  state->stall_watched.for_each([&](std::uint64_t, const JobPtr& job) {
    if (!recovery::should_progress(*job)) return true;
    std::shared_ptr<Watch>& watch = watches_[job->id];
    if (!watch)
      watch = std::make_shared<Watch>(job->restart_count, job->suspend_time, job->request->stall_timeout_s,
                                      recovery::StallDetector(job->request->stall_timeout_s));
    const bool has_stalled = job->recovery && job->recovery->stalled_at;
    const bool is_due = has_stalled ? state::is_ending_for_stall(*job) && io::now() >= state::stall_deadline(*job)
                                    : now_ms >= watch->due_ms;
    if (is_due && !std::exchange(watch->is_busy, true)) io::spawn(examine(job, watch));
    return true;
  });
}

io::Task<> StallWatch::examine(JobPtr job, std::shared_ptr<Watch> watch) {
  state::JobStalled command{.job = job->id, .restart_count = job->restart_count, .suspend_time = job->suspend_time};
  const bool is_known = state::is_ending_for_stall(*job);
  if (!is_known) {
    command.evidence = co_await sample(job, watch);
  }
  const auto current = watches_.find(job->id);
  if ((is_known || !command.evidence.empty()) && current != watches_.end() && current->second == watch) {
    const Result<state::Reply> reply = co_await context_.replica.propose(command);
    if (!is_known && reply && reply->code == Errc::success)
      log(Level::warn, "job.stalled",
          {{"job_id", job->id.v},
           {"evidence", command.evidence},
           {"mode", job->request->recovery_only_reports ? "report" : "act"}});
  }
  watch->is_busy = false;
}

/// While one node has new output at each sample, the others are not asked.
io::Task<Result<bool>> StallWatch::sample_steps(JobFiles& asked, std::size_t nodes, Watch& watch) {
  const std::uint64_t interval_ms = io::monotonic_ms() - watch.sampled_ms;
  const std::optional<std::size_t> active_rank = std::exchange(watch.active_rank, std::nullopt);
  JobFiles::StepOutput output;
  if (active_rank && nodes > 1) {
    output = co_await asked.step_output(*active_rank, 1);
  }
  if (output.quiet_ms >= interval_ms) {
    output = co_await asked.step_output(0, nodes);
  }
  watch.detector.note_output(output.at_ms);
  if (output.quiet_ms < interval_ms) watch.active_rank = output.rank;
  if (!watch.active_rank && output.problem) co_return fail(*output.problem);
  co_return watch.active_rank.has_value();
}

io::Task<std::string> StallWatch::sample(JobPtr job, std::shared_ptr<Watch> watch) {
  co_await gate_.enter(job->request->user_id);
  const std::uint64_t begin_ms = io::monotonic_ms();
  JobFiles asked(context_, delivery_, *job);
  Result<JobFiles::Sample> files = co_await asked.sample();
  const std::size_t nodes = job->allocation->shares.size();
  bool is_quiet = files && watch->detector.is_unchanged(files->digest);
  if (is_quiet && files->counts_steps) {
    const Result<bool> has_output = co_await sample_steps(asked, nodes, *watch);
    if (!has_output) files = fail(has_output.error());
    is_quiet = has_output && !*has_output;
  } else {
    watch->active_rank.reset();
  }
  if (is_quiet) {
    // The job's other tasks may wait for that one.
    if (const Result<void> runs = co_await asked.check_waits(nodes); !runs) files = fail(runs.error());
  }
  gate_.leave(job->request->user_id);
  const std::uint64_t end_ms = watch->sampled_ms = io::monotonic_ms();
  const auto unchanged_s = files ? watch->detector.add({files->digest, begin_ms, end_ms}) : std::nullopt;
  if (!files) watch->detector.interrupt();
  const bool is_first = watch->due_ms == 0;  // the job may still be in its prolog
  watch->due_ms = watch->detector.next_ms(end_ms);
  if (const std::string fault = files ? "" : file_system_fault(files.error()); fault.empty()) {
    watch->fault.clear();
  } else {
    constexpr std::uint64_t kRecheckMs = 30'000;  // so that health recovers soon, however long the timeout is
    watch->due_ms = std::min(watch->due_ms, end_ms + kRecheckMs);
    watch->fault.set({"the files of running jobs cannot be used, so their stall timeouts are paused: " + fault},
                     health::BlockingCall::kOverdue);
  }
  if (!files && !is_first && std::exchange(watch->logged_problem, files.error().text) != files.error().text)
    log(Level::warn, "job.progress_unknown", {{"job_id", job->id.v}, {"error", files.error().text}});
  if (!unchanged_s) co_return "";
  co_return fmt::format("{} did not change for {}{}; the stall timeout is {}.", files->paths,
                        conf::time_text(static_cast<std::uint32_t>(*unchanged_s)),
                        files->counts_steps ? ", and no step wrote any output" : "",
                        conf::time_text(job->request->stall_timeout_s));
}

}  // namespace flurm::ctld
