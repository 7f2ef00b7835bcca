// conf/ignored_values.hpp — values of supported keys in slurm.conf that are accepted but have no effect.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "conf/config.hpp"

namespace flurm::conf {

struct IgnoredValue {
  std::string_view key;
  std::string message;
};

/// These are warnings and not errors, because earlier releases started with them.
std::vector<IgnoredValue> ignored_values(const Config& config);

}  // namespace flurm::conf
