// state/accounting/recent_use_test.cpp — when RequestAdvice has a line for a job.
#include "state/accounting/recent_use.hpp"

#include <gtest/gtest.h>

#include "acct/tres.hpp"
#include "state/world.hpp"

namespace flurm::state {
namespace {

struct RequestAdvice : testing::Test, test::World {
  static constexpr const char* kBoth =
      "3 recent runs of this job used at most 200 MiB per node and 10 min; consider --mem=300M --time=00:14:00";

  std::string gather_type = "jobacct_gather/linux";

  RequestAdvice() { state.settings.records_recent_use = true; }

  SubmitJob request(const std::string& name = "train", std::uint32_t minutes = 120, std::uint64_t mib = 1000) {
    SubmitJob submit = job(minutes);
    submit.request.name = name;
    submit.request.pn_min_memory = mib;
    return submit;
  }
  JobId begin(const SubmitJob& submit, std::int64_t seconds) {
    const JobId id = run(submit).job;
    start(id, 0, 1, kNoVal32, submit.request.pn_min_memory);
    now = now + seconds;
    return id;
  }
  void runs(int count, const SubmitJob& submit, std::int64_t seconds = 600, std::uint64_t mib = 200,
            std::uint32_t status = 0) {
    for (int i = 0; i < count; ++i) {
      const JobId id = begin(submit, seconds);
      model::StepUsage usage;
      usage.tres.push_back({.id = acct::tres_mem});
      usage.tres.back().in.total = usage.tres.back().in.max = mib << 20;
      run(EndBatch{.job = id, .wait_status = status, .usage = usage});
      clean(id);
    }
  }
  std::string advice(const SubmitJob& submit) const { return request_advice(state, submit, gather_type, now); }
};

TEST_F(RequestAdvice, needs_three_runs_of_the_same_user_name_and_size) {
  runs(2, request());
  EXPECT_EQ(advice(request()), "");
  runs(1, request());
  state = load(save(state)).value();
  EXPECT_EQ(advice(request()), kBoth);
  EXPECT_EQ(advice(request("other")), "");
  SubmitJob larger = request(), strangers = request();
  larger.request.min_cpus = 2;
  strangers.request.user_id = 1001;
  EXPECT_EQ(advice(larger) + advice(strangers), "");
}

TEST_F(RequestAdvice, ignores_default_names_and_is_off_by_default) {
  runs(3, request("wrap"));
  runs(3, request("sbatch"));
  state.settings.records_recent_use = false;
  runs(3, request());
  EXPECT_TRUE(state.recent_use.empty());
}

TEST_F(RequestAdvice, is_silent_about_a_request_that_was_lowered_or_raised) {
  runs(3, request());
  EXPECT_EQ(advice(request("train", 14, 300)), "");
  EXPECT_TRUE(advice(request("train", 14)).ends_with("200 MiB per node; consider --mem=300M"));
  runs(3, request("tight", 15, 300));
  EXPECT_EQ(advice(request("tight")), "");
}

TEST_F(RequestAdvice, memory_needs_long_runs_and_measurements) {
  runs(3, request("short"), 5);
  runs(3, request("unmeasured"), 600, 0);
  EXPECT_TRUE(advice(request("short")).ends_with("1 min; consider --time=00:02:00"));
  EXPECT_TRUE(advice(request("unmeasured")).ends_with("consider --time=00:14:00"));
  runs(3, request());
  gather_type = "jobacct_gather/none";
  EXPECT_TRUE(advice(request()).ends_with("consider --time=00:14:00"));
}

TEST_F(RequestAdvice, failed_and_cancelled_runs_are_no_evidence) {
  runs(3, request(), 600, 200, 1 << 8);
  for (int i = 0; i < 3; ++i) {
    const JobId id = begin(request(), 60);
    cancel({{.job = id}});
    clean(id);
  }
  EXPECT_EQ(advice(request()), "");
  runs(3, request());
  EXPECT_EQ(advice(request()), kBoth);
  runs(1, request(), 900, 300, 1 << 8);
  EXPECT_EQ(advice(request()), "");
}

TEST_F(RequestAdvice, a_lack_of_memory_or_time_ends_the_advice_on_it) {
  runs(3, request());
  runs(1, request(), 5, 1, 253);  // SIG_OOM
  EXPECT_TRUE(advice(request()).ends_with("consider --time=00:14:00")) << advice(request());
  const JobId id = begin(request("train", 1), 120);
  run(Tick{});
  clean(id);
  ASSERT_EQ(shown(id), "TIMEOUT");
  EXPECT_EQ(advice(request()), "");
}

TEST_F(RequestAdvice, forgets_old_runs_and_is_bounded) {
  runs(3, request());
  now = now + (6 * Goodput::kDayS);
  EXPECT_EQ(advice(request()), kBoth);
  now = now + (8 * Goodput::kDayS);
  EXPECT_EQ(advice(request()), "");

  for (int i = 0; i < 20; ++i) runs(1, request(std::to_string(i)));
  EXPECT_EQ(state.recent_use.find(1000)->jobs.size(), RecentUse::kJobsMax);
  model::Job last = *state.job(JobId{state.next_job_id - 1});
  state.now = state.now + 1;
  for (std::uint32_t user = 2000; user < 2000 + RecentUse::kUsersMax; ++user) {
    auto others = std::make_shared<model::JobRequest>(*last.request);
    others->user_id = user;
    last.request = others;
    note_recent_use(state, last);
  }
  EXPECT_EQ(state.recent_use.size(), RecentUse::kUsersMax);
  EXPECT_EQ(state.recent_use.find(1000), nullptr);
}

}  // namespace
}  // namespace flurm::state
