// http_api/priorities.hpp — the priorities of pending jobs, as sprio shows them. Any thread.
#pragma once
#include "http_api/records.hpp"
#include "model/priority.hpp"

namespace flurm::api {

/// In the partition where it is highest.
struct JobPriority {
  std::uint32_t total = 0;
  std::uint16_t tier = 1;
  std::vector<std::pair<std::string_view, std::int64_t>> parts;  ///< those that are not 0
  std::string remark;

  Json json() const;
};

class Priorities {
 public:
  Priorities(const State& state, TimeS now);
  JobPriority of(const model::Job& job) const;
  /// A row for each job, and a column for each factor that one of them has.
  std::string table(const std::vector<const model::Job*>& jobs) const;
  /// The totals of all that the viewer may see.
  Json totals(const Viewer& viewer) const;

 private:
  std::pair<const model::Partition*, std::uint32_t> highest(const model::Job& job) const;

  const State& state_;
  std::optional<model::PriorityScale> scale_;
};

}  // namespace flurm::api
