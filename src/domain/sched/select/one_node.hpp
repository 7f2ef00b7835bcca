// sched/select/one_node.hpp — the node of a job that one node suffices for, without a look at every node for every job.
//
// Most jobs are such, and a pass may start a hundred thousand of them. Between two of them one node has changed, so
// what the nodes offer to a demand is kept, with a sum and a minimum for each 64. The answer is the one of
// choose_nodes(): in the smallest run of the lightest nodes that has enough, the first node that fits tightest. Where
// that rule does not settle it, there is no answer, and the placer takes the long way.
//
// Where a topology decides, what is kept only tells it which nodes offer something, for jobs of any width.
#pragma once
#include <optional>
#include <vector>

#include "base/bitmap.hpp"
#include "sched/select/cluster.hpp"
#include "sched/types/demand.hpp"

namespace flurm::sched {

/// Nothing but CPUs and weights decides between nodes for it, and it is content with one.
bool one_node_may_do(const Demand& demand);

class OneNodeOffers {
 public:
  OneNodeOffers(const Cluster& cluster, std::uint32_t cpus_wanted);

  /// Its use has changed.
  void forget(NodeIndex node) { known_.clear(node); }
  bool knows(NodeIndex node) const { return known_.test(node); }

  /// `offer(node)`: the CPUs that the job can count on there, or 0. It is asked about those of `nodes` that are not
  /// known, and about one alone of twins that are idle in `usage`.
  template <class CpusOf>
  void learn(const Bitmap& nodes, const Usage& usage, CpusOf offer) {
    NodeIndex twin = kNoNode;
    std::uint32_t of_twin = 0;
    const auto cpus_on = [&](NodeIndex node) -> std::uint32_t {
      if (!usage.idle(node)) return offer(node);
      if (twin != cluster_.node(node).twin) {
        twin = cluster_.node(node).twin;
        of_twin = offer(node);
      }
      return of_twin;
    };
    for (std::size_t word = 0; word < sums_.size(); ++word) {
      const Word unknown = nodes.words()[word] & ~known_.words()[word];
      if (unknown == ~Word{0} && are_idle_twins(word, usage)) {
        learn_all(word, cpus_on(static_cast<NodeIndex>(word * 64)));
        continue;
      }
      for (Word rest = unknown; rest != 0; rest &= rest - 1) {
        const auto node = static_cast<NodeIndex>(word * 64 + static_cast<std::size_t>(std::countr_zero(rest)));
        cpus_[node] = cpus_on(node);
        known_.set(node);
        cpus_[node] != 0 ? offering_.set(node) : offering_.clear(node);
      }
      if (unknown != 0) sum_up(word);
    }
  }
  /// These are about nodes that were learnt.
  std::optional<NodeIndex> choose(const Bitmap& nodes) const;
  /// The same for takes_first_fit().
  std::optional<NodeIndex> first_fit(const Bitmap& nodes) const;
  /// Those of them that offer something.
  Bitmap offering(const Bitmap& nodes) const { return nodes & offering_; }

 private:
  struct Sum {
    std::uint32_t cpus = 0;
    std::uint32_t tightest = kInfinite32;  // the least offer that is enough
  };
  struct Run {
    std::size_t first = 0, end = 0;
    std::uint32_t weight = 0;
    std::uint64_t cpus = 0;
  };

  bool are_idle_twins(std::size_t word, const Usage& usage) const;
  void learn_all(std::size_t word, std::uint32_t cpus);
  void sum_up(std::size_t word);
  /// The run that begins with `first`.
  Run run_from(std::size_t first, const Bitmap& nodes) const;
  std::optional<NodeIndex> tightest_in(const Run& run) const;

  const Cluster& cluster_;
  std::uint32_t cpus_wanted_;
  Bitmap known_, offering_;
  std::vector<std::uint32_t> cpus_;  // by node
  std::vector<Sum> sums_;            // by word of a Bitmap
};

}  // namespace flurm::sched
