// state/accounting/peak_use.hpp — the most that the runs of a job have used, and the request that would have done.
//
// `flurm explain`, `flurm report efficiency` and RequestAdvice share these rules.
#pragma once
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "model/job.hpp"

namespace flurm::state {

/// A shorter run has too few samples to tell how much memory and CPU time it needs.
inline constexpr std::uint64_t kTellingRunS = 60;

/// Without a JobAcctGatherType, only the largest process of a task is known, which can be far less than the task.
constexpr bool measures_memory(std::string_view gather_type) { return gather_type != "jobacct_gather/none"; }

/// The requests for a measured use, with a quarter to spare.
constexpr std::uint64_t advised_minutes(std::uint64_t seconds) { return seconds * 5 / 4 / 60 + 2; }
constexpr std::uint64_t advised_mib(std::uint64_t mib) { return std::max<std::uint64_t>(mib * 5 / 4, 100); }
/// Of CPUs or GPUs, of which `used / per_unit` were busy.
constexpr std::uint64_t advised_count(std::uint64_t used, std::uint64_t per_unit) {
  return used * 5 / 4 / per_unit + 1;
}

/// What a run that has ended had, and what it used. A use of 0 was not measured.
struct RunUse {
  explicit RunUse(const model::Job& job, std::optional<std::uint32_t> limit_minutes);

  std::uint64_t run_s, limit_s;  ///< limit_s 0: there is none
  std::uint64_t cpus, cpu_ms;
  std::uint64_t node_mib, used_mib;  ///< on one node
  std::uint64_t gpus = 0;
  std::optional<std::uint64_t> gpu_percent;  ///< of one GPU, at peak; none: not measured
};

/// How a run has ended, as far as advice depends on it.
enum class RunEnd : std::uint8_t {
  success,
  out_of_memory,  ///< also if the job went on after a step had failed, which may have lacked memory
  unfinished,     ///< it reached its time limit, or it is one of several runs that may have shared the work
  other,          ///< such as a failure or a cancellation
};
RunEnd end_of_run(const model::Job& job);

/// Clients give these names to unrelated jobs, such as "wrap" to all with --wrap.
bool is_default_job_name(std::string_view name);

/// The peak of one resource over several runs.
struct Peak {
  std::uint64_t of_successes = 0, of_others = 0;
  bool forbids_less = false;  ///< a run lacked it, used half of its request, or was not measured

  void add(std::uint64_t used, bool is_success);
  void add(const Peak& more);
  /// A run that did not succeed is no evidence, but if it used more, the others are none either.
  bool allows_less() const { return !forbids_less && of_successes != 0 && of_others <= of_successes; }
};

/// Of runs with the same numbers of nodes, CPUs and GPUs.
struct PeakUse {
  std::uint32_t successes = 0, telling_successes = 0;
  Peak seconds, mib, millicpus, gpu_percent;

  void add(const model::Job& job, const RunUse& run, RunEnd end);
  void add(const PeakUse& more);

  /// The smaller request that would have done; none unless all runs used under half. `limit_s` 0: no limit.
  /// `extra_s`: by how much a run may be longer with fewer CPUs.
  std::optional<std::uint64_t> minutes_for(std::uint64_t limit_s, std::uint64_t extra_s = 0) const;
  std::optional<std::uint64_t> mib_for(std::uint64_t node_mib) const;
  std::optional<std::uint64_t> cpus_for(std::uint64_t cpus) const;
  std::optional<std::uint64_t> gpus_for(std::uint64_t gpus) const;
};

/// "--time=00:30:00"
std::string time_option(std::uint64_t minutes);
/// "--mem=300M" or "--mem=2G"
std::string memory_option(std::uint64_t mib);

void fields(codec::Archive& ar, Peak& peak);
void fields(codec::Archive& ar, PeakUse& use);

}  // namespace flurm::state
