// state/jobs/requeue_ended.cpp — see requeue_ended.hpp.
#include "state/jobs/requeue_ended.hpp"

#include <algorithm>

#include "state/cluster/migration.hpp"
#include "state/edit.hpp"
#include "state/jobs/mail.hpp"

namespace flurm::state {

void requeue_ended(ClusterState& state, JobId id, bool keeps_end) {
  const model::Job& job = *state.job(id);
  mail_requeue(state, job);
  // What has this flag is not reported as having ended once more.
  if (keeps_end && job.state.finished())
    edit_job(state, id, [](model::Job& changed) { changed.state.flags |= model::job_flag::requeue; });
  edit_job(state, id, [&](model::Job& changed) {
    changed.cancelled_by = kNoVal32;
    if (changed.state.completing()) {  // starts over when its nodes have cleaned up
      changed.state = {model::JobBase::pending, model::job_flag::completing | model::job_flag::requeue};
      return;
    }
    if (changed.priority != 0) {
      changed.reason = model::JobReason::none;
      changed.state_desc.clear();
    }
    start_over(state, changed);
  });
}

void revive_dependencies(ClusterState& state, const std::set<JobId>& requeued) {
  using model::Dependency;
  if (requeued.empty() || !state.follows(Rule::revives_dependencies)) return;
  PersistentMap(state.dependent).for_each([&](std::uint64_t, const auto& before) {
    const auto revives = [&](const Dependency& each) {
      return each.state == Dependency::State::failed && each.type != Dependency::Type::expand &&
             requeued.contains(each.job) && test_dependency(state, *before, each) == Dependency::State::unfulfilled;
    };
    if (std::ranges::none_of(before->dependencies, revives)) return true;
    edit_job(state, before->id, [&](model::Job& job) {
      for (Dependency& each : job.dependencies)
        if (revives(each)) each.state = Dependency::State::unfulfilled;
    });
    state.dependencies_stale = true;
    return true;
  });
}

}  // namespace flurm::state
