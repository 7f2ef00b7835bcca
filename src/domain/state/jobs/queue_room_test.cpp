// state/jobs/queue_room_test.cpp — an array counts as one job, and the records of its tasks have their own bounds.
#include "state/jobs/queue_room.hpp"

#include "gtest/gtest.h"
#include "state/jobs/job_purge.hpp"
#include "state/world.hpp"

namespace flurm::state {
namespace {

constexpr Errc kFull = Errc::error_on_desc_to_record_copy;

class QueueRoom : public testing::Test {
 protected:
  QueueRoom() { w.state.settings.max_job_count = 10; }

  Reply submit_array(const std::string& tasks, const std::string& dependency = "", std::uint32_t uid = 1000) {
    SubmitJob submit = w.job();
    submit.request.user_id = uid;
    submit.array.emplace().pending = *model::TaskSet::parse(tasks, 4'000'000);
    if (!dependency.empty()) submit.dependencies = *model::parse_dependencies(dependency);
    return w.run(std::move(submit));
  }
  /// Task 1 fails.
  void run_tasks(JobId array, std::uint32_t first, std::uint32_t last) {
    for (std::uint32_t task = first; task <= last; ++task) {
      w.start(array, 0, 1, task);
      w.finish(w.state.array_task(array, task)->id, task == 1 ? 256 : 0);
    }
  }
  Reply hold(JobId array, const char* tasks) {
    UpdateJobs update{.targets = {{.job = array, .tasks = *model::TaskSet::parse(tasks, 4'000'000)}}};
    update.priority = 0;
    return w.run(std::move(update));
  }

