// devices/nvidia_proc.cpp — AutoDetect=nvidia: the kernel module's own files, which need no library.
#include <map>
#include <sstream>

#include "devices/driver.hpp"
#include "exec/fd.hpp"

namespace flurm::devices {
namespace {

class NvidiaProc final : public Driver {
 public:
  std::vector<exec::DetectedGpu> detect(exec::DeviceResponse& problems) override {
    std::vector<exec::DetectedGpu> out;
    for (const std::string& bus_id : list_directory("/proc/driver/nvidia/gpus")) {
      auto about = information(bus_id);
      if (about["Device Minor"].empty() || about["GPU Excluded"] == "Yes") {
        problems.warnings.push_back(fmt::format("GPU {} is ignored: it is excluded or has no device file", bus_id));
        continue;
      }
      out.push_back({.type = gpu_type(about["Model"]),
                     .files = {"/dev/nvidia" + about["Device Minor"]},
                     .cpus = first_line(fmt::format("/sys/bus/pci/devices/{}/local_cpulist", bus_id)),
                     // It is all question marks until the GPU has been initialized.
                     .uuid = about["GPU UUID"].contains('?') ? "" : about["GPU UUID"]});
    }
    return out;
  }

 private:
  static std::map<std::string, std::string> information(const std::string& bus_id) {
    std::map<std::string, std::string> values;
    std::istringstream file(exec::read_small_file(fmt::format("/proc/driver/nvidia/gpus/{}/information", bus_id)));
    for (std::string line; std::getline(file, line);) {
      const std::size_t colon = line.find(':'), value = line.find_first_not_of(": \t", colon);
      if (value != std::string::npos) values[line.substr(0, colon)] = line.substr(value);
    }
    return values;
  }
};

}  // namespace

std::unique_ptr<Driver> make_nvidia_proc() { return std::make_unique<NvidiaProc>(); }

}  // namespace flurm::devices
