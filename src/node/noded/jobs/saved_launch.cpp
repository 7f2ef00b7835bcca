// noded/jobs/saved_launch.cpp — see saved_launch.hpp.
//
// A file has a line "BOOT_ID JOB RUN KIND VERSION", and then the body of the request.
#include "noded/jobs/saved_launch.hpp"

#include <unistd.h>

#include <map>
#include <sstream>

#include "base/log.hpp"
#include "base/slurm_releases.hpp"
#include "codec/unpack.hpp"
#include "noded/context/spool_files.hpp"

namespace flurm::noded {
namespace {

constexpr std::string_view kLaunchFilePrefix = "saved_launch.";
constexpr std::size_t kLaunchFileMax = std::size_t{65} << 20;  // more than a request can have

std::string_view kind_name(LaunchKind kind) { return kind == LaunchKind::batch ? "batch" : "prolog"; }

/// False if the file is of no use.
bool load_launch(const std::string& spool, const std::string& path, std::map<std::uint32_t, SavedLaunch>& launches) {
  const std::string bytes = read_spool_file(path, kLaunchFileMax).value_or("");
  const std::size_t line_end = bytes.find('\n');
  std::istringstream line(bytes.substr(0, line_end));
  LaunchFile file{.spool = spool};
  std::string boot, kind;
  std::uint16_t version = 0;
  line >> boot >> file.job_id >> file.restart_count >> kind >> version;
  file.kind = kind == kind_name(LaunchKind::batch) ? LaunchKind::batch : LaunchKind::prolog;
  if (!line || line_end == std::string::npos || boot != boot_id() || !wire::supported(version) || file.path() != path)
    return false;

  SavedLaunch& launch = launches[file.job_id];
  if (file.restart_count < launch.restart_count) return false;
  if (file.restart_count > launch.restart_count) {
    for (const LaunchKind each : {LaunchKind::batch, LaunchKind::prolog})
      LaunchFile{spool, file.job_id, launch.restart_count, each}.remove();
    launch = {};
  }
  launch.job_id = file.job_id;
  launch.restart_count = file.restart_count;
  const std::string_view body = std::string_view(bytes).substr(line_end + 1);
  if (file.kind == LaunchKind::batch) {
    if (auto batch = codec::unpack<wire::BatchJobLaunch>(body, version)) launch.batch = std::move(*batch);
    if (!launch.prolog) launch.version = version;
    return launch.batch.has_value();
  }
  if (auto prolog = codec::unpack<wire::PrologLaunch>(body, version)) launch.prolog = std::move(*prolog);
  launch.version = version;
  return launch.prolog.has_value();
}

}  // namespace

std::string LaunchFile::path() const {
  return fmt::format("{}/{}{}.{}.{}", spool, kLaunchFilePrefix, job_id, restart_count, kind_name(kind));
}

void LaunchFile::save(const RawLaunch& request) const {
  if (request.body.empty()) return;
  const std::string line =
      fmt::format("{} {} {} {} {}\n", boot_id(), job_id, restart_count, kind_name(kind), request.version);
  if (const auto saved = replace_spool_file(path(), line + request.body); !saved)
    log(Level::warn, "noded.launch_not_saved", {{"job_id", job_id}, {"error", saved.error().text}});
}

void LaunchFile::remove() const { unlink(path().c_str()); }

std::vector<SavedLaunch> load_launches(const std::string& spool) {
  std::map<std::uint32_t, SavedLaunch> by_job;
  for (const std::string& path : find_spool_files(spool, kLaunchFilePrefix))
    if (!load_launch(spool, path, by_job)) unlink(path.c_str());
  std::vector<SavedLaunch> launches;
  launches.reserve(by_job.size());
  for (auto& [job_id, launch] : by_job) launches.push_back(std::move(launch));
  return launches;
}

}  // namespace flurm::noded
