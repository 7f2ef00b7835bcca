// devices/neuron.cpp — AutoDetect=nrt: AWS Trainium and Inferentia, from the kernel module's files.
// Source: slurm 26.05 src/plugins/gpu/nrt/gpu_nrt.c.
#include <algorithm>
#include <sstream>

#include "devices/driver.hpp"
#include "fmt/format.h"

namespace flurm::devices {
namespace {

constexpr const char* kNeuronDevices = "/sys/devices/virtual/neuron_device";

class Neuron final : public Driver {
 public:
  std::vector<exec::DetectedGpu> detect(exec::DeviceResponse& /*problems*/) override {
    constexpr std::string_view kPrefix = "neuron";
    std::vector<unsigned> numbers;
    for (const std::string& name : list_directory(kNeuronDevices))
      if (unsigned number = 0; name.starts_with(kPrefix) && std::istringstream(name.substr(kPrefix.size())) >> number)
        numbers.push_back(number);
    std::ranges::sort(numbers);
    std::vector<exec::DetectedGpu> out;
    for (const unsigned number : numbers) {
      exec::DetectedGpu& device = out.emplace_back();
      device.type =
          gpu_type(first_line(fmt::format("{}/neuron{}/info/architecture/device_name", kNeuronDevices, number)));
      device.files = {fmt::format("/dev/neuron{}", number)};
      device.links = links_of(number, numbers);
    }
    return out;
  }

 private:
  static std::string links_of(unsigned own, const std::vector<unsigned>& all) {
    std::string text = first_line(fmt::format("{}/neuron{}/connected_devices", kNeuronDevices, own));
    std::ranges::replace(text, ',', ' ');
    std::vector<unsigned> connected;
    std::istringstream words(text);
    for (unsigned number = 0; words >> number;) connected.push_back(number);
    std::vector<int> links(all.size());
    std::ranges::transform(all, links.begin(), [&](unsigned other) {
      return other == own ? -1 : static_cast<int>(std::ranges::count(connected, other) != 0);
    });
    return fmt::format("{}", fmt::join(links, ","));
  }
};

}  // namespace

std::unique_ptr<Driver> make_neuron() { return std::make_unique<Neuron>(); }

}  // namespace flurm::devices
