// sched/pass/kept_nodes.cpp — see kept_nodes.hpp.
#include "sched/pass/kept_nodes.hpp"

#include <algorithm>

#include "acct/books.hpp"
#include "base/words.hpp"

namespace flurm::sched {
namespace {

/// A job that waits for anything else, such as a limit or its partition, could not use what it keeps.
bool waits_only_for_nodes(const model::Job& job) {
  using enum model::JobReason;
  return job.reason == none || job.reason == resources || job.reason == priority || job.reason == node_not_avail ||
         (job.reason == begin_time && job.request->begin_time < job.recovery->kept.until);
}

/// Jobs that would start before this one, or preempt it, are not kept out.
void admit_superiors(const View& view, const model::Job& job, model::Reservation& kept) {
  std::uint16_t tier = 0;
  const std::vector<std::string_view> own = split_names(job.partition);
  for (const auto& each : view.partitions)
    if (std::ranges::count(own, each->name) != 0) tier = std::max(tier, each->priority_tier);
  for (const auto& each : view.partitions)
    if (each->priority_tier > tier) kept.allowed_partitions.push_back(each->name);
  if (!view.books || view.settings.preempt.by != model::PreemptRule::By::qos) return;
  for (const auto& [id, qos] : view.books->qos.rows())
    if (qos->preempt.contains(job.qos)) kept.qos.push_back(qos->name);
}

}  // namespace

void reserve_kept_nodes(const View& view, TimeS now, std::vector<std::shared_ptr<const model::Reservation>>& all) {
  view.keeping.for_each([&](std::uint64_t, const auto& job) {
    const model::KeptNodes& kept = job->recovery->kept;
    if (kept.until <= now || !waits_only_for_nodes(*job)) return true;
    auto reservation = std::make_shared<model::Reservation>();
    reservation->is_kept = true;
    reservation->start = now;
    reservation->end = kept.until;
    reservation->whole_nodes = kept.are_whole;
    if (!kept.are_whole) reservation->flags = model::resv_flag::gres;
    for (const model::NodeShare& share : kept.shares)
      reservation->nodes.push_back({share.node, share.cores, share.gres});
    admit_superiors(view, *job, *reservation);
    all.push_back(std::move(reservation));
    return true;
  });
}

}  // namespace flurm::sched
