// state/jobs/queue_room.cpp — see queue_room.hpp.
#include "state/jobs/queue_room.hpp"

#include <algorithm>

#include "fmt/format.h"
#include "state/command.hpp"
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

/// How many more tasks of one kind a user may have. The users' tenths end at ten times `most`.
std::uint64_t room_of(const ClusterState& state, std::uint32_t uid, std::uint64_t TaskRecords::* kind,
                      std::uint64_t most) {
  const auto left = [](std::uint64_t bound, std::uint64_t used) { return bound - std::min(bound, used); };
  const TaskRecords* own = state.task_records_by_user.find(uid);
  const std::uint64_t all = state.task_records.*kind;
  return std::max(left(most, all), std::min(left(most / 10, own ? own->*kind : 0), left(most * 10, all)));
}

}  // namespace

bool is_queue_full(const ClusterState& state) { return jobs_counted(state) >= state.settings.max_job_count; }

std::uint64_t waiting_tasks_max(const ClusterState& state) {
  return std::max<std::uint64_t>(kWaitingTasksMax, state.settings.max_job_count);
}

Result<void> check_room_for_job(const ClusterState& state, const SubmitJob& job) {
  constexpr Errc kFull = Errc::error_on_desc_to_record_copy;
  const auto full = [] { return fail(Error{kFull, ""}); };  // a text would be shown to the user
  const std::uint64_t job_max = state.settings.max_job_count, tasks = job.array ? job.array->pending.count() : 1;
  if (!state.follows(Rule::counts_arrays_once)) return jobs_counted(state) + tasks > job_max ? full() : Result<void>();
  if (is_queue_full(state)) return full();
  if (tasks == 1) return {};
  const std::uint32_t uid = job.request.user_id;
  const std::uint64_t most = std::max(kUnstartedTasksMax, job_max);
  if (tasks > room_of(state, uid, &TaskRecords::unstarted, most))
    return fail(kFull, "all arrays together can have at most {} tasks that have not started", most);
  if (!has_corresponding_tasks(job.dependencies)) return {};
  if (tasks > waiting_tasks_max(state))
    return fail(Errc::einval, "an array with an aftercorr dependency can have at most {} tasks",
                waiting_tasks_max(state));
  const Result<void> room = check_room_for_tasks(state, uid, tasks);
  return room ? room : fail(Error{kFull, room.error().text});
}

Result<void> check_room_for_tasks(const ClusterState& state, std::uint32_t uid, std::uint64_t count) {
  const std::uint64_t room = room_of(state, uid, &TaskRecords::waiting, waiting_tasks_max(state));
  if (count <= room || !state.follows(Rule::counts_arrays_once)) return {};
  return fail(Errc::disabled,
              "{} array tasks would need a record of their own while they wait, but there is room for {}", count, room);
}

void hold_crowded_array(ClusterState& state, JobId array) {
  constexpr std::int32_t kManyTasks = 100;
  const ArrayCounts* counts = state.array_counts.find(array.v);
  const model::Job* own = state.pending.find(array.v);
  if (!counts || counts->pending < kManyTasks || !own || own->priority == 0 || own->pending_count() == 1) return;
  // The tasks of an array with an aftercorr dependency have their room already.
  if (has_corresponding_tasks(own->dependencies) || check_room_for_tasks(state, own->request->user_id, 1)) return;
  edit_job(state, array, [&](model::Job& job) {
    job.priority = 0;
    job.reason = model::JobReason::held_user;
    job.state_desc = fmt::format("{} tasks wait to run again", counts->pending);
  });
}

}  // namespace flurm::state
