// recovery/node_policy.cpp — see node_policy.hpp.
#include "recovery/node_policy.hpp"

#include <algorithm>
#include <optional>
#include <set>

#include "base/hostlist.hpp"
#include "base/words.hpp"
#include "model/tres.hpp"
#include "recovery/evidence.hpp"

namespace flurm::recovery {
namespace {

using conf::PolicyMode;
using model::Node;
using model::NodeBase;
using Kind = model::NodeAction::Kind;
using Stage = model::NodeHealth::Stage;
namespace flag = model::node_flag;

constexpr std::uint32_t kRebootFlags = flag::reboot_requested | flag::reboot_issued;

class NodePlanner {
 public:
  NodePlanner(const conf::RecoveryPolicy& policy, const NodeView& view)
      : policy_(policy), rule_(policy.node_check), view_(view) {}

  NodePlan plan() && {
    std::vector<const Node*> nodes;
    view_.nodes.for_each([&](std::uint64_t, const auto& node) {
      if (!node->removed && !node->slurms && node->base != NodeBase::future) nodes.push_back(node.get());
      return true;
    });
    plan_.quarantine_max = policy_.bad_nodes.max.of(nodes.size());
    quarantined_ = count_quarantined(view_.nodes);
    for (const Node* node : nodes) {
      consider(*node);
      for (const model::GpuHealth& gpu : health_of(*node).gpus) consider_gpu(*node, gpu, nodes);
    }
    plan_periodic_checks();
    return std::move(plan_);
  }

 private:
  struct Due {
    TimeS deadline;
    const Node* node;
    const model::Partition* partition;
  };

  void act(Kind kind, const Node& node, std::string remark = {}) {
    plan_.actions.push_back({.kind = kind, .node = node.id, .remark = std::move(remark)});
  }
  void start_check(const Node& node, const model::Partition& partition) {
    plan_.actions.push_back({.kind = Kind::start_check, .node = node.id, .partition = partition.name});
  }
  bool is_postponed(const Node& node) const {
    return view_.now - health_of(node).check_postponed_at < std::min<std::int64_t>(rule_.time_s, 600);
  }

  void consider(const Node& node) {
    const model::NodeHealth& health = health_of(node);
    const model::Partition* partition = check_partition(rule_, view_, node.id);
    const bool acts = partition && rule_.mode == PolicyMode::act;
    covered_ += partition ? 1 : 0;
    if (partition && health.is_check_requested && health.check_job.v == 0) {
      continue_requested_check(node, *partition);
    } else if (is_quarantined(node)) {
      if (acts) continue_quarantine(node, *partition);
    } else if (health.check_job.v != 0) {
      ++in_checks_;
    } else if (is_draining_for_check(node)) {
      in_checks_ += node.base == NodeBase::down ? 0 : 1;
      if (!acts || is_reserved(node))
        act(Kind::undrain, node);
      else if (is_ready_for_check(node))
        start_check(node, *partition);
    } else if (!handle_suspect(node) && partition && node.usable() && !node.asleep() && !node.has(kRebootFlags) &&
               !is_postponed(node)) {
      const TimeS deadline = check_deadline(rule_, view_, node);
      const bool has_gpu_to_check = acts && health.has_quarantined_gpu();
      if (!health.checked_at || has_gpu_to_check || deadline - view_.now <= rule_.period_s / 2)
        due_.push_back({deadline, &node, partition});
    }
  }

  /// Neither the rule's maximum nor a reservation delays it.
  void continue_requested_check(const Node& node, const model::Partition& partition) {
    if (is_ready_for_check(node))
      start_check(node, partition);
    else if (node.usable() && !node.asleep())
      act(Kind::drain_for_check, node);
    in_checks_ += node.base == NodeBase::down ? 0 : 1;
  }

  static std::string why_in_service(PolicyMode mode, std::uint32_t quarantine_max) {
    return mode == PolicyMode::act ? fmt::format("the maximum of {} in quarantine is reached", quarantine_max)
                                   : "the policy is in mode report";
  }

