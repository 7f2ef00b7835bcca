// conf/test_filters.hpp — lets a test build ignore one setting, to prove that the setting's test notices.
//
// Only tests/harness/programs/dropped_setting.cpp defines these. In other programs their addresses are null.
#pragma once
#include <string>
#include <vector>

#include "conf/lines.hpp"
#include "conf/yaml.hpp"

namespace flurm::conf {

[[gnu::weak]] void filter_for_test(const std::string& file, std::vector<Line>& lines);
[[gnu::weak]] void filter_yaml_for_test(Yaml& document);

}  // namespace flurm::conf
