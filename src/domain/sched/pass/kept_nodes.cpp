// sched/pass/kept_nodes.cpp — see kept_nodes.hpp.
#include "sched/pass/kept_nodes.hpp"

namespace flurm::sched {

void reserve_kept_nodes(const View& view, TimeS now, std::vector<std::shared_ptr<const model::Reservation>>& all) {
  view.keeping.for_each([&](std::uint64_t, const auto& job) {
    const model::KeptNodes& kept = job->recovery->kept;
    if (kept.until <= now) return true;
    auto reservation = std::make_shared<model::Reservation>();
    reservation->is_kept = true;
    reservation->start = now;
    reservation->end = kept.until;
    reservation->whole_nodes = kept.are_whole;
    if (!kept.are_whole) reservation->flags = model::resv_flag::gres;
    for (const model::NodeShare& share : kept.shares)
      reservation->nodes.push_back({share.node, share.cores, share.gres});
    all.push_back(std::move(reservation));
    return true;
  });
}

}  // namespace flurm::sched
