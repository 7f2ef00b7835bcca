// state/jobs/task_results_test.cpp — dependencies on tasks and jobs that have been purged. The results are
// Slurm 26.05's.
#include <gtest/gtest.h>

#include "base/slurm_releases.hpp"
#include "fmt/format.h"
#include "state/world.hpp"

namespace flurm::state::test {
namespace {

constexpr std::uint32_t kTaskFails = 1 << 8;

class PurgedTasks : public testing::Test {
 protected:
  void purge() {
    w.now = w.now + w.state.settings.min_job_age_s;
    w.run(Tick{});
  }
  void run_task(JobId array, std::uint32_t task, std::uint32_t wait_status) {
    w.start(array, 0, 1, task);
    w.finish(w.state.array_task(array, task)->id, wait_status);
  }
  /// Tasks 1 to 3. The first has failed, the second has succeeded, and both are purged.
  JobId partly_purged_array() {
    const JobId array = w.submit_array("1-3");
    run_task(array, 1, kTaskFails);
    run_task(array, 2, 0);
    purge();
    EXPECT_EQ(w.state.with_array(array).size(), 1U);
    w.state = load(save(w.state)).value();
    return array;
  }
  Reply submit(std::uint16_t client, const std::string& dependency, const char* tasks = nullptr) {
    SubmitJob job = w.job();
    job.request.client_version = client;
    job.dependencies = *model::parse_dependencies(dependency);
    if (tasks) job.array.emplace().pending = *model::TaskSet::parse(tasks, 100);
    return w.run(std::move(job));
  }
  static std::string_view fate(const model::Job& job) {
    if (job.dependencies.empty()) return "runs";
    return job.reason == model::JobReason::dependency_never_satisfied ? "never" : "waits";
  }

  World w;
};

TEST_F(PurgedTasks, an_array_has_failed_if_a_purged_task_has) {
  const JobId array = w.submit_array("1-2");
  const JobId ok = w.submit_after(fmt::format("afterok:{}", array.v));
  const JobId not_ok = w.submit_after(fmt::format("afternotok:{}", array.v));
  run_task(array, 1, kTaskFails);
  purge();
  ASSERT_EQ(w.state.array_task(array, 1), nullptr);
  EXPECT_EQ(fate(w.at(not_ok)), "waits");
  run_task(array, 2, 0);
  EXPECT_EQ(fate(w.at(ok)), "never");
  EXPECT_EQ(fate(w.at(not_ok)), "runs");
}

TEST_F(PurgedTasks, a_task_that_succeeds_when_it_is_requeued_has_not_failed) {
  const JobId array = w.submit_array("1-2");
  const JobId ok = w.submit_after(fmt::format("afterok:{}", array.v));
  run_task(array, 1, kTaskFails);
  const JobId task = w.state.array_task(array, 1)->id;
  w.run(RequeueJobs{.targets = {{.job = task}}, .forced = true});
  purge();
  w.start(task);
  w.finish(task);
  purge();
  run_task(array, 2, 0);
  EXPECT_EQ(fate(w.at(ok)), "runs");
}

TEST_F(PurgedTasks, aftercorr_follows_each_purged_task) {
  const JobId array = partly_purged_array();
  const JobId next = submit(wire::v24_11, fmt::format("aftercorr:{}", array.v), "1-3").job;
  EXPECT_EQ(fate(*w.state.array_task(next, 1)), "never");
  EXPECT_EQ(fate(*w.state.array_task(next, 2)), "runs");
  EXPECT_EQ(fate(*w.state.array_task(next, 3)), "waits");
  run_task(array, 3, 0);
  EXPECT_EQ(fate(*w.state.array_task(next, 1)), "never");
  EXPECT_EQ(fate(*w.state.array_task(next, 3)), "runs");
}

TEST_F(PurgedTasks, afterok_and_afternotok_need_a_record_or_the_result_of_a_task) {
  const JobId job = w.submit();
  w.start(job);
  w.finish(job, kTaskFails);
  const JobId array = partly_purged_array();
  for (const std::string& target : {std::to_string(job.v), fmt::format("{}_4", array.v)}) {
    EXPECT_EQ(submit(wire::v24_11, "afterok:" + target).code, Errc::dependency) << target;
    EXPECT_EQ(submit(wire::v26_05, "afternotok:" + target).code, Errc::dependency) << target;
    EXPECT_EQ(fate(w.at(submit(wire::v24_11, "afterany:" + target).job)), "runs") << target;
  }
  EXPECT_EQ(fate(w.at(submit(wire::v24_11, fmt::format("afterok:{}_3", array.v)).job)), "waits");
  EXPECT_EQ(fate(w.at(submit(wire::v26_05, fmt::format("afterok:{}_1", array.v)).job)), "never");
  EXPECT_EQ(fate(w.at(submit(wire::v26_05, fmt::format("afterok:{}_2", array.v)).job)), "runs");
}

TEST_F(PurgedTasks, clients_of_22_05_are_not_rejected_and_get_the_result_of_the_task) {
  const JobId array = partly_purged_array();
  EXPECT_EQ(fate(w.at(submit(wire::v22_05, fmt::format("afterok:{}_1", array.v)).job)), "never");
  EXPECT_EQ(fate(w.at(submit(wire::v22_05, fmt::format("afternotok:{}_1", array.v)).job)), "runs");
  EXPECT_EQ(fate(w.at(submit(wire::v22_05, fmt::format("afterok:{}_2", array.v)).job)), "runs");
  EXPECT_EQ(submit(wire::v22_05, "afterok:4711").code, Errc::dependency);
}

TEST_F(PurgedTasks, tasks_that_were_cancelled_in_bulk_have_failed) {
  const JobId array = w.submit_array("0-2000");
  const JobId of_all = w.submit_after(fmt::format("afterok:{}", array.v));
  const JobId of_one = w.submit_after(fmt::format("afterok:{}_1500", array.v));
  w.cancel({{.job = array, .tasks = *model::TaskSet::parse("1-2000", 3000)}});
  EXPECT_EQ(fate(w.at(of_one)), "never");
  run_task(array, 0, 0);
  EXPECT_EQ(fate(w.at(of_all)), "never");
}

TEST_F(PurgedTasks, the_results_are_purged_with_their_array) {
  const JobId first = partly_purged_array(), second = partly_purged_array();
  run_task(first, 3, 0);
  purge();
  EXPECT_FALSE(has_failed_task(w.state, first));
  EXPECT_TRUE(has_failed_task(w.state, second));
  run_task(second, 3, 0);
  purge();
  EXPECT_TRUE(w.state.task_results.empty());
}

}  // namespace
}  // namespace flurm::state::test
