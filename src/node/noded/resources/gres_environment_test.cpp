// noded/resources/gres_environment_test.cpp — the devices of a task that sees only its own.
#include "noded/resources/gres_environment.hpp"

#include <gtest/gtest.h>

namespace flurm::noded {
namespace {

TEST(GpuBinding, allow_task_sharing_keeps_the_devices_of_the_step_accessible) {
  GresKind gpu;
  gpu.name = "gpu";
  gpu.flags = gres_flag::env_nvml;
  for (std::uint32_t index = 0; index < 3; ++index) gpu.devices.emplace_back().index = index;
  const std::vector<GresHeld> held{{.kind = &gpu, .count = 2, .devices = {false, true, true}}};
  GpuBinding binding = parse_gpu_binding(0, "gpu:per_task:1");

  const GpuTask confined = bind_gpus(binding, held, 1, {}, true);
  EXPECT_EQ(confined.devices, (std::vector{false, false, true}));
  EXPECT_EQ(confined.env.back(), "CUDA_VISIBLE_DEVICES=0");

  binding.tasks_share = true;
  const GpuTask sharing = bind_gpus(binding, held, 1, {}, true);
  EXPECT_FALSE(sharing.devices);
  EXPECT_EQ(sharing.env.back(), "CUDA_VISIBLE_DEVICES=1");
}

}  // namespace
}  // namespace flurm::noded
