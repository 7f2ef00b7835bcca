// model/step_uses.cpp — see step_uses.hpp.
#include "model/step_uses.hpp"

#include <algorithm>
#include <bit>
#include <memory>

namespace flurm::model {
namespace {

bool overlap(const std::vector<std::uint64_t>& a, const std::vector<std::uint64_t>& b) {
  for (std::size_t i = 0; i < a.size() && i < b.size(); ++i)
    if (a[i] & b[i]) return true;
  return false;
}

bool within(const std::vector<std::uint64_t>& inner, const std::vector<std::uint64_t>& outer) {
  for (std::size_t i = 0; i < inner.size(); ++i)
    if (inner[i] & ~(i < outer.size() ? outer[i] : 0)) return false;
  return true;
}

/// What is wanted is the job's, and of no other step when it is to be kept from those.
bool gres_fits(const NodeShare& given, const StepUse& use, const StepShare& wanted, bool apart) {
  return std::ranges::all_of(wanted.gres, [&](const GresShare& mine) {
    const auto of_kind = [&](const GresShare& share) { return share.name == mine.name && share.type == mine.type; };
    const auto of_job = std::ranges::find_if(given.gres, of_kind);
    if (of_job == given.gres.end() || !within(mine.devices, of_job->devices)) return false;
    if (of_job->count == kNeverUsedUp) return true;
    std::uint64_t count = mine.count;
    for (const GresShare& held : use.gres) {
      if (!apart || !of_kind(held)) continue;
      count += held.count;
      if (!is_shared_gres(mine.name) && overlap(held.devices, mine.devices)) return false;
    }
    for (std::uint32_t device = 0; apart && device < of_job->per_device.size(); ++device)
      if (shares_in_use(use.gres, mine, device) + mine.shares_on(device) > of_job->per_device[device]) return false;
    return count <= of_job->count;
  });
}

bool takes_nodes(const Step& step) { return step.running() && step.placement && !step.reserved(); }

void add_cores(StepUse& use, const std::vector<std::uint64_t>& cores) {
  if (use.cores.size() < cores.size()) use.cores.resize(cores.size());
  for (std::size_t word = 0; word < cores.size(); ++word) {
    for (std::uint64_t again = use.cores[word] & cores[word]; again != 0; again &= again - 1)
      ++use.cores_again[word * 64 + static_cast<std::size_t>(std::countr_zero(again))];
    use.cores[word] |= cores[word];
  }
}

void remove_cores(StepUse& use, const std::vector<std::uint64_t>& cores) {
  for (std::size_t word = 0; word < cores.size(); ++word)
    for (std::uint64_t left = cores[word]; left != 0; left &= left - 1) {
      const auto bit = static_cast<std::size_t>(std::countr_zero(left));
      const auto again = use.cores_again.find(word * 64 + bit);
      if (again == use.cores_again.end())
        use.cores[word] &= ~(std::uint64_t{1} << bit);
      else if (--again->second == 0)
        use.cores_again.erase(again);
    }
}

}  // namespace

void StepUses::add(const Step& step) {
  if (!takes_nodes(step)) return;
  for (const StepShare& share : step.placement->shares) {
    auto use = std::make_shared<StepUse>(on(share.node));
    ++use->steps;
    if (step.counts_memory()) use->memory_mib += share.memory_mib;
    if (step.counts_cpus()) {
      use->cpus += share.cpus;
      add_cores(*use, share.cores);
      use->gres.insert(use->gres.end(), share.gres.begin(), share.gres.end());
    }
    by_node_.set(share.node, std::move(use));
  }
}

void StepUses::remove(const Step& step) {
  if (!takes_nodes(step)) return;
  for (const StepShare& share : step.placement->shares) {
    if (on(share.node).steps == 1) {
      by_node_.erase(share.node);
      continue;
    }
    auto use = std::make_shared<StepUse>(on(share.node));
    --use->steps;
    if (step.counts_memory()) use->memory_mib -= share.memory_mib;
    if (step.counts_cpus()) {
      use->cpus -= share.cpus;
      remove_cores(*use, share.cores);
      for (const GresShare& each : share.gres) use->gres.erase(std::ranges::find(use->gres, each));
    }
    by_node_.set(share.node, std::move(use));
  }
}

const StepUse& StepUses::on(NodeId node) const {
  static const StepUse kUnused;
  const StepUse* use = by_node_.find(node);
  return use ? *use : kUnused;
}

bool fits(const Allocation& allocation, const StepUses& uses, const StepRequest& request,
          const StepPlacement& placement, bool memory_counts) {
  for (const StepShare& share : placement.shares) {
    const NodeShare* given = allocation.share_on(share.node);
    if (!given || !within(share.cores, given->cores)) return false;
    const StepUse& use = uses.on(share.node);
    const bool overcommit = request.flags & step_flag::overcommit;
    if (placement.counts_cpus && !overcommit && use.cpus + share.cpus > given->cpus) return false;
    if (!gres_fits(*given, use, share, placement.counts_cpus)) return false;
    // Steps that take whole nodes do not mind the cores of those that take no CPUs.
    const bool any_core = overcommit || request.flags & step_flag::whole;
    if (placement.counts_cpus && !any_core && overlap(use.cores, share.cores)) return false;
    if (placement.counts_memory && memory_counts && use.memory_mib + share.memory_mib > given->memory_mib) return false;
  }
  return true;
}

}  // namespace flurm::model
