// devices/nvml.cpp — AutoDetect=nvml. Names, numbers and structures are those of NVIDIA's nvml.h.
#include <algorithm>
#include <array>
#include <chrono>
#include <fstream>
#include <map>
#include <optional>

#include "base/bitmap.hpp"
#include "devices/driver.hpp"
#include "devices/vendor_library.hpp"
#include "fmt/format.h"

namespace flurm::devices {
namespace {

class Nvml final : public Driver {
 public:
  ~Nvml() override { library_.call("nvmlShutdown"); }

  Result<void> open() override {
    FLURM_TRY_VOID(library_.load({"libnvidia-ml.so.1"}));
    FLURM_TRY_VOID(check(library_.call("nvmlInit_v2")));
    unsigned count = 0;
    FLURM_TRY_VOID(check(library_.call("nvmlDeviceGetCount_v2", &count)));
    for (unsigned i = 0; i < count; ++i) {
      Gpu gpu;
      int rc = library_.call("nvmlDeviceGetHandleByIndex_v2", i, &gpu.handle);
      if (rc == 0) rc = library_.call("nvmlDeviceGetMinorNumber", gpu.handle, &gpu.minor);
      if (rc != 0) {
        lost_[i] = check(rc).error().text;
        continue;
      }
      gpu.file = fmt::format("/dev/nvidia{}", gpu.minor);
      if (PciInfo pci{}; library_.succeeds("nvmlDeviceGetPciInfo_v3", gpu.handle, &pci)) gpu.bus_id = pci.bus_id;
      gpus_.push_back(std::move(gpu));
    }
    return {};
  }

  std::vector<exec::DetectedGpu> detect(exec::DeviceResponse& problems) override {
    problems.lost_gpus = lost_;
    std::vector<exec::DetectedGpu> out;
    for (const Gpu& gpu : gpus_) {
      const exec::DetectedGpu whole{.type = gpu_type(text("nvmlDeviceGetName", gpu.handle)),
                                    .files = {gpu.file},
                                    .cpus = cpus_near(gpu),
                                    .links = links(gpu),
                                    .uuid = text("nvmlDeviceGetUUID", gpu.handle)};
      if (has_mig(gpu))
        add_instances(gpu, whole, out, problems);
      else
        out.push_back(whole);
    }
    return out;
  }

  Result<exec::DeviceReadings> read() override {
    exec::DeviceReadings out;
    for (const Gpu& gpu : gpus_) {
      exec::DeviceReading device{.name = gpu.file};
      unsigned power_mw = 0;
      unsigned long long energy_mj = 0;
      device.has_energy = library_.succeeds("nvmlDeviceGetPowerUsage", gpu.handle, &power_mw);
      device.power_mw = power_mw;
      if (library_.succeeds("nvmlDeviceGetTotalEnergyConsumption", gpu.handle, &energy_mj))
        device.counter_mj = energy_mj;
      device.has_memory = read_memory(gpu, out.processes);
      const auto earlier = std::ssize(out.processes);
      device.has_utilization = !has_mig(gpu) && read_utilization(gpu, out.processes);
      device.is_busy =
          std::ranges::any_of(out.processes.begin() + earlier, out.processes.end(), &exec::GpuProcess::utilization);
      out.devices.push_back(std::move(device));
    }
    return out;
  }

  Result<exec::ClockSetting> set_clocks(const std::string& file, const exec::ClockSetting& requested,
                                        const exec::ClockSetting&) override {
    FLURM_TRY(const Handle gpu, find(file));
    exec::ClockSetting set;
    const auto memory_clocks = clocks("nvmlDeviceGetSupportedMemoryClocks", gpu);
    FLURM_TRY(const unsigned memory,
              pick_frequency(requested.memory_mhz != 0 ? requested.memory_mhz : exec::kFrequencyHigh, memory_clocks));
    if (requested.graphics_mhz != 0) {
      FLURM_TRY(set.graphics_mhz,
                pick_frequency(requested.graphics_mhz, clocks("nvmlDeviceGetSupportedGraphicsClocks", gpu, memory)));
      FLURM_TRY_VOID(check(library_.call("nvmlDeviceSetGpuLockedClocks", gpu, set.graphics_mhz, set.graphics_mhz)));
    }
    if (requested.memory_mhz == 0) return set;
    set.memory_mhz = memory;
    if (memory_clocks.size() == 1) return set;
    // Hopper lists several memory clocks but locks none. It runs at the highest.
    const int rc = library_.call("nvmlDeviceSetMemoryLockedClocks", gpu, memory, memory);
    if (rc != kNotSupported || memory != std::ranges::max(memory_clocks)) FLURM_TRY_VOID(check(rc));
    return set;
  }

