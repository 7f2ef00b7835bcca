// noded/context/gres_source.cpp — see gres_source.hpp.
#include "noded/context/gres_source.hpp"

#include <utility>

#include "conf/lines.hpp"
#include "noded/context/node_context.hpp"
#include "noded/resources/mig_numbering.hpp"

namespace flurm::noded {
namespace {

/// npos if the line has no Gres=.
std::size_t start_of_gres(const std::string& line) {
  constexpr std::string_view kKey = " gres=";
  const std::size_t key = conf::lower(line).find(kKey);
  if (key == std::string::npos) return key;
  return key + kKey.size() + (line[key + kKey.size()] == '"' ? 1 : 0);
}

}  // namespace

std::string gres_of_line(const std::string& line) {
  const std::size_t value = start_of_gres(line);
  return value == std::string::npos ? "" : line.substr(value, line.find_first_of(" \"", value) - value);
}

std::string line_with_gpus(std::string line, const DetectedGpus& gpus) {
  const std::string gres = gres_of_gpus(gpus);
  if (gres.empty()) return line;
  const std::size_t value = start_of_gres(line);
  if (value == std::string::npos) return line + " Gres=" + gres;
  line.insert(value, gres + ",");
  return line;
}

Result<ResolvedGres> resolve_gres(const GresSource& source, const NodeSetup& setup, DetectedGpus gpus,
                                  std::vector<conf::Diagnostic>& problems) {
  ResolvedGres resolved{.resources = {}, .dynamic_line = setup.dynamic_line};
  std::string configured = source.configured;
  if (!source.dynamic_line.empty()) {
    resolved.dynamic_line = line_with_gpus(source.dynamic_line, gpus);
    if (resolved.dynamic_line != source.dynamic_line) configured = gres_of_line(resolved.dynamic_line);
  }
  map_to_cores(gpus, setup.hardware, setup.cpus.system_number);
  const std::string& kinds = setup.config.gres_plugins;
  auto records = conf::node_gres(source.conf, kinds, setup.facts.node_name, configured, source.file, problems,
                                 gpus.gpus ? &*gpus.gpus : nullptr);
  if (gpus.sorts_as_old_slurmd) sort_as_old_slurmd(records);
  FLURM_TRY(resolved.resources, look_at_devices(std::move(records), kinds, source.file, problems));
  resolved.resources.gpu_driver = gpus.driver;
  std::uint64_t wanted = 0;
  for (const conf::GresCount& each : conf::parse_node_gres(configured))
    if (each.name == "gpu") wanted += each.count;
  const GresKind* kind = resolved.resources.gpus();
  resolved.lacks_gpus = kind != nullptr && kind->counts.size() < wanted;
  return resolved;
}

}  // namespace flurm::noded
