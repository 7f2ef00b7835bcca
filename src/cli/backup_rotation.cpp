// cli/backup_rotation.cpp — see backup_rotation.hpp.
#include "cli/backup_rotation.hpp"

#include <sys/stat.h>
#include <ctime>
#include <filesystem>
#include <functional>
#include "cli/backup.hpp"
#include "cli/processes.hpp"
#include "cli/run_program.hpp"
#include "cli/site.hpp"
#include "conf/other_conf.hpp"

namespace flurm::cli {
namespace {

/// Formats for strftime(), in UTC.
constexpr const char* kStateBackupName = "state-%Y%m%dT%H%M%SZ.flurm";
constexpr const char* kAccountingBackupName = "accounting-%Y%m%dT%H%M%SZ.sqlite";

std::string backup_name(const char* format, std::time_t time) {
  std::tm parts{};
  gmtime_r(&time, &parts);
  std::string name(64, '\0');
  name.resize(std::strftime(name.data(), name.size(), format, &parts));
  return name;
}

Result<void> delete_backups_before(const std::string& directory, const char* format, std::time_t limit) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename();
    std::tm parts{};
    const char* rest = strptime(name.c_str(), format, &parts);
    if (rest == nullptr || *rest != '\0' || timegm(&parts) >= limit) continue;
    if (!std::filesystem::remove(at->path(), error) && error) break;
    fmt::print("deleted {}\n", at->path().string());
  }
  if (error) return fail(Errc::io, "cannot delete old backups in {}: {}", directory, error.message());
  return {};
}

Result<void> rotate_kind(const RotationOptions& options, const char* format,
                         const std::function<Result<void>(const std::string& file)>& create) {
  const std::time_t now = std::time(nullptr);
  FLURM_TRY_VOID(create(options.directory + "/" + backup_name(format, now)));
  return delete_backups_before(options.directory, format, now - std::time_t{options.keep_days} * 24 * 3600);
}

Result<void> rotate_accounting(const RotationOptions& options, const std::string& dbd_conf) {
  FLURM_TRY(const std::string text, read_conf(dbd_conf));
  std::vector<conf::Diagnostic> problems;
  FLURM_TRY(const conf::SlurmdbdConf dbd, conf::parse_slurmdbd_conf(text, dbd_conf, read_conf, problems));
  std::error_code error;
  if (!dbd.storage_type.ends_with("sqlite") || (!std::filesystem::exists(dbd.storage_loc, error) && !error)) {
    fmt::print("accounting is not backed up: it is not in an SQLite database on this host\n");
    return {};
  }
  FLURM_TRY(const std::string program, find_program("flurmdbd", "install the flurmdbd package"));
  return rotate_kind(options, kAccountingBackupName, [&](const std::string& file) {
    return run_to_end({program, "backup", "--to", file, "-f", dbd_conf});
  });
}

}  // namespace

Result<void> backup_rotate(const RotationOptions& options) {
  FLURM_TRY(const std::string slurm_conf, slurm_conf_path(options.local_dir));
  const std::string dbd_conf = std::filesystem::path(slurm_conf).replace_filename("slurmdbd.conf");
  umask(0077);
  std::error_code error;
  std::filesystem::create_directories(options.directory, error);
  if (error) return fail(Errc::io, "cannot create {}: {}", options.directory, error.message());
  const bool has_dbd = std::filesystem::exists(dbd_conf, error);
  Result<void> state, accounting;
  // The state comes first: a restore compares it with accounting, which should be the newer one.
  if (!has_dbd || std::filesystem::exists(slurm_conf, error))
    state = rotate_kind(options, kStateBackupName, [&](const std::string& file) {
      return backup_create({.local_dir = options.local_dir, .file = file});
    });
  if (has_dbd) accounting = rotate_accounting(options, dbd_conf);
  if (!state && !accounting) return fail(state.error().code, "{}; {}", state.error().text, accounting.error().text);
  return state ? accounting : state;
}

}  // namespace flurm::cli
