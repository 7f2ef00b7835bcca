// translate/configured_scheduling_test.cpp — from the text of slurm.conf to priorities and plans.
#include <cmath>

#include "acct/edit.hpp"
#include "acct/fair_share.hpp"
#include "conf/slurm_conf.hpp"
#include "gtest/gtest.h"
#include "model/priority.hpp"
#include "sched/testing/world.hpp"
#include "translate/configure.hpp"
#include "translate/scheduler_view.hpp"

namespace flurm::ctld {
namespace {

using sched::test::job;

/// Four nodes of one core in the partitions debug and other.
struct ConfiguredScheduler : sched::test::World {
  explicit ConfiguredScheduler(const std::string& lines, const char* priority_type = "basic") {
    std::vector<conf::Diagnostic> problems;
    const std::string usual =
        "ClusterName=test\nSlurmctldHost=h\nSelectType=select/cons_tres\nSelectTypeParameters=CR_Core\n"
        "AccountingStorageType=accounting_storage/slurmdbd\n";
    const conf::Config config = conf::parse_slurm_conf(usual + "PriorityType=priority/" + priority_type + "\n" + lines,
                                                       "slurm.conf", {}, problems)
                                    .value();
    view.settings = configure_command(config, 0).settings;
    limits = scheduler_limits(config, {});
    nodes("n[1-4]", 1, 1, 1);
    partition("debug", "n[1-4]").priority_job_factor = 10;
    model::Partition& other = partition("other", "n[1-4]");
    other.priority_job_factor = 40;
    if (view.settings.preempt.by == model::PreemptRule::By::partition) other.priority_tier = 10;
  }

  template <class Change>
  JobId edit(JobId id, Change change) {
    auto changed = std::make_shared<model::Job>(*view.pending.find(id.v));
    change(*changed);
    view.pending.set(id.v, std::move(changed));
    return id;
  }

  /// Three nodes are busy for ten hours.
  void fill() {
    submit(job().nodes(3).minutes(600).of(9));
    step();
  }

