// state/jobs/kept_nodes.cpp — see kept_nodes.hpp.
#include "state/jobs/kept_nodes.hpp"

#include "recovery/retry.hpp"
#include "state/edit.hpp"
#include "state/rules.hpp"

namespace flurm::state {

model::KeptNodes sound_nodes_of(const ClusterState& state, const model::Job& job, std::uint32_t keep_s) {
  const bool has_lost_node = job.outcome == model::Outcome::node || job.outcome == model::Outcome::launch;
  if (!state.follows(Rule::keeps_sound_nodes) || !has_lost_node || keep_s == 0 || !job.allocation) return {};
  const std::string failed = recovery::suspect_node(job, job.outcome);
  model::KeptNodes kept{.until = state.now + keep_s, .shares = {}, .are_whole = job.allocation->whole_node};
  for (const model::NodeShare& share : job.allocation->shares)
    if (const model::Node* node = state.node(share.node); node && node->config.name != failed)
      kept.shares.push_back(share);
  return kept.shares.empty() ? model::KeptNodes() : kept;
}

bool kept_nodes_are_due(const ClusterState& state, TimeS now) {
  return !state.keeping.for_each([&](std::uint64_t, const auto& job) { return now < job->recovery->kept.until; });
}

void release_kept_nodes(ClusterState& state) {
  PersistentMap(state.keeping).for_each([&](std::uint64_t, const auto& before) {
    if (state.now >= before->recovery->kept.until)
      edit_job(state, before->id, [](model::Job& job) { job.recovery->kept = {}; });
    return true;
  });
}

}  // namespace flurm::state
