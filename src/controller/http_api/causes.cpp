// http_api/causes.cpp — see causes.hpp.
#include "http_api/causes.hpp"

#include <csignal>
#include <cstring>
#include <set>

#include "base/words.hpp"
#include "exec/step_requests.hpp"
#include "state/jobs/imex_channels.hpp"
#include "translate/scheduler_view.hpp"

namespace flurm::api {
namespace {

int persistence(const sched::Obstacle& obstacle) {
  using enum model::JobReason;
  if (obstacle.is_permanent) return 7;
  if (obstacle.is_avoidable) return 0;
  switch (obstacle.reason) {
    case cleaning:
      return 0;
    case resources:
      return 1;
    case priority:  // resources that become free go to the jobs ahead
      return 2;
    case dependency:
    case begin_time:
      return 5;
    default:  // ends with other jobs, at a known time, or only if somebody acts
      return obstacle.job_count != 0 ? 3 : obstacle.until ? 4 : 6;
  }
}

std::vector<const model::Job*> jobs_named_by(const State& state, const model::Job& job,
                                             const model::Dependency& dependency) {
  const bool corresponds = dependency.type == model::Dependency::Type::after_correspond && job.array;
  if (corresponds && job.array->task == kNoVal32) return state.tasks_among(dependency.job, job.array->pending);
  const std::uint32_t task = corresponds ? job.array->task : dependency.task;
  if (task >= kNoVal32) return state.with_array(dependency.job);
  const model::Job* one = state.array_task(dependency.job, task);
  return {one ? one : state.job(dependency.job)};
}

Failure exit_failure(const model::Job& job, bool with_paths) {
  const model::JobRequest& request = *job.request;
  const std::uint32_t signal = job.exit_code & 0x7f, code = job.exit_code >> 8 & 0xff;
  if (signal == model::kCannotOpenStreams) {
    std::string names;
    for (const std::string& path : std::set{request.std_out.str(), request.std_err.str(), request.std_in.str()})
      if (!path.empty() && path != "/dev/null") names += path + ", ";
    const std::string paths = fmt::format(" ({}working directory {})", names, request.work_dir);
    return {"output_file", fmt::format("The node could not open the job's output or input file{}. "
                                       "Check that the directory exists there, is writable and is within its quota.",
                                       with_paths ? paths : "")};
  }
  if (signal != 0)
    return {"signal",
            fmt::format("The job was killed by signal {} ({}).", signal, strsignal(static_cast<int>(signal)))};
  if (!request.batch && code == 1 && job.next_step == 0)
    return {"exit_code", "The job ran no step. Its srun or salloc was gone, or exited with code 1."};
  const std::string meaning =
      code == 127   ? ", which a shell uses for a command that it cannot find"
      : code == 126 ? ", which a shell uses for a file that it cannot execute"
      : code > 128 && code < 160
          ? fmt::format(", which a shell uses for signal {} ({})", code - 128, strsignal(static_cast<int>(code - 128)))
          : "";
  return {"exit_code", fmt::format("The job exited with code {}{}. Its output may say why.", code, meaning)};
}

/// With OverMemoryKill, or if only a step was killed, the state is not OUT_OF_MEMORY.
bool ran_out_of_memory(const model::Job& job) {
  if (job.state.base == model::JobBase::oom) return true;
  if (!job.allocation || (job.state.base != model::JobBase::failed && job.state.base != model::JobBase::cancelled))
    return false;
  if (job.cancelled_by == job.request->user_id && job.cancelled_by != 0) return false;
  const std::uint64_t allowed = most_node_memory_mib(*job.allocation) << 20;
  const bool was_killed = job.state.base == model::JobBase::cancelled || (job.exit_code & 0x7f) == SIGKILL ||
                          job.exit_code >> 8 == 128 + SIGKILL;
  return job.derived_exit_code == exec::kSignalOutOfMemory ||
         (was_killed && allowed != 0 && job.used.node_memory_bytes > allowed);
}

}  // namespace

std::size_t deciding_obstacle(const std::vector<sched::Obstacle>& obstacles) {
  const auto rank = [&](std::size_t index) { return persistence(obstacles[index]); };
  std::map<std::string_view, std::size_t> worst;  // by partition
  for (std::size_t i = 0; i < obstacles.size(); ++i)
    if (std::size_t& known = worst.try_emplace(obstacles[i].partition, i).first->second; rank(i) > rank(known))
      known = i;
  const auto everywhere = worst.extract("");
  const auto best = std::ranges::min_element(worst, {}, [&](const auto& each) { return rank(each.second); });
  if (best == worst.end()) return everywhere ? everywhere.mapped() : 0;
  return everywhere && rank(everywhere.mapped()) >= rank(best->second) ? everywhere.mapped() : best->second;
}

void add_other_obstacles(const State& state, const conf::Config& config, const model::Job& job, TimeS now,
                         sched::Explanation& found) {
  const auto closed = ctld::completing_partitions(state, config.complete_wait, now);
  const auto is_closed = [&](std::string_view name) { return std::ranges::count(closed, name) != 0; };
  if (config.sched_params.reduce_completing_frag ? std::ranges::all_of(split_names(job.partition), is_closed)
                                                 : ctld::others_complete(state, config.complete_wait, now)) {
    found.starts_now = false;
    found.remedies.clear();
    found.obstacles.push_back({.reason = model::JobReason::cleaning,
                               .text = "Scheduling is paused while other jobs are completing (CompleteWait)."});
  }
  // The scheduler does not know these resources; they are assigned when a start is applied.
  const bool lacks_ports = found.starts_now && job.reason == model::JobReason::mpi_ports_busy;
  if (lacks_ports || !find_imex_channels(state) ||
      (found.starts_now && job.reason == model::JobReason::imex_channels)) {
    found.starts_now = false;
    found.remedies.clear();
    found.obstacles.push_back(
        {.reason = lacks_ports ? model::JobReason::mpi_ports_busy : model::JobReason::imex_channels,
         .text = lacks_ports ? "Not enough ports of MpiParams are free." : "All IMEX channels are in use."});
  }
  if (found.starts_now && job.misses_deadline(now)) {
    found.starts_now = false;
    found.certainty = sched::Certainty::never;
    found.obstacles.push_back({.reason = model::JobReason::deadline,
                               .text = "The job cannot finish before its deadline.",
                               .is_permanent = true});
  }
  const bool is_planned = found.certainty == sched::Certainty::firm || found.certainty == sched::Certainty::likely;
  if (is_planned && job.misses_deadline(found.forecast->start)) {
    found.certainty = sched::Certainty::unknown;
    found.forecast.reset();
    if (job.misses_deadline(found.likely_start)) found.likely_start = {};
    found.obstacles.push_back({.reason = model::JobReason::deadline,
                               .text = "The job would miss its deadline, unless other jobs end early."});
  }
  if (!found.starts_now && found.certainty == sched::Certainty::now) found.certainty = sched::Certainty::unknown;
}

void name_awaited_jobs(const State& state, const model::Job& job, sched::Obstacle& obstacle) {
  using model::Dependency;
  obstacle.jobs.clear();
  obstacle.job_count = 0;
  for (const Dependency& each : job.dependencies) {
    const bool has_failed = each.state == Dependency::State::failed;
    if (has_failed != (obstacle.reason == model::JobReason::dependency_never_satisfied)) continue;
    for (const model::Job* other : jobs_named_by(state, job, each)) {
      if (!other) continue;
      const bool is_unwanted =
          (other->state.base == model::JobBase::complete) == (each.type == Dependency::Type::after_not_ok);
      const bool is_cause = has_failed ? other->state.ended() && is_unwanted : !other->state.finished();
      if (is_cause && ++obstacle.job_count <= sched::Obstacle::kJobsMax) obstacle.jobs.push_back(other->id);
    }
  }
}

std::string step_failure_of(const model::Job& job) {
  const std::uint32_t status = job.derived_exit_code;
  if (job.state.base != model::JobBase::complete || status == 0 || status >= kNoVal32) return "";
  const std::string how = status == exec::kSignalOutOfMemory ? "ran out of memory"
                          : (status & 0x7f) != 0             ? fmt::format("was killed by signal {}", status & 0x7f)
                                                             : fmt::format("exited with code {}", status >> 8 & 0xff);
  return fmt::format("The job's script succeeded, but {} {}.", job.next_step == 1 ? "step 0" : "one of its steps", how);
}

bool is_cancelled_by_other(const model::Job& job) {
  return job.state.base == model::JobBase::cancelled && job.cancelled_by < kNoVal32 &&
         job.cancelled_by != job.request->user_id;
}

std::optional<Failure> failure_of(const model::Job& job, bool with_paths, std::string_view canceller) {
  using enum model::JobBase;
  if (ran_out_of_memory(job)) return Failure{"memory", "The job used more memory than it was allocated."};
  const std::string node = job.failed_node.empty() ? "One of the job's nodes" : "Node " + job.failed_node.str();
  switch (job.state.base) {
    case timeout:
      return Failure{"time_limit", "The job reached its time limit."};
    case node_fail:
      return Failure{"node", node + " failed. With --requeue, a batch job restarts on other nodes."};
    case boot_fail:
      return Failure{"node", node + " did not boot. Submit the job again."};
    case preempted:
      return Failure{"preempted", "The job was preempted by another job."};
    case deadline:
      return Failure{"deadline", "The job could not finish before its deadline."};
    case cancelled:
      return Failure{"cancelled", job.cancelled_by == job.request->user_id ? "The job was cancelled by its owner."
                                  : !canceller.empty() ? fmt::format("The job was cancelled by user {}.", canceller)
                                                       : "The job was cancelled."};
    case failed:
      return job.allocation ? exit_failure(job, with_paths) : Failure{"not_started", "The job could not be started."};
    default:
      return std::nullopt;
  }
}

}  // namespace flurm::api
