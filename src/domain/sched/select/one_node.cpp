// sched/select/one_node.cpp — see one_node.hpp.
#include "sched/select/one_node.hpp"

#include <algorithm>
#include <bit>

namespace flurm::sched {

bool one_node_may_do(const Demand& d) {
  const bool tasks_fit_one = d.tasks_per_node == 0 || d.tasks <= d.tasks_per_node;
  const bool by_runs = !d.spread && !d.least_loaded && !d.from_end && !d.contiguous;
  return d.min_nodes == 1 && d.wanted_nodes <= 1 && d.min_cpus != 0 && tasks_fit_one && by_runs &&
         d.unit != Unit::node && any_node_has_gres(d);
}

OneNodeOffers::OneNodeOffers(const Cluster& cluster, std::uint32_t cpus_wanted)
    : cluster_(cluster),
      cpus_wanted_(cpus_wanted),
      known_(cluster.size()),
      offering_(cluster.size()),
      cpus_(known_.words().size() * 64),
      sums_(known_.words().size()) {}

bool OneNodeOffers::are_idle_twins(std::size_t word, const Usage& usage) const {
  const auto first = static_cast<NodeIndex>(word * 64), last = first + 63;
  if (cluster_.node(last).twin > first) return false;
  for (NodeIndex node = first; node <= last; ++node)
    if (!usage.idle(node)) return false;
  return true;
}

void OneNodeOffers::learn_all(std::size_t word, std::uint32_t cpus) {
  std::fill_n(&cpus_[word * 64], 64, cpus);
  known_.set_word(word, ~Word{0});
  offering_.set_word(word, cpus != 0 ? ~Word{0} : 0);
  sums_[word] = {.cpus = 64 * cpus, .tightest = cpus >= cpus_wanted_ ? cpus : kInfinite32};
}

void OneNodeOffers::sum_up(std::size_t word) {
  Sum sum;
  for (std::size_t bit = 0; bit < 64; ++bit) {
    const std::uint32_t cpus = cpus_[word * 64 + bit];
    sum.cpus += cpus;
    sum.tightest = std::min(sum.tightest, cpus >= cpus_wanted_ ? cpus : kInfinite32);
  }
  sums_[word] = sum;
}

OneNodeOffers::Run OneNodeOffers::run_from(std::size_t first, const Bitmap& nodes) const {
  Run run{.first = first,
          .end = first + 1,
          .weight = cluster_.node(static_cast<NodeIndex>(first)).weight,
          .cpus = cpus_[first]};
  while (run.end < nodes.size()) {
    const std::size_t word = run.end / 64;
    const Word going_on = nodes.words()[word] & offering_.words()[word] & ~cluster_.weight_changes().words()[word];
    const auto length = static_cast<std::size_t>(std::countr_one(going_on >> run.end % 64));
    if (length == 64)
      run.cpus += sums_[word].cpus;
    else
      for (std::size_t i = run.end; i < run.end + length; ++i) run.cpus += cpus_[i];
    run.end += length;
    if (length == 0 || run.end % 64 != 0) break;
  }
  return run;
}

std::optional<NodeIndex> OneNodeOffers::tightest_in(const Run& run) const {
  std::optional<NodeIndex> best;
  std::uint32_t least = kInfinite32;
  for (std::size_t i = run.first; i < run.end && least != cpus_wanted_;) {
    if (sums_[i / 64].tightest >= least) {
      i = (i / 64 + 1) * 64;
      continue;
    }
    if (cpus_[i] >= cpus_wanted_ && cpus_[i] < least) {
      least = cpus_[i];
      best = static_cast<NodeIndex>(i);
    }
    ++i;
  }
  return best;
}

std::optional<NodeIndex> OneNodeOffers::first_fit(const Bitmap& nodes) const {
  const Bitmap open = nodes & offering_;
  std::optional<NodeIndex> best;
  for (std::size_t i = open.first(); i < open.size();) {
    const auto node = static_cast<NodeIndex>(i++);
    if (cpus_[node] >= cpus_wanted_) {
      if (!best || cluster_.node(node).weight < cluster_.node(*best).weight) best = node;
      i = cluster_.weight_changes().first(i);
    }
    if (i < open.size()) i = open.first(i);
  }
  return best;
}

std::optional<NodeIndex> OneNodeOffers::choose(const Bitmap& nodes) const {
  std::optional<Run> best;
  for (std::size_t at = 0; at < nodes.size();) {
    const Word open = (nodes.words()[at / 64] & offering_.words()[at / 64]) >> at % 64;
    if (open == 0) {
      at = (at / 64 + 1) * 64;
      continue;
    }
    const Run run = run_from(at + static_cast<std::size_t>(std::countr_zero(open)), nodes);
    at = run.end;
    const bool is_tighter = best && run.cpus >= cpus_wanted_ && (best->cpus < cpus_wanted_ || run.cpus < best->cpus);
    if (!best || run.weight < best->weight || (run.weight == best->weight && is_tighter)) best = run;
  }
  return best ? tightest_in(*best) : std::nullopt;
}

}  // namespace flurm::sched
