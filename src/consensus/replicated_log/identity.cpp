// replicated_log/identity.cpp — see identity.hpp.
#include "replicated_log/identity.hpp"

#include <charconv>

#include "fmt/format.h"

namespace flurm::replog {

std::string Identity::text() const { return fmt::format("{:016x}-{:016x}", id, origin); }

std::optional<Identity> Identity::parse(std::string_view text) {
  constexpr std::size_t kDigits = 16;
  if (text.size() != 2 * kDigits + 1) return std::nullopt;
  Identity identity;
  std::from_chars(text.begin(), text.begin() + kDigits, identity.id, 16);
  std::from_chars(text.begin() + kDigits + 1, text.end(), identity.origin, 16);
  return identity.text() == text ? std::optional(identity) : std::nullopt;
}

}  // namespace flurm::replog
