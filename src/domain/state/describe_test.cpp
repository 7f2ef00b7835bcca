// state/describe_test.cpp — the JSON of `flurm state`. tests/e2e/admin/test_json_output.py parses it.
#include <gtest/gtest.h>

#include "codec/fuzz.hpp"
#include "state/cluster_state.hpp"
#include "state/format.hpp"

namespace flurm::state {

void fields(codec::Archive& ar, ClusterState& s);  // cluster_state.cpp

namespace {

/// The writer numbers a name that a structure repeats, which keeps the JSON valid but says little.
TEST(Describe, no_structure_repeats_a_name) {
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    const std::string json = describe(codec::fuzz<ClusterState>(seed, kFormat));
    const std::size_t at = json.find("#2\":");
    ASSERT_EQ(at, std::string::npos) << json.substr(at - std::min<std::size_t>(at, 200), 300);
  }
}

}  // namespace
}  // namespace flurm::state
