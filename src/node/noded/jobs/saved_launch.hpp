// noded/jobs/saved_launch.hpp — launch requests that wait for a prolog, kept in the spool for the next daemon.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "wire/msg/batch_job_launch.hpp"
#include "wire/msg/prolog_launch.hpp"

namespace flurm::noded {

/// As it was received. An empty one is not saved.
struct RawLaunch {
  std::uint16_t version = 0;
  std::string body;
};

enum class LaunchKind : std::uint8_t { batch, prolog };

struct LaunchFile {
  std::string spool;
  std::uint32_t job_id = 0, restart_count = 0;
  LaunchKind kind = LaunchKind::batch;

  std::string path() const;
  /// A failure is logged; it only matters if the daemon is restarted.
  void save(const RawLaunch& request) const;
  void remove() const;
};

/// Of one run.
struct SavedLaunch {
  std::uint32_t job_id = 0, restart_count = 0;
  std::optional<wire::BatchJobLaunch> batch;
  std::optional<wire::PrologLaunch> prolog;
  std::uint16_t version = 0;  ///< of the prolog's request, if there is one
};

/// The latest run of each job. Removes the files of other runs, of earlier boots, and those that cannot be read.
std::vector<SavedLaunch> load_launches(const std::string& spool);

}  // namespace flurm::noded
