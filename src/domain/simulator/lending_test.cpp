// Quotas that lend: promotions, preemption for group limits, and budgets, with the controller's own logic.
#include <gtest/gtest.h>

#include "acct/loans.hpp"
#include "base/testing/seeds.hpp"
#include "conf/slurm_conf.hpp"
#include "model/format.hpp"
#include "sched/types/explain.hpp"
#include "simulator/replay.hpp"
#include "simulator/testing/dice.hpp"
#include "state/accounting/peak_use.hpp"
#include "translate/promoter.hpp"
#include "translate/scheduler_view.hpp"
#include "workload/accounts.hpp"

namespace flurm::simulator {
namespace {

/// Four nodes of eight CPUs. Labs a and b are in a department, and c is not. Each has a quota of eight CPUs.
class Lending : public testing::Test {
 protected:
  static constexpr TimeS kBegin{1'800'000'000};  // 08:00 UTC
  static constexpr std::int64_t kGraceS = 30, kLongS = 3000;
  static constexpr std::uint32_t kQuota = 8;

  /// Returns its index. Its tasks may be on any nodes.
  std::size_t add(const char* lab, std::int64_t at_s, std::uint32_t cpus, std::int64_t run_s = kLongS,
                  const char* qos = "own,borrow") {
    jobs_.push_back({.id = std::to_string(jobs_.size() + 1),
                     .request = {.user = lab, .account = lab, .qos = qos, .time_limit = 60, .cpus = cpus},
                     .submit = kBegin + at_s,
                     .eligible = kBegin + at_s,
                     .run_s = run_s});
    return jobs_.size() - 1;
  }

  void run(const std::function<void(const state::ClusterState&)>& on_state = {}) {
    std::vector<conf::Diagnostic> problems;
    const std::string text =
        "ClusterName=test\nSlurmctldHost=ctl\nSelectType=select/cons_tres\nSelectTypeParameters=CR_CPU\n"
        "PriorityType=priority/basic\nAccountingStorageType=accounting_storage/slurmdbd\n"
        "AccountingStorageEnforce=limits,qos\nPreemptType=preempt/qos\nPreemptMode=REQUEUE\nNodeName=n[1-4] CPUs=8\n" +
        partitions_;
    const Scenario scenario{
        .config = std::make_shared<conf::Config>(conf::parse_slurm_conf(text, "slurm.conf", {}, problems).value()),
        .default_qos_list = default_list_};
    const std::string dump = fmt::format(
        "QOS - 'borrow':GraceTime={}\nQOS - 'own':MaxTRESPerAccount=cpu={}:Preempt=borrow\n"
        "Cluster - 'test':QOS='own,borrow':DefaultQOS='own'\nParent - 'root'\nAccount - 'dept'{}\nAccount - 'c'\n"
        "Parent - 'dept'\nAccount - 'a'\nAccount - 'b'\n{}",
        kGraceS, kQuota, department_, further_lines_);
    workload::Accounts accounts(*scenario.config);
    const Result<void> read = accounts.read(dump);
    ASSERT_TRUE(read) << read.error().text;
    workload::Notes notes;
    state::ClusterState state = idle_cluster(scenario, std::move(accounts).finish(jobs_, notes), jobs_, notes).value();
    if (format_ != 0) state.format = format_;
    ASSERT_TRUE(add_budgets(state, workload::read_budget_lines(dump).value(), notes));
    outcome_ = replay(std::move(state), scenario, jobs_, {}, {.on_state = on_state});
  }

  std::int64_t start_s(std::size_t job) const { return outcome_.jobs.at(job).start - kBegin; }
  /// For each job, as a digit.
  std::string counts(std::uint32_t JobOutcome::* count) const {
    std::string digits;
    for (const JobOutcome& job : outcome_.jobs) digits += std::to_string(job.*count);
    return digits;
  }
  std::string preemptions() const { return counts(&JobOutcome::preemptions); }
  std::string promotions() const { return counts(&JobOutcome::promotions); }

  std::string partitions_ = "PartitionName=main Nodes=ALL Default=YES\n", department_, further_lines_, default_list_;
  std::uint16_t format_ = 0;
  std::vector<workload::Job> jobs_;
  Outcome outcome_;
};

TEST_F(Lending, the_oldest_borrower_is_promoted_before_a_pending_job_starts) {
  add("a", 0, 8, 100);
  add("a", 1, 8);
  add("a", 2, 8);
  add("c", 3, 8);
  add("a", 4, 8);
  std::string seen;
  run([&](const state::ClusterState& state) {
    if (state.now != kBegin + 100) return;
    for (const std::uint32_t id : {2, 3, 5}) seen += state.job(JobId{id})->request->qos.str() + " ";
  });
  EXPECT_EQ(seen, "own borrow borrow ");
  EXPECT_EQ(start_s(4), 100);
}

TEST_F(Lending, a_promoted_job_counts_as_one_whole_run) {
  add("a", 0, 8, 100);
  add("a", 1, 8, 200);
  std::optional<state::RunEnd> end;
  run([&](const state::ClusterState& state) {
    if (const model::Job* job = state.job(JobId{2}); job && job->state.ended()) end = state::end_of_run(*job);
  });
  EXPECT_EQ(promotions(), "01");
  EXPECT_EQ(end, state::RunEnd::success);
}

TEST_F(Lending, an_older_job_that_cannot_borrow_goes_before_a_promotion) {
  add("a", 0, 8, 100);
  add("a", 1, 8, 50, "own");
  add("a", 2, 8);
  add("a", 3, 8, 50, "own");
  run();
  EXPECT_EQ(start_s(1), 100);
  EXPECT_EQ(promotions(), "0010");
  EXPECT_EQ(start_s(3), 2 + kLongS);
}

TEST_F(Lending, a_component_of_a_heterogeneous_job_borrows_what_exceeds_the_quota) {
  for (const char* id : {"1+0", "1+1"}) jobs_[add("a", 0, 8)].id = id;
  run();
  EXPECT_EQ(outcome_.jobs.at(1).fate, Fate::completed);
}

TEST_F(Lending, nothing_is_promoted_without_preemption_between_the_qos) {
  further_lines_ = "QOS - 'own':MaxTRESPerAccount=cpu=8\n";
  add("a", 0, 8, 100);
  add("a", 1, 8);
  run();
  EXPECT_EQ(promotions(), "00");
}

TEST_F(Lending, nothing_is_promoted_in_the_last_format) {
  add("a", 0, 8, 100);
  add("a", 1, 8);
  run();
  EXPECT_EQ(promotions(), "01");
  format_ = model::kLastReleaseFormat;
  run();
  EXPECT_EQ(promotions(), "00");
}

TEST_F(Lending, a_job_in_its_grace_time_is_not_promoted) {
  add("a", 0, 8, 110);
  add("a", 1, 8);
  add("c", 2, 8);
  add("c", 3, 8, kLongS, "normal");
  further_lines_ = "Parent - 'c'\nUser - 'c':QOS='own,borrow,normal'\n";
  add("b", 100, 8);
  run();
  EXPECT_EQ(promotions(), "00000");
  EXPECT_EQ(preemptions(), "01000");
}

TEST_F(Lending, a_requeued_borrower_preempts_within_its_quota) {
  add("a", 0, 1, 600);
  add("a", 1, 8);
  for (const std::uint32_t cpus : {8, 8, 7}) add("c", 2, cpus);
  add("b", 100, 8);
  run();
  ASSERT_EQ(outcome_.jobs[1].preemptions, 1U);
  EXPECT_EQ(start_s(1), 600 + kGraceS);
}

TEST_F(Lending, a_full_group_limit_costs_no_more_borrowers_than_it_must) {
  department_ = ":GrpTRES=cpu=16";
  add("c", 0, 8);
  add("c", 0, 2);  // It borrows outside the department.
  add("a", 1, 8);
  for (const std::uint32_t cpus : {1, 1, 6}) add("a", 2, cpus);
  const std::size_t owner = add("b", 100, 5);
  const std::size_t rival = add("a", 101, 2);
  std::string explained;
  run([&](const state::ClusterState& state) {
    if (state.now != kBegin + 101) return;
    sched::Planner planner;
    const sched::Obstacle cause = planner.examine(ctld::scheduler_view(state), {}, JobId{7}, state.now).obstacles.at(0);
    explained = cause.text;
    EXPECT_EQ(cause.jobs, std::vector{JobId{6}});
    const auto loans = acct::account_loans(*state.books, state.settings, state.active,
                                           [&](std::string_view name) { return state.partition(name); });
    ASSERT_EQ(loans.size(), 4U) << "The labs and root.";
    EXPECT_EQ(loans[0].quotas.at(0).limit.at(acct::tres_cpu), kQuota);
    EXPECT_EQ(loans[0].quotas.at(0).used.at(acct::tres_cpu), 8U);
    EXPECT_EQ(loans[2].borrowed.at(acct::tres_cpu), 2U);
  });
  EXPECT_EQ(preemptions(), "00000100");
  EXPECT_EQ(start_s(owner), 100 + kGraceS);
  EXPECT_GT(start_s(rival), start_s(owner)) << "The room is kept.";
  EXPECT_EQ(explained, "The job is waiting for preempted jobs that fill a group limit to end.");
}

TEST_F(Lending, no_borrower_is_preempted_for_a_job_that_could_not_start_anyway) {
  department_ = ":GrpTRES=cpu=12";
  add("a", 0, 8);
  add("a", 1, 4);
  add("b", 100, 5);
  run();
  EXPECT_EQ(preemptions(), "000");
}

TEST_F(Lending, one_victim_frees_both_the_nodes_and_the_limit) {
  department_ = ":GrpTRES=cpu=16";
  add("c", 0, 8);
  add("c", 1, 8);
  add("a", 2, 8);
  add("a", 3, 8);
  add("b", 100, 8);
  run();
  EXPECT_EQ(preemptions(), "00010");
  EXPECT_EQ(start_s(4), 100 + kGraceS);
}

TEST_F(Lending, borrowers_give_way_under_other_group_limits_and_in_other_partitions) {
  const auto test = [&] {
    jobs_.clear();
    add("a", 0, 8);
    jobs_[add("a", 1, 8)].request.partition = "other";
    add("b", 100, 8);
    run();
    return std::pair(preemptions(), start_s(2));
  };
  const std::pair<std::string, std::int64_t> expected("010", 100 + kGraceS);
  partitions_ = "PartitionName=main Nodes=n[1-2] Default=YES\nPartitionName=other Nodes=n[3-4]\n";
  for (const char* limit : {":GrpJobs=2", ":GrpTRES=node=2", ":GrpTRESRunMins=cpu=1000"}) {
    department_ = limit;
    EXPECT_EQ(test(), expected) << limit;
  }
  department_ = "";
  partitions_ = "PartitionName=main Nodes=n[1-2] Default=YES QOS=part\nPartitionName=other Nodes=n[3-4] QOS=part\n";
  further_lines_ = "QOS - 'part':GrpTRES=cpu=16\n";
  EXPECT_EQ(test(), expected);
}

TEST_F(Lending, jobs_without_lists_wait_for_a_group_limit) {
  department_ = ":GrpTRES=cpu=8";
  add("a", 0, 8, kLongS, "borrow");
  add("b", 100, 8, kLongS, "own");
  run();
  EXPECT_EQ(preemptions(), "00");
  EXPECT_EQ(start_s(1), kLongS);
}

TEST_F(Lending, the_default_list_is_reduced_to_what_the_association_and_the_partition_admit) {
  default_list_ = "own,borrow";
  further_lines_ = "Parent - 'b'\nUser - 'b':QOS='own'\nParent - 'c'\nUser - 'c':QOS='normal':DefaultQOS='normal'\n";
  partitions_ += "PartitionName=owners Nodes=ALL DenyQos=borrow\n";
  for (const char* lab : {"a", "b", "c", "a"}) add(lab, 0, 1, 10, "");
  jobs_.back().request.partition = "owners";
  std::string seen;
  run([&](const state::ClusterState& state) {
    state.active.for_each([&](std::uint64_t, const auto& job) {
      if (state.now == kBegin) seen += job->request->qos.str() + "/" + job->request->qos_list.str() + " ";
      return true;
    });
  });
  EXPECT_EQ(seen, "own/own,borrow own/ normal/ own/ ");

  default_list_ = "onw,borrow";
  run();
  EXPECT_EQ(outcome_.jobs[0].fate, Fate::completed);
  EXPECT_EQ(outcome_.jobs[1].fate, Fate::rejected) << "It must not get its default QOS by a typo.";
}

TEST_F(Lending, a_promotion_waits_until_the_budget_covers_it_and_is_charged_from_then_on) {
  further_lines_ = "QOS - 'borrow':UsageFactor=0\n#FLURM Grant - 'a':Name='base':Amount=8h:Every=day\n";
  constexpr std::int64_t kMidnightS = std::int64_t{16} * 3600;
  add("a", kMidnightS - 4000, 8, 3000);
  add("a", kMidnightS - 1200, 8, 1800);
  budget::Amount charged = 0;
  run([&](const state::ClusterState& state) {
    charged = state.budgets->find({"a", "billing"})->funds_at(state.now).charged;
  });
  EXPECT_EQ(promotions(), "01");
  EXPECT_EQ(charged, 8 * 600);
}

TEST_F(Lending, a_held_job_starts_at_the_renewal_of_its_grant) {
  further_lines_ =
      "#FLURM Grant - 'a':Name='base':Amount=8h:Every=week\n#FLURM Grant - 'b':Name='base':Amount=1h\n"
      "#FLURM Budget - 'b':WhenEmpty=reject\n";
  add("a", 0, 8);
  add("a", 7, 8);
  add("b", 7, 8);
  run();
  constexpr std::int64_t kMondayS = std::int64_t{16 + 2 * 24} * 3600;
  EXPECT_EQ(start_s(1), kMondayS);
  EXPECT_FALSE(outcome_.jobs[0].met_budget);
  EXPECT_TRUE(outcome_.jobs[1].met_budget);
  EXPECT_EQ(outcome_.jobs[2].reason, "budget");
}

TEST_F(Lending, a_job_moves_to_the_qos_of_an_empty_budget) {
  further_lines_ = "#FLURM Grant - 'a':Name='base':Amount=1h\n#FLURM Budget - 'a':WhenEmpty=qos:borrow\n";
  add("a", 0, 8, kLongS, "own");
  run();
  EXPECT_LE(start_s(0), 1);
  EXPECT_EQ(outcome_.jobs[0].fate, Fate::completed);
  EXPECT_EQ(promotions(), "0") << "The budget does not cover it in own.";
}

TEST_F(Lending, a_recorded_job_may_have_run_in_the_qos_of_an_empty_budget) {
  further_lines_ =
      "QOS - 'free'\nParent - 'a'\nUser - 'a'\n#FLURM Grant - 'a':Name='base':Amount=1h\n"
      "#FLURM Budget - 'a':WhenEmpty=qos:free\n";
  add("a", 0, 8, kLongS, "free");
  run();
  EXPECT_EQ(outcome_.jobs[0].fate, Fate::completed);
}

TEST_F(Lending, a_job_that_the_budget_covers_only_as_a_borrower_is_not_told_that_it_never_starts) {
  further_lines_ = "QOS - 'borrow':UsageFactor=0.5\n#FLURM Grant - 'a':Name='base':Amount=5h\n";
  for (int i = 0; i < 4; ++i) add("c", 0, 8);
  add("a", 10, 8);
  std::optional<sched::Certainty> told;
  run([&](const state::ClusterState& state) {
    sched::Planner planner;
    if (state.now == kBegin + 10)
      told = sched::assess(planner, ctld::scheduler_view(state), {}, JobId{5}, state.now).certainty;
  });
  EXPECT_NE(told.value_or(sched::Certainty::never), sched::Certainty::never);
  EXPECT_EQ(start_s(4), kLongS);
}

/// Checks each state of a simulation, by its own count of CPUs.
class QuotaWatch {
 public:
  QuotaWatch(std::uint32_t quota, std::uint32_t department, std::int64_t grace_s)
      : quota_(quota), department_(department), grace_s_(grace_s) {}

