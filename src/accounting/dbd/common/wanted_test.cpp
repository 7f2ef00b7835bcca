// dbd/common/wanted_test.cpp — the sorted lists find what a look at every entry finds.
#include "dbd/common/wanted.hpp"

#include <cstdint>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "acct/job.hpp"
#include "base/types.hpp"
#include "dbd/common/select.hpp"
#include "gtest/gtest.h"
#include "wire/step_id.hpp"

namespace flurm::dbd {
namespace {

class Chance {
 public:
  explicit Chance(std::uint32_t seed) : engine_(seed) {}
  std::uint32_t below(std::uint32_t end) { return static_cast<std::uint32_t>(engine_() % end); }
  std::uint32_t task() { return below(2) == 0 ? kNoVal32 : below(3); }
  /// '_' lies between the capitals and the small letters.
  std::string word() {
    std::string text;
    for (std::uint32_t left = below(3); left > 0; --left) text += "aAzZ_1\xc3"[below(7)];
    return text;
  }

 private:
  std::mt19937 engine_;
};

TEST(Wanted, is_what_the_list_holds_in_any_case) {
  for (std::uint32_t seed = 0; seed < 2000; ++seed) {
    Chance chance(seed);
    std::vector<std::string> list(chance.below(20));
    for (std::string& each : list) each = chance.word();
    const std::string item = chance.word();
    ASSERT_EQ(Wanted(list)(item), wanted(list, item)) << seed;
    ASSERT_EQ(Wanted(list)(11), wanted(list, 11)) << seed;
  }
}

TEST(Wanted, is_everything_without_a_list) {
  std::optional<std::vector<std::string>> list;
  EXPECT_TRUE(Wanted(list)("ann"));
  list = {"bob"};
  EXPECT_FALSE(Wanted(list)("ann"));
}

bool names(const wire::SelectedStep& step, const acct::Job& job) {
  if (step.step_id.sluid != 0) return step.step_id.sluid == job.sluid;
  const std::uint32_t id = step.step_id.job_id.v;
  return (id == job.job_id || id == job.array_job_id || id == job.het_job_id) &&
         (step.array_task_id == kNoVal32 || step.array_task_id == job.array_task_id);
}

TEST(NamedSteps, of_a_job_come_once_each_and_in_the_order_given) {
  for (std::uint32_t seed = 0; seed < 2000; ++seed) {
    Chance chance(seed);
    acct::Job job;
    job.job_id = 1 + chance.below(4);
    job.array_job_id = chance.below(5);
    job.het_job_id = chance.below(5);
    job.array_task_id = chance.task();
    job.sluid = chance.below(3);
    std::vector<wire::SelectedStep> list(chance.below(30));
    std::vector<const wire::SelectedStep*> expected;
    for (wire::SelectedStep& each : list) {
      each.step_id.job_id.v = chance.below(5);
      each.step_id.sluid = chance.below(2) == 0 ? 0 : chance.below(3);
      each.array_task_id = chance.task();
      if (names(each, job)) expected.push_back(&each);
    }
    ASSERT_EQ(NamedSteps(list).of(job), expected) << seed;
  }
}

}  // namespace
}  // namespace flurm::dbd
