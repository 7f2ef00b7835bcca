// base/plural.hpp — a number with its noun.
#pragma once
#include <concepts>
#include <string>
#include <string_view>

namespace flurm {

/// "1 job is", "2 jobs are"
template <std::integral Count>
std::string count_text(Count count, std::string_view one, std::string_view several) {
  return std::to_string(count).append(" ").append(count == 1 ? one : several);
}

/// "1 node", "2 nodes"
template <std::integral Count>
std::string count_text(Count count, std::string_view noun) {
  return count_text(count, noun, std::string(noun) + "s");
}

}  // namespace flurm
