// state_convert/handover_test.cpp — states go to Slurm's files and come back.
#include "state_convert/handover.hpp"
#include <fmt/ranges.h>
#include <gtest/gtest.h>
#include <algorithm>
#include <random>
#include <set>
#include "codec/dump.hpp"
#include "model/job_size.hpp"
#include "state/edit.hpp"
#include "state/world.hpp"
#include "state_files/files.hpp"
#include "state_files/plain_files.hpp"
#include "translate/info.hpp"
#include "translate/sibling_messages.hpp"
#include "wire/msg_type.hpp"

namespace flurm::handover {
namespace {

using state::Effect;
using state::Report;

/// Its nodes are not in the order of their names, and differ.
struct Site : state::test::World {
  conf::Config config;

  Site() : World(0) {
    state::Configure configure{.settings = state.settings};
    configure.settings.accounting = true;
    configure.settings.gres_types = "gpu,shard";
    for (const std::uint16_t cores : std::initializer_list<std::uint16_t>{40, 24, 32})
      configure.nodes.push_back(
          {.name = fmt::format("n{}", cores), .cpus = cores, .cores = cores, .real_memory = 100000});
    configure.partitions.push_back({.name = "all", .nodes_text = "ALL"});
    run(configure);
    for (const model::NodeConfig& node : configure.nodes) up(node.name);
    forget_reports();
  }

  void forget_reports() { run(state::ForgetReports{.up_to = state.next_report}); }
  Files files(std::uint16_t protocol = wire::v26_05) const { return write_slurm(state, config, protocol, {}).value(); }
  Result<Import> read(const Files& files) const { return read_slurm(files, state, config, Part::all); }

  /// The first `commands`, as they come out of the log.
  void adopt(const Files& files, std::size_t commands = SIZE_MAX) {
    state.migration.phase = state::Migration::Phase::adopting;
    const auto import = read(files);
    ASSERT_TRUE(import) << import.error().text;
    EXPECT_EQ(import->obstacles, std::vector<std::string>());
    for (std::size_t i = 0; i < std::min(commands, import->commands.size()); ++i)
      EXPECT_EQ(run(state::decode(state::encode({.command = import->commands[i]}, state.format)).value().command).code,
                Errc::success);
    state.migration.phase = state::Migration::Phase::none;
  }

  void launch(JobId id) { run(state::LaunchAnswered{.job = id, .restart_count = at(id).restart_count}); }

  std::vector<Effect> effects() const {
    std::vector<Effect> open;
    state.effects.for_each([&](std::uint64_t, const auto& effect) {
      open.push_back(*effect);
      return true;
    });
    return open;
  }

  /// Jobs, their steps and the nodes.
  std::vector<std::string> seen() const {
    std::vector<std::string> out;
    state.jobs.for_each([&](std::uint64_t, const auto& job) {
      if (shown(job->id) == "CANCELLED" && !job->array && !job->het) return true;  // stays in accounting only
      wire::JobInfo info = ctld::job_info(state, *job, 2);
      info.step_id.sluid = 0;                         // not in all releases
      if (job->state.suspended()) info.priority = 0;  // Slurm forgets it
      out.push_back(codec::dump(info, wire::v26_05) + codec::dump(*job->payload, state.format));
      return true;
    });
    state.steps.for_each([&](std::uint64_t key, const auto& step) {
      out.push_back(fmt::format("{} {} {} {}", key, fmt::join(step->ended, ","), step->exit_code,
                                codec::dump(*step->placement, state.format)));
      return true;
    });
    state.nodes.for_each([&](std::uint64_t, const auto& node) {
      out.push_back(fmt::format("{} {} {}", node->state_number(), node->memory_used, fmt::join(node->cores_used, ",")));
      return true;
    });
    return out;
  }
};

struct History {
  Site site;
  std::mt19937 random;
  std::uint16_t client_version = 0;

  std::uint32_t below(std::size_t bound) { return static_cast<std::uint32_t>(random() % bound); }

