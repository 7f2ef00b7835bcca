// model/step_uses.hpp — what the running steps of a job have taken of its nodes, and whether another fits beside them.
#pragma once
#include <cstdint>
#include <map>
#include <vector>

#include "base/persistent_map.hpp"
#include "model/step.hpp"

namespace flurm::model {

/// What steps have taken of one node's share.
struct StepUse {
  std::uint32_t steps = 0;  // that run there, also those that share
  std::uint32_t cpus = 0;
  std::uint64_t memory_mib = 0;
  std::vector<std::uint64_t> cores;
  std::map<std::size_t, std::uint32_t> cores_again;  // of a core that several steps have: how many beyond the first
  std::vector<GresShare> gres;                       // of each step, in no order
};

/// A copy costs a pointer, and a step that comes or goes its own nodes.
class StepUses {
 public:
  /// Steps that wait, and salloc's shell, take nothing.
  void add(const Step& step);
  /// `step` was added before.
  void remove(const Step& step);

  const StepUse& on(NodeId node) const;
  bool empty() const { return by_node_.empty(); }

 private:
  PersistentMap<StepUse> by_node_;
};

/// Whether the placement leaves to other steps what is theirs, and asks for no more than the job has.
bool fits(const Allocation& allocation, const StepUses& uses, const StepRequest& request,
          const StepPlacement& placement, bool memory_counts);

}  // namespace flurm::model
