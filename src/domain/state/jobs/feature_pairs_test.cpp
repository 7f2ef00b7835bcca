// state/jobs/feature_pairs_test.cpp — an update or a requeue keeps right what depends on it.
#include <gtest/gtest.h>

#include "state/warned_job.hpp"
#include "state/world.hpp"

namespace flurm::state::test {
namespace {

using model::JobReason;

UpdateJobs update_of(JobId id) { return {.targets = {{.job = id, .tasks = {}}}, .by_operator = true}; }

Errc set_priority_of(World& w, JobId id, std::uint32_t priority) {
  UpdateJobs update = update_of(id);
  update.priority = priority;
  return w.run(update).code;
}

TEST(Age, starts_again_after_a_hold) {
  World w;
  for (const JobId id : {w.submit(), w.submit_array("1-5")}) {
    ASSERT_TRUE(w.at(id).accrue_time);
    set_priority_of(w, id, 0);
    EXPECT_FALSE(w.at(id).accrue_time);
    w.now = w.now + 100;
    set_priority_of(w, id, kInfinite32);
    EXPECT_EQ(w.at(id).accrue_time, w.now);
  }
}

TEST(Age, starts_again_after_a_hold_of_the_last_release) {
  World w;
  w.go_back_to_format(kLastReleaseFormat);
  const JobId id = w.submit();
  set_priority_of(w, id, 0);
  EXPECT_EQ(w.at(id).accrue_time, w.now);
  w.now = w.now + 100;
  w.use_newest_format();
  set_priority_of(w, id, kInfinite32);
  EXPECT_EQ(w.at(id).accrue_time, w.now);
}

TEST(Age, starts_again_after_a_dependency) {
  World w;
  const JobId first = w.submit(), id = w.submit();
  UpdateJobs update = update_of(id);
  update.dependency_text = fmt::format("afterany:{}", first.v);
  update.dependencies = *model::parse_dependencies(*update.dependency_text);
  ASSERT_EQ(w.run(update).code, Errc::success);
  EXPECT_FALSE(w.at(id).accrue_time);
  w.now = w.now + 100;
  w.start(first);
  w.finish(first);
  EXPECT_EQ(w.at(id).accrue_time, w.now);
}

TEST(Age, follows_the_begin_time_in_both_directions) {
  World w;
  const JobId id = w.submit();
  for (const std::int64_t ahead_s : {1000, 10}) {
    UpdateJobs update = update_of(id);
    update.begin_time = w.now + ahead_s;
    ASSERT_EQ(w.run(update).code, Errc::success);
    EXPECT_EQ(w.at(id).accrue_time, w.now + ahead_s);
  }
}

TEST(Age, outlasts_other_updates) {
  World w;
  const JobId id = w.submit();
  const TimeS submitted = std::exchange(w.now, w.now + 100);
  UpdateJobs update = update_of(id);
  update.time_limit = 5;
  w.run(update);
  set_priority_of(w, id, 77);
  set_priority_of(w, id, kInfinite32);
  EXPECT_EQ(w.at(id).accrue_time, submitted);
}

TEST(EndTime, a_lower_limit_does_not_count_the_suspension_in_progress) {
  World w;
  const JobId id = w.run(w.job(60)).job;
  w.start(id);
  w.now = w.now + 60;
  w.run(SuspendJobs{.targets = {{.job = id, .tasks = {}}}});
  w.now = w.now + 7200;
  UpdateJobs update = update_of(id);
  update.time_limit = 30;
  ASSERT_EQ(w.run(update).code, Errc::success);
  w.run(SuspendJobs{.targets = {{.job = id, .tasks = {}}}, .resume = true});
  EXPECT_EQ(w.at(id).end_time - w.now, 29 * 60);
}

TEST(EndTime, a_later_one_renews_the_signal) {
  World w;
  const JobId id = run_until_warned(w, 30);
  ASSERT_TRUE(w.at(id).time_limit_signaled);
  UpdateJobs update = update_of(id);
  update.end_time = w.now + 600;
  ASSERT_EQ(w.run(update).code, Errc::success);
  w.now = w.now + 580;
  w.run(Tick{});
  EXPECT_EQ(w.at(id).time_limit_signaled, w.now);
}

TEST(FailedDependency, waits_again_when_its_job_is_requeued) {
  for (const auto& [type, bad, good] : {std::tuple("afterok", 256U, 0U), std::tuple("afternotok", 0U, 256U)}) {
    World w;
    const JobId first = w.submit(), other = w.submit();
    const JobId id = w.submit_after(fmt::format("{}:{}", type, first.v));
    const JobId of_other = w.submit_after(fmt::format("{}:{}", type, other.v));
    for (const JobId each : {first, other}) {
      w.start(each);
      w.finish(each, bad);
    }
    for (const std::uint32_t status : {bad, good}) {
      ASSERT_EQ(w.at(id).reason, JobReason::dependency_never_satisfied);
      ASSERT_EQ(w.run(RequeueJobs{.targets = {{.job = first, .tasks = {}}}}).code, Errc::success);
      EXPECT_EQ(w.at(id).reason, JobReason::dependency);
      w.now = w.now + 200;
      w.start(first);
      w.finish(first, status);
    }
    EXPECT_TRUE(w.at(id).dependencies.empty());
    EXPECT_EQ(w.at(of_other).reason, JobReason::dependency_never_satisfied);
  }
}

TEST(MailEffect, keeps_the_run_that_it_is_about) {
  World w;
  SubmitJob submit = w.job();
  submit.request.mail_type = model::mail_bit::begin | model::mail_bit::requeue;
  const JobId id = w.run(std::move(submit)).job;
  w.start(id);
  const TimeS start = std::exchange(w.now, w.now + 30);
  w.run(RequeueJobs{.targets = {{.job = id, .tasks = {}}}});
  w.clean(id);
  ASSERT_FALSE(w.at(id).start_time);
  int mails = 0;
  w.state.effects.for_each([&](std::uint64_t, const EffectPtr& open) {
    if (!open->is<effect::Mail>()) return true;
    const auto stored = codec::unpack<Effect>(codec::pack(*open, kFormat), kFormat);
    EXPECT_EQ(stored->as<effect::Mail>().record->start_time, start);
    return ++mails != 0;
  });
  EXPECT_EQ(mails, 2);
}

}  // namespace
}  // namespace flurm::state::test
