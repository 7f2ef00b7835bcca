// exec/step_key.hpp — which step, and what its files on a node are called.
#pragma once
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/types.hpp"

namespace flurm::codec {
class Archive;
}

namespace flurm::exec {

/// Which run of which step: a requeued job runs again under the same id.
struct StepKey {
  std::uint32_t job_id = 0, step_id = kBatchStep, restart_count = 0;
  std::uint32_t het_component = kNoVal32;
  auto operator<=>(const StepKey&) const = default;
};

void fields(codec::Archive& ar, StepKey& m);

/// Names below the spool directory, and inside a job's directory.
std::string job_directory(std::string_view spool, std::uint32_t job_id);
inline constexpr std::string_view kScriptName = "slurm_script";
/// Begins the names of files that a supervisor keeps between two steps (stepd/spare_files.hpp).
inline constexpr std::string_view kSparePrefix = "spare_";
/// "step_batch", "step_extern", "step_interactive" or "step_7": the base name of the socket (.sock) and of the state
/// file
/// (.state).
std::string step_file_name(std::uint32_t step_id);
/// The way back; nullopt for no such name.
std::optional<std::uint32_t> step_of_file_name(std::string_view name);
/// "12.batch", "12.0"
std::string step_text(const StepKey& key);
/// What ps shows: "flurmstepd: [12.batch]".
std::string supervisor_title(const StepKey& key);

}  // namespace flurm::exec
