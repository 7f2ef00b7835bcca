// wire/sluids_test.cpp — requests that name jobs by their SLUIDs.
#include "wire/sluids.hpp"

#include "base/sluid.hpp"
#include "base/slurm_releases.hpp"
#include "gtest/gtest.h"
#include "wire/msg/job_control.hpp"
#include "wire/msg/step_info.hpp"

namespace flurm::wire {
namespace {

constexpr std::uint64_t kKnown = 0x123456789abc, kUnknown = 77;

std::optional<NamedJob> job_of(std::uint64_t sluid) {
  if (sluid != kKnown) return {};
  return NamedJob{JobId{12}, "9_3"};
}

template <class M>
M replaced(MsgType type, M message) {
  replace_sluids(*find_message(type), &message, v26_05, job_of);
  return message;
}

TEST(Sluids, a_step_id_without_a_number_gets_it) {
  const auto asked = [](StepId id) {
    JobStepInfoRequest request;
    request.step_id = id;
    return replaced(MsgType::REQUEST_JOB_STEP_INFO, request).step_id;
  };
  EXPECT_EQ(asked({.sluid = kKnown, .step_id = 1}), (StepId{.sluid = kKnown, .job_id = JobId{12}, .step_id = 1}));
  EXPECT_EQ(asked({.sluid = kUnknown}).job_id, JobId{kInfinite32}) << "not all jobs";
  EXPECT_EQ(asked({.sluid = kKnown, .job_id = JobId{5}}).job_id, JobId{5});
  EXPECT_EQ(asked({}).job_id, JobId{kNoVal32});
}

TEST(Sluids, texts_that_name_jobs_are_changed) {
  const auto named = [](std::string text) {
    return replaced(MsgType::REQUEST_KILL_JOB, JobStepKill{.sjob_id = std::move(text)}).sjob_id;
  };
  EXPECT_EQ(named(sluid_text(kKnown)), "9_3");
  EXPECT_EQ(named("7," + sluid_text(kKnown) + "," + sluid_text(kUnknown)), "7,9_3," + sluid_text(kUnknown));
  EXPECT_EQ(named("12_[1,3]"), "12_[1,3]");
  KillJobs filter{.job_name = sluid_text(kKnown), .jobs_array = {"4", sluid_text(kKnown)}};
  filter = replaced(MsgType::REQUEST_KILL_JOBS, filter);
  EXPECT_EQ(filter.jobs_array, (std::vector<std::string>{"4", "9_3"}));
  EXPECT_EQ(filter.job_name, sluid_text(kKnown)) << "a name like any other";
}

}  // namespace
}  // namespace flurm::wire
