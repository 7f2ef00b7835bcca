// stepd/pmi_spawn.hpp — MPI_Comm_spawn: from a task's commands to the request for srun, which starts another step.
// (slurm 26.05 plugins/mpi/pmi2/spawn.c; the same since 22.05)
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "stepd/pmi_text.hpp"

namespace flurm::stepd {

/// Collects one task's request. PMI 1 sends a command for each program.
class SpawnRequest {
 public:
  /// The packed request, as it follows the credential; nullopt if more commands are due.
  /// Errors: einval, only with the last command, because the task reads no response before.
  Result<std::optional<std::string>> add(const PmiCommand& command, int version, const std::string& node);

 private:
  Result<void> add_command(const PmiCommand& command, int version);
  Result<void> add_program(const PmiCommand& program, int version);

  std::string pairs_, programs_;  ///< packed
  std::uint32_t count_ = 0;
  Result<void> status_;
};

/// srun sends one when it accepts a request, and another when the new step runs.
struct SpawnResponse {
  std::uint32_t sequence = 0;
  std::int32_t rc = 0;
  std::string job;
  std::string error_codes;  ///< separated by commas
};
/// Errors: corrupt.
Result<SpawnResponse> unpack_spawn_response(std::string_view bytes);

}  // namespace flurm::stepd
