// sched/types/job_index.hpp — a number for each of many jobs, found by the job's id.
//
// Jobs that wait together mostly have ids in a row, so these share one entry of the hash table.
#pragma once
#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <unordered_map>
#include <utility>

#include "base/types.hpp"

namespace flurm::sched {

class JobIndex {
 public:
  /// `number` is not kNoVal32.
  void set(JobId job, std::uint32_t number) { rows_[job.v / kRow].numbers[job.v % kRow] = number; }

  /// Forgets the job; the number that it had, if any.
  std::optional<std::uint32_t> take(JobId job) {
    const auto row = rows_.find(job.v / kRow);
    if (row == rows_.end()) return std::nullopt;
    const std::uint32_t number = std::exchange(row->second.numbers[job.v % kRow], kNoVal32);
    if (number == kNoVal32) return std::nullopt;
    if (std::ranges::count(row->second.numbers, kNoVal32) == kRow) rows_.erase(row);
    return number;
  }

  void clear() { rows_.clear(); }
  bool empty() const { return rows_.empty(); }

 private:
  static constexpr std::uint32_t kRow = 16;
  struct Row {
    Row() { numbers.fill(kNoVal32); }
    std::array<std::uint32_t, kRow> numbers;
  };
  std::unordered_map<std::uint32_t, Row> rows_;  // only ever looked up
};

}  // namespace flurm::sched
