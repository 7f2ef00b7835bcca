// state_files/plain_files.hpp — the files whose numbers are in the byte order of the machine that wrote them.
#pragma once
#include <string>
#include <vector>

#include "base/result.hpp"

namespace flurm::slurmstate {

/// hash.N/job.ID/environment. Errors: corrupt, with `path` and the offset.
Result<std::vector<std::string>> read_environment(std::string_view path, std::string_view bytes);
std::string write_environment(const std::vector<std::string>& environment);

/// What has not reached the accounting daemon.
struct Unsent {
  static constexpr const char* name = "dbd.messages";
  std::uint16_t protocol = 0;
  std::vector<std::string> messages;  // u16 type and body
};
/// Errors: corrupt, with the offset.
Result<Unsent> read_unsent(std::string_view bytes);
std::string write_unsent(const Unsent& unsent);

}  // namespace flurm::slurmstate
