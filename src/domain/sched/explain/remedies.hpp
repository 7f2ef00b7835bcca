// sched/explain/remedies.hpp — the search for changes to a job's request that pass a trial.
#pragma once
#include <functional>

#include "sched/types/explain.hpp"

namespace flurm::sched {

struct RemedyTrial {
  std::function<bool(const model::Job& changed)> passes;
  std::size_t count_max = 0;
  /// A gap shrinks while the user reads, so the job has to pass with this much more time than is suggested.
  std::uint32_t spare_minutes = 0;
};

/// Each is enough by itself. Options of `known` are not tried again.
std::vector<Remedy> find_remedies(const View& view, const model::Job& job, RemedyTrial trial,
                                  const std::vector<Remedy>& known = {});

}  // namespace flurm::sched
