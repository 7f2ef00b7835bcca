// workload/workload.hpp — recorded jobs, independent of the format that they were read from.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/types.hpp"

namespace flurm::workload {

inline constexpr std::size_t kJobsMax = 20'000'000;

/// The tasks of an array have equal requests. Amounts are totals of the job; 0 means unknown.
struct Request {
  std::string user, account, qos, partition, reservation, constraints, licenses;
  std::uint32_t time_limit = kNoVal32;  ///< minutes; kNoVal32: that of the partition
  std::uint32_t cpus = 0, nodes = 0;
  std::uint64_t memory_mib = 0;
  std::map<std::string, std::uint64_t> gres;  ///< by "gpu" or "gpu:a100"
  bool operator==(const Request&) const = default;
};

/// One run of a job, of an array task or of a component of a heterogeneous job.
struct Job {
  std::string id;  ///< "12", "12_3" or "12+1"
  Request request;
  TimeS submit, eligible;
  TimeS recorded_start;  ///< 0: unknown
  std::int64_t run_s = 0;
  bool is_measured = true;  ///< false: it only occupies resources
  bool has_timed_out = false;
  std::uint32_t extended_limit = 0;  ///< minutes; not 0: an operator raises its limit to this when it starts
  bool operator==(const Job&) const = default;
};

/// How often something happened, and its first occurrence.
struct Tally {
  std::size_t count = 0;
  std::string first;

  void add(std::string occurrence) {
    if (count++ == 0) first = std::move(occurrence);
  }
};
using Tallies = std::map<std::string, Tally>;

/// Sentences for the user about assumptions that affect the result.
using Notes = std::vector<std::string>;

struct Workload {
  std::vector<Job> jobs;  ///< in the order of submission
  Tallies skipped;        ///< rows, by reason
  Notes notes;
};

}  // namespace flurm::workload
