// conf/fake_gpus_conf.cpp — fake_gpus.conf, a line for each GPU: "type|CPUs of the node|cores|links|file|id|flags".
// Source: slurm 26.05 src/interfaces/gpu.c _add_fake_gpus_from_file().
#include <array>

#include "conf/detected_gpus.hpp"
#include "conf/lines.hpp"
#include "conf/values.hpp"

namespace flurm::conf {

std::vector<NodeGres> parse_fake_gpus(std::string_view text, const std::string& file, std::vector<Diagnostic>& out) {
  static constexpr Word kEnvironment[] = {{"nvidia_gpu_env", gres_flag::env_nvml},
                                          {"amd_gpu_env", gres_flag::env_rsmi},
                                          {"intel_gpu_env", gres_flag::env_oneapi},
                                          {"opencl_env", gres_flag::env_opencl}};
  enum Field : std::uint8_t { type, node_cpus, cores, links, device, unique_id, flags, kFields };
  std::vector<NodeGres> gpus;
  int number = 0;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    const Report report{out, file, ++number};
    if (line.empty() || line.front() == '#') continue;
    const std::vector<std::string_view> parts = split_list(line, "|\r");
    if (parts.size() <= device || parts.size() > kFields) {
      report.warning("fake_gpus.conf", "expected five to seven fields separated by '|'; line ignored");
      continue;
    }
    std::array<std::string, kFields> fields;
    for (std::size_t i = 0; i < parts.size(); ++i)
      if (parts[i] != "(null)") fields[i] = parts[i];
    NodeGres gpu{.name = "gpu",
                 .type = fields[type],
                 .count = 1,
                 .flags = gres_flag::has_file,
                 .cores = fields[cores],
                 .links = fields[links],
                 .files = {fields[device]},
                 .unique_id = fields[unique_id]};
    if (!gpu.type.empty()) gpu.flags |= gres_flag::has_type;
    if (const auto known = parse_flags(fields[flags], kEnvironment))
      gpu.flags |= static_cast<std::uint32_t>(*known);
    else
      report.warning("fake_gpus.conf", known.error().text);
    gpus.push_back(std::move(gpu));
  }
  return gpus;
}

}  // namespace flurm::conf