  void consider_gpu(const Node& node, const model::GpuHealth& gpu, std::span<const Node* const> all) {
    const PolicyMode mode = policy_.bad_nodes.mode;
    if (mode == PolicyMode::off || !is_suspect_gpu(node, gpu, view_.now)) return;
    if (mode == PolicyMode::act && !gpu_quarantine_max_) {
      std::size_t gpus = 0;
      for (const Node* each : all) gpus += model::gres_count(model::parse_node_gres(each->config.gres), "gpu");
      gpu_quarantine_max_ = policy_.bad_nodes.max.of(gpus);
      quarantined_gpus_ = count_quarantined_gpus(view_.nodes);
    }
    const std::uint32_t max = gpu_quarantine_max_.value_or(0);
    if (quarantined_gpus_ < max) {
      ++quarantined_gpus_;
      plan_.actions.push_back(
          {.kind = Kind::quarantine_gpu, .node = node.id, .gpu = gpu.number, .gpu_quarantine_max = max});
    } else if (!gpu.is_reported) {
      plan_.actions.push_back(
          {.kind = Kind::report_gpu, .node = node.id, .remark = why_in_service(mode, max), .gpu = gpu.number});
    }
  }

  /// Returns whether the node goes into quarantine.
  bool handle_suspect(const Node& node) {
    if (!node.health) return false;
    const PolicyMode by_jobs = has_failed_jobs(*node.health, view_.now) ? policy_.bad_nodes.mode : PolicyMode::off;
    const PolicyMode mode = std::max(by_jobs, node.health->check_failure.empty() ? PolicyMode::off : rule_.mode);
    if (mode == PolicyMode::off || !may_quarantine(node)) return false;
    if (mode == PolicyMode::act && quarantined_ < plan_.quarantine_max) {
      ++quarantined_;
      act(Kind::quarantine, node);
      return true;
    }
    if (!node.health->is_reported) act(Kind::report, node, why_in_service(mode, plan_.quarantine_max));
    return false;
  }

  void continue_quarantine(const Node& node, const model::Partition& partition) {
    const model::NodeHealth& health = *node.health;
    if (health.stage == Stage::held || !is_ready_for_check(node) || is_postponed(node)) return;
    if (health.stage == Stage::quarantined && rule_.reboots)
      act(Kind::reboot, node);
    else if (health.stage == Stage::rebooted || health.check_failure.empty())
      start_check(node, partition);
  }

  bool is_reserved(const Node& node) const {
    return std::ranges::any_of(view_.reservations, [&](const auto& each) {
      return each->period(view_.now).meets(view_.now, view_.now + std::int64_t{rule_.time_s}) && each->find(node.id);
    });
  }

  /// A check would delay a pending job, or the scheduler has not seen the node idle yet.
  bool is_planned(const Node& node) {
    if (view_.now - node.last_busy < 2) return true;
    if (!planned_) {
      std::set<std::string>& names = planned_.emplace();
      view_.planned.for_each([&](std::uint64_t, const auto& job) {
        if (job->start_time < view_.now + std::int64_t{rule_.time_s})
          for (const std::string& name : expand_hosts(job->sched_nodes.str()).value_or(std::vector<std::string>()))
            names.insert(name);
        return true;
      });
    }
    return planned_->contains(node.config.name);
  }

  /// How long a node may take to drain and be checked.
  std::int64_t round_s(const model::Partition& partition) const {
    return rule_.time_s + std::min<std::int64_t>(std::int64_t{partition.max_time} * 60, rule_.period_s / 4);
  }

  /// Nodes take their turns by deadline, in rounds of the rule's maximum. One whose round cannot wait is drained.
  void plan_periodic_checks() {
    const std::uint32_t at_a_time = rule_.max.of(covered_);
    std::ranges::stable_sort(due_, {}, &Due::deadline);
    std::int64_t place = 0;
    for (const Due& each : due_) {
      if (in_checks_ >= at_a_time) return;
      if (is_reserved(*each.node)) continue;
      const std::int64_t rounds = (std::ssize(due_) - place++ + at_a_time - 1) / at_a_time;
      const std::int64_t left_s = each.deadline - view_.now;
      const bool is_urgent = rule_.mode == PolicyMode::act &&
                             left_s <= std::min<std::int64_t>(rounds * round_s(*each.partition), rule_.period_s / 2);
      if (is_ready_for_check(*each.node) && (is_urgent || !is_planned(*each.node)))
        start_check(*each.node, *each.partition);
      else if (is_urgent)
        act(Kind::drain_for_check, *each.node);
      else
        continue;
      ++in_checks_;
    }
  }

