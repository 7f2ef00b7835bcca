// sched/timeline/window_test.cpp — what backfill keeps from one search to the next changes none of its slots.
#include "sched/timeline/window.hpp"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "sched/backfill/backfill.hpp"
#include "sched/testing/draw.hpp"
#include "sched/testing/world.hpp"
#include "sched/timeline/inventory.hpp"

namespace flurm::sched::test {
namespace {

JobSpec job_of_any_width(std::uint32_t nodes) {
  JobSpec spec = job().minutes(10 * pick<std::uint32_t>(1, 12));
  if (pick(0, 5) == 0) return JobSpec(spec).nodes(pick<std::uint32_t>(2, nodes + 1)).exclusive();
  if (pick(0, 3) == 0) spec = JobSpec(spec).memory(5000);
  if (pick(0, 8) == 0) spec.request.shared = 2;  // --exclusive=user
  return JobSpec(spec).tasks(pick<std::uint32_t>(1, 6));
}

std::vector<std::pair<NodeIndex, CoreSet>> cores_of(const Holding& holding) {
  std::vector<std::pair<NodeIndex, CoreSet>> out;
  out.reserve(holding.shares.size());
  for (const Share& share : holding.shares) out.emplace_back(share.node, share.cores);
  return out;
}

RC_GTEST_PROP(WindowProperty, ABackfillThatHasSearchedBeforeFindsWhatANewOneFinds, ()) {
  const auto nodes = *rc::gen::element<std::uint32_t>(5, 70, 70);
  World w;
  w.nodes("n[1-" + std::to_string(nodes) + "]", 1, 4, 1);
  w.partition("debug", "n[1-" + std::to_string(nodes) + "]");
  for (int left = pick(1, 40); left > 0; --left)
    w.submit(job_of_any_width(3).on("n" + std::to_string(pick<std::uint32_t>(1, nodes + 1))));
  w.step();
  Inventory inventory;
  inventory.update_cluster(w.view);
  inventory.update_use(w.view, w.now);
  const Cluster& cluster = inventory.cluster();
  std::vector<std::pair<model::JobRequest, Shape>> kinds;
  for (int left = pick(2, 8); left > 0; --left) {
    const model::JobRequest request = job_of_any_width(nodes).request;
    kinds.emplace_back(request, *make_shape(request, 0, cluster, w.view.settings));
  }
  Profile profile(cluster, inventory.timelines());
  Reservations reservations(w.view.reservations, cluster, w.now);
  Placer keeping(cluster), plain(cluster);
  const auto backfill = [&](Placer& placer, KeptPlan& plan) {
    return Backfill(inventory, placer, profile, reservations, inventory.usage(), plan, w.now);
  };
  KeptPlan kept;
  Backfill slots = backfill(keeping, kept);
  std::size_t kind = 0;
  std::int64_t duration_s = 600;
  for (int left = pick(1, 60); left > 0; --left) {
    if (pick(0, 3) == 0) kind = pick<std::size_t>(0, kinds.size());
    const auto& [request, shape] = kinds[kind];
    const Claim claim{.shape = &shape, .request = &request};
    if (pick(0, 3) == 0) duration_s = 600 * pick<std::int64_t>(1, 12);
    for (NodeIndex node = 0; node < nodes; ++node)
      RC_ASSERT(profile.past_walls(node, w.now, duration_s).v <= profile.earliest(node, {}, w.now, duration_s).v);
    KeptPlan unused;
    const auto expected = backfill(plain, unused).find(claim, {duration_s}), got = slots.find(claim, {duration_s});
    RC_ASSERT(got.has_value() == expected.has_value());
    if (!got || !expected) continue;
    RC_ASSERT(got->start.v == expected->start.v);
    RC_ASSERT(cores_of(got->resources()) == cores_of(expected->resources()));
    slots.take(*got, duration_s);
  }
}

}  // namespace
}  // namespace flurm::sched::test
