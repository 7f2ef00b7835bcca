// handlers/jobs/command_parts_test.cpp — the parts of a command do what the whole would, each to a bounded number.
#include "handlers/jobs/command_parts.hpp"

#include "gtest/gtest.h"
#include "handlers/access/job_targets.hpp"
#include "state/world.hpp"

namespace flurm::ctld {
namespace {

class CommandPartsTest : public testing::Test {
 protected:
  CommandPartsTest() { w.state.settings.max_array_size = w.state.settings.max_job_count = 100'000; }

  CommandParts divided(const std::string& jobs, bool ends_jobs = false) const {
    return divide_targets(w.state, *job_targets(w.state, jobs), ends_jobs);
  }
  static state::UpdateJobs shorten(std::vector<state::Target> targets) {
    state::UpdateJobs update{.targets = std::move(targets)};
    update.time_limit = 5;
    return update;
  }
  /// Gives each of these tasks a record.
  void split(const std::string& tasks) { ASSERT_EQ(w.run(shorten(*job_targets(w.state, tasks))).code, Errc::success); }

  state::test::World w;
};

TEST_F(CommandPartsTest, a_command_for_few_records_stays_whole) {
  w.submit_array("0-9999");
  for (const char* jobs : {"1", "1_[0-9999]", "1_[1-1024]"}) EXPECT_TRUE(divided(jobs).parts.empty()) << jobs;
  EXPECT_TRUE(divided("1_[1-9999]", true).parts.empty()) << "cancelled tasks share a record";
  EXPECT_EQ(divided("1_[1-1025]").parts.size(), 2U);
}

TEST_F(CommandPartsTest, a_change_may_not_give_too_many_tasks_a_record) {
  w.state.settings.max_array_size = 1'000'001;
  w.submit_array("1-1000000");
  const auto has_room = [&](const char* jobs) {
    return check_room_for_change(w.state, shorten(*job_targets(w.state, jobs))).has_value();
  };
  for (const char* jobs : {"1", "1_[1-1000000]", "1_[1-100000]"}) EXPECT_TRUE(has_room(jobs)) << jobs;
  EXPECT_FALSE(has_room("1_[1-100001]"));
  split("1_5");
  EXPECT_TRUE(has_room("1_[1-100000]"));
  EXPECT_FALSE(has_room("1_[6-100005]"));

  state::UpdateJobs corresponding{.targets = *job_targets(w.state, "1")};
  corresponding.dependencies = *model::parse_dependencies("aftercorr:7");
  EXPECT_FALSE(check_room_for_change(w.state, corresponding));
  w.cancel(*job_targets(w.state, "1_[6-7]"));
  split("1_[10-100007]");
  EXPECT_TRUE(check_room_for_change(w.state, state::RequeueJobs{.targets = *job_targets(w.state, "1_6")}));
  EXPECT_FALSE(check_room_for_change(w.state, state::RequeueJobs{.targets = *job_targets(w.state, "1_[6-7]")}));
}

TEST_F(CommandPartsTest, each_named_task_is_changed_once_and_no_other) {
  const JobId array = w.submit_array("0-9999");
  split("1_[100-700]");
  const std::string named = "3,50-2000,3000-9000:3,9999";
  std::vector<std::uint32_t> changed;
  for (const auto& part : divided("1_[" + named + "]").parts) {
    const state::Reply reply = w.run(shorten(part));
    EXPECT_EQ(reply.code, Errc::success);
    EXPECT_LE(reply.results.size(), kRecordsPerPart);
    for (const state::TargetResult& result : reply.results) changed.push_back(result.task);
  }
  const model::TaskSet wanted = *model::TaskSet::parse(named, 9999);
  EXPECT_EQ(changed.size(), wanted.count());
  for (std::uint32_t task = 0; task < 10'000; ++task)
    ASSERT_EQ(w.state.array_task(array, task)->time_limit, wanted.contains(task) ? 5U : 10U) << task;
}

TEST_F(CommandPartsTest, a_task_that_starts_between_two_parts_is_cancelled_with_its_array) {
  const JobId array = w.submit_array("0-2999");
  split("1_[10-2999]");
  const CommandParts cancellation = divided("1", true);
  ASSERT_EQ(cancellation.parts.size(), 3U);
  std::uint32_t task = 0;
  for (const auto& part : cancellation.parts) {
    w.start(array, 0, 1U << task, task);
    ++task;
    EXPECT_EQ(w.cancel(part).code, Errc::success);
  }
  for (const model::Job* job : w.state.with_array(array)) ASSERT_EQ(job->state.base, model::JobBase::cancelled);
}

TEST_F(CommandPartsTest, a_cancellation_frees_nothing_for_the_jobs_of_its_later_parts) {
  const JobId running = w.submit();
  w.start(running);
  std::vector<state::Target> all{{.job = running}, {.job = w.submit()}};
  while (all.size() < 2 * kRecordsPerPart)
    all.push_back({.job = w.submit_after(fmt::format("afterany:{}", all.back().job.v))});
  const CommandParts cancellation = divide_targets(w.state, all, true);
  ASSERT_EQ(cancellation.parts.size(), 2U);
  w.cancel(cancellation.parts.front());
  EXPECT_EQ(w.shown(running), "RUNNING");
  EXPECT_EQ(w.state.dependent.size(), w.state.pending.size() - 1) << "only the first of the chain can start";
}

}  // namespace
}  // namespace flurm::ctld
