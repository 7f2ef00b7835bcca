// workload/readers_test.cpp — jobs, accounts and reservations as sites save them.
#include "gtest/gtest.h"
#include "workload/accounts.hpp"
#include "workload/jobs.hpp"
#include "workload/reservations.hpp"

namespace flurm::workload {
namespace {

constexpr TimeS kMonday{1'770'019'200};  // 2026-02-02T08:00:00Z

Workload jobs_in(const std::string& text, const Selection& selection = {}) {
  return read_jobs(text, selection, kUtcZone).value();
}

std::string error_of(const std::string& text) {
  const auto read = read_jobs(text, {}, kUtcZone);
  return read ? "" : read.error().text;
}

Request request_with(const std::string& columns, const std::string& values) {
  return jobs_in("JobID|User|Submit|ElapsedRaw|Timelimit|" + columns + "\n1|ada|2026-02-02|5|10|" + values)
      .jobs[0]
      .request;
}

TEST(Sacct, ReadsOneJobInManyForms) {
  const Job expected{.id = "1",
                     .request = {.user = "ada", .time_limit = 1440, .cpus = 4, .nodes = 2},
                     .submit = kMonday,
                     .eligible = kMonday,
                     .run_s = 90};
  for (const char* text :
       {"JobID|User|Submit|Elapsed|Timelimit|AllocTRES\n1|ada|2026-02-02T08:00:00|00:01:30|1-00:00:00|cpu=4,node=2\n",
        "\xef\xbb\xbfuser|jobid|submit|elapsedraw|timelimitraw|ncpus|nnodes|\r\n\r\nada|1|1770019200|90|1440|4|2|\r\n",
        "JobID,AllocTRES,ReqTRES,User,Submit,Elapsed,Timelimit\n1,cpu=4,node=2,cpu=2,node=2,ada,1770019200,01:30,1440",
        "February\nJobID,User,Submit,Elapsed,Timelimit,AllocTRES\n1,ada,2026-02-02 08:00,0:01:30,1440,\"cpu=4,node=2\"",
        "JobID^^User^^Submit^^Elapsed^^Timelimit^^ReqTRES\r1^^ada^^2026-02-02T09:00:00+01:00^^1:30^^1-0^^cpu=4,node=2",
        "JobID|JobName|User|Submit|Elapsed|Timelimit|ReqTRES\n1|\"a\nc|ada|1770019200|1:30|1-0|cpu=4,node=2",
        "JobID|JobName|User|Submit|Elapsed|Timelimit|NCPUS|NNodes|Constraints\n1|a|b|ada|1770019200|1:30|1-0|4|2|"}) {
    ASSERT_EQ(error_of(text), "") << text;
    EXPECT_TRUE(jobs_in(text).jobs == std::vector{expected}) << text;
  }
}

TEST(Sacct, ReconstructsTheRequest) {
  EXPECT_EQ(request_with("NCPUS|Constraints", "1|a|b").constraints, "a|b");
  EXPECT_EQ(request_with("NCPUS|ReqMem", "2K|1.50Gc").memory_mib, 2048U * 1536);
  EXPECT_EQ(request_with("ReqTRES|AllocTRES", "cpu=8,node=1|cpu=8,node=3").nodes, 0U);
  EXPECT_EQ(request_with("AllocTRES", "cpu=1,energy=18446744073709551614,license/x=2").licenses, "x:2");
  const std::string allocated = "|cpu=1,gres/gpu:a=2,gres/gpu=2";
  EXPECT_EQ(request_with("ReqTRES|AllocTRES", "gres/gpu=2" + allocated).gres, (NamedTres{{"gpu", 2}}));
  EXPECT_EQ(request_with("ReqTRES|AllocTRES", "gres/gpu:a=2" + allocated).gres, (NamedTres{{"gpu:a", 2}}));
}

TEST(Sacct, CountsSkippedRows) {
  const std::string header = "JobID|Cluster|User|Submit|Start|ElapsedRaw|Timelimit|State|NCPUS\n";
  const Workload read = jobs_in(header +
                                    "1|c|ada|2026-02-02|2026-02-02|5|10|RUNNING|1\n"
                                    "1.batch|c||2026-02-02|2026-02-02|5||RUNNING|1\n"
                                    "2|c|ada|2026-02-02|2026-02-03|0|10|CANCELLED by 5|1\n"
                                    "3_[1-9]|c|ada|2026-02-02|Unknown|0|10|PENDING|1\n"
                                    "4|other|ada|2026-02-02|2026-02-02|5|10|COMPLETED|1\n"
                                    "5|c|ada\n" +
                                    header +
                                    "1|c|ada|2026-02-02|2026-02-02|50|10|REQUEUED|1\n"
                                    "1|c|ada|2026-02-03|2026-02-03|70|10|COMPLETED|1\n",
                                {.cluster = "c"});
  ASSERT_EQ(read.jobs.size(), 2U);
  EXPECT_EQ(read.jobs[0].run_s, 50);
  EXPECT_EQ(read.skipped.size(), 5U);
  EXPECT_EQ(read.skipped.at("never started, so the run time is unknown").count, 2U);
  EXPECT_EQ(read.skipped.at("malformed").first, "line 7: 3 fields, but the header has 9");
}

TEST(Sacct, ExplainsWhatItCannotRead) {
  EXPECT_FALSE(parse_named_tres("cpus=4,node=1"));
  EXPECT_TRUE(error_of("JobID|User|Elapsed|NCPUS\n").starts_with("missing columns: Submit, Timelimit. Export"));
  EXPECT_TRUE(error_of("JobID    User    Submit\n-----    ----    ------\n").contains("sacct -a"));
  for (const std::string date : {"01/02/2026", "2026-02-30", "46055", "2026-02-02 8:00 PM"})
    EXPECT_TRUE(error_of("JobID|User|Elapsed|NCPUS|Timelimit|Submit\n1|a|1:00|1|1|" + date).contains(date));
}

TEST(Swf, ReadsJobsOfAPeriod) {
  const Workload read = jobs_in(
      "; UnixStartTime: 1770019200\n"
      "1 0 7 100 4 1.5 -1 4 61 -1 1 3 2 -1 -1 -1 -1 -1\n"
      "2 10 -1 100 -1 -1 -1 8 -1 -1 1 3 -1 -1 -1 -1 -1 -1\n"
      "3 11 0 -1 4 -1 -1 4 60 -1 5 3 2 -1 -1 -1 -1 -1\n"
      "4 20 0 100 4 -1 -1 4 60 -1 1 3 2 -1 -1 -1 -1 -1\n",
      {.since = kMonday + 10, .until = kMonday + 20});
  ASSERT_EQ(read.jobs.size(), 2U);
  EXPECT_TRUE(read.jobs[0].request == (Request{.user = "user3", .account = "group2", .time_limit = 2, .cpus = 4}));
  EXPECT_EQ(read.jobs[0].eligible - kMonday, 7);
  EXPECT_FALSE(read.jobs[0].is_measured);
  EXPECT_TRUE(read.jobs[1].request == (Request{.user = "user3", .cpus = 8}));
  EXPECT_EQ(read.skipped.size(), 2U);
}

TEST(Accounts, IgnoreAColumnOfTheSiteButNoMisspeltLimit) {
  Accounts accounts{conf::Config()};
  EXPECT_TRUE(accounts.read("Name|Priority|Notes\nnormal|0|ask Bob\n"));
  EXPECT_FALSE(accounts.read("Name|Priority|MaxJbosPU\nnormal|0|1\n"));
}

TEST(Accounts, InheritLimitsAndAddWhatIsMissing) {
  Accounts accounts{conf::Config()};
  ASSERT_TRUE(
      accounts.read("Cluster - 'c':QOS='normal'\r\n"
                    "Account - 'a-b':Description='Bob's lab: x':MaxTRESPerJob=gres/gpu:a=2,mem=1G:MaxJobs=3\r\n"
                    "Parent - 'a-b'\r\nUser - 'ada':QOS='+high':MaxWall=01:00:00\r\n"));
  ASSERT_TRUE(accounts.read("Name|Priority|GraceTime|Preempt|PreemptMode\nhigh|7|00:01:00|normal|cluster\n"));
  EXPECT_EQ(accounts.read("User - 'x':MaxJbos=1").error().text, "line 1: maxjbos: unknown key");
  Notes notes;
  const acct::Books books = std::move(accounts).finish({{.request = {.user = "ben", .account = "a-b"}}}, notes);
  const acct::Assoc& ada = *books.user_assoc("", "a-b", "ada");
  EXPECT_EQ(ada.limits.max_tres_pj,
            (acct::TresCounts{{acct::tres_mem, 1024}, {books.find_tres("gres", "gpu:a")->id, 2}}));
  EXPECT_EQ(ada.limits.max_wall_pj, 60U);
  EXPECT_EQ(ada.qos.size(), 2U);
  EXPECT_EQ(books.user_assoc("", "a-b", "ben")->limits.max_jobs, 3U);
  EXPECT_EQ(books.find_qos("high")->grace_time, 60U);
  EXPECT_EQ(notes.size(), 2U);
}

TEST(Accounts, ALaterFileCanMoveAnAccount) {
  Accounts accounts{conf::Config()};
  for (const char* text : {"Account - a\nAccount - b", "Parent - a\nAccount - b", "Account - b:Fairshare=5"})
    ASSERT_TRUE(accounts.read(text));
  Notes notes;
  const acct::Books books = std::move(accounts).finish({}, notes);
  EXPECT_EQ(books.account_assoc("", "b")->parent_id, books.account_assoc("", "a")->id);
  EXPECT_EQ(books.account_assoc("", "b")->shares, 5U);
}

TEST(Reservations, JobsGetTheOccurrenceThatTheyRanIn) {
  Workload workload;
  auto read = read_reservations(
                  "Name|TimeStart|TimeEnd|Flags|NodeName\n"
                  "r|2026-02-01|2026-02-02|DAILY|n1\nr|2026-02-02|2026-02-03|DAILY|n1\n",
                  kUtcZone, workload.notes)
                  .value();
  for (const char* name : {"r", "gone"})
    workload.jobs.push_back({.request = {.reservation = name}, .recorded_start = kMonday});
  bind_reservations(read, workload);
  EXPECT_EQ(workload.jobs[0].request.reservation, "r#2");
  EXPECT_EQ(workload.jobs[1].request.reservation, "");
  EXPECT_EQ(workload.notes.size(), 1U);
}

}  // namespace

}  // namespace flurm::workload
