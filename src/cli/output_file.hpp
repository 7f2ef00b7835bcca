// cli/output_file.hpp — writes a command's output to a file that its user named.
#pragma once
#include <string>
#include <string_view>
#include "base/result.hpp"

namespace flurm::cli {

/// Writes in place if `path` belongs to the caller or to root, so that /dev/stdout works. Anything else of that name is
/// replaced. With `appends`, the caller's own file is not truncated. Errors: io.
Result<void> write_output_file(const std::string& path, std::string_view text, bool appends = false);

}  // namespace flurm::cli
