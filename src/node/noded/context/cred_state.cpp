// noded/context/cred_state.cpp — see cred_state.hpp.
#include "noded/context/cred_state.hpp"

#include <unistd.h>

#include <algorithm>
#include <vector>

#include "base/log.hpp"
#include "base/slurm_releases.hpp"
#include "codec/pack.hpp"
#include "codec/unpack.hpp"
#include "noded/context/spool_files.hpp"
#include "wire/step_id.hpp"

namespace flurm::noded {
namespace {

constexpr std::size_t kCredFileMax = 16U << 20, kCredJobsMax = 10'000;
constexpr TimeS kNeverExpires{0x7fffffff};
constexpr std::int64_t kRevokedForS = 120;  // as long as a credential is good

struct CredJob {
  wire::StepId id;
  TimeS revoked_at, known_at, expires_at, rejects_before = kNeverExpires;
};
void fields(codec::Archive& ar, CredJob& m) {
  wire::job_or_step_id(ar, m.id);
  ar("revoked", m.revoked_at);
  ar("ctime", m.known_at);
  ar("expiration", m.expires_at);
  ar("reject_before", m.rejects_before, codec::since(wire::v26_05));
}

/// A credential that was used.
struct CredStep {
  wire::StepId id;
  TimeS made_at, expires_at;
};
void fields(codec::Archive& ar, CredStep& m) {
  ar("step_id", m.id);
  ar("ctime", m.made_at);
  ar("expiration", m.expires_at);
}

struct CredFile {
  std::uint16_t version = 0;
  std::vector<CredJob> jobs;
  std::vector<CredStep> steps;
};
void fields(codec::Archive& ar, CredFile& m) {
  ar("version", m.version, codec::since(wire::v24_11));
  ar("jobs", m.jobs);
  ar("steps", m.steps);
}

Result<CredFile> read_cred_file(const std::string& path) {
  FLURM_TRY(const std::string bytes, read_spool_file(path, kCredFileMax));
  // Before 24.11 the upper half of a count stands there.
  FLURM_TRY(const auto first, codec::unpack<std::uint16_t>(std::string_view(bytes).substr(0, 2), 0));
  const std::uint16_t version = first < wire::v24_11 ? wire::v22_05 : first;
  if (!wire::supported(version)) return fail(Errc::protocol_version, "unsupported protocol version {}", version);
  FLURM_TRY(CredFile file, codec::unpack<CredFile>(bytes, version));
  file.version = version;
  return file;
}

}  // namespace

void CredState::load(std::string path, EndedJobs& ended, TimeS booted_at, TimeS now) {
  path_ = std::move(path);
  if (access(path_.c_str(), F_OK) != 0) return;
  const auto file = read_cred_file(path_);
  if (!file) return log(Level::warn, "noded.cred_state", {{"file", path_}, {"error", file.error().text}});
  keep_for(file->version);
  for (const CredJob& job : file->jobs) {
    const std::uint32_t job_id = job.id.job_id.v;
    if (job.revoked_at) ended.ordered(job_id, kNoVal32, {}, job.revoked_at, now);
    if (job.revoked_at && job.expires_at < kNeverExpires) {  // slurmd sets that as it begins the epilog
      ended.carried_out(job_id, kNoVal32, now);
      jobs_[job_id] = {job.revoked_at, job.known_at, job.expires_at};
    } else if (job.known_at >= booted_at) {
      jobs_[job_id] = {{}, job.known_at, kNeverExpires};
    }
  }
}

void CredState::keep_for(std::uint16_t version) {
  if (version_ == 0) version_ = std::min(version, wire::v24_11);  // which all later releases read
}

void CredState::began(std::uint32_t job_id, TimeS now) {
  if (version_ == 0) return;
  jobs_[job_id] = {{}, now, kNeverExpires};
  write(now);
}

void CredState::ended(std::uint32_t job_id, TimeS ordered_at, TimeS now) {
  if (version_ == 0) return;
  jobs_[job_id] = {ordered_at ? ordered_at : now, now, now + kRevokedForS};
  write(now);
}

bool CredState::lives(std::uint32_t job_id, TimeS started_at) const {
  const auto found = jobs_.find(job_id);
  return found != jobs_.end() && !found->second.revoked_at && started_at <= found->second.known_at + kClockSlackS;
}

void CredState::write(TimeS now) {
  std::erase_if(jobs_, [&](const auto& each) { return each.second.revoked_at && each.second.expires_at < now; });
  CredFile file{.version = version_, .jobs = {}, .steps = {}};
  for (const auto& [job_id, job] : jobs_)
    file.jobs.push_back({{.job_id = JobId{job_id}}, job.revoked_at, job.known_at, job.expires_at});
  if (file.jobs.size() > kCredJobsMax) {
    std::ranges::sort(file.jobs, std::greater{},
                      [](const CredJob& job) { return std::pair(job.expires_at, job.known_at); });
    for (; file.jobs.size() > kCredJobsMax / 2; file.jobs.pop_back()) jobs_.erase(file.jobs.back().id.job_id.v);
  }
  if (auto written = replace_spool_file(path_, codec::pack(file, version_)); !written)
    log(Level::error, "noded.cred_state", {{"file", path_}, {"error", written.error().text}});
}

}  // namespace flurm::noded
