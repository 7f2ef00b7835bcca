// auth/used_tokens_test.cpp — what is remembered of whom, and how long.
#include "auth/used_tokens.hpp"

#include "gtest/gtest.h"

namespace flurm::auth {
namespace {

TEST(UsedTokens, a_token_is_refused_up_to_its_last_second) {
  UsedTokens used;
  EXPECT_TRUE(used.note({TimeS{60}, 1, "a"}, TimeS{0}));
  EXPECT_TRUE(used.note({TimeS{30}, 1, "b"}, TimeS{0}));
  EXPECT_FALSE(used.note({TimeS{60}, 1, "a"}, TimeS{60}));
}

TEST(UsedTokens, a_user_who_has_too_many_waits_alone_until_they_expire) {
  UsedTokens used;
  for (std::size_t i = 0; i < UsedTokens::kOfUserMax; ++i)
    ASSERT_TRUE(used.note({TimeS{60}, 1, std::to_string(i)}, TimeS{0}));
  EXPECT_FALSE(used.note({TimeS{90}, 1, "more"}, TimeS{30}));
  EXPECT_TRUE(used.note({TimeS{90}, 0, "of root"}, TimeS{30}));
  EXPECT_TRUE(used.note({TimeS{90}, 1, "more"}, TimeS{61}));
}

}  // namespace
}  // namespace flurm::auth
