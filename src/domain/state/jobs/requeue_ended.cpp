// state/jobs/requeue_ended.cpp — see requeue_ended.hpp.
#include "state/jobs/requeue_ended.hpp"

#include <algorithm>

#include "state/cluster/migration.hpp"
#include "state/edit.hpp"
#include "state/jobs/mail.hpp"

namespace flurm::state {

void requeue_ended(ClusterState& state, JobId id, bool keeps_end, Restart restart) {
  const model::Job& job = *state.job(id);
  mail_requeue(state, job);
  // What has this flag is not reported as having ended once more.
  if (keeps_end && job.state.finished())
    edit_job(state, id, [](model::Job& changed) { changed.state.flags |= model::job_flag::requeue; });
  edit_job(state, id, [&](model::Job& changed) {
    if (!changed.state.completing()) return restart_ended(state, changed, restart);
    changed.cancelled_by = kNoVal32;
    // It starts over when its nodes have cleaned up.
    changed.state = {model::JobBase::pending, model::job_flag::completing | model::job_flag::requeue};
  });
}

void restart_ended(const ClusterState& state, model::Job& job, Restart restart) {
  job.cancelled_by = kNoVal32;
  if (job.priority != 0) {
    job.reason = model::JobReason::none;
    job.state_desc.clear();
  }
  start_over(state, job, restart);
}

std::vector<JobId> revive_dependencies(ClusterState& state, const std::set<JobId>& requeued, Revive which) {
  using model::Dependency;
  std::vector<JobId> changed;
  if (requeued.empty() || !state.follows(Rule::revives_dependencies)) return changed;
  PersistentMap(state.dependent).for_each([&](std::uint64_t, const auto& before) {
    const auto revives = [&](const Dependency& each) {
      const bool is_settled = each.state == Dependency::State::failed ||
                              (each.state == Dependency::State::fulfilled && which == Revive::also_fulfilled);
      return is_settled && each.type != Dependency::Type::expand && requeued.contains(each.job) &&
             test_dependency(state, *before, each) == Dependency::State::unfulfilled;
    };
    if (std::ranges::none_of(before->dependencies, revives)) return true;
    edit_job(state, before->id, [&](model::Job& job) {
      for (Dependency& each : job.dependencies)
        if (revives(each)) each.state = Dependency::State::unfulfilled;
    });
    state.dependencies_stale = true;
    changed.push_back(before->id);
    return true;
  });
  return changed;
}

}  // namespace flurm::state