  const conf::RecoveryPolicy& policy_;
  const conf::NodeCheckRule& rule_;
  const NodeView& view_;
  NodePlan plan_;
  std::uint32_t quarantined_ = 0, covered_ = 0, in_checks_ = 0, quarantined_gpus_ = 0;
  std::optional<std::uint32_t> gpu_quarantine_max_;  // It is counted for the first suspect in mode act.
  std::vector<Due> due_;
  std::optional<std::set<std::string>> planned_;
};

}  // namespace

const model::NodeHealth& health_of(const Node& node) {
  static const model::NodeHealth kNone;
  return node.health ? *node.health : kNone;
}

bool is_quarantined(const Node& node) {
  return health_of(node).stage >= Stage::quarantined && !node.removed && node.has(flag::drain) &&
         node.reason.contains(kQuarantineReason);
}

bool is_draining_for_check(const Node& node) {
  return health_of(node).stage == Stage::draining_for_check && node.has(flag::drain) &&
         node.reason.contains(kCheckReason);
}

std::uint32_t count_quarantined(const PersistentMap<Node>& nodes) {
  std::uint32_t count = 0;
  nodes.for_each([&](std::uint64_t, const auto& node) {
    count += is_quarantined(*node) ? 1 : 0;
    return true;
  });
  return count;
}

std::uint32_t count_quarantined_gpus(const PersistentMap<Node>& nodes) {
  std::uint32_t count = 0;
  nodes.for_each([&](std::uint64_t, const auto& node) {
    for (const model::GpuHealth& gpu : health_of(*node).gpus) count += gpu.is_quarantined() && !node->removed ? 1 : 0;
    return true;
  });
  return count;
}

bool is_suspect_gpu(const Node& node, const model::GpuHealth& gpu, TimeS now) {
  return gpu.is_in_service() && has_failed_jobs(gpu, now) && !has_failed_jobs(health_of(node), now) &&
         !is_quarantined(node);
}

bool is_checked_next(const model::NodeHealth& node, const model::GpuHealth& gpu) {
  return gpu.stage != Stage::drained && (gpu.stage != Stage::held || node.is_check_requested);
}

bool may_quarantine(const Node& node) {
  return !node.has(flag::drain | flag::fail | kRebootFlags) && !node.asleep() &&
         (node.base != NodeBase::down || node.reason == "Not responding");
}

bool is_ready_for_check(const Node& node) {
  constexpr std::uint32_t kUnready =
      kRebootFlags | flag::no_respond | flag::invalid_reg | flag::fail | flag::power_down | flag::external;
  return node.base == NodeBase::idle && node.jobs.empty() && node.completing_jobs.empty() && !node.has(kUnready) &&
         !node.asleep() && !node.removed && health_of(node).check_job.v == 0;
}

std::string suspicion(const Node& node, TimeS now) {
  const model::NodeHealth& health = health_of(node);
  if (!health.check_failure.empty()) return health.check_failure;
  return has_failed_jobs(health, now) ? evidence_text(health, now) : "";
}

const model::Partition* check_partition(const conf::NodeCheckRule& rule, const NodeView& view, model::NodeId node) {
  if (rule.mode == PolicyMode::off) return nullptr;
  for (const auto& partition : view.partitions)
    if (std::ranges::binary_search(partition->nodes, node) &&
        (rule.partition.empty() || std::ranges::count(split_names(rule.partition), partition->name) != 0))
      return partition.get();
  return nullptr;
}

TimeS check_deadline(const conf::NodeCheckRule& rule, const NodeView& view, const Node& node) {
  const TimeS last = health_of(node).checked_at;
  return (last ? last : view.checks_since ? view.checks_since : view.now) + std::int64_t{rule.period_s};
}

NodePlan plan_nodes(const conf::RecoveryPolicy& policy, const NodeView& view) {
  return NodePlanner(policy, view).plan();
}

}  // namespace flurm::recovery
