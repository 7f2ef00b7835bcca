// noded/resources/held_devices.cpp — see held_devices.hpp.
#include "noded/resources/held_devices.hpp"

#include <algorithm>
#include <vector>

#include "codec/pack.hpp"
#include "exec/step_protocol.hpp"
#include "noded/context/spool_files.hpp"

namespace flurm::noded {

// Not in the unnamed namespace, where the codec would not find them.
static void fields(codec::Archive& ar, GresDevice& m) {
  ar("index", m.index);
  ar("number", m.number);
  ar("path", m.path);
  ar("is_block", m.is_block);
  ar("major", m.major);
  ar("minor", m.minor);
  ar("unique_id", m.unique_id);
}

static void fields(codec::Archive& ar, GresKind& m) {
  ar("name", m.name);
  ar("flags", m.flags);
  ar("devices", m.devices);
  ar("counts", m.counts);
  ar("cores", m.cores);
}

namespace {

constexpr const char* kHeldDevicesFile = "/gres_devices";

struct SavedRecord {
  conf::NodeGres record;
};

void fields(codec::Archive& ar, SavedRecord& m) {
  ar("name", m.record.name);
  ar("type", m.record.type);
  ar("count", m.record.count);
  ar("flags", m.record.flags);
  ar("cores", m.record.cores);
  ar("links", m.record.links);
  ar("files", m.record.files);
  ar("unique_id", m.record.unique_id);
}

struct DeviceFile {
  std::uint16_t protocol = exec::kStepProtocol;
  std::string boot_id, gpu_driver;
  std::vector<SavedRecord> records;
  std::vector<GresKind> kinds;
};

void fields(codec::Archive& ar, DeviceFile& m) {
  exec::greeting(ar, m.protocol);
  ar("boot_id", m.boot_id);
  ar("gpu_driver", m.gpu_driver);
  ar("records", m.records);
  ar("kinds", m.kinds);
}

}  // namespace

bool keeps_device_indexes(const GresKind& before, const GresKind* after) {
  if (after == nullptr) return before.devices.empty();
  const auto is_same = [](const GresDevice& a, const GresDevice& b) { return a.index == b.index && a.path == b.path; };
  return std::ranges::mismatch(before.devices, after->devices, is_same).in1 == before.devices.end();
}

void HeldDevices::load(const std::string& spool) {
  auto file =
      exec::unpack_greeting<DeviceFile>(read_spool_file(spool + kHeldDevicesFile, exec::kStepFrameMax).value_or(""));
  if (!file || file->boot_id != boot_id()) return;
  in_use_ = {.kinds = std::move(file->kinds), .gpu_driver = std::move(file->gpu_driver)};
  for (SavedRecord& each : file->records) in_use_.records.push_back(std::move(each.record));
}

Result<void> HeldDevices::save(const std::string& spool) const {
  DeviceFile file{.boot_id = boot_id(), .gpu_driver = in_use_.gpu_driver, .records = {}, .kinds = in_use_.kinds};
  for (const conf::NodeGres& record : in_use_.records) file.records.push_back({record});
  const std::string path = spool + kHeldDevicesFile, bytes = codec::pack(file, file.protocol);
  const std::string before = read_spool_file(path, exec::kStepFrameMax).value_or("");
  const bool has_devices =
      std::ranges::any_of(in_use_.kinds, [](const GresKind& kind) { return !kind.devices.empty(); });
  if (before == bytes || (before.empty() && !has_devices)) return {};
  return replace_spool_file(path, bytes);
}

bool HeldDevices::renumbers(const NodeResources& resources, const std::function<bool(const GresKind&)>& is_held) const {
  return std::ranges::any_of(in_use_.kinds, [&](const GresKind& kind) {
    return !keeps_device_indexes(kind, resources.find(wire::gres_plugin_id(kind.name))) && is_held(kind);
  });
}

bool HeldDevices::keep(NodeResources& resources, const std::function<bool(const GresKind&)>& is_held) {
  postponed_.reset();
  if (!resources.gpu_problem.empty()) return false;  // then no step gets a GPU
  if (renumbers(resources, is_held))
    postponed_ = std::exchange(resources, in_use_);
  else
    in_use_ = resources;
  return postponed_.has_value();
}

}  // namespace flurm::noded
