// exec/step_protocol_test.cpp — a daemon and supervisors of several releases: which greetings are understood.
#include "exec/step_protocol.hpp"

#include "codec/pack.hpp"
#include "exec/step_state.hpp"
#include "gtest/gtest.h"

namespace flurm::exec {
namespace {

TEST(StepProtocol, a_supervisor_is_understood_in_the_version_that_it_speaks) {
  StepState state;
  state.key = {.job_id = 7, .step_id = 1, .restart_count = 2};
  state.node_above = "n1";
  for (std::uint16_t version = kStepProtocolOldest; version <= kStepProtocol; ++version) {
    const auto read = unpack_state(codec::pack(state, version));
    ASSERT_TRUE(read) << read.error().text;
    EXPECT_EQ(read->protocol, version) << "in which it is answered";
    EXPECT_EQ(read->key, state.key);
    EXPECT_EQ(read->node_above, "n1");
  }
}

TEST(StepProtocol, others_are_refused_by_name) {
  for (const int version : {0, kStepProtocolOldest - 1, kStepProtocol + 1}) {
    const auto read = unpack_state(codec::pack(StepState{}, static_cast<std::uint16_t>(version)));
    ASSERT_FALSE(read) << version;
    EXPECT_TRUE(read.error().text.starts_with("unsupported protocol version " + std::to_string(version)))
        << read.error().text;
  }
  EXPECT_FALSE(unpack_state("x"));
}

}  // namespace
}  // namespace flurm::exec
