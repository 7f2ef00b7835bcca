// stepd/pmi_outbox_test.cpp — what a PMIx server cannot make root hold or send.
#include "stepd/pmi_outbox.hpp"

#include <gtest/gtest.h>

namespace flurm::stepd {
namespace {

TEST(PmixOutbox, accepts_only_the_steps_nodes) {
  PmixOutbox outbox({{.name = "n1"}, {.name = "n2"}});
  EXPECT_TRUE(outbox.add({.to = 1, .number = 1, .node = "n2"}));
  EXPECT_FALSE(outbox.add({.to = 1, .number = 2, .node = "n9"}));
  EXPECT_FALSE(outbox.add({.to = 2, .number = 1, .node = "n2"}));
  EXPECT_EQ(outbox.parcels().size(), 1U);
}

TEST(PmixOutbox, fills_up_with_empty_messages_too) {
  PmixOutbox outbox({{.name = "n1"}, {.name = "n2"}});
  for (std::uint64_t number = 1; number < 100'000 && !outbox.is_full(); ++number)
    ASSERT_TRUE(outbox.add({.to = 1, .number = number, .node = "n2"}));
  EXPECT_TRUE(outbox.is_full());
  outbox.remove({.to = 0, .number = 1});
  EXPECT_TRUE(outbox.is_full());
  outbox.remove({.to = 1, .number = 1});
  EXPECT_FALSE(outbox.is_full());
}

}  // namespace
}  // namespace flurm::stepd
