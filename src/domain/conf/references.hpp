// conf/references.hpp — names in slurm.conf that refer to nothing, and rules that lack the setting that enforces them.
// Internal to conf/.
#pragma once
#include <functional>
#include <string_view>

#include "conf/config.hpp"
#include "conf/diagnostic.hpp"

namespace flurm::conf {

/// `line_of` gives the place where a key is set.
void check_references(const Config& config, const std::function<Report(std::string_view key)>& line_of);

}  // namespace flurm::conf