  /// Minutes from now; -1 if the job is not planned.
  std::int64_t start_of(JobId id) const {
    const sched::Plan made = plan();
    if (std::ranges::count(made.starts, id, &sched::Placement::job) != 0) return 0;
    const auto found = std::ranges::find(made.waiting, id, &sched::Waiting::job);
    return found != made.waiting.end() && found->expected_start ? (found->expected_start - now) / 60 : -1;
  }
};

/// The factors of a job of one node and four minutes that was submitted at 0 and is eligible from `eligible_s`.
model::PriorityFactors factors_with(const std::string& lines, std::int64_t now_s = 0, std::int64_t eligible_s = 1) {
  constexpr TimeS kSubmitted{1'800'000'000};  // a multiple of every period here
  ConfiguredScheduler w(lines, "multifactor");
  const JobId id = w.edit(w.submit(job().nodes(1).tasks(1).minutes(4)), [&](model::Job& each) {
    each.submit_time = kSubmitted;
    each.accrue_time = kSubmitted + (eligible_s - 1);
  });
  const model::PriorityScale scale(w.view.settings, w.view.nodes, w.view.partitions, kSubmitted + now_s);
  return model::priority_factors(scale, *w.view.pending.find(id.v), *w.view.partitions[0]);
}

TEST(ConfiguredPriority, age_of_a_job) {
  const std::string lines = "PriorityWeightAge=1000\nPriorityMaxAge=20\nPriorityCalcPeriod=2\n";
  EXPECT_EQ(factors_with(lines, 170).age, 100);
  EXPECT_EQ(factors_with(lines, 5000).age, 1000);
  EXPECT_EQ(factors_with(lines, 170, 9000).age, 0);
  EXPECT_EQ(factors_with(lines + "PriorityFlags=ACCRUE_ALWAYS", 170, 9000).age, 100);
}

TEST(ConfiguredPriority, size_of_a_job) {
  const std::string lines = "PriorityWeightJobSize=1600\n";
  EXPECT_EQ(factors_with(lines).job_size, 400);
  EXPECT_EQ(factors_with(lines + "PriorityFavorSmall=yes").job_size, 1200);
  EXPECT_EQ(factors_with(lines + "PriorityFlags=SMALL_RELATIVE_TO_TIME").job_size, 100);
}

TEST(ConfiguredPriority, factors_that_are_not_normalized) {
  EXPECT_EQ(factors_with("PriorityWeightPartition=100").partition, 25);
  EXPECT_EQ(factors_with("PriorityWeightPartition=100\nPriorityFlags=NO_NORMAL_PART").partition, 1000);
  EXPECT_EQ(factors_with("PriorityWeightTRES=CPU=100").tres.at(0), 25);
  EXPECT_EQ(factors_with("PriorityWeightTRES=CPU=100\nPriorityFlags=NO_NORMAL_TRES").tres.at(0), 100);
  const auto qos_factor = [](const std::string& lines) {
    acct::Books records;
    records.qos.set(1, {.id = 1, .priority = 10});
    records.qos.set(2, {.id = 2, .priority = 40});
    const ConfiguredScheduler w("PriorityWeightQOS=1\n" + lines, "multifactor");
    return acct::account_factors(records, {}, w.view.settings.priority).qos.at(1);
  };
  EXPECT_EQ(qos_factor(""), 0.25);
  EXPECT_EQ(qos_factor("PriorityFlags=NO_NORMAL_QOS"), 10);
}

/// root (1) has the accounts 2 and 3 with equal shares, and 2 has the users 4 and 5. User 4 has used everything.
acct::Books two_accounts() {
  acct::Books records;
  for (const auto& [id, parent] : {std::pair(1U, 0U), {2, 1}, {3, 1}, {4, 2}, {5, 2}})
    records.set_assoc({.id = id,
                       .cluster = "test",
                       .account = id == 1 ? "root" : fmt::format("account{}", id > 3 ? parent : id),
                       .user = id > 3 ? fmt::format("user{}", id) : "",
                       .parent_id = parent,
                       .shares = 1});
  return records;
}

TEST(ConfiguredPriority, fair_share_formulas) {
  const auto factor_of = [](std::uint32_t assoc, const std::string& lines) {
    PersistentMap<acct::Usage> usage;
    for (const std::uint32_t id : {1U, 2U, 4U})
      usage.set(id, std::make_shared<const acct::Usage>(acct::Usage{.raw = 8}));
    for (const auto& [id, share] :
         acct::fair_shares(two_accounts(), usage, ConfiguredScheduler(lines, "multifactor").view.settings.priority))
      if (id == assoc) return share.factor;
    return -1.0;
  };
  EXPECT_DOUBLE_EQ(factor_of(2, "PriorityFlags=NO_FAIR_TREE"), 0.25);
  EXPECT_DOUBLE_EQ(factor_of(2, "PriorityFlags=NO_FAIR_TREE\nFairShareDampeningFactor=2"), 0.5);
  EXPECT_DOUBLE_EQ(factor_of(5, "PriorityFlags=NO_FAIR_TREE"), 0.25) << "half of the account's usage";
  EXPECT_DOUBLE_EQ(factor_of(5, "PriorityFlags=NO_FAIR_TREE,DEPTH_OBLIVIOUS"), 1) << "none of its own";
}

TEST(ConfiguredBackfill, limits_on_the_jobs_that_are_planned) {
  const auto planned_with = [](const std::string& option) {
    ConfiguredScheduler w("SchedulerParameters=" + option);
    w.fill();
    const auto submit_as = [&](std::uint32_t user, std::uint32_t assoc, const char* name) {
      return w.edit(w.submit(job().nodes(4).of(user).in(name)), [&](model::Job& each) { each.assoc = assoc; });
    };
    std::string marks;
    for (const JobId id :
         {submit_as(1, 1, "debug"), submit_as(1, 2, "debug"), submit_as(1, 1, "other"), submit_as(2, 3, "debug")})
      marks += w.start_of(id) > 0 ? 'x' : '-';
    return marks;
  };
  EXPECT_EQ(planned_with("bf_continue"), "xxxx");
  EXPECT_EQ(planned_with("bf_max_job_assoc=1"), "xx-x");
  EXPECT_EQ(planned_with("bf_max_job_part=1"), "x-x-");
  EXPECT_EQ(planned_with("bf_max_job_user_part=1"), "x-xx");
  EXPECT_EQ(planned_with("bf_job_part_count_reserve=2"), "xxx-");
}

TEST(ConfiguredBackfill, tasks_of_an_array_that_are_planned) {
  ConfiguredScheduler w("SchedulerParameters=bf_max_job_array_resv=3");
  w.fill();
  w.submit(job().nodes(4).tasks_of_array("1-50"));
  EXPECT_EQ(w.start_of(w.submit(job().nodes(4))), 600 + 3 * 60);
}

TEST(ConfiguredBackfill, priority_of_a_heterogeneous_job) {
  for (const auto& [rule, jobs_ahead] : {std::pair("max", 0), {"avg", 1}, {"min", 2}}) {
    ConfiguredScheduler w(fmt::format("SchedulerParameters=bf_hetjob_prio={}", rule));
    w.fill();
    const std::vector ids{w.submit(job().nodes(2).at_priority(500)), w.submit(job().nodes(2).at_priority(900))};
    for (const std::uint32_t offset : {0U, 1U})
      w.edit(ids[offset], [&](model::Job& each) { each.het = model::HetPart{offset, ids}; });
    for (const std::uint32_t priority : {400U, 600U, 800U}) w.submit(job().nodes(4).at_priority(priority));
    EXPECT_EQ(w.start_of(ids[0]), 600 + jobs_ahead * 60) << rule;
  }
}

TEST(ConfiguredBackfill, jobs_that_reserve_nodes) {
  const auto start_of_long_job = [](const std::string& option, bool is_magnetic) {
    ConfiguredScheduler w("SchedulerParameters=" + option);
    w.fill();
    if (is_magnetic) w.reserve("magnet", "n[1-4]", 0, 864'000).flags = model::resv_flag::magnetic;
    w.submit(job().nodes(4).of(1000));
    return w.start_of(w.submit(job().minutes(700).of(1000)));
  };
  EXPECT_EQ(start_of_long_job("bf_min_prio_reserve=1000", false), 660);
  EXPECT_EQ(start_of_long_job("bf_min_prio_reserve=1001", false), 0);
  EXPECT_EQ(start_of_long_job("bf_continue", true), 0);
  EXPECT_EQ(start_of_long_job("bf_allow_magnetic_slot", true), 660);
}

TEST(ConfiguredLimits, a_job_at_a_limit_stops_its_partition) {
  for (const bool stops : {false, true}) {
    ConfiguredScheduler w(std::string("AccountingStorageEnforce=limits\n") +
                          (stops ? "SchedulerParameters=assoc_limit_stop" : ""));
    acct::Books records = two_accounts();
    acct::Assoc limited = *records.assocs().find(4);
    limited.limits.grp_jobs = 0;
    records.set_assoc(std::move(limited));
    records.qos.set(1, {.id = 1, .name = "normal"});
    w.view.books = std::make_shared<const acct::Books>(records);
    for (const std::uint32_t assoc : {4U, 5U})
      w.edit(w.submit(job()), [&](model::Job& each) { each.assoc = assoc, each.qos = 1; });
    EXPECT_EQ(w.plan().starts.size(), stops ? 0U : 1U);
  }
}

TEST(ConfiguredLimits, safe_starts_only_jobs_that_can_finish) {
  for (const bool is_safe : {false, true}) {
    ConfiguredScheduler w(std::string("AccountingStorageEnforce=limits") + (is_safe ? ",safe" : ""));
    acct::Books records = two_accounts();
    acct::Assoc limited = *records.assocs().find(4);
    limited.limits.grp_tres_mins[acct::tres_cpu] = 30;
    records.set_assoc(std::move(limited));
    records.qos.set(1, {.id = 1, .name = "normal"});
    records.tres.set(acct::tres_cpu, {.id = acct::tres_cpu});
    w.view.books = std::make_shared<const acct::Books>(records);
    w.edit(w.submit(job().minutes(60)), [](model::Job& each) { each.assoc = 4, each.qos = 1; });
    EXPECT_EQ(w.plan().starts.size(), is_safe ? 0U : 1U);
  }
}

TEST(ConfiguredPreemption, choice_of_the_preempted_job) {
  // Job 1 has run on one node for 100 s, and job 2 has just started on three.
  const auto preempted_with = [](const std::string& lines) {
    ConfiguredScheduler w("PreemptType=preempt/partition_prio\nPreemptMode=CANCEL\n" + lines);
    w.submit(job());
    w.step();
    w.now = w.now + 100;
    w.submit(job().nodes(3));
    w.step();
    w.submit(job().in("other"));
    const sched::Plan made = w.plan();
    return made.preempted.empty() ? 0U : made.preempted.front().job.v;
  };
  EXPECT_EQ(preempted_with(""), 1U);
  EXPECT_EQ(preempted_with("PreemptParameters=youngest_first"), 2U);
  EXPECT_EQ(preempted_with("SchedulerParameters=preempt_youngest_first"), 2U);
  EXPECT_EQ(preempted_with("PreemptExemptTime=2"), 0U);
}

}  // namespace
}  // namespace flurm::ctld