  void submit(JobId other) {
    state::SubmitJob job = site.job(1 + below(100));
    job.request.user_name = "ann";
    job.request.client_version = client_version;
    job.request.std_out = "out";
    job.request.nice += below(5);
    job.request.pn_min_memory = below(100);
    job.payload = {.script = SharedText(fmt::format("#!/bin/sh\n{}", below(100))), .environment = {"A=1"}};
    if (below(8) == 0) job.request.priority = 0;
    if (below(8) == 0) job.request.begin_time = site.now + 1000;
    if (below(4) == 0) job.request.tres_per_task = "gres:gpu:2";
    if (below(6) == 0) job.dependencies = {{.type = model::Dependency::Type::after_ok, .job = other}};
    if (below(4) == 0) job.array = {.pending = *model::TaskSet::parse("1-5:2", 9), .max_running = 2};
    if (!job.array && below(8) == 0)
      site.run(state::SubmitHetJob{{job, job}});
    else
      site.run(job);
  }

  void start(const model::Job& job) {
    state::Schedule::Start start{.job = job.id, .partition = "all"};
    if (job.array && !job.array->pending.empty()) start.task = job.array->pending.first();
    for (model::NodeId node = below(3); node < 3; ++node)
      start.shares.push_back({.node = node, .cpus = 1, .memory_mib = 10 + below(90), .cores = {1U << below(24)}});
    site.run(state::Schedule{.starts = {start}});
    for (const JobId id : std::vector(site.state.node(2)->jobs)) site.launch(id);
  }

  void add_step(const model::Job& job) {
    if (!job.allocation) return;
    state::CreateStep step{.job = job.id, .restart_count = job.restart_count};
    step.placement.cpus_per_task = 1;
    for (const model::NodeShare& share : job.allocation->shares) {
      step.placement.shares.push_back({share.node, 1, share.memory_mib, share.cores, {step.placement.num_tasks++}});
      step.nodes += (step.nodes.empty() ? "" : ",") + site.state.node(share.node)->config.name;
    }
    site.run(step);
    if (below(2) == 0) site.run(state::EndStep{.job = job.id, .step = 0});
  }

