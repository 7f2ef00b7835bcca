// conf/exemptions.cpp — see exemptions.hpp.
#include "conf/exemptions.hpp"

#include <algorithm>

#include "base/words.hpp"
#include "fmt/ranges.h"

namespace flurm::conf {

void downgrade(Diagnostic& diagnostic, std::string_view reason) {
  diagnostic.severity = Severity::warning;
  diagnostic.critical = false;
  diagnostic.waiver.clear();
  diagnostic.message += fmt::format(" ({})", reason);
}

void apply_waivers(const Exemptions& exemptions, std::vector<Diagnostic>& diagnostics) {
  for (Diagnostic& each : diagnostics) {
    const auto names_it = [&](const std::string& name) { return same_word(name, each.waiver); };
    if (each.critical && std::ranges::any_of(exemptions.waived_settings, names_it)) downgrade(each, "waived");
  }
}

std::string exemptions_text(const Exemptions& exemptions) {
  std::string text;
  for (const auto& [key, names] : {std::pair{"WaivedSettings", &exemptions.waived_settings},
                                   {"TrustedUsers", &exemptions.trusted_users},
                                   {"TrustedGroups", &exemptions.trusted_groups}})
    if (!names->empty()) text += fmt::format("{}=\"{}\"\n", key, fmt::join(*names, ","));
  return text;
}

}  // namespace flurm::conf
