// noded/context/device_plan.cpp — see device_plan.hpp.
#include "noded/context/device_plan.hpp"

#include <unistd.h>

#include <fstream>
#include <sstream>

#include "base/hostlist.hpp"
#include "conf/confinement.hpp"
#include "conf/frequencies.hpp"
#include "noded/context/node_context.hpp"

namespace flurm::noded {
namespace {

/// The first file of each GPU that the step has. only_whole: without MIG instances, shards and MPS.
std::vector<std::string> gpu_files(std::span<const GresHeld> held, bool only_whole) {
  std::set<std::string> files;
  for (const GresHeld& each : held) {
    if (each.kind->name != "gpu" && (only_whole || !(each.kind->flags & gres_flag::shared))) continue;
    std::map<std::uint32_t, std::string> by_index;
    for (const GresDevice& device : each.kind->devices)
      if (device.index < each.devices.size() && each.devices[device.index] &&
          !(only_whole && device.unique_id.starts_with("MIG-")))
        by_index.emplace(device.index, device.path);
    for (const auto& [index, path] : by_index) files.insert(path);
  }
  return {files.begin(), files.end()};
}

Result<exec::ClockClaim> claim_gpu_clocks(std::string_view requested, std::span<const GresHeld> held,
                                          const NodeSetup& setup) {
  const conf::GpuFrequency defaults =
      conf::parse_gpu_frequency(setup.config.gpu_freq_def).value_or(conf::GpuFrequency{});
  FLURM_TRY(const conf::GpuFrequency mhz, conf::parse_gpu_frequency(requested, defaults));
  if (mhz.graphics == 0 && mhz.memory == 0) return {};
  if (setup.gres.gpu_driver.empty() || setup.gres.gpu_driver == "nvidia")
    return fail(Errc::not_supported, "it needs AutoDetect=nvml, rsmi or oneapi");
  exec::ClockClaim claim{.devices = gpu_files(held, true),
                         .setting = {.graphics_mhz = mhz.graphics, .memory_mhz = mhz.memory},
                         .verbose = mhz.verbose};
  if (claim.devices.empty()) return fail(Errc::not_supported, "the step has no whole GPU");
  return claim;
}

bool is_given(std::uint32_t frequency) { return frequency != 0 && frequency != kNoVal32; }

Result<exec::ClockClaim> claim_cpu_clocks(const FrequencyRequest& request, const wire::Cred& cred,
                                          const wire::Bits& cores, const NodeSetup& setup) {
  const conf::Config& config = setup.config;
  const bool is_fixed = is_given(request.cpu_max) && !is_given(request.cpu_min);
  std::uint32_t governor = is_fixed ? conf::kUserSpaceGovernor : request.governor;
  if (!is_given(governor))
    governor = config.cpu_freq_def;
  else if (governor != config.cpu_freq_def && (governor & config.cpu_freq_govs) != governor)
    return fail(Errc::access_denied, "CpuFreqGovernors does not allow the governor");
  exec::ClockClaim claim{.setting = {.governor = conf::kernel_governor(governor)}};
  if (is_fixed) {
    claim.setting.fixed_khz = request.cpu_max;
  } else if (is_given(request.cpu_max)) {
    claim.setting.min_khz = request.cpu_min;
    claim.setting.max_khz = request.cpu_max;
  }
  if (claim.setting == exec::ClockSetting{}) return claim;
  if (!config.task_plugin.contains("task/affinity") && !conf::confinement_of(config, setup.settings.cgroup).cores)
    return fail(Errc::not_supported, "it needs task/affinity or ConstrainCores");
  if (access("/sys/devices/system/cpu/cpu0/cpufreq/scaling_governor", W_OK) != 0)
    return fail(Errc::not_supported, "this node cannot change CPU frequencies");
  FLURM_TRY(const CoreRange range, node_cores(cred, setup.facts.node_name));
  const NodeShape shape = shape_of(setup.hardware, setup.measured);
  allocated_cpus(cores, range, cred.job_core_spec, shape, setup.cpus).for_each([&](std::size_t cpu) {
    claim.devices.push_back(fmt::format("cpu{}", cpu));
  });
  return claim;
}

void plan_clocks(exec::StepLaunch& plan, const wire::Cred& cred, std::span<const GresHeld> held,
                 const FrequencyRequest& request, const NodeSetup& setup) {
  const auto take = [&](exec::ClockClaim& to, Result<exec::ClockClaim> claim, bool is_requested, const char* option) {
    if (claim)
      to = std::move(*claim);
    else if (is_requested)
      add_opening(plan, fmt::format("flurmstepd: warning: {} is ignored: {}", option, claim.error().text));
  };
  const bool is_batch = plan.key.step_id == kBatchStep, is_shell = plan.key.step_id == kInteractiveStep;
  const conf::LaunchOptions& options = setup.config.launch_params;
  if (is_batch ? options.batch_step_set_cpu_freq : !is_shell || options.interactive_step_set_cpu_freq)
    take(plan.devices.cpu_clocks,
         claim_cpu_clocks(request, cred, is_batch || is_shell ? cred.job_core_bitmap : cred.step_core_bitmap, setup),
         is_given(request.cpu_max) || is_given(request.governor), "--cpu-freq");
  constexpr std::string_view kGpu = "gpu:";
  std::string_view of_gpus;
  for (const std::string_view part : conf::split_list(request.tres, ";"))
    if (part.starts_with(kGpu)) of_gpus = part.substr(kGpu.size());
  if (!plan.devices.gpus.empty() && (!of_gpus.empty() || !(is_batch || is_shell)))
    take(plan.devices.gpu_clocks, claim_gpu_clocks(of_gpus, held, setup), !of_gpus.empty(), "--gpu-freq");
}

/// Unset on a node whose driver has no IMEX.
std::optional<std::uint32_t> imex_major(const conf::Config& config) {
  if (config.switch_param.imex_dev_major) return config.switch_param.imex_dev_major;
  std::ifstream devices("/proc/devices");
  for (std::string line; std::getline(devices, line);)
    if (std::uint32_t major = 0; line.ends_with(" nvidia-caps-imex-channels") && std::istringstream(line) >> major)
      return major;
  return std::nullopt;
}

/// NVreg_ImexChannelCount. Unset if the driver does not show it.
std::optional<std::uint32_t> imex_channels_of_driver() {
  constexpr std::string_view kKey = "ImexChannelCount:";
  std::ifstream parameters("/proc/driver/nvidia/params");
  for (std::string line; std::getline(parameters, line);)
    if (std::uint32_t count = 0; line.starts_with(kKey) && std::istringstream(line.substr(kKey.size())) >> count)
      return count;
  return std::nullopt;
}

void plan_imex_channel(exec::StepLaunch& plan, const wire::Cred& cred, const NodeSetup& setup) {
  const auto major = imex_major(setup.config);
  if (!major) return;
  for (const wire::ImexChannel& channel : cred.imex_channels)
    if (channel.nodes.empty() || HostSet::of(channel.nodes).contains(setup.facts.node_name)) {
      plan.imex_channel = {.major = *major, .minor = channel.id};
      if (const auto count = imex_channels_of_driver(); count && channel.id >= *count)
        add_opening(plan, fmt::format("flurmstepd: warning: the driver has no IMEX channel {}; imex_channel_count must "
                                      "be less than its NVreg_ImexChannelCount of {}",
                                      channel.id, *count));
      return;
    }
  plan.imex_channel = {.major = *major, .minor = 0};  // none, and none of the host's
  if (!plan.devices.gpus.empty()) add_opening(plan, "flurmstepd: warning: the step's credential has no IMEX channel");
}

}  // namespace

void plan_devices(exec::StepLaunch& plan, const wire::Cred& cred, std::span<const GresHeld> held,
                  const FrequencyRequest& frequencies, const NodeSetup& setup) {
  const conf::Config& config = setup.config;
  plan.readings_directory = setup.settings.spool_directory;
  plan.devices.gpus = gpu_files(held, false);
  plan.devices.samples_gpus = !plan.devices.gpus.empty() && setup.gres.can_read_gpus() &&
                              config.job_acct_gather_type != "jobacct_gather/none" &&
                              config.accounting_storage_tres.contains("gres/gpu") &&
                              !config.job_acct_gather_params.disable_gpu_acct;
  if (plan.key.step_id != kExternStep) plan_clocks(plan, cred, held, frequencies, setup);
  if (config.switch_type == "switch/nvidia_imex") plan_imex_channel(plan, cred, setup);
}

}  // namespace flurm::noded
