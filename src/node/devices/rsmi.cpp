// devices/rsmi.cpp — AutoDetect=rsmi. Names, numbers and structures are those of AMD's rocm_smi.h.
#include <algorithm>
#include <array>
#include <optional>

#include "devices/driver.hpp"
#include "devices/vendor_library.hpp"

namespace flurm::devices {
namespace {

class Rsmi final : public Driver {
 public:
  ~Rsmi() override {
    if (initialized_) library_.call("rsmi_shut_down");
  }

  Result<void> open() override {
    FLURM_TRY_VOID(library_.load({"librocm_smi64.so", "librocm_smi64.so.1", "librocm_smi64.so.7", "librocm_smi64.so.6",
                                  "librocm_smi64.so.5", "/opt/rocm/lib/librocm_smi64.so"}));
    FLURM_TRY_VOID(check(library_.call("rsmi_init", std::uint64_t{0})));
    initialized_ = true;
    Version version{};
    is_rocm6_ = library_.succeeds("rsmi_version_get", &version) && version.major >= 6;
    std::uint32_t count = 0;
    FLURM_TRY_VOID(check(library_.call("rsmi_num_monitor_devices", &count)));
    files_.resize(count);
    for (std::uint32_t i = 0; i < count; ++i)
      if (std::uint32_t minor = 0; library_.succeeds("rsmi_dev_drm_render_minor_get", i, &minor))
        files_[i] = fmt::format("/dev/dri/renderD{}", minor);
    return {};
  }

  std::vector<exec::DetectedGpu> detect(exec::DeviceResponse& problems) override {
    std::vector<exec::DetectedGpu> out;
    for (std::uint32_t i = 0; i < files_.size(); ++i) {
      if (files_[i].empty()) {
        problems.lost_gpus[i] = "it has no device file";
        continue;
      }
      constexpr std::uint32_t kNameMax = 256;
      std::array<char, kNameMax + 1> name{};
      if (!library_.succeeds("rsmi_dev_brand_get", i, name.data(), kNameMax) || name[0] == '\0')
        library_.call("rsmi_dev_name_get", i, name.data(), std::size_t{kNameMax});
      exec::DetectedGpu gpu{.type = gpu_type(name.data()), .files = {files_[i]}, .links = no_links(i, files_.size())};
      if (std::uint32_t node = 0; library_.succeeds("rsmi_topo_get_numa_node_number", i, &node))
        gpu.cpus = first_line(fmt::format("/sys/devices/system/node/node{}/cpulist", node));
      out.push_back(std::move(gpu));
    }
    return out;
  }

  Result<exec::DeviceReadings> read() override {
    exec::DeviceReadings out;
    const auto pids = is_rocm6_ ? list_processes() : std::nullopt;  // as Slurm, which does not trust earlier versions
    for (std::uint32_t i = 0; i < files_.size(); ++i) {
      std::uint64_t power_uw = 0;
      int kind = 0;
      exec::DeviceReading device{.name = files_[i]};
      if (pids) read_processes(i, *pids, out.processes, device);
      device.has_energy = library_.succeeds("rsmi_dev_power_get", i, &power_uw, &kind) ||
                          library_.succeeds("rsmi_dev_power_ave_get", i, std::uint32_t{0}, &power_uw);
      device.power_mw = power_uw / 1000;
      std::uint32_t percent = 0;
      device.is_busy = !library_.succeeds("rsmi_dev_busy_percent_get", i, &percent) || percent != 0;
      out.devices.push_back(device);
    }
    return out;
  }

  Result<exec::ClockSetting> set_clocks(const std::string& file, const exec::ClockSetting& requested,
                                        const exec::ClockSetting&) override {
    constexpr int kSystemClock = 0, kMemoryClock = 4;
    FLURM_TRY(const std::uint32_t gpu, find(file));
    exec::ClockSetting set;
    FLURM_TRY(set.graphics_mhz, set_clock(gpu, kSystemClock, requested.graphics_mhz));
    FLURM_TRY(set.memory_mhz, set_clock(gpu, kMemoryClock, requested.memory_mhz));
    return set;
  }

  Result<void> reset_clocks(const std::string& file, const exec::ClockSetting&) override {
    constexpr int kAutomatic = 0;
    FLURM_TRY(const std::uint32_t gpu, find(file));
    return check(library_.call("rsmi_dev_perf_level_set", gpu, kAutomatic));
  }

