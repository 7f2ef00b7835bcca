// noded/context/used_credentials_test.cpp — the list survives a restart, and stays small.
#include "noded/context/used_credentials.hpp"

#include <gtest/gtest.h>

#include <filesystem>

#include "exec/remove_tree.hpp"

namespace flurm::noded {
namespace {

TEST(UsedCredentials, only_expired_ones_are_forgotten) {
  std::string spool = "/tmp/flurm-used-XXXXXX";
  ASSERT_NE(mkdtemp(spool.data()), nullptr);
  constexpr std::uint32_t kSteps = 20'000, kLifetimeS = 100;
  const auto use = [](UsedCredentials& used, std::uint32_t step, std::uint32_t now) {
    return used.use({.job_id = 7, .step_id = step}, TimeS{step}, TimeS{now} - kLifetimeS);
  };
  UsedCredentials first(spool);
  for (std::uint32_t step = 0; step < kSteps; ++step) ASSERT_TRUE(use(first, step, step));
  EXPECT_LT(std::filesystem::file_size(spool + "/" + UsedCredentials::kFile), 100'000U);
  UsedCredentials restarted(spool);
  EXPECT_TRUE(use(restarted, kSteps, kSteps));
  for (std::uint32_t step = kSteps - kLifetimeS; step <= kSteps; ++step) EXPECT_FALSE(use(restarted, step, kSteps));
  EXPECT_TRUE(exec::remove_tree(spool));
}

}  // namespace
}  // namespace flurm::noded
