// state/jobs/partition_list.cpp — see partition_list.hpp.
#include "state/jobs/partition_list.hpp"

#include <algorithm>

#include "base/words.hpp"
#include "fmt/ranges.h"
#include "state/edit.hpp"
#include "state/rules.hpp"

namespace flurm::state {

bool lists_partition(std::string_view list, std::string_view name) {
  return list.contains(name) && std::ranges::count(split_names(list), name) != 0;
}

std::string listed_partitions(const model::Job& job) {
  const std::string& others = job.other_partitions.str();
  if (others.empty()) return job.partition;
  // A run that began under slurmctld, or before format 22, has only the others.
  return lists_partition(others, job.partition) ? others : job.partition + "," + others;
}

std::string without_partition(std::string_view list, std::string_view name) {
  auto names = split_names(list);
  std::erase(names, name);
  return fmt::format("{}", fmt::join(names, ","));
}

bool has_jobs(const ClusterState& state, std::string_view partition) {
  const auto is_elsewhere = [&](std::uint64_t, const auto& job) {
    if (!lists_partition(job->partition, partition)) return true;
    const auto names = split_names(job->partition);
    return state.follows(Rule::deletes_listed_partitions) &&
           *std::ranges::find_if(names, [&](std::string_view name) { return state.partition(name); }) != partition;
  };
  return !state.active.for_each(is_elsewhere) || !state.pending.for_each(is_elsewhere);
}

void remove_from_lists(ClusterState& state, std::string_view partition) {
  if (!state.follows(Rule::deletes_listed_partitions)) return;
  const auto remove = [&](std::uint64_t, const auto& before) {
    if (!lists_partition(listed_partitions(*before), partition)) return true;
    edit_job(state, before->id, [&](model::Job& job) {
      job.partition = without_partition(job.partition, partition);
      job.other_partitions = without_partition(job.other_partitions.str(), partition);
    });
    return true;
  };
  PersistentMap(state.active).for_each(remove);
  PersistentMap(state.pending).for_each(remove);
}

}  // namespace flurm::state