  void check(const state::ClusterState& state) {
    std::map<std::string, std::uint32_t> own, older_own;
    std::uint32_t in_department = 0;
    for (const model::Job* job : jobs_of(state.active)) {
      const std::string lab = job->request->account.str();
      if (lab != "c") in_department += cpus(*job);
      if (job->request->qos != "own") continue;
      own[lab] += cpus(*job);
      if (job->start_time < state.now) older_own[lab] += cpus(*job);
      EXPECT_FALSE(job->preempt_time) << "job " << job->id.v << " is within its quota";
    }
    EXPECT_LE(in_department, department_);
    for (const auto& [lab, used] : own) EXPECT_LE(used, quota_) << lab;
    for (const model::Job* job : jobs_of(state.active)) {
      if (job->request->qos == "own" || (job->preempt_time && job->preempt_time < state.now)) continue;
      auto& before = job->start_time < state.now ? older_own : own;
      EXPECT_GT(before[job->request->account.str()] + cpus(*job), quota_) << "job " << job->id.v << " still borrows";
    }
    check_waits(state, own, in_department == department_);
  }

  std::size_t reclaims = 0, reclaims_at_limit = 0, overtaken = 0;

 private:
  static std::uint32_t cpus(const model::Job& job) { return job.request->min_cpus; }
  static std::vector<const model::Job*> jobs_of(const PersistentMap<model::Job>& map) {
    std::vector<const model::Job*> jobs;
    map.for_each([&](std::uint64_t, const auto& job) { return jobs.emplace_back(job.get()) != nullptr; });
    return jobs;
  }

