// handlers/access/job_targets.hpp — jobs as users name them: "12", "12_3", "12_[1-3,5]", "12_3,5-6", "12_*",
// "12+1".
#pragma once
#include <functional>
#include <set>
#include <string_view>
#include <type_traits>
#include <vector>

#include "base/log.hpp"
#include "base/result.hpp"
#include "state/cluster_state.hpp"
#include "state/command.hpp"

namespace flurm::ctld {

inline constexpr std::size_t kJobsNamedMax = 1'000'000, kTaskListBytesMax = std::size_t{128} << 10;

/// A client's list of jobs without repetitions, in its order: each entry may stand for a whole array, so a short
/// request could ask for any amount of work. Errors: einval, more than kJobsNamedMax entries.
template <class T, class Key = std::identity>
Result<std::vector<T>> each_job_once(const std::vector<T>& named, Key key = {}) {
  if (named.size() > kJobsNamedMax) {
    log(Level::warn, "rpc.too_many_jobs", {{"named", named.size()}, {"most", kJobsNamedMax}});
    return fail(Errc::einval, "too many jobs in one request: {} (limit {})", named.size(), kJobsNamedMax);
  }
  std::set<std::decay_t<std::invoke_result_t<Key, const T&>>> seen;
  std::vector<T> once;
  for (const T& each : named)
    if (seen.insert(key(each)).second) once.push_back(each);
  return once;
}

/// What the text means in this state. An array's id stands for its tasks that are not over yet, or for all of them when
/// all are. Errors: invalid_job_id, not_het_job.
/// Source: slurm 22.05 src/slurmctld/job_mgr.c job_str_signal(), update_job_str().
Result<std::vector<state::Target>> job_targets(const state::ClusterState& state, std::string_view text);

/// For a request that has a numeric ID instead of a text. That means one record, even if it is also an array's ID.
/// Errors: invalid_job_id. Source: slurm 26.05 src/slurmctld/job_mgr.c job_suspend(), job_requeue_external(),
/// update_job().
Result<std::vector<state::Target>> job_targets(const state::ClusterState& state, JobId id);

/// Commands that are about all of an array reach its tasks that have run and are over, too: to start them again, or to
/// say so. Those that were cancelled while they waited are no more to Slurm.
void add_ended_tasks(const state::ClusterState& state, std::vector<state::Target>& targets);

/// For whole_hetjob: a component of a heterogeneous job stands for its leader.
void replace_by_leaders(const state::ClusterState& state, std::vector<state::Target>& targets);

/// What `scontrol requeue` is about. An array's records are named one by one: as a whole it stands for the tasks that
/// are not over when the command is applied, and one that ends before that would be missed.
std::vector<state::Target> to_requeue(const state::ClusterState& state, std::vector<state::Target> targets);

/// The target's records, each with those of the named tasks that it stands for.
std::vector<state::Target> by_record(const state::ClusterState& state, const state::Target& target);

/// A record that the target is about: all records of an array have the same owner. Null: none is known any more.
const model::Job* record_of(const state::ClusterState& state, const state::Target& target);

}  // namespace flurm::ctld
