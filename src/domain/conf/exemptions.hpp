// conf/exemptions.hpp — the keys of flurm.conf with which a site accepts what would otherwise be an error.
#pragma once
#include <string>
#include <vector>

#include "conf/diagnostic.hpp"

namespace flurm::conf {

struct Exemptions {
  std::vector<std::string> waived_settings;                ///< "Key" or "Key:option"
  std::vector<std::string> trusted_users, trusted_groups;  ///< names or IDs
  bool operator==(const Exemptions&) const = default;
};

/// Turns a critical error into a warning, and appends `reason` to its message.
void downgrade(Diagnostic& diagnostic, std::string_view reason);
/// Downgrades the errors that WaivedSettings names.
void apply_waivers(const Exemptions& exemptions, std::vector<Diagnostic>& diagnostics);

/// A flurm.conf with only these keys, for configless nodes. Empty if none is set.
std::string exemptions_text(const Exemptions& exemptions);

}  // namespace flurm::conf
