// noded/resources/saved_gpus.cpp — see saved_gpus.hpp.
#include "noded/resources/saved_gpus.hpp"

#include <utility>
#include <vector>

#include "codec/pack.hpp"
#include "exec/step_protocol.hpp"
#include "noded/context/spool_files.hpp"

namespace flurm::noded {
namespace {

constexpr const char* kSavedGpusFile = "/detected_gpus";

struct SavedGpu {
  conf::NodeGres gpu;
};

void fields(codec::Archive& ar, SavedGpu& m) {
  ar("type", m.gpu.type);
  ar("flags", m.gpu.flags);
  ar("cpus", m.gpu.cores);
  ar("links", m.gpu.links);
  ar("files", m.gpu.files);
  ar("unique_id", m.gpu.unique_id);
}

struct GpuFile {
  std::uint16_t protocol = exec::kStepProtocol;
  std::string boot_id;
  TimeS daemon_start_time;
  bool has_list = false;
  std::string driver;
  std::vector<SavedGpu> gpus;
};

void fields(codec::Archive& ar, GpuFile& m) {
  exec::greeting(ar, m.protocol);
  ar("boot_id", m.boot_id);
  ar("daemon_start_time", m.daemon_start_time);
  ar("has_list", m.has_list);
  ar("driver", m.driver);
  ar("gpus", m.gpus);
}

}  // namespace

SavedGpus load_saved_gpus(const std::string& spool) {
  auto file = exec::unpack_greeting<GpuFile>(read_spool_file(spool + kSavedGpusFile, exec::kStepFrameMax).value_or(""));
  if (!file || file->boot_id != boot_id()) return {};
  if (!file->has_list) return {.daemon_start_time = file->daemon_start_time, .gpus = std::nullopt};
  std::vector<conf::NodeGres> gpus;
  for (SavedGpu& each : file->gpus) {
    each.gpu.name = "gpu";
    each.gpu.count = 1;
    gpus.push_back(std::move(each.gpu));
  }
  DetectedGpus detected{.driver = file->driver};
  if (!gpus.empty()) detected.gpus = std::move(gpus);
  return {.daemon_start_time = file->daemon_start_time, .gpus = std::move(detected)};
}

Result<void> save_gpus(const std::string& spool, const SavedGpus& saved) {
  const DetectedGpus detected = saved.gpus.value_or(DetectedGpus());
  GpuFile file{.boot_id = boot_id(),
               .daemon_start_time = saved.daemon_start_time,
               .has_list = saved.gpus.has_value(),
               .driver = detected.driver,
               .gpus = {}};
  for (const conf::NodeGres& gpu : detected.gpus.value_or(std::vector<conf::NodeGres>())) file.gpus.push_back({gpu});
  const std::string path = spool + kSavedGpusFile, bytes = codec::pack(file, file.protocol);
  if (read_spool_file(path, exec::kStepFrameMax).value_or("") == bytes) return {};
  return replace_spool_file(path, bytes);
}

}  // namespace flurm::noded
