// conf/support.hpp — what FLURM does with each key of slurm.conf and with the options of its scheduler and controller,
// in words for an administrator: `flurm config check` and docs/reference/slurm-conf-keys.md.
//
// What acts follows from the rows that read it (slurm_keys.cpp, options.cpp). support.cpp adds why something is not
// needed; all the rest is missing.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "conf/lines.hpp"

namespace flurm::conf {

struct Verdict {
  enum class Is : std::uint8_t { acting, for_clients, not_needed, missing, unknown };
  std::string_view within;  ///< "SchedulerParameters", "NodeName", …; empty for a key that begins a line
  std::string name;
  Is is = Is::missing;
  std::string_view because{};  ///< of not_needed

  /// "supported", "not needed, because …", "not implemented".
  std::string text() const;
};

/// Of Slurm 22.05 to 26.05, by `within` and name.
std::vector<Verdict> all_verdicts();
/// Of what these lines of a slurm.conf name, each once, in their order.
std::vector<Verdict> verdicts_of(std::span<const Line> lines);
/// Why FLURM can do without a key that begins a line; empty: it cannot.
std::string_view why_not_needed(std::string_view key);

}  // namespace flurm::conf