  test::World w;
};

TEST_F(QueueRoom, an_array_counts_once_whatever_its_tasks_do) {
  const JobId array = submit_array("1-1000000").job;
  run_tasks(array, 1, 30);
  w.start(array, 0, 1, 31);
  ASSERT_EQ(hold(array, "100-119").code, Errc::success);
  EXPECT_EQ(w.state.task_records, (TaskRecords{.all = 51, .finished = 30, .waiting = 20, .unstarted = 999'948}));
  EXPECT_EQ(load(save(w.state))->task_records, w.state.task_records);
  for (int count = 2; count <= 10; ++count) EXPECT_EQ(w.run(w.job()).code, Errc::success) << count;
  EXPECT_TRUE(is_queue_full(w.state));
  EXPECT_EQ(w.run(w.job()).code, kFull);
}

TEST_F(QueueRoom, in_an_older_format_each_task_counts) {
  w.go_back_to_format(21);
  EXPECT_EQ(submit_array("1-11").code, kFull);
  EXPECT_EQ(submit_array("1-10").code, Errc::success);
  EXPECT_EQ(w.run(w.job()).code, kFull);
}

TEST_F(QueueRoom, the_oldest_tasks_of_the_largest_array_are_purged_early_and_keep_their_results) {
  const JobId small = submit_array("2-4").job, large = submit_array("1-1000").job;
  run_tasks(small, 2, 4);
  run_tasks(large, 1, 8);
  EXPECT_FALSE(has_surplus_tasks(w.state));
  run_tasks(large, 9, 50);
  EXPECT_TRUE(has_surplus_tasks(w.state));
  w.run(Tick{});
  EXPECT_EQ(w.state.task_records.finished, 9U);
  EXPECT_EQ(w.state.with_array(small).size(), 3U);
  EXPECT_FALSE(w.state.array_task(large, 43));
  EXPECT_TRUE(w.state.array_task(large, 44));
  EXPECT_EQ(result_of_task(w.state, large, 2), TaskResult::succeeded);
  EXPECT_TRUE(failed_task(w.state, large, 1));

  const JobId after = submit_array("1-2", fmt::format("aftercorr:{}", large.v)).job;
  EXPECT_EQ(w.state.array_task(after, 1)->reason, model::JobReason::dependency_never_satisfied);
  EXPECT_TRUE(w.state.array_task(after, 2)->dependencies.empty());
}

TEST_F(QueueRoom, an_array_whose_last_task_is_purged_early_does_not_stay) {
  w.state.settings.max_job_count = 2;
  const JobId first = submit_array("2-3").job, second = submit_array("2-9").job;
  w.start(first, 1, 1, 2);
  run_tasks(first, 3, 3);
  w.now = w.now + 400;
  w.run(Tick{});
  ASSERT_TRUE(w.state.job(first)) << "it stays for its running task";
  w.finish(w.state.array_task(first, 2)->id, 0, 1);
  w.state.settings.max_job_count = 1;
  run_tasks(second, 2, 3);
  w.run(Tick{});
  ASSERT_FALSE(w.state.array_task(first, 2));
  w.now = w.now + 400;
  w.run(Tick{});
  EXPECT_FALSE(w.state.job(first));
}

TEST_F(QueueRoom, all_arrays_together_have_a_bound) {
  w.state.settings.max_job_count = 10'000;
  for (int count = 0; count < 25; ++count) ASSERT_EQ(submit_array("1-4000000").code, Errc::success);
  const Reply reply = submit_array("1-4000000");
  EXPECT_EQ(reply.code, kFull);
  EXPECT_TRUE(reply.text.contains("at most 100000000 tasks")) << reply.text;
  EXPECT_EQ(w.run(w.job()).code, Errc::success);
  EXPECT_EQ(submit_array("1-4000000", "", 1001).code, Errc::success) << "another user has a share";
  w.cancel({{.job = JobId{1}, .whole_array = true}, {.job = JobId{2}, .whole_array = true}});
  EXPECT_EQ(submit_array("1-4000000").code, Errc::success);
}

TEST_F(QueueRoom, cancelled_ranges_are_no_jobs_and_are_purged_early) {
  const JobId array = submit_array("1-1000000").job;
  for (int range = 1; range <= 20; ++range)
    w.cancel({{.job = array, .tasks = *model::TaskSet::parse(fmt::format("{0}0000-{0}4999", range), 4'000'000)}});
  EXPECT_FALSE(is_queue_full(w.state));
  w.run(Tick{});
  EXPECT_EQ(w.state.jobs.size(), 10U);
  EXPECT_EQ(result_of_task(w.state, array, 10'000), TaskResult::cancelled_in_bulk);
}

TEST_F(QueueRoom, each_array_keeps_some_failures_when_others_have_taken_the_room) {
  const JobId array = submit_array("1-1000").job;
  w.state.failed_tasks_kept = 100'000;
  for (std::uint32_t task = 1; task <= 30; ++task) {
    w.start(array, 0, 1, task);
    w.finish(w.state.array_task(array, task)->id, (task == 4 ? 9U : 2U) << 8);
  }
  w.run(Tick{});
  EXPECT_EQ(load(save(w.state))->failed_tasks_kept, 10U);
  EXPECT_EQ(worst_failed_task(w.state, array)->job.array->task, 4U);
}

TEST_F(QueueRoom, aftercorr_reserves_a_record_for_each_task) {
  const JobId first = submit_array("1-1000000").job;
  const std::string dependency = fmt::format("aftercorr:{}", first.v);
  EXPECT_EQ(submit_array("1-100001", dependency).code, Errc::einval);
  const JobId second = submit_array("1-60000", dependency).job;
  run_tasks(first, 2, 6);
  EXPECT_EQ(w.state.task_records.waiting, 59'999U) << "the same, although five have a record now";
  EXPECT_EQ(submit_array("1-60000", dependency).code, kFull);
  EXPECT_EQ(submit_array("1-40000", dependency).code, Errc::success);
  EXPECT_EQ(submit_array("1-5", dependency).code, kFull);
  EXPECT_EQ(submit_array("1-10001", dependency, 1001).code, kFull);
  EXPECT_EQ(submit_array("1-10000", dependency, 1001).code, Errc::success) << "another user has a share";
  w.cancel({{.job = second, .whole_array = true}});
  EXPECT_EQ(submit_array("1-5", dependency).code, Errc::success);
}

TEST_F(QueueRoom, an_array_is_held_when_its_requeued_tasks_reach_the_bound) {
  w.state.settings.requeue_exit = *model::TaskSet::parse("1", 255);
  const JobId array = submit_array("1-1000000").job;
  ASSERT_EQ(hold(array, "3-100000").code, Errc::success);
  for (const std::uint32_t task : {1U, 2U}) {
    EXPECT_NE(w.at(array).priority, 0U);
    w.start(array, 0, 1, task);
    w.finish(w.state.array_task(array, task)->id, 256);
  }
  EXPECT_EQ(w.at(array).priority, 0U);
  EXPECT_EQ(w.at(array).state_desc, "100000 tasks wait to run again");
}

}  // namespace
}  // namespace flurm::state
