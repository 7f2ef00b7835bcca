// sched/preempt/victims.cpp — see victims.hpp. Source of the order: slurm 22.05 src/slurmctld/preempt.c
// slurm_find_preemptable_jobs().
#include "sched/preempt/victims.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "acct/preemption.hpp"

namespace flurm::sched {

std::vector<const model::Job*> with_components(const View& view, const model::Job& job) {
  if (!job.het) return {&job};
  std::vector<const model::Job*> parts;
  for (const JobId each : job.het->components)
    if (const model::Job* part = view.active.find(each.v); part && part->is_component_of(*job.het))
      parts.push_back(part);
  return parts;
}

Victims::Victims(const View& view, const Inventory& inventory, const model::PriorityScale* scale, TimeS now)
    : view_(view),
      inventory_(inventory),
      scale_(scale),
      now_(now),
      books_(view.books ? view.books : std::make_shared<const acct::Books>()) {}

const model::Partition* Victims::partition_of(const model::Job& job) const {
  return inventory_.cluster().partition_named(job.partition);
}

Victims::May Victims::by_rules(const QueueEntry& entry, const model::Job& job, const model::Job& running) const {
  const model::Partition* theirs = partition_of(running);
  const auto with_priority = [&](std::uint32_t priority) {
    const model::Partition* own = inventory_.cluster().partitions()[entry.partition].config.get();
    return acct::may_preempt(view_.settings.preempt, *books_, {&job, own, priority}, {&running, theirs, 1});
  };
  if (!theirs || !with_priority(2)) return May::never;
  return with_priority(0) ? May::always : with_priority(1) ? May::with_equal_priority : May::with_higher_priority;
}

bool Victims::borrows_from(const QueueEntry& entry, const model::Job& running) const {
  return entry.reservation != kNoReservation && view_.reservations[entry.reservation]->lends_to(running);
}

bool Victims::may_have_some(const QueueEntry& entry, const model::Job& job) {
  if (entry.reservation != kNoReservation) return true;
  if (samples_.empty()) {
    std::set<std::pair<std::uint32_t, std::string_view>> seen;
    view_.active.for_each([&](std::uint64_t, const auto& running) {
      if (seen.insert({running->qos, running->partition}).second) samples_.push_back(running.get());
      return true;
    });
  }
  return std::ranges::any_of(samples_,
                             [&](const model::Job* running) { return by_rules(entry, job, *running) != May::never; });
}

/// Of the components of a heterogeneous job the mildest way goes for all.
std::uint16_t Victims::mode_of(const Victim& victim) const {
  namespace mode = model::preempt_mode;
  std::uint16_t found = mode::off;
  for (const model::Job* part : victim.parts) {
    const std::uint16_t own = acct::preempt_mode_of(view_.settings.preempt, *books_, *part, *partition_of(*part));
    if (own == mode::suspend || found == mode::off || (own == mode::requeue && found != mode::suspend)) found = own;
  }
  return found;
}

std::optional<Victim> Victims::as_victim(const QueueEntry& entry, const model::Job& job, const model::Job& running,
                                         bool anywhere) const {
  const model::PreemptRule& rule = view_.settings.preempt;
  Victim victim{.parts = with_components(view_, running), .nodes = {}};
  for (const model::Job* part : victim.parts) {
    const model::Partition* partition = partition_of(*part);
    const bool has_its_turn = part->state.running() || (part->state.suspended() && part->waits_turn);
    if (!partition || part->preempt_time || !has_its_turn) return std::nullopt;
    const May may = borrows_from(entry, *part) ? May::always : by_rules(entry, job, *part);
    if (may == May::never || acct::preemptable_from(rule, *books_, *part, *partition) > now_) return std::nullopt;
    if (may != May::always || rule.min_exempt_priority != kInfinite32) {
      const std::uint64_t priority = model::priority_of(scale_, *part, *partition);
      if (priority > rule.min_exempt_priority) return std::nullopt;
      if (may != May::always)
        victim.least_priority = std::max(victim.least_priority, priority + (may == May::with_higher_priority ? 1 : 0));
    }
    for (const Share& share : inventory_.holding(part->id).shares) victim.nodes.push_back(share.node);
  }
  std::ranges::sort(victim.nodes);
  victim.nodes.erase(std::ranges::unique(victim.nodes).begin(), victim.nodes.end());
  const Bitmap& wanted = inventory_.cluster().partitions()[entry.partition].nodes;
  const bool has_licenses =
      rule.reclaims_licenses && std::ranges::any_of(victim.parts, [](auto* part) { return !part->licenses().empty(); });
  if (!anywhere && !has_licenses &&
      std::ranges::none_of(victim.nodes, [&](NodeIndex node) { return wanted.test(node); }))
    return std::nullopt;
  victim.mode = mode_of(victim);
  // It got the nodes on the condition that it gives them up.
  if (victim.mode != model::preempt_mode::requeue && borrows_from(entry, running))
    victim.mode = model::preempt_mode::cancel;
  if (victim.mode == model::preempt_mode::off) return std::nullopt;
  victim.order = acct::preempt_order(rule, *books_, running, *partition_of(running));
  return victim;
}

const std::vector<Victim>& Victims::of(const QueueEntry& entry, const model::Job& job, bool anywhere) {
  const auto [at, is_new] = known_.try_emplace({entry.partition, entry.reservation, entry.qos, anywhere});
  std::vector<Victim>& victims = at->second;
  if (!is_new || !may_have_some(entry, job)) return victims;
  view_.active.for_each([&](std::uint64_t, const auto& running) {
    if (running->het && running->het->offset != 0) return true;
    if (auto victim = as_victim(entry, job, *running, anywhere)) victims.push_back(std::move(*victim));
    return true;
  });
  const auto before = [&](const Victim& a, const Victim& b) {
    if (view_.settings.preempt.youngest_first) return a.parts.front()->start_time > b.parts.front()->start_time;
    return a.order < b.order;
  };
  if (!std::ranges::is_sorted(victims, before)) std::ranges::stable_sort(victims, before);
  return victims;
}

std::uint32_t Victims::grace_s(const QueueEntry& entry, const model::Job& running) const {
  if (borrows_from(entry, running)) return running.request->warn_time;
  return acct::preempt_grace_s(view_.settings.preempt, *books_, running, *partition_of(running));
}

}  // namespace flurm::sched
