// base/sluid.hpp — the second number of a job, which no other job of any cluster has, and its text.
//
// Source: slurm 26.05 src/common/sluid.h. 12 bits say which cluster, 42 the time in milliseconds, 10 tell apart what is
// of one millisecond. The text, "s" and 13 digits of 5 bits, sorts as the numbers do.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "base/types.hpp"

namespace flurm {

/// "s0A1B2C3D4E5F6".
std::string sluid_text(std::uint64_t sluid);
/// Upper and lower case, and "O", "I" and "L" for the digits that they look like. 0: it is none.
std::uint64_t parse_sluid(std::string_view text);

/// The next one after `last`, which is the same cluster's or 0.
std::uint64_t next_sluid(std::uint64_t last, std::string_view cluster, TimeS now);

}  // namespace flurm
