// sim/partial_failure.cpp — see partial_failure.hpp.
#include "sim/partial_failure.hpp"

#include <algorithm>

#include "ctld/core.hpp"
#include "io/clock.hpp"
#include "sim/site_settings.hpp"

namespace flurm::sim {

PartialFailure::PartialFailure(const std::vector<Controller*>& members, const std::vector<std::unique_ptr<Node>>& nodes,
                               const Judge& judge, const Promises& promises)
    : nodes_(nodes), judge_(judge), promises_(promises) {
  World& world = World::the();
  Controller* leader = *std::ranges::find(members, judge.leader());
  victim_ = chance(0.5) ? leader : members.front();
  const auto state = judge.state();
  time_before_ = state->now;
  state->nodes.for_each([&](std::uint64_t, const auto& node) {
    if (node->base == model::NodeBase::down || node->has(model::node_flag::no_respond)) down_before_.insert(node->id);
    return true;
  });

  Machine& machine = victim_->machine();
  switch (number_between(0, 7)) {
    case 0:
      description_ = "is cut off from the other controllers";
      for (const Controller* other : members)
        if (other != victim_) world.cut(machine, other->machine());
      break;
    case 1:
      description_ = "has lost one link";
      must_not_lead_ = false;
      world.cut(machine, (victim_ != leader ? leader : members[victim_ == members.front() ? 1 : 0])->machine());
      break;
    case 2:
      description_ = "is cut off from the nodes";
      must_not_lead_ = false;  // until it has something to send
      for (const auto& node : nodes) world.cut(machine, *world.machine(node->name()));
      break;
    case 3:
      description_ = "has a failing disk";
      machine.disk.may_fail = machine.disk.is_broken = true;
      break;
    case 4:
      description_ = "has a disk that hangs";
      machine.disk.hangs_until_us = world.now() + kDuration;
      break;
    case 5:
      description_ = "has lost munged";
      machine.has_munged = false;
      break;
    case 6:
      description_ = "is cut off from the accounting daemon";
      must_not_lead_ = false;
      world.cut(machine, *world.machine(kAccountingHost));
      break;
    default:
      description_ = "has a wrong clock";
      machine.clock_offset_us += one_of<std::int64_t>({-86'400, -600, 20, 7200, 86'400}) * 1'000'000;
  }
  description_ = machine.name + " " + description_;
}

void PartialFailure::repair() {
  World::the().join_all();
  Machine& machine = victim_->machine();
  machine.disk.is_broken = false;
  machine.has_munged = true;
  machine.clock_offset_us = 0;
}

std::string PartialFailure::check() const {
  constexpr Micros kReaction = 4 * kSecond, kLongestGap = 3 * kSecond;
  const Micros now = World::the().now();
  std::string wrong;
  if (const auto state = judge_.state()) wrong = check_state(*state);
  if (promises_.unserved_at > begun_ + kReaction)
    wrong = fmt::format("a request of {} us was not served", promises_.unserved_at);
  if (promises_.waiting_since != 0 && now > std::max(promises_.waiting_since, begun_ + kReaction) + kLongestGap &&
      promises_.waiting_since > begun_ + kSecond)
    wrong = fmt::format("a client has been waiting since {} us", promises_.waiting_since);
  if (must_not_lead_ && now > begun_ + kDuration - kSecond && judge_.leader() == victim_) wrong = "it still leads";
  return wrong.empty() ? "" : fmt::format("{}, and {}", description_, wrong);
}

std::string PartialFailure::check_state(const state::ClusterState& state) const {
  constexpr std::int64_t kClockSlackS = 10, kLaunchS = 7;
  if (state.now > std::max(time_before_, io::now() + kClockSlackS)) return "the cluster's time is ahead";
  for (const auto& daemon : nodes_) {
    const model::Node* node = state.node(daemon->name());
    if (node && daemon->running() && node->base == model::NodeBase::down && node->reason == "Not responding" &&
        !down_before_.contains(node->id))
      return daemon->name() + " was set DOWN";
  }
  std::string wrong;
  state.effects.for_each([&](std::uint64_t, const auto& effect) {
    const model::Job* job = state.job(effect->job);
    const auto is_up = [&](const auto& daemon) { return daemon->name() == job->batch_host && daemon->running(); };
    if (effect->template is<state::effect::LaunchBatch>() && job && effect->created > time_before_ &&
        io::now() - effect->created > kLaunchS && judge_.leader() == victim_ && std::ranges::any_of(nodes_, is_up))
      wrong = fmt::format("it leads, but does not launch job {}", job->id.v);
    return wrong.empty();
  });
  return wrong;
}

}  // namespace flurm::sim
