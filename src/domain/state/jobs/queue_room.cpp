// state/jobs/queue_room.cpp — see queue_room.hpp.
#include "state/jobs/queue_room.hpp"

#include <algorithm>
#include <utility>

#include "fmt/format.h"
#include "state/edit.hpp"
#include "state/rules.hpp"

namespace flurm::state {
namespace {

/// Both grow with a larger MaxJobCount. The second keeps sums of tasks within 32 bits.
constexpr std::uint64_t kWaitingTasksMax = 100'000, kUnstartedTasksMax = 100'000'000;

std::uint64_t jobs_counted(const ClusterState& state) {
  return state.follows(Rule::counts_arrays_once) ? state.jobs.size() - state.task_records.all
                                                 : state.jobs.size() + state.tasks_without_record;
}

}  // namespace

bool is_queue_full(const ClusterState& state) { return jobs_counted(state) >= state.settings.max_job_count; }

std::uint64_t waiting_tasks_max(const ClusterState& state) {
  return std::max<std::uint64_t>(kWaitingTasksMax, state.settings.max_job_count);
}

Result<void> check_room_for_job(const ClusterState& state, std::uint32_t tasks,
                                const std::vector<model::Dependency>& dependencies) {
  constexpr Errc kFull = Errc::error_on_desc_to_record_copy;
  const std::uint64_t job_max = state.settings.max_job_count;
  if (!state.follows(Rule::counts_arrays_once))
    return jobs_counted(state) + tasks > job_max ? fail(kFull) : Result<void>();
  if (is_queue_full(state)) return fail(kFull);
  if (tasks == 1) return {};
  if (const std::uint64_t most = std::max(kUnstartedTasksMax, job_max); state.tasks_without_record + tasks > most)
    return fail(kFull, "all arrays together can have at most {} tasks that have not started", most);
  if (!has_corresponding_tasks(dependencies)) return {};
  if (tasks > waiting_tasks_max(state))
    return fail(Errc::einval, "an array with an aftercorr dependency can have at most {} tasks",
                waiting_tasks_max(state));
  const Result<void> room = check_room_for_tasks(state, tasks);
  return room ? room : fail(Error{kFull, room.error().text});
}

Result<void> check_room_for_tasks(const ClusterState& state, std::uint64_t count) {
  const std::uint64_t most = waiting_tasks_max(state), waiting = state.task_records.waiting;
  if (count == 0 || !state.follows(Rule::counts_arrays_once) || waiting + count <= most) return {};
  return fail(Errc::disabled,
              "{} array tasks would need a record of their own while they wait, but there is room for {} (of {}); "
              "select fewer tasks, or all that have not started",
              count, most - std::min(most, waiting), most);
}

Result<void> check_room_for_dependencies(const ClusterState& state, const model::Job& job,
                                         const std::vector<model::Dependency>& dependencies) {
  const bool is_new = has_corresponding_tasks(dependencies) && !has_corresponding_tasks(job.dependencies);
  return check_room_for_tasks(state, is_new ? job.pending_count() - 1 : 0);
}

void hold_crowded_array(ClusterState& state, JobId array) {
  const ArrayCounts* counts = state.array_counts.find(array.v);
  const model::Job* own = state.pending.find(array.v);
  if (!state.follows(Rule::counts_arrays_once) || !counts || !own || own->priority == 0) return;
  if (own->pending_count() == 1 || std::cmp_less(counts->pending, waiting_tasks_max(state))) return;
  edit_job(state, array, [&](model::Job& job) {
    job.priority = 0;
    job.reason = model::JobReason::held_user;
    job.state_desc = fmt::format("{} tasks wait to run again", counts->pending);
  });
}

}  // namespace flurm::state
