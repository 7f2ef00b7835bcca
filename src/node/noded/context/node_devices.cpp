// noded/context/node_devices.cpp — see node_devices.hpp.
#include "noded/context/node_devices.hpp"

#include "exec/device_readings.hpp"
#include "noded/context/node_context.hpp"
#include "noded/resources/device_helper.hpp"

namespace flurm::noded {

/// The first reading also fetches the list of sensors, which FreeIPMI cannot resume.
constexpr std::uint32_t kFirstIpmiTimeouts = 6;

void NodeDevices::start() {
  started_ = true;
  update();
}

exec::DeviceRequest NodeDevices::request(exec::DeviceTask task, const std::string& driver, const char* file) const {
  return {.task = task,
          .driver = driver,
          .file = setup_.settings.spool_directory + file,
          .timeout_s = driver_timeout_s(setup_.config.msg_timeout)};
}

void NodeDevices::update() {
  using enum exec::DeviceTask;
  if (!started_) return;
  const std::string& driver = setup_.gres.gpu_driver;
  auto of_cpus = request(set_clocks, "cpu", "/cpu_clocks"), of_gpus = request(set_clocks, driver, "/gpu_clocks");
  // While a process has the driver open, a GPU cannot be reset or change its MIG mode.
  bool reads_gpus = setup_.config.acct_gather_energy_type.contains("gpu");
  for (const auto& [sequence, step] : steps_) {
    reads_gpus |= step.devices.samples_gpus;
    if (step.suspended) continue;
    if (!step.devices.cpu_clocks.devices.empty()) of_cpus.claims.push_back(step.devices.cpu_clocks);
    if (!step.devices.gpu_clocks.devices.empty()) of_gpus.claims.push_back(step.devices.gpu_clocks);
  }
  cpu_clocks_.apply(std::move(of_cpus));
  gpu_clocks_.apply(std::move(of_gpus));

  std::optional<exec::DeviceRequest> gpus, ipmi;
  if (reads_gpus && setup_.gres.can_read_gpus()) gpus = request(monitor, driver, exec::kGpuReadings);
  if (setup_.ipmi) {
    ipmi = request(monitor, "ipmi", exec::kIpmiReadings);
    ipmi->timeout_s = setup_.ipmi->timeout_s;
    ipmi->first_timeout_s = kFirstIpmiTimeouts * ipmi->timeout_s;
    ipmi->interval_s = setup_.ipmi->frequency_s;
    ipmi->extrapolates = setup_.ipmi->calc_adjustment;
    ipmi->sensors = setup_.ipmi->sensors;
  }
  gpus_.run(std::move(gpus));
  ipmi_.run(std::move(ipmi));
}

io::Task<void> NodeDevices::prepare(exec::StepLaunch& plan) {
  if (!plan.devices.samples_gpus && !plan.devices.sets_clocks()) co_return;
  plan.devices.sequence = ++last_sequence_;
  steps_[last_sequence_] = {.devices = plan.devices};
  update();
  const auto deadline = io::Deadline::in_ms(std::uint64_t{setup_.config.msg_timeout} * 500);
  auto of_cpus = cpu_clocks_.result_of(plan.devices.cpu_clocks, deadline);
  if (const std::string line = co_await of_cpus; !line.empty()) add_opening(plan, line);
  auto of_gpus = gpu_clocks_.result_of(plan.devices.gpu_clocks, deadline);
  if (const std::string line = co_await of_gpus; !line.empty()) add_opening(plan, line);
}

void NodeDevices::follow(const StepLink& link) {
  const exec::StepState& state = link.state();
  const std::uint64_t sequence = state.devices.sequence;
  if (sequence == 0) return;
  last_sequence_ = std::max(last_sequence_, sequence);
  if (link.over()) return release(sequence);
  steps_[sequence] = {.devices = state.devices, .suspended = state.suspended};
  update();
}

void NodeDevices::release(std::uint64_t sequence) {
  if (steps_.erase(sequence) != 0) update();
}

}  // namespace flurm::noded
