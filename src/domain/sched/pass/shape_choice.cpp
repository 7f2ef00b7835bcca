// sched/pass/shape_choice.cpp — see shape_choice.hpp.
#include "sched/pass/shape_choice.hpp"

#include <algorithm>

namespace flurm::sched {

bool ShapeChoice::has_waited_for_switches(const model::Job& job) const {
  const std::uint32_t most_s = in_.settings().switch_wait_max_s, asked_s = job.request->wait4switch;
  return eligible_s(job) >= (asked_s == 0 ? most_s : std::min(asked_s, most_s));
}

const Shape& ShapeChoice::bootable(const QueueEntry& entry) {
  const Shape& shape = layers_.narrowed_or_whole(entry);
  if (!shape.unbooted) return shape;
  const model::Job& job = in_.job_of(entry);
  const bool waited = job.request->delay_boot == 0 || eligible_s(job) >= std::int64_t{job.request->delay_boot};
  return waited && in_.settings().features.lets_boot(*job.request) ? shape : *shape.unbooted;
}

const Shape& ShapeChoice::requested(const QueueEntry& entry) {
  const Shape& own = bootable(entry);
  const Shape& asked = own.anywhere && has_waited_for_switches(in_.job_of(entry)) ? *own.anywhere : own;
  if (asked.demand.max_nodes <= asked.demand.min_nodes) return asked;
  const std::uint64_t nodes = accounting_.nodes_at_most(in_.job_of(entry), entry.partition);
  if (nodes >= asked.demand.max_nodes || nodes < least_nodes(asked.demand)) return asked;
  const auto [at, added] = narrowed_.try_emplace({&asked, static_cast<std::uint32_t>(nodes)});
  if (added) {
    at->second = asked;
    at->second.demand.max_nodes = at->first.second;
    at->second.demand.wanted_nodes = std::min(asked.demand.wanted_nodes, at->first.second);
  }
  return at->second;
}

std::vector<ShapeChoice::Preference> ShapeChoice::preferences(const QueueEntry& entry) {
  std::vector<Preference> choices;
  const Units avoided = avoidance_.of(in_.job_of(entry)).avoided;
  if (const Shape* preferred = layers_.narrowed_or_whole(entry).preferred.get())
    if (const Shape* shape = avoidance_.without(*preferred, entry.reservation, avoided))
      choices.push_back({shape, true});
  if (avoided.empty()) return choices;
  const Shape* shape = avoidance_.without(requested(entry), entry.reservation, avoided);
  if (shape && shape != &of(entry)) choices.push_back({shape, false});
  return choices;
}

}  // namespace flurm::sched
