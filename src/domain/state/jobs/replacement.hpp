// state/jobs/replacement.hpp — the link from a job that `flurm rerun` has submitted to the purged job that it replaces.
//
// It is the beginning of the new job's SystemComment, which users cannot set and which accounting keeps.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "base/numbers.hpp"
#include "fmt/format.h"
#include "state/cluster_state.hpp"

namespace flurm::state {

inline constexpr std::string_view kReplacesPrefix = "rerun of job ";

inline std::string with_replaced_job(std::string_view system_comment, JobId old) {
  return fmt::format("{}{}{}{}", kReplacesPrefix, old.v, system_comment.empty() ? "" : "; ", system_comment);
}

/// 0: none.
inline JobId replaced_job(std::string_view system_comment) {
  if (!system_comment.starts_with(kReplacesPrefix)) return JobId{0};
  const std::string_view rest = system_comment.substr(kReplacesPrefix.size());
  return JobId{as_number<std::uint32_t>(rest.substr(0, rest.find_first_not_of("0123456789"))).value_or(0)};
}

/// A record of the job in the queue that replaces that user's job `old`, or null. Takes one look at each job.
inline const model::Job* queued_replacement(const ClusterState& state, JobId old, std::uint32_t uid) {
  const model::Job* found = nullptr;
  state.jobs.for_each([&](std::uint64_t, const auto& job) {
    if (job->request->user_id == uid && replaced_job(job->request->system_comment.str()) == old) found = job.get();
    return found == nullptr;
  });
  return found;
}

}  // namespace flurm::state
