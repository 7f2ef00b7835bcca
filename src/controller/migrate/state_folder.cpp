// migrate/state_folder.cpp — see state_folder.hpp.
#include "migrate/state_folder.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <filesystem>
#include <vector>

#include "base/slurm_releases.hpp"
#include "exec/fd.hpp"

namespace flurm::migrate {
namespace {

namespace fs = std::filesystem;

/// slurmctld prints it when it refuses to start.
constexpr std::string_view kFence = "FLURM has this cluster until 'flurm migrate roll-back': ";
constexpr std::size_t kFileMax = std::size_t{4} << 30;  // of Slurm's own buffers
constexpr std::string_view kFileNames[] = {
    "job_state",   "node_state",    "part_state", "resv_state",      "trigger_state",           "assoc_usage",
    "qos_usage",   "fed_mgr_state", "last_tres",  "assoc_mgr_state", "priority_last_decay_ran", "last_config_lite",
    "clustername", "dbd.messages"};

/// Of Slurm's files, below `root`.
Result<std::vector<std::string>> paths_in(const fs::path& root, bool with_scripts) {
  std::vector<std::string> paths;
  std::error_code error;
  for (fs::recursive_directory_iterator at(root, error), end; !error && at != end; at.increment(error)) {
    const std::string path = at->path().lexically_relative(root).string();
    const bool wanted = path.starts_with("crontab") || (with_scripts && path.starts_with("hash.")) ||
                        std::ranges::find(kFileNames, path) != std::end(kFileNames);
    if (!wanted) at.disable_recursion_pending();
    if (std::error_code gone; wanted && at->is_regular_file(gone)) paths.push_back(path);
  }
  if (error) return fail(Errc::io, "{}: {}", root.string(), error.message());
  return paths;
}

Result<void> make_folders(const fs::path& folder) {
  if (access(folder.c_str(), F_OK) == 0) return {};
  if (folder.has_relative_path() && folder.has_parent_path()) FLURM_TRY_VOID(make_folders(folder.parent_path()));
  if (mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST)
    return fail(Errc::io, "{}: {}", folder.string(), std::strerror(errno));
  return {};
}

Result<void> sync_path(const std::string& path, int (*sync)(int)) {
  const exec::Fd fd(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd || sync(fd.get()) != 0) return fail(Errc::io, "{}: {}", path, std::strerror(errno));
  return {};
}

std::string without_fence(std::string name) {
  if (name.starts_with(kFence)) name.erase(0, kFence.size());
  return name;
}

}  // namespace

std::string StateFolder::kept_folder(const state::Migration& migration) const {
  return fmt::format("{}/roll-back-{}-{}", own_folder(), migration.since.v, migration.revision);
}

Result<handover::Files> StateFolder::read(bool with_scripts) const {
  FLURM_TRY(const auto paths, paths_in(path_, with_scripts));
  handover::Files files;
  for (const std::string& path : paths) {
    FLURM_TRY(std::string bytes, exec::read_file(path_ + "/" + path, kFileMax));
    files[path] = path == "clustername" ? without_fence(std::move(bytes)) : std::move(bytes);
  }
  return files;
}

Result<std::optional<std::string>> StateFolder::read_job_state() const {
  for (const char* name : {"/job_state", "/job_state.old"}) {
    std::error_code error;
    if (fs::symlink_status(path_ + name, error).type() == fs::file_type::not_found) continue;
    FLURM_TRY(std::string bytes, exec::read_file(path_ + name, kFileMax));
    return std::optional(std::move(bytes));
  }
  return std::nullopt;
}

Result<std::uint16_t> StateFolder::protocol() const {
  const std::string path = path_ + "/last_config_lite";  // the one file that it writes at each start
  const exec::Fd fd(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd) return fail(Errc::io, "{}: {}", path, std::strerror(errno));
  std::array<unsigned char, 2> bytes{};
  const bool whole = pread(fd.get(), bytes.data(), bytes.size(), 0) == 2;
  const auto protocol = static_cast<std::uint16_t>(bytes[0] << 8 | bytes[1]);
  if (!whole || !wire::released(protocol))
    return fail(Errc::io, "{} has unsupported protocol version {:#x}; supported: Slurm {} to {}", path, protocol,
                wire::release_name(wire::kOldestVersion), wire::release_name(wire::kNewestVersion));
  return protocol;
}

bool StateFolder::is_new() const {
  const auto has = [&](const char* name) { return access((path_ + name).c_str(), F_OK) == 0; };
  return has("/last_config_lite") && !has("/job_state") && !has("/job_state.old");
}

std::int64_t StateFolder::stamp() const {
  std::error_code error;  // each file comes by a new name in the folder
  return fs::last_write_time(path_, error).time_since_epoch().count();
}

Result<void> StateFolder::set_fence(bool up, const std::string& cluster) const {
  const std::string path = path_ + "/clustername", beside = path + ".flurm";
  FLURM_TRY_VOID(make_folders(own_folder()));
  FLURM_TRY(const std::string name, access(path.c_str(), F_OK) == 0 ? exec::read_file(path, 4096) : cluster);
  if (name.starts_with(kFence) == up) return {};
  FLURM_TRY_VOID(exec::replace_file(beside, up ? std::string(kFence) + name : without_fence(name), 0644));
  FLURM_TRY_VOID(sync_path(beside, fsync));
  if (rename(beside.c_str(), path.c_str()) != 0) return fail(Errc::io, "{}: {}", path, std::strerror(errno));
  return sync_path(path_, fsync);
}

bool StateFolder::is_fenced() const { return exec::read_small_file(path_ + "/clustername").starts_with(kFence); }

Result<void> StateFolder::keep_in(const std::string& folder) const {
  if (access(folder.c_str(), F_OK) == 0) return {};
  const fs::path part = folder + ".part", root = path_;
  std::error_code error;
  fs::remove_all(part, error);
  FLURM_TRY_VOID(make_folders(part));
  FLURM_TRY(const auto paths, paths_in(root, false));
  for (const std::string& path : paths) {
    FLURM_TRY_VOID(make_folders((part / path).parent_path()));
    fs::create_hard_link(root / path, part / path, error);
    if (error) return fail(Errc::io, "{}: {}", (part / path).string(), error.message());
  }
  fs::rename(part, folder, error);
  if (error) return fail(Errc::io, "{}: {}", folder, error.message());
  return {};
}

Result<void> StateFolder::replace(const handover::Files& files) const {
  const fs::path root = path_;
  FLURM_TRY(auto stale, paths_in(root, true));
  // slurmctld falls back on these, and would bring back jobs that are long over.
  for (const std::string_view name : kFileNames) stale.push_back(std::string(name) + ".old");
  for (const std::string& path : stale) {
    if (path == "clustername" || files.contains(path)) continue;
    if (unlink((root / path).c_str()) != 0 && errno != ENOENT)
      return fail(Errc::io, "{}/{}: {}", path_, path, std::strerror(errno));
    if (path.starts_with("hash.")) rmdir((root / path).parent_path().c_str());
  }
  for (const auto& [path, bytes] : files) {
    // Nobody is answered meanwhile, and most scripts are still there from before the take-over.
    if (path.starts_with("hash.") && exec::read_file(root / path, bytes.size()) == bytes) continue;
    FLURM_TRY_VOID(make_folders((root / path).parent_path()));
    const std::string content = path == "clustername" ? std::string(kFence) + bytes : bytes;
    FLURM_TRY_VOID(exec::replace_file(root / path, content, path.ends_with("/script") ? 0700 : 0600));
  }
  return sync();
}

Result<void> StateFolder::sync() const { return sync_path(path_, syncfs); }

std::optional<int> lock_holder(const std::string& pid_file) {
  const exec::Fd fd(open(pid_file.c_str(), O_RDONLY | O_CLOEXEC));
  struct flock lock{};
  lock.l_type = F_WRLCK;
  if (!fd || fcntl(fd.get(), F_GETLK, &lock) != 0 || lock.l_type == F_UNLCK) return std::nullopt;
  return lock.l_pid;
}

}  // namespace flurm::migrate
