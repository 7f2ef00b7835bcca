// exec/step_devices.cpp — see step_devices.hpp.
#include "exec/step_devices.hpp"

#include "codec/archive.hpp"

namespace flurm::exec {

void fields(codec::Archive& ar, ClockSetting& m) {
  ar("graphics_mhz", m.graphics_mhz);
  ar("memory_mhz", m.memory_mhz);
  ar("min_khz", m.min_khz);
  ar("max_khz", m.max_khz);
  ar("fixed_khz", m.fixed_khz);
  ar("governor", m.governor);
}

void fields(codec::Archive& ar, ClockClaim& m) {
  ar("devices", m.devices);
  ar("setting", m.setting);
  ar("verbose", m.verbose);
}

void fields(codec::Archive& ar, StepDevices& m) {
  ar("gpus", m.gpus);
  ar("samples_gpus", m.samples_gpus);
  ar("cpu_clocks", m.cpu_clocks);
  ar("gpu_clocks", m.gpu_clocks);
  ar("sequence", m.sequence);
}

}  // namespace flurm::exec
