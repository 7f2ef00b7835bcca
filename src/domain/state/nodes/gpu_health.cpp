// state/nodes/gpu_health.cpp — see gpu_health.hpp.
#include "state/nodes/gpu_health.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "fmt/format.h"
#include "recovery/evidence.hpp"
#include "state/audit/record.hpp"
#include "state/nodes/health_edit.hpp"
#include "state/nodes/renumbering.hpp"

namespace flurm::state {
namespace {

using HealthEvent = model::NodeHealth::Event::Kind;
using GpuStage = model::GpuHealth::Stage;

/// The types and counts of the GPUs in the node's Gres=.
std::vector<std::pair<std::string, std::uint64_t>> configured_gpus(const model::Node& node) {
  std::vector<std::pair<std::string, std::uint64_t>> counts;
  for (const model::GresCount& each : model::parse_node_gres(node.config.gres))
    if (each.name == "gpu") counts.emplace_back(each.type, each.count);
  std::ranges::sort(counts);
  return counts;
}

/// A node that reports fewer GPUs than are configured takes no job, and has the old numbers again when all are back.
bool has_renumbered_gpus(const ClusterState& state, const model::Node& before, const model::Node& node) {
  if (node.config.gres == before.config.gres && node.gres_reported == before.gres_reported) return false;
  if (configured_gpus(before) != configured_gpus(node)) return true;
  const std::vector<std::string> old_types = model::gpu_types(state.settings.gres_types, before),
                                 types = model::gpu_types(state.settings.gres_types, node);
  return old_types.size() == types.size() && old_types != types;
}

}  // namespace

void act_on_gpu(ClusterState& state, const model::NodeAction& action) {
  const auto before = state.nodes.get(action.node);
  const model::GpuHealth* known = recovery::health_of(*before).find_gpu(action.gpu);
  if (!known || !recovery::is_suspect_gpu(*before, *known, state.now)) return;
  const bool quarantines = action.kind == model::NodeAction::Kind::quarantine_gpu;
  if (quarantines ? recovery::count_quarantined_gpus(state.nodes) >= action.gpu_quarantine_max : known->is_reported)
    return;
  const std::string evidence = recovery::evidence_text(*known, state.now);
  edit_health(state, action.node, [&](model::NodeHealth& health) {
    model::GpuHealth& gpu = health.edit_gpu(action.gpu);
    if (!quarantines) {
      gpu.is_reported = true;
      return add_event(
          state, health, HealthEvent::suspect,
          fmt::format("GPU {} is a suspect: {}. Not quarantined: {}.", action.gpu, evidence, action.remark),
          action.gpu);
    }
    gpu.stage = GpuStage::quarantined;
    gpu.reason = evidence;
    gpu.reason_time = state.now;
    add_event(state, health, HealthEvent::quarantine, fmt::format("GPU {} is quarantined: {}.", action.gpu, evidence),
              action.gpu);
  });
  if (quarantines) audit::record_node_policy(state, *before, "gpu.quarantine");
}

model::GpuNumbers quarantined_gpus_of(const model::Node& node, const model::Job& check) {
  model::GpuNumbers gpus = model::gpu_numbers(check.allocation->shares.front().gres);
  std::erase_if(gpus, [&](std::uint32_t number) {
    const model::GpuHealth* gpu = recovery::health_of(node).find_gpu(number);
    return !gpu || !gpu->is_quarantined();
  });
  return gpus;
}

void end_gpu_quarantines(ClusterState& state, model::NodeId id, const model::GpuNumbers& gpus) {
  for (const std::uint32_t number : gpus) {
    const auto before = state.nodes.get(id);
    bool has_returned = false;
    edit_health(state, id, [&](model::NodeHealth& health) {
      model::GpuHealth& gpu = health.edit_gpu(number);
      gpu.check_failure.clear();
      has_returned = return_after_check(gpu, state.now);
      if (has_returned) gpu.reason.clear();
      add_event(state, health, has_returned ? HealthEvent::resume : HealthEvent::quarantine,
                has_returned ? fmt::format("GPU {} has returned to service, because it passed its check.", number)
                             : fmt::format("GPU {} stays in quarantine: it has returned twice already.", number),
                number);
    });
    if (!has_returned) continue;
    forget_streaks_on(state, before->config.name, number);
    audit::record_node_policy(state, *before, "gpu.end_quarantine");
  }
}

void hold_gpus(ClusterState& state, model::NodeId id, const model::GpuNumbers& gpus, const model::Job& check,
               const std::string& failure) {
  edit_health(state, id, [&](model::NodeHealth& health) {
    health.check_job = {};
    for (const std::uint32_t number : gpus) {
      model::GpuHealth& gpu = health.edit_gpu(number);
      gpu.stage = GpuStage::held;
      gpu.check_failure = fmt::format("check job {} {}", check.id.v, failure);
      add_event(state, health, HealthEvent::check_failed,
                fmt::format("Check job {} {}. Its output is {} on the node. GPU {} stays in quarantine.", check.id.v,
                            failure, check.request->std_out.str(), number),
                number);
    }
  });
}

void follow_gpu_numbers(ClusterState& state, const model::Node& before, model::Node& node) {
  if (!node.health || node.health->gpus.empty() || !has_renumbered_gpus(state, before, node)) return;
  const model::GpuNumbers away = model::gpus_out_of_service(node);
  for (const model::GpuHealth& gpu : node.health->gpus) forget_streaks_on(state, node.config.name, gpu.number);
  change_health(node, [](model::NodeHealth& health) { health.gpus.clear(); });
  if (away.empty()) return;
  const std::string reason = fmt::format("GPUs were renumbered with {} out of service", model::gpus_text(away));
  change_health(node, [&](model::NodeHealth& health) {
    add_event(state, health, HealthEvent::drain,
              fmt::format("Drained: {}. Drain the bad GPUs that are left, and resume the node.", reason));
  });
  const bool keeps_reason =
      node.base == model::NodeBase::down || (has_lasting_drain(state, node) && !recovery::is_draining_for_check(node));
  set_reason(state, node, keeps_reason ? node.reason + "; " + reason : reason, state.settings.slurm_user);
  node.flags |= model::node_flag::drain;
}

}  // namespace flurm::state