 private:
  struct Version {
    std::uint32_t major, minor, patch;
    const char* build;
  };
  struct Process {
    std::uint32_t pid, pasid;
    std::uint64_t memory_bytes, sdma_us;
    std::uint32_t occupancy;
  };
  struct Frequencies {
    bool has_deep_sleep;  // then the first one is no level
    std::uint32_t count, current;
    std::array<std::uint64_t, 33> hz;
  };
  struct Rocm5Frequencies {
    static constexpr bool has_deep_sleep = false;
    std::uint32_t count, current;
    std::array<std::uint64_t, 34> hz;  // 32, and room for the later layout
  };

  Result<void> check(int rc) const {
    if (rc == 0) return {};
    const char* text = "the library is too old";
    if (rc != VendorLibrary::kNoFunction) library_.call("rsmi_status_string", rc, &text);
    return fail(Errc::io, "ROCm SMI: {}", text);
  }

  Result<std::uint32_t> find(const std::string& file) const {
    const auto gpu = std::ranges::find(files_, file);
    if (gpu == files_.end()) return fail(Errc::io, "ROCm SMI does not list this GPU");
    return static_cast<std::uint32_t>(gpu - files_.begin());
  }

  /// The list has only process IDs.
  std::optional<std::vector<Process>> list_processes() const {
    constexpr std::uint32_t kProcessesMax = 4096;
    std::vector<Process> listed(kProcessesMax);
    std::uint32_t count = kProcessesMax;
    if (!library_.succeeds("rsmi_compute_process_info_get", listed.data(), &count)) return std::nullopt;
    listed.resize(std::min(count, kProcessesMax));
    return listed;
  }

  /// The library's sum over all GPUs is wrong for a process whose cgroup denies some of them. For such a GPU this call
  /// fails, or gives no memory and no occupancy. Some models have no occupancy at all.
  void read_processes(std::uint32_t gpu, const std::vector<Process>& listed, std::vector<exec::GpuProcess>& out,
                      exec::DeviceReading& device) const {
    constexpr std::uint32_t kNoOccupancy = 0xffffffff;
    device.has_memory = device.has_utilization = true;
    for (const Process& each : listed) {
      Process used{};
      if (!library_.succeeds("rsmi_compute_process_info_by_device_get", each.pid, gpu, &used)) continue;
      if (used.occupancy == kNoOccupancy && used.memory_bytes != 0) device.has_utilization = false;
      const std::uint32_t percent = used.occupancy == kNoOccupancy ? 0 : std::min(used.occupancy, 100U);
      if (used.memory_bytes != 0 || percent != 0)
        out.push_back({.pid = each.pid, .memory_bytes = used.memory_bytes, .utilization = percent});
    }
  }

  template <class Layout>
  std::vector<std::uint32_t> levels_mhz(std::uint32_t gpu, int clock) const {
    Layout list{};
    std::vector<std::uint32_t> out;
    if (library_.succeeds("rsmi_dev_gpu_clk_freq_get", gpu, clock, &list))
      for (std::size_t i = list.has_deep_sleep ? 1 : 0; i < list.count && i < list.hz.size(); ++i)
        out.push_back(static_cast<std::uint32_t>(list.hz[i] / 1'000'000));
    return out;
  }

  Result<std::uint32_t> set_clock(std::uint32_t gpu, int clock, std::uint32_t requested) const {
    if (requested == 0) return 0;
    const auto levels = is_rocm6_ ? levels_mhz<Frequencies>(gpu, clock) : levels_mhz<Rocm5Frequencies>(gpu, clock);
    FLURM_TRY(const std::uint32_t mhz, pick_frequency(requested, levels));
    const std::uint64_t mask = std::uint64_t{1} << (std::ranges::find(levels, mhz) - levels.begin());
    FLURM_TRY_VOID(check(library_.call("rsmi_dev_gpu_clk_freq_set", gpu, clock, mask)));
    return mhz;
  }

  VendorLibrary library_;
  bool initialized_ = false, is_rocm6_ = false;
  std::vector<std::string> files_;  // by the library's index
};

}  // namespace

std::unique_ptr<Driver> make_rsmi() { return std::make_unique<Rsmi>(); }

}  // namespace flurm::devices
