// base/large_text.hpp — room for an answer of many megabytes.
#pragma once
#include <cstddef>
#include <string>

namespace flurm {

/// As reserve(), for a text that is filled at once and does not stay. It asks for huge pages: with small ones the
/// kernel takes longer to hand out the memory than it takes to fill it.
void reserve_large(std::string& text, std::size_t size);

}  // namespace flurm