  Result<void> reset_clocks(const std::string& file, const exec::ClockSetting&) override {
    FLURM_TRY(const Handle gpu, find(file));
    for (const char* function : {"nvmlDeviceResetGpuLockedClocks", "nvmlDeviceResetMemoryLockedClocks"})
      if (const int rc = library_.call(function, gpu); rc != kNotSupported && rc != VendorLibrary::kNoFunction)
        FLURM_TRY_VOID(check(rc));
    return {};
  }

 private:
  using Handle = void*;
  static constexpr int kNotSupported = 3, kNotFound = 6, kInsufficientSize = 7;
  static constexpr unsigned kLinksMax = 36, kTextMax = 96, kCpusMax = 1U << 15;

  struct PciInfo {
    char bus_id_legacy[16];
    unsigned domain, bus, device, pci_device_id, pci_subsystem_id;
    char bus_id[32];
  };
  struct Attributes {
    unsigned multiprocessors, copy_engines, decoders, encoders, jpegs, ofas, gpu_slices, compute_slices;
    unsigned long long memory_mib;
  };
  struct Process {
    unsigned pid;
    unsigned long long memory_bytes;
    unsigned gpu_instance, compute_instance;
  };
  struct Sample {
    unsigned pid;
    unsigned long long time_us;
    unsigned multiprocessors, memory, encoder, decoder;
  };
  struct Gpu {
    Handle handle = nullptr;
    unsigned minor = 0;
    std::string file, bus_id;
  };

  Result<void> check(int rc) const {
    if (rc == 0) return {};
    auto* describe = library_.find<const char*(int)>("nvmlErrorString");
    return fail(Errc::io, "NVML: {}",
                rc == VendorLibrary::kNoFunction || describe == nullptr ? "the library is too old" : describe(rc));
  }

  Result<Handle> find(const std::string& file) const {
    const auto gpu = std::ranges::find(gpus_, file, &Gpu::file);
    if (gpu == gpus_.end()) return fail(Errc::io, "NVML does not list this GPU");
    return gpu->handle;
  }

  std::string text(const char* function, Handle device) const {
    std::array<char, kTextMax + 1> buffer{};
    return library_.succeeds(function, device, buffer.data(), kTextMax) ? buffer.data() : "";
  }

  /// call(count, items) fills an array. Unset if it fails.
  template <class Item, class Call>
  static std::optional<std::vector<Item>> list(Call call) {
    for (unsigned size = 256; size <= 1U << 16; size *= 4) {
      std::vector<Item> items(size);
      unsigned count = size;
      const int rc = call(&count, items.data());
      if (rc == kInsufficientSize) continue;
      if (rc != 0 && rc != kNotFound) break;
      items.resize(rc == 0 ? std::min(count, size) : 0);
      return items;
    }
    return std::nullopt;
  }

  template <class... Arguments>
  std::vector<unsigned> clocks(const char* function, Arguments... arguments) const {
    return list<unsigned>(
               [&](unsigned* count, unsigned* mhz) { return library_.call(function, arguments..., count, mhz); })
        .value_or(std::vector<unsigned>());
  }

  std::string cpus_near(const Gpu& gpu) const {
    constexpr unsigned kBits = 8 * sizeof(unsigned long);
    std::array<unsigned long, kCpusMax / kBits> words{};
    if (!library_.succeeds("nvmlDeviceGetCpuAffinity", gpu.handle, kCpusMax / kBits, words.data())) return {};
    Bitmap cpus(kCpusMax);
    for (unsigned cpu = 0; cpu < kCpusMax; ++cpu)
      if (words[cpu / kBits] >> (cpu % kBits) & 1) cpus.set(cpu);
    return cpus.list();
  }

  /// How many links lead to each GPU; -1 for itself.
  std::string links(const Gpu& gpu) const {
    std::vector<int> links(gpus_.size());
    for (unsigned link = 0; link < kLinksMax; ++link) {
      int active = 0;
      PciInfo remote{};
      if (!library_.succeeds("nvmlDeviceGetNvLinkState", gpu.handle, link, &active) || active == 0 ||
          !library_.succeeds("nvmlDeviceGetNvLinkRemotePciInfo_v2", gpu.handle, link, &remote))
        continue;
      for (std::size_t i = 0; i < gpus_.size(); ++i) links[i] += gpus_[i].bus_id == remote.bus_id;
    }
    links[static_cast<std::size_t>(&gpu - gpus_.data())] = -1;
    return fmt::format("{}", fmt::join(links, ","));
  }

  bool has_mig(const Gpu& gpu) const {
    unsigned current = 0, pending = 0;
    return library_.succeeds("nvmlDeviceGetMigMode", gpu.handle, &current, &pending) && current == 1;
  }

