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
  return JobId{leading_number<std::uint32_t>(system_comment.substr(kReplacesPrefix.size()))};
}

/// For ClusterState::replacements. 0: the job replaces none.
inline std::uint64_t replacement_key(const model::Job& job) {
  const JobId old = replaced_job(job.request->system_comment.str());
  return old.v == 0 ? 0 : std::uint64_t{old.v} << 32 | job.id.v;
}

inline void index_replacement(ClusterState& state, const model::Job& job) {
  if (const std::uint64_t key = replacement_key(job); key != 0 && !state.replacements.find(key))
    state.replacements.set(key, std::make_shared<const JobId>(job.id));
}

/// A record of the job in the queue that replaces that user's job `old`, or null.
inline const model::Job* queued_replacement(const ClusterState& state, JobId old, std::uint32_t uid) {
  const model::Job* found = nullptr;
  state.replacements.for_each_from(std::uint64_t{old.v} << 32, [&](std::uint64_t key, const auto& id) {
    if (key >> 32 != old.v) return false;
    // An administrator may have changed its comment since.
    if (const model::Job* job = state.job(*id); job && job->request->user_id == uid && replacement_key(*job) == key)
      found = job;
    return found == nullptr;
  });
  return found;
}

}  // namespace flurm::state
