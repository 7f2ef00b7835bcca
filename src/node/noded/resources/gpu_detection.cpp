// noded/resources/gpu_detection.cpp — see gpu_detection.hpp.
#include "noded/resources/gpu_detection.hpp"

#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <map>
#include <numeric>

#include "base/bitmap.hpp"
#include "base/log.hpp"
#include "noded/resources/device_helper.hpp"

namespace flurm::noded {
namespace {

std::uint32_t vendor_flag(std::string_view driver) {
  if (driver == "nrt") return 0;
  if (driver == "rsmi") return gres_flag::env_rsmi;
  return driver == "oneapi" ? gres_flag::env_oneapi : gres_flag::env_nvml;
}

/// Gres= cannot hold a type like "intel(r)_data_center_gpu_max_1550", but any part of it matches.
std::string_view configurable_type(std::string_view type) {
  std::string_view longest;
  for (const std::string_view part : conf::split_list(type, "()[],:=#\"\\"))
    if (part.size() > longest.size()) longest = part;
  while (longest.starts_with('_')) longest.remove_prefix(1);
  while (longest.ends_with('_')) longest.remove_suffix(1);
  return longest;
}

}  // namespace

DetectedGpus detect_gpus(const std::string& how, std::uint32_t timeout_s, const conf::Report& report) {
  if (how.empty() || how == "off") return {};
  const auto response = run_device_helper({.driver = how, .timeout_s = timeout_s});
  if (!response) {
    report.warning("AutoDetect", response.error().text + "; using only the devices listed in File");
    return gpus_of_response(how, response);
  }
  for (const std::string& warning : response->warnings) report.warning("AutoDetect", warning);
  for (const auto& [index, error] : response->lost_gpus)
    log(Level::warn, "gres.gpu_not_told", {{"index", index}, {"error", error}});
  for (const std::string& instance : response->lost_instances)
    log(Level::warn, "gres.mig_without_file", {{"instance", instance}});
  if (!response->driver.empty()) log(Level::info, "gres.gpus_found", {{"count", response->gpus.size()}});
  return gpus_of_response(how, response);
}

DetectedGpus gpus_of_response(const std::string& how, const Result<exec::DeviceResponse>& response) {
  if (!response) return {.driver = how == "full" ? "" : how, .error = response.error().text};
  if (response->driver.empty()) return {};
  std::vector<conf::NodeGres> gpus;
  for (const exec::DetectedGpu& gpu : response->gpus) {
    std::uint32_t flags = gres_flag::has_file | vendor_flag(response->driver);
    if (!gpu.type.empty()) flags |= gres_flag::has_type;
    // Programs find a MIG instance only by its UUID.
    if (gpu.files.size() > 1) flags |= gres_flag::several_files | gres_flag::env_uuid;
    gpus.push_back({.name = "gpu",
                    .type = gpu.type,
                    .count = 1,
                    .flags = flags,
                    .cores = gpu.cpus,
                    .links = gpu.links,
                    .files = gpu.files,
                    .unique_id = gpu.uuid});
  }
  return {.driver = response->driver, .gpus = std::move(gpus)};
}

std::vector<exec::DeviceNumber> gpu_device_files() {
  std::vector<exec::DeviceNumber> files;
  for (const char* name : {"nvidia", "nvidia-caps/nvidia-cap", "dri/renderD", "neuron"})
    for (const std::string& path : exec::matching_paths(fmt::format("/dev/{}[0-9]*", name)))
      if (struct stat about{}; stat(path.c_str(), &about) == 0 && S_ISCHR(about.st_mode))
        files.push_back({.major = major(about.st_rdev), .minor = minor(about.st_rdev)});
  return files;
}

void map_to_cores(DetectedGpus& detected, const Hardware& hardware, std::vector<std::uint32_t> system_number) {
  constexpr std::size_t kCpusMax = 1U << 16;
  if (detected.driver.empty() || !detected.gpus) return;
  if (system_number.size() != hardware.cpus) {  // config_overrides describes another machine
    system_number.resize(hardware.cpus);
    std::iota(system_number.begin(), system_number.end(), 0);
  }
  const std::size_t threads = std::max<std::size_t>(hardware.threads_per_core, 1);
  for (conf::NodeGres& gpu : *detected.gpus) {
    const Bitmap near = Bitmap::from_list(gpu.cores, kCpusMax).value_or(Bitmap());
    Bitmap cores((system_number.size() + threads - 1) / threads);
    for (std::size_t i = 0; i < system_number.size(); ++i)
      if (near.test(system_number[i])) cores.set(i / threads);
    gpu.cores = cores.list();
  }
}

std::string gres_of_gpus(const DetectedGpus& detected) {
  if (!detected.gpus) return {};
  std::map<std::string_view, std::size_t> counts;
  for (const conf::NodeGres& gpu : *detected.gpus) ++counts[configurable_type(gpu.type)];
  if (counts.contains("")) return fmt::format("gpu:{}", detected.gpus->size());
  std::string text;
  for (const auto& [type, count] : counts) text += fmt::format("{}gpu:{}:{}", text.empty() ? "" : ",", type, count);
  return text;
}

}  // namespace flurm::noded