  /// "1g.18gb". The usable memory is less than the name says, so it only serves drivers that give no name.
  std::string mig_profile(Handle instance) const {
    constexpr std::string_view kMig = "mig_";
    const std::string name = gpu_type(text("nvmlDeviceGetName", instance));
    if (name.contains(kMig)) return name.substr(name.find(kMig) + kMig.size());
    Attributes about{};
    if (!library_.succeeds("nvmlDeviceGetAttributes_v2", instance, &about)) return {};
    return (about.compute_slices == about.gpu_slices ? "" : fmt::format("{}c.", about.compute_slices)) +
           fmt::format("{}g.{}gb", about.gpu_slices, (about.memory_mib + 1023) / 1024);
  }

  static std::string capability_file(const std::string& name) {
    std::ifstream minors("/proc/driver/nvidia-caps/mig-minors");
    std::string word;
    for (unsigned number = 0; minors >> word >> number;)
      if (word == name) return fmt::format("/dev/nvidia-caps/nvidia-cap{}", number);
    return {};
  }

  void add_instances(const Gpu& gpu, const exec::DetectedGpu& whole, std::vector<exec::DetectedGpu>& out,
                     exec::DeviceResponse& problems) const {
    const std::size_t first = out.size();
    unsigned most = 0;
    library_.call("nvmlDeviceGetMaxMigDeviceCount", gpu.handle, &most);
    for (unsigned i = 0; i < most; ++i) {
      Handle instance = nullptr;
      unsigned gi = 0, ci = 0;
      if (!library_.succeeds("nvmlDeviceGetMigDeviceHandleByIndex", gpu.handle, i, &instance) ||
          !library_.succeeds("nvmlDeviceGetGpuInstanceId", instance, &gi) ||
          !library_.succeeds("nvmlDeviceGetComputeInstanceId", instance, &ci))
        continue;
      const std::string name = fmt::format("gpu{}/gi{}", gpu.minor, gi), profile = mig_profile(instance);
      exec::DetectedGpu part = whole;
      part.links.clear();  // which puts instances after the whole GPUs
      part.type = whole.type.substr(0, whole.type.find('-')) + "_" + profile;
      part.files.push_back(capability_file(name + "/access"));
      part.files.push_back(capability_file(fmt::format("{}/ci{}/access", name, ci)));
      part.uuid = text("nvmlDeviceGetUUID", instance);
      if (profile.empty() || part.uuid.empty() || std::ranges::count(part.files, "") != 0)
        problems.lost_instances.push_back(name);
      else
        out.push_back(std::move(part));
    }
    if (out.size() == first) problems.warnings.push_back(gpu.file + " is in MIG mode, but has no instances");
  }

  /// A process with both kinds of context is in both lists, each time with all its memory.
  bool read_memory(const Gpu& gpu, std::vector<exec::GpuProcess>& out) const {
    std::map<unsigned, std::uint64_t> memory;
    bool known = false;
    for (const char* function :
         {"nvmlDeviceGetComputeRunningProcesses_v2", "nvmlDeviceGetGraphicsRunningProcesses_v2"}) {
      const auto processes = list<Process>(
          [&](unsigned* count, Process* items) { return library_.call(function, gpu.handle, count, items); });
      if (!processes) continue;
      known = true;
      for (const Process& process : *processes)
        if (process.memory_bytes != ~0ULL) memory[process.pid] = process.memory_bytes;
    }
    for (const auto& [pid, bytes] : memory) out.push_back({.pid = pid, .memory_bytes = bytes});
    return known;
  }

  bool read_utilization(const Gpu& gpu, std::vector<exec::GpuProcess>& out) const {
    using namespace std::chrono;
    constexpr seconds kWindow{2};  // longer than the driver's sample period, so that a busy process is never missing
    const unsigned long long since_us = (system_clock::now().time_since_epoch() - kWindow) / microseconds(1);
    auto samples = list<Sample>([&](unsigned* count, Sample* items) {
      return library_.call("nvmlDeviceGetProcessUtilization", gpu.handle, items, count, since_us);
    });
    if (!samples) return false;
    std::ranges::sort(*samples, {}, &Sample::time_us);
    std::map<unsigned, unsigned> latest;
    for (const Sample& sample : *samples) latest[sample.pid] = std::min(sample.multiprocessors, 100U);
    for (const auto& [pid, percent] : latest) out.push_back({.pid = pid, .utilization = percent});
    return true;
  }

  VendorLibrary library_;
  std::vector<Gpu> gpus_;
  std::map<std::uint32_t, std::string> lost_;
};

}  // namespace

std::unique_ptr<Driver> make_nvml() { return std::make_unique<Nvml>(); }

}  // namespace flurm::devices
