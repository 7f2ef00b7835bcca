// state/nodes/health_edit.cpp — see health_edit.hpp.
#include "state/nodes/health_edit.hpp"

#include <algorithm>

#include "recovery/evidence.hpp"
#include "state/rules.hpp"

namespace flurm::state {

void add_event(ClusterState& state, model::NodeHealth& health, model::NodeHealth::Event::Kind kind, std::string text,
               std::uint32_t gpu) {
  constexpr std::size_t kEventsMax = 12;
  if (health.events.size() == kEventsMax) health.events.erase(health.events.begin());
  health.events.push_back({state.now, kind, std::move(text), gpu});
  ++health.event_count;
  if (state.follows(Rule::counts_recoveries)) count_one(state.totals.node_events, std::to_underlying(kind));
}

bool return_after_check(model::UnitHealth& health, TimeS now) {
  using Stage = model::UnitHealth::Stage;
  constexpr std::uint8_t kReturnsMax = 2;
  constexpr std::int64_t kRememberedS = std::int64_t{30} * 24 * 3600;
  if (now - health.returned_at >= kRememberedS) health.returns = 0;
  health.stage = health.returns < kReturnsMax ? Stage::in_service : Stage::held;
  if (health.stage == Stage::held) return false;
  ++health.returns;
  health.returned_at = now;
  recovery::forget_evidence(health);  // or note_undrain() takes this for an administrator's resume
  return true;
}

void forget_streaks_on(ClusterState& state, const std::string& node, std::uint32_t gpu) {
  const auto is_there = [&](const model::UserFailures::Streak& each) {
    const bool is_of_gpu = each.gpu == gpu || std::ranges::binary_search(each.common_gpus, gpu);
    return each.node == node && (gpu == model::kWholeNode || is_of_gpu);
  };
  PersistentMap(state.user_failures).for_each([&](std::uint64_t uid, const auto& user) {
    if (std::ranges::none_of(user->streaks, is_there) && std::ranges::none_of(user->gpu_streaks, is_there)) return true;
    auto copy = std::make_shared<model::UserFailures>(*user);
    std::erase_if(copy->streaks, is_there);
    std::erase_if(copy->gpu_streaks, is_there);
    state.user_failures.set(uid, std::move(copy));
    return true;
  });
}

}  // namespace flurm::state
