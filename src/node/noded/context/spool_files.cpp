// noded/context/spool_files.cpp — see spool_files.hpp.
#include "noded/context/spool_files.hpp"

#include <fcntl.h>

#include <cerrno>
#include <utility>

#include "exec/trusted_dir.hpp"

namespace flurm::noded {
namespace {

constexpr mode_t kSpoolFileMode = 0600;

struct SpoolEntry {
  exec::TrustedDir directory;
  std::string name;
};

Result<SpoolEntry> open_spool_entry(const std::string& path) {
  const std::size_t name_at = path.rfind('/') + 1;
  FLURM_TRY(exec::TrustedDir directory,
            exec::TrustedDir::open_configured(name_at > 1 ? path.substr(0, name_at - 1) : "/"));
  return SpoolEntry{std::move(directory), path.substr(name_at)};
}

/// A rename cannot replace a directory.
Result<void> replace_spool_entry(const SpoolEntry& entry, std::string_view bytes) {
  auto replaced = entry.directory.replace_file(entry.name, bytes, kSpoolFileMode);
  if (replaced || errno != EISDIR) return replaced;
  FLURM_TRY_VOID(entry.directory.move_aside(entry.name));
  return entry.directory.replace_file(entry.name, bytes, kSpoolFileMode);
}

}  // namespace

Result<std::string> read_spool_file(const std::string& path, std::size_t size_max) {
  FLURM_TRY(const SpoolEntry entry, open_spool_entry(path));
  return entry.directory.read_file(entry.name, size_max);
}

Result<void> replace_spool_file(const std::string& path, std::string_view bytes) {
  FLURM_TRY(const SpoolEntry entry, open_spool_entry(path));
  return replace_spool_entry(entry, bytes);
}

Result<exec::Fd> restart_spool_file(const std::string& path, std::string_view bytes) {
  FLURM_TRY(const SpoolEntry entry, open_spool_entry(path));
  FLURM_TRY_VOID(replace_spool_entry(entry, bytes));
  return entry.directory.open_file(entry.name, O_WRONLY | O_APPEND);
}

Result<exec::Fd> claim_spool_file(const std::string& path) {
  FLURM_TRY(const SpoolEntry entry, open_spool_entry(path));
  auto created = entry.directory.create_file(entry.name, kSpoolFileMode);
  if (created || errno != EEXIST) return created;
  auto opened = entry.directory.open_file(entry.name, O_RDWR);
  if (opened || opened.error().code != Errc::eperm) return opened;
  FLURM_TRY_VOID(entry.directory.move_aside(entry.name));
  return entry.directory.create_file(entry.name, kSpoolFileMode);
}

std::vector<std::string> find_spool_files(const std::string& spool, std::string_view prefix) {
  std::vector<std::string> paths;
  const auto directory = exec::TrustedDir::open_configured(spool);
  if (!directory) return paths;
  for (const std::string& name : directory->names().value_or(std::vector<std::string>()))
    if (name.starts_with(prefix)) paths.push_back(directory->path(name));
  return paths;
}

const std::string& boot_id() {
  static const std::string id = [] {
    const std::string line = exec::read_small_file("/proc/sys/kernel/random/boot_id");
    return line.empty() ? std::string("unknown") : line.substr(0, line.find('\n'));
  }();
  return id;
}

Result<exec::Fd> locate_spool_socket(const std::string& path) {
  FLURM_TRY(const SpoolEntry entry, open_spool_entry(path));
  return entry.directory.locate_socket(entry.name);
}

}  // namespace flurm::noded
