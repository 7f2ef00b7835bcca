// conf/required_features.hpp — errors for settings of slurm.conf that need a feature which this build lacks.
//
// Each daemon checks only what it implements, so controllers and nodes may be built with different features.
#pragma once
#include "conf/config.hpp"
#include "conf/diagnostic.hpp"

namespace flurm::conf {

void check_controller_features(const Config& config, const Report& report);
void check_node_features(const Config& config, const Report& report);

}  // namespace flurm::conf
