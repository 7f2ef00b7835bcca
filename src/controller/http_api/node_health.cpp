// http_api/node_health.cpp — see node_health.hpp.
#include "http_api/node_health.hpp"

#include <algorithm>

#include "base/hostlist.hpp"
#include "http_api/gpus.hpp"
#include "http_api/usage_review.hpp"
#include "recovery/evidence.hpp"
#include "recovery/gpus_of_run.hpp"
#include "translate/node_actions.hpp"

namespace flurm::api {
namespace {

using conf::PolicyMode;
using Streak = model::UserFailures::Streak;

struct NodeStatus {
  std::string_view word = "ok";
  std::string text;
};

/// How many users avoid each node.
std::map<std::string, std::size_t> avoiding_users(const State& state, const conf::RecoveryPolicy& policy, TimeS now) {
  std::map<std::string, std::size_t> counts;
  state.user_failures.for_each([&](std::uint64_t, const auto& user) {
    for (const Streak& streak : user->streaks)
      if (streak.avoids_at(now) && policy.bad_nodes.mode != PolicyMode::off) ++counts[streak.node];
    return true;
  });
  return counts;
}

std::string next_in_quarantine(const model::Node& node, const conf::NodeCheckRule& rule, bool is_covered) {
  const model::NodeHealth& health = *node.health;
  if (health.check_job.v != 0) return fmt::format("Check job {} is running.", health.check_job.v);
  const bool has_failed = health.stage == model::NodeHealth::Stage::quarantined && !health.check_failure.empty();
  if (is_covered && rule.mode == PolicyMode::act && health.stage != model::NodeHealth::Stage::held &&
      (!has_failed || rule.reboots))
    return "It is checked when it is idle, and returns if it passes.";
  return fmt::format("It waits for an administrator. After a repair: scontrol update NodeName={} State=RESUME",
                     node.config.name);
}

NodeStatus status_of_node(const model::Node& node, const conf::RecoveryPolicy& policy, const recovery::NodeView& view,
                          std::size_t avoiding) {
  const model::NodeHealth& health = recovery::health_of(node);
  const conf::NodeCheckRule& rule = policy.node_check;
  const bool is_covered = recovery::check_partition(rule, view, node.id) != nullptr;
  if (recovery::is_quarantined(node))
    return {"quarantined", fmt::format("{}. {}", node.reason, next_in_quarantine(node, rule, is_covered))};
  const PolicyMode mode = health.check_failure.empty() ? policy.bad_nodes.mode : rule.mode;
  if (const std::string why = recovery::suspicion(node, view.now); !why.empty() && mode != PolicyMode::off)
    return {"suspect", fmt::format("Suspect: {}. Not quarantined: {}.", why,
                                   !recovery::may_quarantine(node) ? "it is out of service for another reason"
                                   : mode == PolicyMode::report    ? "the policy is in mode report"
                                                                   : "the max of BadNodes is reached")};
  if (health.check_job.v != 0) return {"checking", fmt::format("Check job {} is running.", health.check_job.v)};
  if (recovery::is_draining_for_check(node) || (health.is_check_requested && is_covered))
    return {"draining", "Its check starts when its jobs have ended."};
  if (avoiding != 0) return {"avoided", fmt::format("The runs of {} keep failing here.", count_text(avoiding, "user"))};
  if (const TimeS deadline = recovery::check_deadline(rule, view, node);
      is_covered && deadline < view.now && !node.asleep())
    return {"overdue", fmt::format("Its check has been overdue for {}.", span_text(view.now - deadline))};
  return {.text = "Nothing speaks against this node."};
}

/// None for a node that can take jobs.
std::optional<NodeStatus> outage_of(const model::Node& node) {
  const std::string_view state = node_state(node);
  if (state == "idle" || state == "mixed" || state == "allocated") return std::nullopt;
  std::string text = fmt::format("The node is {}", state == "future" ? "in state FUTURE" : state);
  std::ranges::replace(text, '_', ' ');
  if (node.has(model::node_flag::no_respond) && !node.asleep()) text += " and not responding";
  if (!node.reason.empty())
    text += fmt::format(". Reason, since {}: {}", local_time_text(node.reason_time), node.reason);
  return NodeStatus{state == "down" ? "down" : "unavailable", text + "."};
}

/// Whether the event says that the node is bad, and how.
std::string_view verdict_of(const model::NodeHealth::Event& event) {
  using enum model::NodeHealth::Event::Kind;
  return event.kind == quarantine     ? "was quarantined"
         : event.kind == check_failed ? "failed its check"
         : event.kind == suspect      ? "became a suspect"
                                      : "";
}

/// The unit's first quarantine that is related to the run, or else its last other verdict; null if it has none.
const model::NodeHealth::Event* verdict_on_unit(const Viewer& viewer, const model::Node& node, std::uint32_t gpu,
                                                TimeS start, TimeS end) {
  using Kind = model::NodeHealth::Event::Kind;
  constexpr std::int64_t kRelatedS = std::int64_t{24} * 3600;
  const model::GpuHealth* known = node.health->find_gpu(gpu);
  const bool is_quarantined = known ? known->is_quarantined() : recovery::is_quarantined(node);
  const model::NodeHealth::Event* found = nullptr;
  for (const model::NodeHealth::Event& event : node.health->events) {
    if (event.gpu != gpu || event.time < start || (event.time == start && event.kind == Kind::resume)) continue;
    if (event.time > end + kRelatedS || event.kind == Kind::resume) break;
    // sinfo and `flurm gpu list` show a present quarantine too.
    const bool is_present = event.kind == Kind::quarantine && is_quarantined;
    if (verdict_of(event).empty() || !viewer.may(is_present ? Action::view_nodes : Action::view_node_events)) continue;
    found = &event;
    if (event.kind == Kind::quarantine) break;
  }
  return found;
}

Json status_json(const model::Node& node, const NodeStatus& status) {
  return Json::object()
      .set("node", node.config.name)
      .set("status", status.word)
      .set("text", status.text)
      .set("checked_at", recovery::health_of(node).checked_at);
}

}  // namespace

void add_node_health(Report& report, const State& state, const Viewer& viewer, const conf::RecoveryPolicy& policy,
                     const model::Node& node, TimeS now) {
  const model::NodeHealth& health = recovery::health_of(node);
  const recovery::NodeView view = ctld::node_view(state, now);
  NodeStatus status = status_of_node(node, policy, view, avoiding_users(state, policy, now)[node.config.name]);
  const bool may_see_failures = viewer.may(Action::view_node_events);
  if (!may_see_failures && (status.word == "suspect" || status.word == "avoided"))
    status.text = "Jobs have failed here. PrivateData hides the details.";
  const bool shows_evidence = may_see_failures && policy.bad_nodes.mode != PolicyMode::off;
  const std::string evidence = shows_evidence ? recovery::evidence_text(health, now) : "";
  if (const auto outage = outage_of(node); outage && status.word == "ok")
    status = *outage;
  else if (outage && (outage->word == "down" || !recovery::is_quarantined(node)))
    status.text = outage->text + " " + status.text;
  const std::vector<GpuStatus> gpus =
      gpu_problems(state, node, policy, gpu_avoiders(state, policy, now), may_see_failures, now);
  const bool has_only_gpu_problems = status.word == "ok" && !gpus.empty();
  if (has_only_gpu_problems)
    status = {"degraded", fmt::format("The node is in service, but {} attention.",
                                      gpus.size() == 1 ? "one GPU needs" : count_text(gpus.size(), "GPU") + " need")};
  std::string text = "\nHealth\n  " + printable(status.text) + "\n";
  for (const GpuStatus& gpu : gpus) text += fmt::format("  GPU {}: {}\n", gpu.number, printable(gpu.text));
  if (!evidence.empty() && status.word != "suspect" && status.word != "quarantined" && !has_only_gpu_problems)
    text += fmt::format("  Too little evidence for a quarantine: {}.\n", evidence);
  if (recovery::check_partition(policy.node_check, view, node.id)) {
    const std::string deadline = local_time_text(recovery::check_deadline(policy.node_check, view, node));
    text += fmt::format("  Last check: {}.{}\n", health.checked_at ? local_time_text(health.checked_at) : "never",
                        node.usable() ? " Deadline of the next: " + deadline + "." : "");
  }
  Json events = Json::list();
  for (const model::NodeHealth::Event& event : health.events) {
    if (!may_see_failures) break;
    events.add(
        Json::object().set("time", event.time).set("kind", model::event_name(event.kind)).set("text", event.text));
    text += fmt::format("  {}  {}\n", local_time_text(event.time), printable(event.text));
  }
  report.json.set("health", status_json(node, status).set("evidence", evidence).set("events", events));
  report.text.insert(report.text.find('\n') + 1, text);
}

Report node_health_list(const State& state, const conf::RecoveryPolicy& policy, TimeS now) {
  const recovery::NodeView view = ctld::node_view(state, now);
  auto avoiding = avoiding_users(state, policy, now);
  const GpuAvoiders avoiders = gpu_avoiders(state, policy, now);
  Json list = Json::list();
  std::string lines;
  std::size_t all = 0, listed = 0;
  state.nodes.for_each([&](std::uint64_t, const auto& node) {
    if (node->removed) return true;
    ++all;
    const NodeStatus status = status_of_node(*node, policy, view, avoiding[node->config.name]);
    const std::vector<GpuStatus> gpus = gpu_problems(state, *node, policy, avoiders, true, now);
    if (status.word == "ok" && gpus.empty()) return true;
    ++listed;
    const auto add = [&](const NodeStatus& each, std::optional<std::uint32_t> gpu) {
      list.add(status_json(*node, each).set("gpu", gpu));
      lines += fmt::format("{:<16} {:<12} {}\n", node->config.name + (gpu ? fmt::format(":{}", *gpu) : ""), each.word,
                           printable(each.text));
    };
    if (status.word != "ok") add(status, std::nullopt);
    for (const GpuStatus& gpu : gpus) add({gpu.word, gpu.text}, gpu.number);
    return true;
  });
  const std::string_view bad_nodes = conf::mode_name(policy.bad_nodes.mode),
                         checks = conf::mode_name(policy.node_check.mode);
  const std::string summary = fmt::format("BadNodes is in mode {}, and NodeCheck in mode {}. Listed: {} of {}.",
                                          bad_nodes, checks, listed, count_text(all, "node"));
  return {Json::object()
              .set("summary", summary)
              .set("bad_nodes_mode", bad_nodes)
              .set("node_check_mode", checks)
              .set("nodes", list),
          summary + (lines.empty() ? "\n" : fmt::format("\n\n{:<16} {:<12} DETAILS\n{}", "NODE", "STATUS", lines))};
}

std::string verdict_on_nodes(const State& state, const Viewer& viewer, const std::string& nodes, TimeS start, TimeS end,
                             std::string_view gpus) {
  std::string text;
  for (const std::string& name : expand_hosts(nodes).value_or(std::vector<std::string>())) {
    const model::Node* node = state.node(name);
    if (!node || !node->health || node->health->events.empty()) continue;
    model::GpuNumbers units = node->health->gpus.empty() ? model::GpuNumbers() : recovery::gpus_on_node(gpus, name);
    units.push_back(model::kWholeNode);
    for (const std::uint32_t gpu : units) {
      const model::NodeHealth::Event* event = verdict_on_unit(viewer, *node, gpu, start, end);
      if (!event) continue;
      text = fmt::format("{} {} {} at {}, and may be the cause.",
                         gpu == model::kWholeNode ? "Node" : fmt::format("GPU {} of", gpu), name, verdict_of(*event),
                         local_time_text(event->time));
      if (event->kind == model::NodeHealth::Event::Kind::quarantine) return text;
    }
  }
  return text;
}

void add_failed_nodes(Report& report, const State& state, PolicyMode mode, const model::Job& job, TimeS now) {
  const model::UserFailures* user = mode == PolicyMode::off ? nullptr : state.user_failures.find(job.request->user_id);
  if (!user || !(job.state.pending() || job.state.base == model::JobBase::failed)) return;
  Json list = Json::list();
  std::vector<Streak> streaks = user->streaks;
  std::ranges::copy(user->gpu_streaks, std::back_inserter(streaks));
  for (const Streak& streak : streaks) {
    if (!streak.avoids_at(now)) continue;
    const bool is_gpu = streak.gpu != model::kWholeNode;
    const TimeS until = streak.paused_until(job.state.pending() ? job.submit_time : now, model::array_id_of(job));
    const std::string text = fmt::format(
        "The last {} runs of this user on {} failed. {}The user's jobs prefer other {} until one succeeds there.",
        streak.failures, is_gpu ? fmt::format("GPU {} of {}", streak.gpu, streak.node) : streak.node,
        until > now ? fmt::format("It is paused for this user until {}. ", local_time_text(until)) : "",
        is_gpu ? "GPUs" : "nodes");
    report.text += fmt::format("{}  {}\n", list.empty() ? "\nFailing nodes\n" : "", text);
    Json item = Json::object().set("node", streak.node);
    is_gpu ? item.set("gpu", streak.gpu) : item.set("gpu", std::optional<std::uint32_t>());
    list.add(item.set("is_avoided", true).set("text", text));
  }
  if (!list.empty()) report.json.set("failed_nodes", list);
}

}  // namespace flurm::api
