// translate/configure_test.cpp — settings whose effect takes minutes, from the text of slurm.conf to the state.
#include "translate/configure.hpp"

#include "conf/slurm_conf.hpp"
#include "gtest/gtest.h"
#include "state/federation.hpp"
#include "state/world.hpp"

namespace flurm::ctld {
namespace {

struct ConfiguredWorld : state::test::World {
  conf::Config config;

  explicit ConfiguredWorld(const std::string& lines) : World(1) {
    use_newest_format();
    std::vector<conf::Diagnostic> problems;
    const std::string usual =
        "ClusterName=test\nSlurmctldHost=h\nSelectType=select/cons_tres\n"
        "NodeName=n1 CoresPerSocket=4 RealMemory=1000\nPartitionName=all Nodes=n1 ";
    config = conf::parse_slurm_conf(usual + lines, "slurm.conf", {}, problems).value();
    run(configure_command(config, 0));
  }

  JobId running() {
    const JobId id = submit();
    start(id);
    run(state::LaunchAnswered{.job = id});
    return id;
  }

  bool runs_after(JobId id, std::int64_t minutes) {
    now = now + minutes * 60;
    run(state::Tick{});
    return at(id).state.running();
  }
};

TEST(Configured, over_time_limit_of_the_cluster_or_partition) {
  for (const char* lines : {"\nOverTimeLimit=5", "OverTimeLimit=5\nOverTimeLimit=1"}) {
    ConfiguredWorld w(lines);
    const JobId id = w.running();
    EXPECT_TRUE(w.runs_after(id, 14)) << lines;
    EXPECT_FALSE(w.runs_after(id, 2)) << lines;
  }
}

TEST(Configured, min_job_age) {
  ConfiguredWorld w("\nMinJobAge=90");
  const JobId id = w.running();
  w.finish(id);
  for (const char* expected : {"COMPLETED", "gone"}) {
    w.now = w.now + 60;
    w.run(state::Tick{});
    EXPECT_EQ(w.shown(id), expected);
  }
}

TEST(Configured, delay_and_limit_of_requeues_after_failed_launches) {
  const auto failed_launch = [](const char* lines) {
    ConfiguredWorld w(lines);
    const JobId id = w.running();
    w.run(state::EndBatch{.job = id, .slurm_rc = Errc::node_create_batch_dir});
    w.clean(id);
    return std::pair(w.at(id).reason, w.at(id).request->begin_time - w.now);
  };
  EXPECT_EQ(failed_launch("\nMaxBatchRequeue=1").first, model::JobReason::max_requeue);
  EXPECT_EQ(failed_launch("\nAuthInfo=cred_expire=30").second, 31);
  EXPECT_EQ(failed_launch("\nSchedulerParameters=requeue_delay=7").second, 8);
}

TEST(Configured, records_that_accounting_does_not_get) {
  const auto records = [](const std::string& enforce) {
    ConfiguredWorld w("\nAccountingStorageType=accounting_storage/slurmdbd\n" + enforce);
    w.run(state::ForgetReports{.up_to = w.state.next_report});
    w.finish(w.running());
    std::pair<bool, bool> jobs_and_steps;
    w.state.reports.for_each([&](std::uint64_t, const auto& report) {
      (report->step ? jobs_and_steps.second : jobs_and_steps.first) = true;
      return true;
    });
    return jobs_and_steps;
  };
  EXPECT_EQ(records(""), std::pair(true, true));
  EXPECT_EQ(records("AccountingStorageEnforce=nosteps"), std::pair(true, false));
  EXPECT_EQ(records("AccountingStorageEnforce=nojobs"), std::pair(false, false));
}

TEST(Configured, keep_power_save_settings) {
  ConfiguredWorld w("\nReconfigFlags=KeepPowerSaveSettings");
  const model::PowerExceptions changed = w.state.settings.power.exceptions = {"n1", "", ""};
  state::Configure command = configure_command(w.config, 0);
  keep_partitions(command, w.config.reconfig_flags, w.state);
  w.run(command);
  EXPECT_EQ(w.state.settings.power.exceptions, changed);
}

TEST(Configured, disable_remote_singleton) {
  for (const bool disabled : {false, true}) {
    ConfiguredWorld w(disabled ? "\nDependencyParameters=disable_remote_singleton" : "");
    w.run(state::SetFederation{.name = "f", .self = 1, .members = {{.id = 1, .name = "test"}, {.id = 2, .name = "b"}}});
    EXPECT_EQ(w.at(w.submit_after("singleton")).dependencies.empty(), disabled);
  }
}

// The tests that support.tsv names for these keys start from the settings, not from the text.
TEST(Configured, priority_keys_reach_the_settings) {
  const ConfiguredWorld w(
      "\nPriorityType=priority/"
      "multifactor\nPriorityDecayHalfLife=2\nPriorityUsageResetPeriod=WEEKLY\nFairShareDampeningFactor="
      "4\nPriorityCalcPeriod=3\nPriorityMaxAge=10\nPriorityWeightAge=7\nPriorityFavorSmall=yes");
  const model::PriorityRule& r = w.state.settings.priority;
  EXPECT_EQ(fmt::format("{} {} {} {} {} {} {}", r.half_life_s, r.usage_reset, r.damping, r.calc_period_s, r.max_age_s,
                        r.age, r.favor_small),
            "120 3 4 180 600 7 true");
  namespace flag = model::priority_flag;
  for (const auto& [name, bit] : std::map<std::string, int>{{"ACCRUE_ALWAYS", flag::accrue_always},
                                                            {"DEPTH_OBLIVIOUS", flag::depth_oblivious},
                                                            {"NO_NORMAL_PART", flag::no_normal_partition},
                                                            {"NO_NORMAL_QOS", flag::no_normal_qos},
                                                            {"NO_NORMAL_TRES", flag::no_normal_tres},
                                                            {"SMALL_RELATIVE_TO_TIME", flag::size_relative}})
    EXPECT_EQ(ConfiguredWorld("\nPriorityFlags=" + name).state.settings.priority.flags & ~flag::fair_tree, bit) << name;
}

TEST(Configured, scheduling_keys_reach_the_settings) {
  const ConfiguredWorld w(
      "\nSchedulerParameters=assoc_limit_stop,ignore_prefer_validation,requeue_on_resume_failure\nTopologyParam="
      "TopoOptional\nAccountingStorageType=accounting_storage/"
      "slurmdbd\nAccountingStorageEnforce=safe\nSlurmctldParameters=allow_user_triggers,disable_triggers\nMaxJobId="
      "50000\nMaxDBDMsgs=12345\nPreemptExemptTime=2\nSchedulerTimeSlice=7\nBatchStartTimeout=33");
  const model::Settings& s = w.state.settings;
  EXPECT_TRUE(w.config.sched_params.assoc_limit_stop && s.ignore_prefer_validation && s.power.requeue_on_failure);
  EXPECT_TRUE(s.topology_optional && (s.enforce & model::enforce_flag::safe) != 0);
  EXPECT_TRUE(w.config.slurmctld_params.allow_user_triggers && w.config.slurmctld_params.disable_triggers);
  EXPECT_EQ(fmt::format("{} {} {} {} {}", s.max_job_id, s.reports_max, s.preempt.exempt_s, s.preempt.time_slice_s,
                        s.batch_start_timeout_s),
            "50000 12345 120 7 33");
  for (const char* lines :
       {"\nPreemptParameters=youngest_first,send_user_signal",
        "\nSchedulerParameters=preempt_youngest_first\nSlurmctldParameters=preempt_send_user_signal"}) {
    const model::PreemptRule rule = ConfiguredWorld(lines).state.settings.preempt;
    EXPECT_TRUE(rule.youngest_first && rule.send_user_signal) << lines;
  }
}

TEST(Configured, batch_start_timeout) {
  ConfiguredWorld w("\nBatchStartTimeout=90");
  const JobId id = w.running();
  for (const bool is_kept : {true, false}) {
    w.now = w.now + 60;
    w.run(state::RegisterNode{.name = "n1", .config_overrides = true});
    EXPECT_EQ(w.at(id).state.running(), is_kept);
  }
}

}  // namespace
}  // namespace flurm::ctld
