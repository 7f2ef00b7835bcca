// sched/types/fetch_ahead.hpp — a walk over many jobs that does not wait for the memory at each of them.
#pragma once
#include <cstddef>
#include <span>

#include "model/job.hpp"

namespace flurm::sched {

/// By the time that so many others are dealt with, a record has arrived.
inline constexpr std::size_t kFetchAhead = 4;

template <class T>
void prefetch(const T& object) {
  constexpr std::size_t kLineBytes = 64;
  const auto* bytes = reinterpret_cast<const char*>(&object);
#pragma GCC unroll 16
  for (std::size_t at = 0; at < sizeof object; at += kLineBytes) __builtin_prefetch(bytes + at);
  __builtin_prefetch(bytes + sizeof object - 1);  // it seldom begins where a line does
}

/// Calls `visit(job)` for each in turn. Jobs and their requests lie all over the memory, each in nine of its lines.
template <class Visit>
void for_each_fetched(std::span<const model::Job* const> jobs, Visit visit) {
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    if (i + 2 * kFetchAhead < jobs.size()) prefetch(*jobs[i + 2 * kFetchAhead]);
    if (i + kFetchAhead < jobs.size()) prefetch(*jobs[i + kFetchAhead]->request);
    visit(*jobs[i]);
  }
}

}  // namespace flurm::sched
