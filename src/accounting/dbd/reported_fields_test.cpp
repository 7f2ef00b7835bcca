// dbd/reported_fields_test.cpp — the effect of each field that a controller reports.
#include "dbd/session_fixture.hpp"
#include "model/node.hpp"

namespace flurm::dbd::test {
namespace {

class Reported : public SessionFixture {
 protected:
  std::vector<wire::ReservationRec> reservations(const wire::ReservationCond& cond = {}) {
    return ask<wire::ReservationList>(DBD_GET_RESVS, cond).list;
  }
  std::vector<wire::EventRec> node_events() {
    return ask<wire::EventList>(DBD_GET_EVENTS, wire::EventCond{.event_type = 2}).list;
  }
  template <class Records>
  static std::uint64_t seconds(const Records& usage) {
    std::uint64_t sum = 0;
    for (const auto& each : usage) sum += each.alloc_secs;
    return sum;
  }
  std::uint64_t used(wire::AssocCond cond) {
    cond.usage_start = start;
    cond.usage_end = start + 4 * kHour;
    return seconds(assocs(cond).at(0).accounting_list.value_or(std::vector<wire::AccountingRec>()));
  }
};

TEST_F(Reported, job_start_fields) {
  const wire::DbdJobStart sent{.array_job_id = 1,
                               .array_max_tasks = 2,
                               .array_task_str = "0xE",
                               .array_task_pending = 3,
                               .constraints = "fast",
                               .container = "/oci",
                               .gres_used = "gpu",
                               .job_id = 1,
                               .state_reason_prev = 4,
                               .licenses = "cad",
                               .mcs_label = "label",
                               .priority = 5,
                               .qos_req = "high",
                               .restart_cnt = 6,
                               .resv_req = "talk",
                               .segment_size = 7,
                               .sluid = 8,
                               .std_err = "err",
                               .std_in = "in",
                               .std_out = "out",
                               .submit_line = "sbatch",
                               .submit_time = start,
                               .work_dir = "/home",
                               .env_hash = "2:ab"};
  wire::PackedMessageList batch;
  batch.list = {{frame(DBD_JOB_START, sent)},
                {frame(DBD_JOB_HEAVY, wire::DbdJobHeavy{.env = "A=1", .env_hash = "2:ab"})}};
  ok(DBD_SEND_MULT_MSG, batch);
  const auto values = [](const auto& j) {
    return std::tie(j.array_max_tasks, j.array_task_str, j.constraints, j.container, j.state_reason_prev, j.licenses,
                    j.mcs_label, j.priority, j.qos_req, j.restart_cnt, j.resv_req, j.segment_size, j.sluid, j.std_err,
                    j.std_in, j.std_out, j.submit_line, j.work_dir);
  };
  const wire::JobRec job = jobs({.flags = wire::JobCond::environments_only}).at(0);
  EXPECT_EQ(values(job), values(sent));
  EXPECT_EQ(job.env, "A=1");
  ASSERT_TRUE(storage->read([&](store::Reader& reader) {
    const acct::Job stored = reader.job("c", 1, start).value();
    EXPECT_EQ(std::tie(stored.array_task_pending, stored.gres_used), std::tuple(3U, "gpu"));
  }));
}

TEST_F(Reported, job_end_fields) {
  ok(DBD_JOB_COMPLETE, wire::DbdJobComplete{.admin_comment = "admin",
                                            .end_time = now,
                                            .extra = "extra",
                                            .failed_node = "n2",
                                            .job_id = 1,
                                            .nodes = "n1",
                                            .start_time = start,
                                            .system_comment = "system",
                                            .tres_alloc_str = "1=4"});
  const wire::JobRec job = jobs().at(0);
  EXPECT_EQ(std::tie(job.admin_comment, job.extra, job.failed_node, job.nodes, job.start, job.system_comment,
                     job.tres_alloc_str),
            std::tuple("admin", "extra", "n2", "n1", start, "system", "1=4"));
  wire::ModifyJob clear{{{.db_flags = 1, .flags = wire::JobCond::no_wait}, {.extra = ""}}};
  EXPECT_EQ(send(DBD_MODIFY_JOB, clear).type, PERSIST_RC) << "instead of a list";
  EXPECT_FALSE(jobs().at(0).extra);
}

TEST_F(Reported, a_record_is_found_by_index_or_submit_time_or_created) {
  std::uint32_t id = 0;
  const auto check = [&]<class M>(wire::MsgType type, M report, TimeS M::* submit) {
    const wire::JobCond own{.flags = wire::JobCond::all_runs, .step_list = {{.step_id = {.job_id = JobId{id}}}}};
    const auto index = ask<wire::DbdIdRc>(DBD_JOB_START, running(id)).db_index;
    report.assoc_id = 9;
    for (const auto& [number, time, records] : {std::tuple(index, now, 1U), {0, start, 1U}, {0, now, 2U}}) {
      report.db_index = number;
      report.*submit = time;
      ok(type, report);
      EXPECT_EQ(jobs(own).size(), records) << wire::msg_type_name(type);
    }
    EXPECT_EQ(jobs(own).back().associd, 9U);
  };
  check(DBD_JOB_START, running(++id), &wire::DbdJobStart::submit_time);
  check(DBD_JOB_COMPLETE, wire::DbdJobComplete{.end_time = now, .job_id = ++id}, &wire::DbdJobComplete::submit_time);
  check(DBD_JOB_SUSPEND, wire::DbdJobSuspend{.job_id = ++id}, &wire::DbdJobSuspend::submit_time);
  check(DBD_STEP_START, wire::DbdStepStart{.step_id = {.job_id = JobId{++id}}}, &wire::DbdStepStart::job_submit_time);
  check(DBD_STEP_COMPLETE, wire::DbdStepComplete{.step_id = {.job_id = JobId{++id}}},
        &wire::DbdStepComplete::job_submit_time);
}

TEST_F(Reported, suspensions_within_one_second_are_not_taken_for_repeated_records) {
  ask<wire::DbdIdRc>(DBD_JOB_START, running(1));
  const auto report = [&](std::uint32_t state, std::int64_t after_s) {
    ok(DBD_JOB_SUSPEND,
       wire::DbdJobSuspend{.job_id = 1, .job_state = state, .submit_time = start, .suspend_time = start + after_s});
  };
  for (int delivery = 0; delivery < 2; ++delivery) {
    report(acct::job_suspended, 10);
    report(acct::job_running, 30);
    report(acct::job_suspended, 30);
    report(acct::job_running, 30);
    EXPECT_EQ(jobs().at(0).state, acct::job_running);
    EXPECT_EQ(jobs().at(0).suspended, 20U);
  }
  report(acct::job_suspended, 30);
  EXPECT_EQ(jobs().at(0).state, acct::job_suspended);
}

TEST_F(Reported, step_start_fields) {
  wire::DbdStepStart sent{.container = "/oci",
                          .req_cpufreq_min = 1,
                          .req_cpufreq_max = 2,
                          .req_cpufreq_gov = 3,
                          .step_id = {.job_id = JobId{1}, .step_id = 0, .step_het_comp = 1},
                          .cwd = "/home",
                          .std_err = "err",
                          .std_in = "in",
                          .std_out = "out",
                          .submit_line = "srun",
                          .time_limit = 4};
  const auto values = [](const auto& s) {
    return std::tie(s.container, s.req_cpufreq_min, s.req_cpufreq_max, s.req_cpufreq_gov, s.step_id.step_het_comp,
                    s.cwd, s.state, s.std_err, s.std_in, s.std_out, s.submit_line);
  };
  for (const auto state : {acct::job_pending, acct::job_running}) {
    sent.state = state;
    ok(DBD_STEP_START, sent);
    const wire::StepRec step = jobs().at(0).steps.at(0);
    EXPECT_EQ(values(step), values(sent));
    EXPECT_EQ(step.timelimit, 4U);
  }
}

TEST_F(Reported, step_end_fields) {
  const wire::StepId id{.job_id = JobId{1}, .step_id = 0};
  const wire::JobAcctInfo usage{.user_cpu_sec = 1,
                                .user_cpu_usec = 2,
                                .sys_cpu_sec = 3,
                                .sys_cpu_usec = 4,
                                .consumed_energy = 5,
                                .tres_ids = {2},
                                .tres_usage_in_min_nodeid = {6},
                                .tres_usage_in_min_taskid = {7},
                                .tres_usage_out_min_nodeid = {8},
                                .tres_usage_out_min_taskid = {9}};
  ok(DBD_STEP_START, wire::DbdStepStart{.step_id = id});
  ok(DBD_STEP_COMPLETE, wire::DbdStepComplete{.end_time = now,
                                              .jobacct = usage,
                                              .job_tres_alloc_str = "3=5",
                                              .req_uid = 10,
                                              .state = acct::job_timeout,
                                              .step_id = id});
  const wire::StepRec s = jobs().at(0).steps.at(0);
  EXPECT_EQ(std::tie(s.user_cpu_sec, s.user_cpu_usec, s.sys_cpu_sec, s.sys_cpu_usec, s.stats.consumed_energy, s.requid),
            std::tuple(1U, 2U, 3U, 4U, 5U, 10U));
  EXPECT_EQ(std::tie(s.stats.tres_usage_in_min_nodeid, s.stats.tres_usage_in_min_taskid,
                     s.stats.tres_usage_out_min_nodeid, s.stats.tres_usage_out_min_taskid),
            std::tuple("2=6", "2=7", "2=8", "2=9"));
  EXPECT_EQ(s.state, acct::job_timeout);
  EXPECT_EQ(jobs().at(0).tres_alloc_str, "3=5");
}

TEST_F(Reported, job_conditions) {
  for (const std::uint32_t id : {1U, 2U, 3U}) {
    ok(DBD_ADD_RESV, wire::ReservationRec{.id = id, .name = fmt::format("r{}", id), .time_start = start});
    wire::DbdJobStart job = running(id);
    job.sluid = job.resv_id = job.state_reason_prev = id;
    job.db_flags = 1U << id;  // SUBMIT, SCHED, BACKFILL
    job.het_job_id = 1;
    run_until(job, now);
  }
  ok(DBD_JOB_SUSPEND, wire::DbdJobSuspend{.job_id = 4});
  for (const std::uint32_t id : {1U, 2U, 3U}) EXPECT_EQ(job_ids({.db_flags = 1U << id}), std::to_string(id));
  EXPECT_EQ(job_ids({.db_flags = 16}), "1 2 3") << "START_R";
  EXPECT_EQ(job_ids({.reason_list = {"2"}}), "2");
  EXPECT_EQ(job_ids({.resv_list = {"r1", "r3"}}), "1 3");
  EXPECT_EQ(job_ids({.resvid_list = {"2"}}), "2");
  EXPECT_EQ(job_ids({.step_list = {{.step_id = {.sluid = 2}}}}), "2");
  const wire::SelectedStep leader{.step_id = {.job_id = JobId{1}}};
  EXPECT_EQ(job_ids({.step_list = {leader}}), "1 2 3");
  EXPECT_EQ(job_ids({.flags = wire::JobCond::no_whole_het_job, .step_list = {leader}}), "1");
  now = now + 2 * kDay;
  EXPECT_EQ(job_ids(), "1 2 3 4");
  EXPECT_TRUE(ask<wire::JobList>(DBD_GET_JOBS_COND, wire::JobCond{.db_flags = 1}).list.empty()) << "none today";
}

TEST_F(Reported, runaway_jobs_of_another_cluster_end_in_the_requested_state) {
  for (const std::uint32_t id : {1U, 2U}) {
    wire::DbdJobStart job = running(id);
    job.sluid = id;
    ok(DBD_JOB_START, job);
  }
  run_until(running(3), now);
  connect("other");
  wire::JobList runaway;
  runaway.list = jobs({.flags = wire::JobCond::runaway});
  ASSERT_EQ(runaway.list.size(), 2U);
  runaway.list.front().flags = 1U << 5;  // ALTERED
  EXPECT_FALSE(accepts(DBD_FIX_RUNAWAY_JOB, runaway));
  runaway.list.front().state = acct::job_failed;
  ok(DBD_FIX_RUNAWAY_JOB, runaway);
  EXPECT_EQ(column(jobs(), &wire::JobRec::state), "5 5 3");
}

TEST_F(Reported, instances_of_nodes) {
  using Node = wire::DbdNodeState;
  ok(DBD_NODE_STATE,
     Node{.hostlist = "n1", .new_state = Node::down, .event_time = start, .state = model::node_flag::powered_down});
  ok(DBD_NODE_STATE, Node{.hostlist = "n1", .new_state = Node::up, .event_time = start + kHour});
  ok(DBD_NODE_STATE, Node{.hostlist = "n2", .new_state = Node::down, .event_time = now, .state = 1});
  for (const std::string& n : Names{"1", "2"})
    ok(DBD_NODE_STATE, Node{.hostlist = "n" + n,
                            .extra = "x" + n,
                            .instance_id = "i" + n,
                            .instance_type = "t" + n,
                            .new_state = Node::update});
  EXPECT_FALSE(node_events().back().period_end) << "n2 is still down";
  const std::pair<wire::InstanceCond, const char*> cases[] = {{{}, "i1 i2"},
                                                              {{.cluster_list = {"d"}}, ""},
                                                              {{.extra_list = {"x1"}}, "i1"},
                                                              {{.instance_id_list = {"i2"}}, "i2"},
                                                              {{.instance_type_list = {"t1"}}, "i1"},
                                                              {{.node_list = "n2"}, "i2"},
                                                              {{.time_end = now - kHour}, "i1"},
                                                              {{.time_start = now - kHour}, "i2"}};
  for (const auto& [cond, expected] : cases)
    EXPECT_EQ(column(ask<wire::InstanceList>(DBD_GET_INSTANCES, cond).list, &wire::InstanceRec::instance_id), expected);
}

TEST_F(Reported, a_reservation_is_moved_changed_and_removed) {
  wire::ReservationRec r{.comment = "first", .id = 1, .name = "r", .time_end = now + kDay, .time_start = now + kHour};
  ok(DBD_ADD_RESV, r);
  const auto change = [&](const char* comment, TimeS from) {
    r.comment = comment;
    r.time_start_prev = std::exchange(r.time_start, from);
    ok(DBD_MODIFY_RESV, r);
  };
  const auto comments = [&](const wire::ReservationCond& cond) {
    return column(reservations(cond), &wire::ReservationRec::comment);
  };
  change("moved", now + 2 * kHour);
  EXPECT_EQ(reservations().at(0).time_start, r.time_start);
  now = now + 3 * kHour;
  change("split", now);
  EXPECT_EQ(comments({}), "moved split");
  EXPECT_EQ(comments({.time_end = now - 1}), "moved");
  EXPECT_EQ(comments({.time_start = now + 1}), "split");
  r.time_start_prev = now + 10;
  now = now + kHour;  // the report comes late
  ok(DBD_REMOVE_RESV, r);
  EXPECT_EQ(reservations().at(1).time_end, r.time_start_prev);
}

TEST_F(Reported, a_forced_reservation_is_charged_from_its_creation) {
  ok(DBD_ADD_RESV, wire::ReservationRec{.assocs = std::to_string(add_ann()),
                                        .id = 1,
                                        .time_end = start + 2 * kHour,
                                        .time_force = start + 7000,
                                        .time_start = start,
                                        .tres_str = "1=1"});
  ok(DBD_ROLL_USAGE, wire::DbdRollUsage{});
  EXPECT_EQ(used({.user_list = Names{"ann"}, .with_usage = true}), 200U);
}

TEST_F(Reported, usage_queries) {
  wire::DbdJobStart job = running(1);
  job.assoc_id = add_ann();
  job.wckey = "red";
  run_until(job, start + 3 * kHour);
  ok(DBD_ROLL_USAGE, wire::DbdRollUsage{});
  EXPECT_EQ(used({.acct_list = {"lab"}}), 0U);
  EXPECT_EQ(used({.acct_list = {"lab"}, .with_usage = true}), 10800U);
  EXPECT_EQ(used({.acct_list = {"lab"}, .with_qos_usage = true}), 10800U);
  EXPECT_EQ(used({.acct_list = {"lab"}, .with_own_usage = true}), 0U);
  EXPECT_EQ(used({.user_list = Names{"ann"}, .with_own_usage = true}), 10800U);
  const auto second_hour = [&]<class M>(wire::MsgType type, M query) {
    query.start = start + kHour;
    query.end = start + 2 * kHour;
    return ask<M>(type, query).rec.accounting_list;
  };
  EXPECT_EQ(seconds(*second_hour(DBD_GET_ASSOC_USAGE, wire::AssocUsage{{.rec = {.cluster = "c", .id = job.assoc_id}}})),
            3600U);
  EXPECT_EQ(seconds(*second_hour(DBD_GET_CLUSTER_USAGE, wire::ClusterUsage{{.rec = {.name = "c"}}})), 3600U);
  EXPECT_EQ(seconds(second_hour(DBD_GET_WCKEY_USAGE,
                                wire::WckeyUsage{{.rec = {.cluster = "c", .id = jobs().at(0).wckeyid}}})),
            3600U);
}

constexpr std::uint32_t kHours = 0x10000, kDays = 0x20000, kMonths = 0x40000;

wire::ArchiveCond purging(std::uint32_t wire::ArchiveCond::* kind, std::uint32_t age) {
  wire::ArchiveCond c;
  c.purge_event = c.purge_job = c.purge_resv = c.purge_step = c.purge_suspend = c.purge_txn = c.purge_usage = kNoVal32;
  c.*kind = age;
  return c;
}

TEST_F(Reported, purges_by_age_and_cluster) {
  for (const auto& [id, age] : {std::pair(1U, 0L), {2U, 5 * kHour}, {3U, 5 * kDay}, {4U, 150 * kDay}}) {
    wire::DbdJobStart job = running(id);
    job.submit_time = job.eligible_time = job.start_time = now - age;
    run_until(job, job.start_time);
  }
  wire::ArchiveCond elsewhere = purging(&wire::ArchiveCond::purge_job, 2 | kHours);
  elsewhere.job_cond.cluster_list = {"d"};
  ok(DBD_ARCHIVE_DUMP, elsewhere);
  for (const auto& [unit, left] : {std::pair(kMonths, "1 2 3"), {kDays, "1 2"}, {kHours, "1"}}) {
    ok(DBD_ARCHIVE_DUMP, purging(&wire::ArchiveCond::purge_job, 2 | unit));
    EXPECT_EQ(job_ids(), left);
  }
  settings.replace({.purge = *settings.now()->purge.changed(elsewhere, true)});
  now = now + 5 * kHour;
  ok(DBD_ROLL_USAGE, wire::DbdRollUsage{.end = now, .start = start});
  EXPECT_EQ(job_ids(), "1");
  ok(DBD_ROLL_USAGE, wire::DbdRollUsage{.archive_data = 1, .end = now, .start = start});
  EXPECT_EQ(job_ids(), "");
}

TEST_F(Reported, each_kind_of_record_is_purged_alone) {
  using Cond = wire::ArchiveCond;
  wire::DbdJobStart job = running(1);
  job.assoc_id = add_ann();
  job.env_hash = job.script_hash = "h";
  const auto index = ask<wire::DbdIdRc>(DBD_JOB_START, job).db_index;
  ok(DBD_JOB_HEAVY, wire::DbdJobHeavy{"A=1", "h", "true", "h"});
  for (const auto state : {acct::job_suspended, acct::job_running})
    ok(DBD_JOB_SUSPEND, wire::DbdJobSuspend{.db_index = index, .job_id = 1, .job_state = state, .suspend_time = now});
  run_until(job, now);
  ok(DBD_NODE_STATE, wire::DbdNodeState{.hostlist = "n1", .new_state = wire::DbdNodeState::update});
  ok(DBD_ADD_RESV, wire::ReservationRec{.id = 1, .time_end = now, .time_start = start});
  ok(DBD_ROLL_USAGE, wire::DbdRollUsage{});
  now = now + kDay;
  const auto check = [&](std::uint32_t Cond::* kind, const std::function<bool()>& is_empty) {
    EXPECT_FALSE(is_empty());
    ok(DBD_ARCHIVE_DUMP, purging(kind, 1 | kHours));
    EXPECT_TRUE(is_empty());
  };
  check(&Cond::purge_event, [&] { return node_events().empty(); });
  check(&Cond::purge_resv, [&] { return reservations().empty(); });
  check(&Cond::purge_txn,
        [&] { return ask<wire::TxnList>(DBD_GET_TXN, wire::TxnCond{.name_list = {"id_assoc"}}).list.empty(); });
  check(&Cond::purge_usage, [&] { return used({.with_usage = true}) == 0; });
  check(&Cond::purge_jobscript, [&] { return jobs({.flags = wire::JobCond::scripts_only}).at(0).script.empty(); });
  check(&Cond::purge_jobenv, [&] { return jobs({.flags = wire::JobCond::environments_only}).at(0).env.empty(); });
  check(&Cond::purge_suspend, [&] {
    bool none = false;
    return storage->read([&](store::Reader& reader) { none = reader.suspensions(index).empty(); }) && none;
  });
}

}  // namespace
}  // namespace flurm::dbd::test
