// devices/oneapi.cpp — AutoDetect=oneapi. Names, numbers and structures are those of Level Zero's ze_api.h and
// zes_api.h.
#include <algorithm>
#include <cstdlib>
#include <map>

#include "devices/driver.hpp"
#include "devices/vendor_library.hpp"

namespace flurm::devices {
namespace {

class OneApi final : public Driver {
 public:
  Result<void> open() override {
    unsetenv("ZES_ENABLE_SYSMAN");
    setenv("ZE_FLAT_DEVICE_HIERARCHY", "COMPOSITE", 1);  // cards, not tiles
    setenv("ZE_ENABLE_PCI_ID_DEVICE_ORDER", "1", 1);
    FLURM_TRY_VOID(library_.load({"libze_loader.so.1"}));
    // Runtimes without zesInit take a core handle for Sysman's. That needs i915, and ends with Ponte Vecchio.
    if (library_.succeeds("zesInit", std::uint32_t{0}))
      for (Handle driver : list<Handle>("zesDriverGet"))
        for (Handle device : list<Handle>("zesDeviceGet", driver))
          sysman_[pci_address("zesDevicePciGetProperties", kSysmanPci, device)] = device;
    if (sysman_.empty()) setenv("ZES_ENABLE_SYSMAN", "1", 1);
    FLURM_TRY_VOID(check(library_.call("zeInit", std::uint32_t{0})));
    for (Handle driver : list<Handle>("zeDriverGet"))
      for (Handle device : list<Handle>("zeDeviceGet", driver)) add_gpu(device);
    return {};
  }

  std::vector<exec::DetectedGpu> detect(exec::DeviceResponse& problems) override {
    std::vector<exec::DetectedGpu> out;
    for (std::size_t i = 0; i < gpus_.size(); ++i) {
      const Gpu& gpu = gpus_[i];
      if (gpu.file.empty())
        problems.lost_gpus[i] = "it has no device file";
      else
        out.push_back({.type = gpu.type, .files = {gpu.file}, .cpus = gpu.cpus, .links = no_links(i, gpus_.size())});
    }
    return out;
  }

  Result<exec::ClockSetting> set_clocks(const std::string& file, const exec::ClockSetting& requested,
                                        const exec::ClockSetting&) override {
    exec::ClockSetting set;
    FLURM_TRY(set.graphics_mhz, set_clock(file, kGraphics, requested.graphics_mhz));
    FLURM_TRY(set.memory_mhz, set_clock(file, kMemory, requested.memory_mhz));
    return set;
  }

  Result<void> reset_clocks(const std::string& file, const exec::ClockSetting&) override {
    constexpr double kFactoryValue = -1;
    for (const int type : {kGraphics, kMemory})
      for (Handle domain : domains(file, type)) FLURM_TRY_VOID(set_range(domain, kFactoryValue));
    return {};
  }

 private:
  using Handle = void*;
  static constexpr int kGpuDevice = 1, kGraphics = 0, kMemory = 1;
  static constexpr int kSysmanPci = 0x2, kCorePci = 0x10008;  // types of PciProperties

  struct DeviceProperties {
    int structure = 0x3;
    void* next;
    int type;
    std::uint32_t identity_and_clock[5];
    std::uint64_t allocation_max;
    std::uint32_t execution_units[7];
    std::uint64_t timer_resolution;
    std::uint32_t timestamp_bits[2];
    std::uint8_t uuid[16];
    char name[256];
  };
  struct PciProperties {
    int structure;
    void* next;
    std::uint32_t domain, bus, device, function;
    std::int32_t generation, width;
    std::int64_t bandwidth;
    std::uint8_t has_counters[3];  // only in Sysman's
  };
  struct DomainProperties {
    int structure = 0x9;
    void* next;
    int type;
    std::uint8_t on_subdevice;
    std::uint32_t subdevice;
    std::uint8_t can_control, has_throttle_event;
    double min, max;
  };
  struct Gpu {
    Handle sysman;  // null: its clocks cannot be set
    std::string type, file, cpus;
  };

  static Result<void> check(int rc) {
    if (rc == 0) return {};
    return fail(Errc::io, "Level Zero: error {:#x}", rc);
  }

  template <class Item, class... Owner>
  std::vector<Item> list(const char* function, Owner... owner) const {
    std::uint32_t count = 0;
    if (!library_.succeeds(function, owner..., &count, static_cast<Item*>(nullptr)) || count == 0) return {};
    std::vector<Item> items(count);
    if (!library_.succeeds(function, owner..., &count, items.data())) return {};
    items.resize(count);
    return items;
  }

  /// Empty if the call fails.
  std::string pci_address(const char* function, int structure, Handle device) const {
    PciProperties pci{};
    pci.structure = structure;
    if (!library_.succeeds(function, device, &pci)) return {};
    return fmt::format("{:04x}:{:02x}:{:02x}.{:x}", pci.domain, pci.bus, pci.device, pci.function);
  }

  void add_gpu(Handle device) {
    DeviceProperties about{};
    if (!library_.succeeds("zeDeviceGetProperties", device, &about) || about.type != kGpuDevice) return;
    Gpu& gpu = gpus_.emplace_back(Gpu{.sysman = sysman_.empty() ? device : nullptr, .type = gpu_type(about.name)});
    std::string address = pci_address("zeDevicePciGetPropertiesExt", kCorePci, device);
    if (address.empty() && sysman_.empty()) address = pci_address("zesDevicePciGetProperties", kSysmanPci, device);
    if (address.empty()) return;
    if (sysman_.contains(address)) gpu.sysman = sysman_[address];
    const std::string directory = "/sys/bus/pci/devices/" + address;
    gpu.cpus = first_line(directory + "/local_cpulist");
    for (const std::string& name : list_directory(directory + "/drm"))
      if (name.starts_with("renderD")) gpu.file = "/dev/dri/" + name;
  }

  /// The clocks of this type that can be set: one for each tile.
  std::vector<Handle> domains(const std::string& file, int type) const {
    const auto gpu = std::ranges::find(gpus_, file, &Gpu::file);
    if (gpu == gpus_.end() || gpu->sysman == nullptr) return {};
    std::vector<Handle> all = list<Handle>("zesDeviceEnumFrequencyDomains", gpu->sysman);
    std::erase_if(all, [&](Handle domain) {
      DomainProperties about{};
      return !library_.succeeds("zesFrequencyGetProperties", domain, &about) || about.type != type ||
             !about.can_control;
    });
    return all;
  }

  Result<void> set_range(Handle domain, double mhz) const {
    const double range[] = {mhz, mhz};
    return check(library_.call("zesFrequencySetRange", domain, &range[0]));
  }

  Result<std::uint32_t> set_clock(const std::string& file, int type, std::uint32_t requested) const {
    if (requested == 0) return 0;
    std::uint32_t mhz = 0;
    for (Handle domain : domains(file, type)) {
      const auto available = list<double>("zesFrequencyGetAvailableClocks", domain);
      FLURM_TRY(mhz, pick_frequency(requested, std::vector<std::uint32_t>(available.begin(), available.end())));
      FLURM_TRY_VOID(set_range(domain, mhz));
    }
    if (mhz == 0) return fail(Errc::io, "its {} clock cannot be controlled", type == kMemory ? "memory" : "graphics");
    return mhz;
  }

  VendorLibrary library_;
  std::vector<Gpu> gpus_;
  std::map<std::string, Handle> sysman_;  // by PCI address
};

}  // namespace

std::unique_ptr<Driver> make_oneapi() { return std::make_unique<OneApi>(); }

}  // namespace flurm::devices
