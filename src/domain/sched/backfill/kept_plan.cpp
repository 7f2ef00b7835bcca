// sched/backfill/kept_plan.cpp — see kept_plan.hpp.
#include "sched/backfill/kept_plan.hpp"

#include <algorithm>
#include <tuple>

namespace flurm::sched {
namespace {

bool is_same_change(const KeptPlan::Entry& a, const KeptPlan::Entry& b) {
  const auto is_same_share = [](const Share& x, const Share& y) {
    return x.node == y.node && x.cpus == y.cpus && x.memory_mib == y.memory_mib &&
           std::ranges::equal(x.cores, y.cores) && x.gres == y.gres;
  };
  const auto terms = [](const KeptPlan::Entry& each) {
    const Holding& h = each.holding;
    return std::tie(each.start, each.end, h.partition, h.sharing, h.whole_node, h.user_exclusive, h.whole_units, h.user,
                    h.label);
  };
  return terms(a) == terms(b) && std::ranges::equal(a.holding.shares, b.holding.shares, is_same_share);
}

}  // namespace

/// Beyond so many nodes, testing them costs more than a search.
bool KeptPlan::is_given_up() const { return changed_.size() > 128; }

void KeptPlan::mark(NodeIndex node) {
  if (is_changed_.test(node)) return;
  is_changed_.set(node);
  changed_.push_back(node);
}

void KeptPlan::mark(const Entry& entry) {
  for (const Share& share : entry.holding.shares) mark(share.node);
}

void KeptPlan::begin(const Inventory& inventory) {
  const std::vector<std::uint32_t>& versions = inventory.versions();
  is_changed_ = Bitmap(versions.size());
  changed_.clear();
  next_ = 0;
  for (NodeIndex node = 0; node < bounds_.versions.size() && !is_given_up(); ++node)
    if (bounds_.versions[node] != versions[node] || usable_.test(node) != inventory.usable().test(node)) mark(node);
  bounds_.versions = versions;
  usable_ = inventory.usable();
}

KeptPlan::EntryPtr KeptPlan::find(JobId job, const Shape* shape, std::int64_t duration_s) {
  const auto known = std::ranges::lower_bound(by_job_, std::pair(job.v, next_));
  if (is_given_up() || known == by_job_.end() || known->first != job.v) return nullptr;
  for (; next_ < known->second; ++next_) mark(*last_[next_]);
  const EntryPtr& entry = last_[next_];
  const bool holds = entry->shape == shape && entry->end - entry->start == duration_s && !is_given_up() &&
                     !entry->had_room.intersects(is_changed_);
  return holds ? entry : nullptr;
}

void KeptPlan::record(EntryPtr entry) {
  if (!is_given_up()) {
    if (next_ < last_.size() && (last_[next_] == entry || is_same_change(*last_[next_], *entry)))
      ++next_;
    else
      mark(*entry);
  }
  present_.push_back(std::move(entry));
}

void KeptPlan::end() {
  const bool keeps_rest = changed_.empty();  // the cycle has only ended earlier than the last
  if (keeps_rest) present_.insert(present_.end(), last_.begin() + static_cast<std::ptrdiff_t>(next_), last_.end());
  last_ = std::exchange(present_, {});
  by_job_.clear();
  for (std::size_t i = 0; i < last_.size(); ++i)
    if (last_[i]->job.v != 0) by_job_.emplace_back(last_[i]->job.v, i);
  std::ranges::sort(by_job_);
}

}  // namespace flurm::sched