  void go_on() {
    site.now = site.now + 1;
    const JobId id{below(site.state.next_job_id)};
    const auto job = site.state.jobs.get(id.v);
    const std::uint32_t what = below(20);
    if (!job || what < 3)
      submit(id);
    else if (what < 9)
      start(*job);
    else if (what < 13)
      add_step(*job);
    else if (what < 16)
      site.clean(id, below(3));
    else if (what == 16)
      site.end(id, below(2) << 8);
    else if (what == 17)
      site.cancel({{.job = id}});
    else if (what == 18)
      site.run(state::RequeueJobs{.targets = {{.job = id}}});
    else
      site.run(state::SuspendJobs{.targets = {{.job = id}}});
  }
};

Site random_site(std::uint32_t seed, std::uint16_t client_version = 0) {
  History history{.random = std::mt19937(seed), .client_version = client_version};
  for (int i = 0; i < 120; ++i) history.go_on();
  return history.site;
}

TEST(Handover, AnyHistoryComesBackAlsoWhenTheImportIsInterrupted) {
  for (std::uint32_t seed = 0; seed < 64; ++seed) {
    SCOPED_TRACE(seed);
    const std::uint16_t protocol = wire::kVersions[seed % wire::kVersions.size()];
    const Site before = random_site(seed, protocol);
    const Files files = before.files(protocol);
    Site after;
    after.now = before.now;
    after.adopt(files, seed % 7);
    after.adopt(files);
    after.state = state::load(state::save(after.state)).value();
    const auto wanted = before.seen(), found = after.seen();
    ASSERT_EQ(found.size(), wanted.size());
    for (std::size_t i = 0; i < found.size(); ++i) ASSERT_EQ(found[i], wanted[i]);
    EXPECT_EQ(after.state.next_job_id, before.state.next_job_id);
    // Earlier releases are told anew of jobs whose rows' numbers are not known.
    const std::string unsent = after.files(protocol).at("dbd.messages");
    EXPECT_TRUE(protocol < wire::v24_11 ? unsent.starts_with(files.at("dbd.messages"))
                                        : unsent == files.at("dbd.messages"));
    for (const Effect& each : after.effects()) EXPECT_TRUE(each.is<state::effect::EndJob>());
  }
}

TEST(Handover, DamagedFilesAreRefusedOrLeadToAStateThatCanBeWritten) {
  const Files whole = random_site(1).files();
  for (std::uint32_t seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    Files files = whole;
    std::string& bytes = files[seed % 4 ? "job_state" : "node_state"];
    bytes[random() % bytes.size()] = static_cast<char>(random());
    Site site;
    if (const auto import = site.read(files); import && import->obstacles.empty()) site.adopt(files);
    EXPECT_TRUE(site.files().contains("job_state"));
  }
}

TEST(Handover, WhatNodesHaveNotBeenToldIsNotLost) {
  Site before, after;
  const JobId ended = before.submit(), unlaunched = before.submit();
  before.start(ended);
  before.end(ended);
  before.start(unlaunched, 1);
  after.adopt(before.files());
  ASSERT_EQ(after.effects().size(), 2U);
  EXPECT_TRUE(after.effects()[0].is<state::effect::EndJob>());
  EXPECT_TRUE(after.effects()[1].is<state::effect::LaunchBatch>());
  after.clean(ended);
  EXPECT_EQ(after.shown(ended), "COMPLETED");
}

TEST(Handover, ARowInAccountingIsOfOneRunOfOneTask) {
  Site before, after;
  const JobId array = before.submit_array("1-3");
  after.now = after.now + 1;
  after.adopt(before.files());
  EXPECT_EQ(after.at(array).sluid, before.at(array).sluid);
  EXPECT_EQ(after.at(array).db_index, before.at(array).sluid);
  after.start(array, 0, 1, 1);
  EXPECT_EQ(after.state.array_task(array, 1)->db_index, 0U);
}

TEST(Handover, NoRecordOfAWaitingJobIsLeftThatSlurmctldWouldOvertake) {
  Site site;
  const JobId running = site.submit();
  site.start(running);
  const JobId waiting = site.submit();
  const auto told_of = [&](std::uint16_t protocol) {
    const std::string head = codec::pack(wire::MsgType::DBD_JOB_START, protocol);
    const auto unsent = slurmstate::read_unsent(site.files(protocol).at("dbd.messages")).value();
    std::set<std::uint32_t> jobs;
    for (const std::string& message : unsent.messages)
      if (message.starts_with(head))
        jobs.insert(codec::unpack<wire::DbdJobStart>(message.substr(head.size()), protocol).value().job_id);
    return jobs;
  };
  EXPECT_EQ(told_of(wire::v22_05), std::set{running.v});
  EXPECT_EQ(told_of(wire::v24_11), (std::set{running.v, waiting.v}));
}

TEST(Handover, WritesWhatSlurmctldCountsOn) {
  History history{.random = std::mt19937(1)};
  Site& site = history.site;
  const JobId id = site.submit();
  site.run(state::Schedule{.starts = {{.job = id, .partition = "all", .shares = {{0, 1, 10, {1}}, {1, 1, 20, {2}}}}}});
  history.add_step(model::Job(site.at(id)));
  const auto job = slurmstate::read<slurmstate::JobFile>(site.files().at("job_state")).value().jobs.at(0);
  EXPECT_EQ(job.nodes, "n[40,24]") << "the node of the script comes first";
  EXPECT_EQ(job.job_resrcs->memory_used, (std::vector<std::uint64_t>{20, 10})) << "in the order of the names";
  EXPECT_TRUE(job.job_resrcs->core_bitmap.test(1) && job.job_resrcs->core_bitmap.test(24));
  EXPECT_EQ(job.steps.at(1).cpu_alloc_values, (std::vector<std::uint16_t>{1, 1}));
}

TEST(Handover, KeepsPortsAndListsOfQosAndNodeCounts) {
  Site before, after;
  const JobId id = before.submit();
  model::Job job = before.at(id);
  auto request = std::make_shared<model::JobRequest>(*job.request);
  request->qos = "high";
  request->qos_list = "high,low";
  request->node_counts = "1,3";
  request->resv_port_cnt = 5;
  request->bitflags = 0;
  job.request = request;
  state::put_job(before.state, job);
  after.adopt(before.files());
  EXPECT_EQ(after.at(id).request->qos_list.str(), "high,low");
  EXPECT_EQ(after.at(id).request->resv_port_cnt, 5);
  EXPECT_EQ(model::listed_node_counts(*after.at(id).request), model::listed_node_counts(*request));
}

TEST(Handover, NamesWhatWouldBeLost) {
  Site site;
  site.submit();
  Files files = site.files();
  EXPECT_EQ(site.read(files)->obstacles.at(0), "job 1: a FLURM job has the same ID");
  files["hash.7/job.17/script"] = files.extract("hash.1/job.1/script").mapped();
  const Import import = Site().read(files).value();
  EXPECT_EQ(import.obstacles.at(0), "job 1: its script or environment is missing in hash.1/job.1/");
  EXPECT_EQ(import.next_job_id, 18U);
  files["resv_state"] += 'x';
  EXPECT_EQ(site.read(files).error().code, Errc::corrupt);
}

TEST(Handover, UndoesWhatTheMigrationDidToSlurm) {
  Site slurm, ours;
  for (const model::NodeId id : {0U, 1U, 2U}) {
    state::UpdateNodes drain{.nodes = {id}};
    drain.state = node_flag::drain;
    drain.reason = id == 0 ? kGivenReason : "fan";
    slurm.run(drain);
  }
  slurm.run(state::PutPartition{.partition = {.name = "all", .state_up = partition_state::drain}});
  ours.state.migration.held_nodes = {1};
  ours.state.migration.closed_partitions = {"all"};
  ours.adopt(slurm.files());
  EXPECT_TRUE(ours.state.node(0)->usable() && ours.state.node(1)->usable());
  EXPECT_EQ(ours.state.node(2)->reason, "fan");
  EXPECT_EQ(ours.state.partition("all")->state_up, partition_state::up);
}

TEST(Handover, AccountsGetTheUsageOfTheirUsers) {
  Site before, after;
  state::PutBooks books;
  books.records.set_assoc({.id = 1, .account = "root"});
  for (const std::uint32_t id : {2U, 3U}) {
    books.records.set_assoc({.id = id, .account = "root", .user = std::to_string(id), .parent_id = 1});
    before.state.assoc_usage.set(id, std::make_shared<const acct::Usage>(acct::Usage{1.5, 2, {{1, 0.25}}}));
  }
  before.run(books);
  after.run(books);
  after.adopt(before.files());
  EXPECT_EQ(*after.state.assoc_usage.find(1), (acct::Usage{3, 4, {{1, 0.5}}}));
}

TEST(Handover, BesideSlurmOnlyOurJobsAndNodesAreReported) {
  Site site;
  site.state.migration.mode = state::Migration::Mode::active;
  auto slurms = std::make_shared<model::Node>(*site.state.node(0));
  slurms->slurms = true;
  site.state.nodes.set(0, std::move(slurms));
  site.run(state::NodesSeen{.down = {0, 1}});
  site.submit();
  ASSERT_EQ(site.state.reports.size(), 2U);
  EXPECT_EQ(site.state.reports.find(site.state.next_report - 2)->node->id, 1U);
  EXPECT_EQ(site.state.reports.find(site.state.next_report - 1)->kind, Report::Kind::job_start);
}

/// Cluster 1, with a job of which cluster 2 has a copy.
struct MemberSite : Site {
  JobId shared;

