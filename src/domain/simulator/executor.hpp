// simulator/executor.hpp — stands in for the node daemons: runs started jobs for their recorded time.
#pragma once
#include <set>

#include "simulator/faults.hpp"
#include "simulator/outcome.hpp"
#include "simulator/submitter.hpp"

namespace flurm::simulator {

inline constexpr TimeS kNever{INT64_MAX};

class Executor {
 public:
  /// The arguments must outlive it. `faults` may be null.
  Executor(state::ClusterState& state, std::span<const workload::Job> jobs, const Faults* faults);

  /// The job with this index is now in the state, or was rejected.
  void track(std::size_t index, JobKey key);
  void reject(std::size_t index, const Error& error);

  void count_promotion(const model::Job& job);
  /// Call it for a pending job whose reason may have changed.
  void note_budget_hold(const model::Job& job);

  /// Call it after each command that can start, suspend or end jobs. Returns whether one did.
  bool follow();
  /// Completes the jobs whose run time is over. Returns whether others have reached their time limit or grace time.
  bool complete_due_jobs();

  TimeS next_event() const { return timers_.empty() ? kNever : timers_.begin()->first; }
  std::size_t finished() const { return finished_; }
  /// When a job was last submitted, ended, or will become eligible.
  TimeS last_progress() const { return last_progress_; }
  Outcome take_outcome() &&;

 private:
  struct Tracked {
    std::size_t index = 0;
    TimeS pending_since, running_since, timer;  // 0: does not apply
    std::optional<Faults::Failure> failure{};   // of its present run
  };

  void job_changed(const model::Job& job);
  void set_timer(const model::Job& job, Tracked& tracked);
  void record_end(const model::Job& job, Tracked& tracked);
  void acknowledge_effects();
  void follow_check(const model::Job& job);
  std::int64_t run_s(const Tracked& tracked) const {
    return tracked.failure ? tracked.failure->after_s : jobs_[tracked.index].run_s;
  }
  void end_run(const model::Job& job, const Tracked& tracked);

  state::ClusterState& state_;
  std::span<const workload::Job> jobs_;
  const Faults* faults_;
  PersistentMap<model::Job> seen_;
  std::map<JobId, TimeS> check_timers_;
  std::map<JobKey, Tracked> tracked_;
  std::set<std::pair<TimeS, JobId>> timers_;
  Outcome outcome_;
  std::size_t finished_ = 0;
  TimeS last_progress_;
};

}  // namespace flurm::simulator
