// exec/memory_file.hpp — files in memory, for a child's input and output. Only their owner can reopen them in /proc.
#pragma once
#include <string_view>

#include "base/result.hpp"
#include "exec/fd.hpp"

namespace flurm::exec {

/// Empty. Errors: io.
Result<Fd> memory_file(const char* name);
/// Has `bytes`, is positioned at the start, and can never be changed. Errors: io.
Result<Fd> sealed_file(const char* name, std::string_view bytes);

/// Replaces `file` by a new descriptor for reading it, with which is_still_held() can follow the copies of the old one
/// that children have inherited. Errors: io; `file` is then unchanged.
Result<void> follow_holders(Fd& file);
bool is_still_held(const Fd& file);

}  // namespace flurm::exec
