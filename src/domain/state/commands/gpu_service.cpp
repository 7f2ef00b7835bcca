// state/commands/gpu_service.cpp — see state/nodes/gpu_service.hpp.
#include "state/nodes/gpu_service.hpp"

#include "codec/archive.hpp"
#include "fmt/format.h"
#include "state/commands/handlers.hpp"
#include "state/nodes/health_edit.hpp"

namespace flurm::state {
namespace {

void drain_gpu(ClusterState& state, model::NodeHealth& health, std::uint32_t number, const std::string& reason) {
  model::GpuHealth& gpu = health.edit_gpu(number);
  if (gpu.stage == model::GpuHealth::Stage::drained && gpu.reason == reason) return;
  gpu.stage = model::GpuHealth::Stage::drained;
  gpu.reason = reason;
  gpu.reason_time = state.now;
  add_event(state, health, model::NodeHealth::Event::Kind::drain, fmt::format("GPU {} is drained: {}", number, reason),
            number);
}

void resume_gpu(ClusterState& state, model::NodeHealth& health, std::uint32_t number) {
  if (std::erase_if(health.gpus, [&](const model::GpuHealth& gpu) { return gpu.number == number; }) == 0) return;
  add_event(state, health, model::NodeHealth::Event::Kind::resume,
            fmt::format("GPU {} is resumed. Its earlier failures no longer count.", number), number);
}

}  // namespace

Result<void> check_gpu_update(std::string_view kinds, const model::Node& node, const UpdateGpus& command) {
  const std::size_t count = model::gpu_types(kinds, node).size();
  for (const std::uint32_t gpu : command.gpus) {
    if (gpu < count || recovery::health_of(node).find_gpu(gpu)) continue;
    if (count == 0) return fail(Errc::einval, "node {} has reported no GPU with a device file", node.config.name);
    return fail(Errc::einval, "node {} has no GPU {}; its last one is GPU {}", node.config.name, gpu, count - 1);
  }
  return {};
}

void fields(codec::Archive& ar, UpdateGpus& command) {
  ar("node", command.node);
  ar("gpus", command.gpus);
  ar("drains", command.drains);
  ar("reason", command.reason);
}

Reply apply_to(ClusterState& state, const UpdateGpus& command) {
  const auto node = state.nodes.get(command.node);
  if (!node || node->removed) return {.code = Errc::invalid_node_name};
  if (const Result<void> valid = check_gpu_update(state.settings.gres_types, *node, command); !valid)
    return {.code = valid.error().code, .text = valid.error().text};
  edit_health(state, node->id, [&](model::NodeHealth& health) {
    for (const std::uint32_t gpu : command.gpus)
      command.drains ? drain_gpu(state, health, gpu, command.reason) : resume_gpu(state, health, gpu);
  });
  for (const std::uint32_t gpu : command.gpus)
    if (!command.drains) forget_streaks_on(state, node->config.name, gpu);
  return {};
}

void fields(codec::Archive& ar, RequestNodeCheck& command) { ar("node", command.node); }

Reply apply_to(ClusterState& state, const RequestNodeCheck& command) {
  const model::Node* node = state.node(command.node);
  if (!node || node->removed) return {.code = Errc::invalid_node_name};
  edit_health(state, command.node, [](model::NodeHealth& health) { health.is_check_requested = true; });
  return {};
}

}  // namespace flurm::state