  /// A job is owed its CPUs if it fits the quota with the lab's jobs ahead of it. Its time begins again only if an
  /// older job comes to be owed CPUs, because that goes first.
  void check_waits(const state::ClusterState& state, std::map<std::string, std::uint32_t> own, bool is_full) {
    std::vector<const model::Job*> pending = jobs_of(state.pending);
    std::ranges::stable_sort(pending, std::greater(), &model::Job::priority);
    std::map<JobId, TimeS> owed;
    std::uint32_t newest_rival = 0;  // its priority
    for (const model::Job* job : jobs_of(state.active))
      if (job->start_time == state.now && job->request->qos == "own" && !owed_.contains(job->id))
        newest_rival = std::max(newest_rival, job->priority);
    for (const model::Job* job : pending) {
      std::uint32_t& used = own[job->request->account.str()];
      if (job->request->begin_time > state.now || used + cpus(*job) > quota_) continue;
      used += cpus(*job);
      const auto known = owed_.find(job->id);
      if (known == owed_.end()) {
        newest_rival = std::max(newest_rival, job->priority);
        ++reclaims;
        reclaims_at_limit += is_full && job->request->account != "c";
      }
      const bool begins = known == owed_.end() || newest_rival > job->priority;
      overtaken += begins && known != owed_.end();
      owed[job->id] = begins ? state.now : known->second;
      EXPECT_LT(state.now - owed[job->id], grace_s_) << "job " << job->id.v << " at " << state.now.v;
    }
    owed_ = std::move(owed);
  }

