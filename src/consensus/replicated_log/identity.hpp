// replicated_log/identity.hpp — tells the logs of different clusters apart, and those before and after a restore.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace flurm::replog {

struct Identity {
  std::uint64_t origin = 0;  ///< a hash of the restored state with which the log begins; 0: it began empty
  std::uint64_t id = 0;      ///< drawn by its first leader; 0: not known yet
  bool operator==(const Identity&) const = default;

  /// The two logs can be one. An `id` that is not known yet matches any.
  bool matches(const Identity& other) const {
    return origin == other.origin && (id == other.id || id == 0 || other.id == 0);
  }
  /// For files and messages.
  std::string text() const;
  static std::optional<Identity> parse(std::string_view text);
};

}  // namespace flurm::replog
