// leader/leader_test.cpp — what is due when time passes, and the words of mails.
#include "gtest/gtest.h"
#include "leader/leader_timer.hpp"
#include "leader/programs/mail.hpp"
#include "leader/scheduler.hpp"
#include "state/world.hpp"

namespace flurm::ctld {
namespace {

using state::test::World;

TEST(LeaderTimer, a_tick_is_due_at_limits_and_forgetting_times_only) {
  World w;
  const JobId id = w.submit();
  EXPECT_FALSE(tick_due(w.state, w.now));
  w.start(id);
  EXPECT_FALSE(tick_due(w.state, w.now + 599));
  EXPECT_TRUE(tick_due(w.state, w.now + 600));
  w.finish(id);
  EXPECT_FALSE(tick_due(w.state, w.now + 299));
  EXPECT_TRUE(tick_due(w.state, w.now + 300));
  w.state.settings.min_job_age_s = 0;
  EXPECT_FALSE(tick_due(w.state, w.now + 300));
  state::SubmitJob late = w.job();
  late.request.deadline = w.now + 650;  // it needs 600 of them
  w.run(std::move(late));
  EXPECT_FALSE(tick_due(w.state, w.now + 50));
  EXPECT_TRUE(tick_due(w.state, w.now + 51));
}

TEST(Scheduler, a_job_s_end_cuts_the_pause_short_while_ends_make_others_start) {
  Patience patience;
  patience.passed(0, 4);
  patience.passed(4, 0);  // after a submission
  EXPECT_FALSE(patience.is_over(4));
  EXPECT_TRUE(patience.is_over(3));
  patience.passed(3, 1);
  EXPECT_TRUE(patience.is_over(3));
  patience.passed(3, 0);  // the next one needs more
  EXPECT_FALSE(patience.is_over(2));
  patience.passed(0, 1);
  EXPECT_TRUE(patience.is_over(0));
}

TEST(Scheduler, submissions_end_the_pause_while_new_jobs_start_at_once) {
  World w;
  NewJobs new_jobs;
  const auto pass = [&](JobId started) {
    sched::Plan plan;
    if (started.v != 0) plan.starts.push_back({.job = started});
    new_jobs.passed(w.state, plan);
  };
  const JobId first = w.submit();
  pass(first);
  pass({});  // after a job's end
  EXPECT_FALSE(new_jobs.are_waiting(w.state));
  w.submit();
  EXPECT_TRUE(new_jobs.are_waiting(w.state));
  pass(first);  // an older job starts, and the new one does not
  w.submit();
  EXPECT_FALSE(new_jobs.are_waiting(w.state));
}

TEST(Scheduler, slow_backfill_takes_a_fifth_of_the_time) {
  BackfillPace pace;
  pace.passed(1000, 100, true);
  pace.passed(1000, 4, false);
  EXPECT_TRUE(pace.is_due(1000));
  EXPECT_FALSE(pace.gives_way());
  pace.passed(1000, 100, false);
  EXPECT_TRUE(pace.gives_way());
  EXPECT_FALSE(pace.gives_way()) << "a stream of new jobs must not starve it";
  EXPECT_EQ(pace.left_ms(1100), 300U) << "a quicker one counts if it has started nothing";
  pace.passed(5000, 2000, true);
  EXPECT_FALSE(pace.is_due(12999));
  EXPECT_TRUE(pace.is_due(13000));
  pace.passed(100'000, 60'000, true);
  EXPECT_TRUE(pace.is_due(130'000)) << "no rarer than Slurm's";
}

TEST(Mail, subjects_read_as_slurms) {
  World w;
  const JobId id = w.submit();
  w.now = w.now + 65;
  w.start(id);
  EXPECT_EQ(mail_subject(w.at(id), 1, w.now), "Slurm Job_id=1 Name=job Began, Queued time 00:01:05");
  w.now = w.now + 3;
  w.finish(id, 2 << 8);
  EXPECT_EQ(mail_subject(w.at(id), 2, w.now), "Slurm Job_id=1 Name=job Ended, Run time 00:00:03, FAILED, ExitCode 2");
  EXPECT_EQ(mail_subject(w.at(id), 4, w.now), "Slurm Job_id=1 Name=job Failed, Run time 00:00:03, FAILED, ExitCode 2");
}

TEST(Mail, no_line_of_a_body_is_a_command_or_too_long) {
  EXPECT_EQ(mail_body(""), "");
  EXPECT_EQ(mail_body("a\n\n~!id\n.\nb\r~c"), "a\n\n ~!id\n .\nb?~c\n");
  const std::string line(900, 'x'), shorter(899, 'x');
  EXPECT_EQ(mail_body(line + "\n"), line + "\n");
  EXPECT_EQ(mail_body(line + "~!id\n"), line + "\n ~!id\n");
  EXPECT_EQ(mail_body(shorter + "\xc3\xa4"), shorter + "\n\xc3\xa4\n");
  EXPECT_LT(mail_body(std::string(1 << 20, 'x')).size(), 260U << 10);
}

TEST(Mail, goes_to_addresses_and_users_only) {
  for (const char* good : {"me", "_x", "a.b+tag@host.example.org", "me,you@host", "me, you", "o'brien@host",
                           "DOMAIN\\me", "telegram:123,mailto:me@host"})
    EXPECT_TRUE(names_recipients(good)) << good;
  for (const char* bad : {"--exec=touch /x", "-Eq", "me,-Eq", "me -Eq", "me\n-Eq", "|touch", "/tmp/x", "./x", "a/b",
                          "+folder", "$(id)", "`id`", "a;b", "<me@host>", "a\"b", ",", ""})
    EXPECT_FALSE(names_recipients(bad)) << bad;
}

}  // namespace
}  // namespace flurm::ctld