  std::uint32_t quota_, department_;
  std::int64_t grace_s_;
  std::map<JobId, TimeS> owed_;
};

TEST_F(Lending, no_job_within_its_quota_is_preempted_and_each_lab_gets_its_quota_back_within_the_grace_time) {
  std::size_t reclaims = 0, reclaims_at_limit = 0, promoted = 0, overtaken = 0;
  const std::uint64_t first = number_in("FLURM_SEED", 1), count = count_of_seeds(16);
  for (std::uint64_t seed = first; seed < first + count && !HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("FLURM_SEED={}", seed));
    test::Dice dice(seed);
    const std::uint32_t limit = dice.one_of({16U, 18U, 20U, 32U});
    department_ = fmt::format(":GrpTRES=cpu={}", limit);
    jobs_.clear();
    for (std::int64_t at_s = 0; jobs_.size() < 50; at_s += dice.below(900)) {
      const char* lab = dice.one_of({"a", "b", "c"});
      for (std::uint32_t left = 1 + dice.below(8); left != 0; --left)
        add(lab, at_s, dice.one_of({1U, 2U, 2U, 4U, 4U, 8U}), 60 + dice.below(1500));
    }
    QuotaWatch watch(kQuota, limit, kGraceS);
    run([&](const state::ClusterState& state) { watch.check(state); });
    for (const JobOutcome& job : outcome_.jobs) {
      EXPECT_EQ(job.fate, Fate::completed);
      promoted += job.promotions;
    }
    reclaims += watch.reclaims;
    reclaims_at_limit += watch.reclaims_at_limit;
    overtaken += watch.overtaken;
  }
  RecordProperty("reclaims",
                 fmt::format("{}, {} at a full limit, {} overtaken", reclaims, reclaims_at_limit, overtaken));
  EXPECT_GT(promoted, 0U);
  EXPECT_GT(reclaims_at_limit, 0U);
  EXPECT_LT(overtaken, reclaims / 4) << "Most jobs must be held to one grace time.";
}

}  // namespace
}  // namespace flurm::simulator
