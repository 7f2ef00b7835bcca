// leader/nodes/node_health_watch.cpp — see node_health_watch.hpp.
#include "leader/nodes/node_health_watch.hpp"

#include <algorithm>
#include <span>

#include "io/clock.hpp"
#include "io/worker.hpp"
#include "leader/scheduler.hpp"
#include "translate/node_actions.hpp"

namespace flurm::ctld {
namespace {

void log_node_events(const model::Node* before, const model::Node& node) {
  using enum model::NodeHealth::Event::Kind;
  const model::NodeHealth& health = recovery::health_of(node);
  const std::uint64_t known = before ? std::min(recovery::health_of(*before).event_count, health.event_count) : 0;
  const auto fresh =
      static_cast<std::size_t>(std::min<std::uint64_t>(health.event_count - known, health.events.size()));
  for (const auto& event : std::span(health.events).last(fresh)) {
    const bool is_routine = event.kind == check_passed || event.kind == drain || event.kind == resume;
    log(is_routine ? Level::info : Level::warn, "node.health",
        {{"node", node.config.name}, {"change", model::event_name(event.kind)}, {"text", event.text}});
  }
}

void log_avoided_nodes(const model::UserFailures* before, const model::UserFailures& user, conf::PolicyMode mode) {
  for (const model::UserFailures::Streak& streak : user.streaks) {
    const auto is_known = [&](const auto& each) { return each.is_avoided && each.node == streak.node; };
    if (streak.is_avoided && !(before && std::ranges::any_of(before->streaks, is_known)))
      log(Level::warn, "node.avoided",
          {{"node", streak.node},
           {"uid", user.user_id},
           {"failures", streak.failures},
           {"mode", conf::mode_name(mode)}});
  }
  for (const model::UserFailures::Streak& streak : user.gpu_streaks) {
    const auto is_known = [&](const auto& each) {
      return each.is_avoided && each.node == streak.node && each.gpu == streak.gpu;
    };
    if (streak.is_avoided && !(before && std::ranges::any_of(before->gpu_streaks, is_known)))
      log(Level::warn, "node.gpu_avoided",
          {{"node", streak.node}, {"gpu", streak.gpu}, {"uid", user.user_id}, {"failures", streak.failures}});
  }
}

}  // namespace

NodeHealthWatch::NodeHealthWatch(ControllerContext& context, Scheduler& scheduler)
    : context_(context), scheduler_(scheduler), timer_(context.loop, [this] { beat(); }) {}

void NodeHealthWatch::start() {
  const auto state = context_.replica.snapshot();
  logged_nodes_ = state->nodes;
  logged_users_ = state->user_failures;
  is_leading_ = true;
  timer_.start(1000, 1000);
}

void NodeHealthWatch::stop() {
  is_leading_ = false;
  timer_.stop();
  logged_nodes_ = {};
  logged_users_ = {};
}

void NodeHealthWatch::beat() {
  const auto state = context_.replica.snapshot();
  log_changes(*state);
  if (!std::exchange(is_busy_, true)) io::spawn(act(state));
}

void NodeHealthWatch::log_changes(const state::ClusterState& state) {
  PersistentMap<model::Node>::diff(logged_nodes_, state.nodes,
                                   [](std::uint64_t, const auto& before, const auto& after) {
                                     if (after && after->health) log_node_events(before.get(), *after);
                                   });
  const conf::PolicyMode mode = context_.recovery_policy.bad_nodes.mode;
  PersistentMap<model::UserFailures>::diff(logged_users_, state.user_failures,
                                           [&](std::uint64_t, const auto& before, const auto& after) {
                                             if (after && mode != conf::PolicyMode::off)
                                               log_avoided_nodes(before.get(), *after, mode);
                                           });
  logged_nodes_ = state.nodes;
  logged_users_ = state.user_failures;
}

io::Task<> NodeHealthWatch::act(Replica::Snapshot state) {
  auto deciding =
      io::on_worker(context_.loop, [state, config = context_.config, policy = context_.recovery_policy,
                                    now = io::now()] { return next_node_actions(*state, *config, policy, now); });
  std::optional<state::ActOnNodes> command = co_await deciding;
  if (command && is_leading_) {
    command->check.uid = context_.node_user.uid;
    command->check.gid = context_.node_user.gid;
    std::ignore = co_await context_.replica.propose(std::move(*command));
    if (is_leading_) {
      log_changes(*context_.replica.snapshot());
      scheduler_.request();
    }
  }
  is_busy_ = false;
}

}  // namespace flurm::ctld