  MemberSite() {
    run(state::SetFederation{
        .name = "f", .self = 1, .members = {{.id = 1, .name = "test"}, {.id = 2, .name = "b", .host = "b"}}});
    acknowledge();
    state::SubmitJob command = job();
    command.sibling_request = ctld::sibling_request({});
    shared = run(command).job;
    acknowledge();
  }
  void acknowledge() {
    run(state::SiblingEvent{
        .kind = state::SiblingEvent::Kind::responded, .cluster = 2, .up_to = state.federation.last_number});
  }
};

Errc from_sibling(Site& site, fed::Message message) {
  return site.run(state::SiblingMessages{.from = 2, .messages = {std::move(message)}}).results.at(0).code;
}

TEST(Handover, FederatedJobWaitsUntilItsSiblingKnowsOfTheTakeover) {
  const MemberSite before;
  Site after;
  after.adopt(before.files());
  for (const std::uint64_t received : {0U, 1U}) {
    after.start(before.shared);
    ASSERT_EQ(after.shown(before.shared), "PENDING");
    from_sibling(after, {.kind = fed::Kind::sync, .number = 9, .jobs = {{.id = before.shared}}, .received = received});
    after.now = after.now + 3;
    after.run(state::FederationTick{});
  }
  after.start(before.shared);
  EXPECT_EQ(after.shown(before.shared), "RUNNING");
}

TEST(Handover, StartBehindAnOldLockRequestIsRecorded) {
  const MemberSite before;
  Site after;
  after.adopt(before.files());
  after.run(state::FederationTick{.new_leader = true});
  std::uint64_t number = 9;
  for (const fed::Kind kind : {fed::Kind::lock, fed::Kind::unlock, fed::Kind::start})
    from_sibling(after, {.kind = kind, .job = before.shared, .number = ++number, .time = after.now});
  EXPECT_TRUE(after.at(before.shared).runs_elsewhere());
}

TEST(Handover, UnusedLockSurvivesBothDirections) {
  MemberSite before;
  ASSERT_EQ(from_sibling(before, {.kind = fed::Kind::lock, .job = before.shared}), Errc::success);
  for (const std::uint16_t protocol : wire::kVersions) {
    Site after;
    after.adopt(before.files(protocol));
    EXPECT_EQ(after.at(before.shared).fed->holder, 2U);
    EXPECT_FALSE(after.at(before.shared).fed->started);
  }
}

TEST(Handover, NoLockIsGrantedBeforeARollback) {
  MemberSite site;
  site.state.migration.going_back = true;
  EXPECT_EQ(from_sibling(site, {.kind = fed::Kind::lock, .job = site.shared}), Errc::error);
}

TEST(Handover, SyncOfAMigratedHolderReplacesItsLostStart) {
  MemberSite site;
  from_sibling(site, {.kind = fed::Kind::lock, .job = site.shared});
  from_sibling(
      site, {.kind = fed::Kind::sync, .number = 9, .jobs = {{.id = site.shared, .state = 1, .start_time = site.now}}});
  EXPECT_TRUE(site.at(site.shared).runs_elsewhere());
}

// FLURM_JOBS=100000 to see how long it takes.
TEST(Handover, ManyJobsComeInSeveralCommands) {
  Site before, after;
  const char* asked = std::getenv("FLURM_JOBS");
  for (int i = asked ? std::stoi(asked) : 5000; i > 0; --i) before.submit();
  before.forget_reports();
  const Import import = after.read(before.files()).value();
  for (const state::Command& command : import.commands) {
    EXPECT_LT(state::encode({.command = command}, after.state.format).size(), 3U << 20);
    after.run(command);
  }
  EXPECT_EQ(after.state.jobs.size(), before.state.jobs.size());
}

}  // namespace

}  // namespace flurm::handover
