// handlers/requests_test.cpp — how jobs are named, whose report it is, records kept for clients, and the table of
// requests.
#include "base/testing/printed_page.hpp"
#include "codec/pack.hpp"
#include "gtest/gtest.h"
#include "handlers/access/job_targets.hpp"
#include "handlers/context/handlers.hpp"
#include "handlers/context/info_cache.hpp"
#include "handlers/context/node_records.hpp"
#include "handlers/context/partition_records.hpp"
#include "handlers/context/sluids.hpp"
#include "handlers/nodes/reported_run.hpp"
#include "handlers/request_table.hpp"
#include "state/edit.hpp"
#include "state/world.hpp"
#include "translate/shown_flags.hpp"
#include "wire/msg/job_requests.hpp"

namespace flurm::ctld {
namespace {

using state::test::World;

TEST(JobTargets, a_task_that_ends_after_the_question_is_requeued_with_its_array) {
  World w;
  const JobId array = w.submit_array("0-2");
  for (std::uint32_t task = 0; task < 3; ++task) w.start(array, 0, 1u << task, task);
  w.finish(w.state.array_task(array, 0)->id);
  const state::RequeueJobs asked{.targets = to_requeue(w.state, *job_targets(w.state, "1"))};
  w.finish(w.state.array_task(array, 1)->id);
  EXPECT_EQ(w.run(asked).code, Errc::success);
  for (std::uint32_t task = 0; task < 3; ++task)
    EXPECT_EQ(w.state.array_task(array, task)->state.base, model::JobBase::pending) << task;
}

TEST(JobTargets, names_jobs_tasks_and_arrays) {
  World w;
  const JobId plain = w.submit(), array = w.submit_array("0-5");
  w.start(array, 0, 1, 3);
  const JobId three = w.state.array_task(array, 3)->id;
  const auto targets = [&](const std::string& text) { return job_targets(w.state, text); };
  EXPECT_EQ(targets("2_1,4-5")->front().tasks.text(), "1,4-5") << "as scontrol names them";
  EXPECT_EQ(targets("1")->front().job, plain);
  EXPECT_FALSE(targets("1")->front().whole_array);
  EXPECT_TRUE(targets("2")->front().whole_array);
  EXPECT_TRUE(targets("2_*")->front().whole_array);
  EXPECT_EQ(targets("2_[1,4-5]")->front().tasks.text(), "1,4-5");
  EXPECT_EQ(targets("2_[1,4-5%2]")->front().tasks.text(), "1,4-5");
  EXPECT_EQ(targets(std::to_string(three.v))->front().job, three);
  EXPECT_FALSE(targets(std::to_string(three.v))->front().whole_array);
  for (const char* bad : {"", "x", "0", "99", "99_1", "2_", "2_x", "2x", "1,", "1,2", "4294967296", "2_[", "2_]["})
    EXPECT_FALSE(targets(bad)) << bad;
}

TEST(JobTargets, a_numeric_id_means_one_record) {
  World w;
  const JobId array = w.submit_array("0-1");
  for (std::uint32_t task = 0; task < 2; ++task) w.start(array, 0, 1u << task, task);
  EXPECT_EQ(w.run(state::SuspendJobs{.targets = *job_targets(w.state, array)}).code, Errc::success);
  EXPECT_EQ(w.shown(array), "SUSPENDED");
  EXPECT_EQ(w.shown(w.state.array_task(array, 0)->id), "RUNNING");
  EXPECT_EQ(job_targets(w.state, JobId{99}).error().code, Errc::invalid_job_id);
}

TEST(JobTargets, an_array_is_known_while_any_task_is) {
  World w;
  const JobId array = w.submit_array("0-1");
  w.start(array, 0, 1, 0);
  w.cancel({{.job = array, .tasks = {}}});
  w.now = w.now + 400;
  w.run(state::Tick{});
  ASSERT_EQ(w.shown(array), "CANCELLED") << "task 1, which has the array's number";
  const auto targets = job_targets(w.state, std::to_string(array.v));
  ASSERT_TRUE(targets);
  EXPECT_TRUE(targets->front().whole_array);
  EXPECT_TRUE(record_of(w.state, targets->front()));
  EXPECT_EQ(record_of(w.state, {.job = JobId{77}, .tasks = {}}), nullptr);
}

TEST(JobTargets, components_of_a_heterogeneous_job) {
  World w;
  const JobId plain = w.submit();
  const JobId leader = w.run(state::SubmitHetJob{{w.job(), w.job()}}).job;
  const auto named = [&](const std::string& text) { return job_targets(w.state, text); };
  const std::string first = std::to_string(leader.v);
  ASSERT_TRUE(named(first + "+1"));
  EXPECT_EQ(named(first + "+1")->front().job.v, leader.v + 1);
  EXPECT_EQ(named(first + "+0")->front().job, leader);
  EXPECT_EQ(named(first + "+2").error().code, Errc::invalid_job_id);
  EXPECT_EQ(named(first + "+x").error().code, Errc::invalid_job_id);
  EXPECT_EQ(named(std::to_string(leader.v + 1) + "+0").error().code, Errc::invalid_job_id) << "not the first one";
  EXPECT_EQ(named(std::to_string(plain.v) + "+0").error().code, Errc::not_het_job);
}

TEST(ReportedRun, the_first_run_needs_no_proof) {
  World w;
  const JobId id = w.submit();
  w.start(id);
  EXPECT_EQ(reported_run(w.at(id), false).fate, ReportedRun::Fate::take);
}

TEST(ReportedRun, a_later_run_reports_after_its_node_took_it) {
  World w;
  const JobId id = w.submit();
  w.start(id);
  w.run(state::RequeueJobs{.targets = {{.job = id, .tasks = {}}}});
  EXPECT_EQ(reported_run(w.at(id), true).restart_count, 0u) << "the node still cleans up";
  w.clean(id);
  EXPECT_EQ(reported_run(w.at(id), false).fate, ReportedRun::Fate::too_late) << "it waits; nothing of it runs";
  w.start(id);
  EXPECT_EQ(reported_run(w.at(id), false).fate, ReportedRun::Fate::unclear);
  const ReportedRun run = reported_run(w.at(id), true);
  EXPECT_EQ(run.fate, ReportedRun::Fate::take);
  EXPECT_EQ(run.restart_count, 1u);
}

/// The job as a list shows it, or nothing where the list has none.
std::string listed(InfoCache& cache, const World& w, JobId id, InfoForm form = {wire::v22_05, 0}) {
  const auto records = cache.records(w.state, w.now);
  const PersistentMap<InfoRecord> all = records->of(w.state, form);
  LargestNodes largest;
  const InfoRecord* record = all.find(id.v);
  return record ? std::string(records->bytes(w.state, *record, form, largest)) : "";
}

TEST(InfoCache, follows_the_job_and_the_head_of_its_array) {
  World w;
  const JobId array = w.submit_array("0-3");
  w.start(array, 0, 1, 1);
  const JobId task = w.state.array_task(array, 1)->id;
  InfoCache cache;
  const std::string before = listed(cache, w, task);
  EXPECT_EQ(listed(cache, w, task), before);
  state::UpdateJobs throttle{.targets = {{.job = array, .tasks = {}}}};
  throttle.array_throttle = 1;
  w.run(std::move(throttle));
  EXPECT_NE(listed(cache, w, task), before);
}

TEST(InfoCache, follows_what_accounting_counts) {
  World w;
  state::SubmitJob submit = w.job();
  submit.request.licenses = "lic:2";
  const JobId id = w.run(std::move(submit)).job;
  InfoCache cache;
  EXPECT_EQ(listed(cache, w, id).find("license/lic=2"), std::string::npos);
  auto books = std::make_shared<acct::Books>(*w.state.books);
  books->tres.set(1001, {.id = 1001, .type = "license", .name = "lic"});
  w.state.books = books;
  EXPECT_NE(listed(cache, w, id).find("license/lic=2"), std::string::npos) << "though the job is as it was";
}

TEST(InfoCache, shows_each_snapshot_as_it_is_in_whatever_order_they_come) {
  World w;
  const JobId first = w.run(w.job()).job;
  const World earlier = w;
  const JobId second = w.run(w.job()).job;
  w.start(first, 0, 1);
  const InfoForm other{wire::v24_11, 0};
  InfoCache cache;
  for (const World* each : std::vector<const World*>{&w, &earlier, &w})
    for (const InfoForm form : {InfoForm{wire::v22_05, 0}, other})
      for (const JobId id : {first, second}) {
        InfoCache fresh;
        EXPECT_EQ(listed(cache, *each, id, form), listed(fresh, *each, id, form));
      }
  EXPECT_EQ(listed(cache, earlier, second), "");
  EXPECT_NE(listed(cache, earlier, first), listed(cache, w, first));
}

TEST(InfoCache, leaves_the_freeing_of_outdated_records_to_another) {
  World w;
  const JobId id = w.submit();
  std::vector<std::shared_ptr<InfoRecords>> discarded;
  InfoCache cache([&](std::shared_ptr<InfoRecords> records) { discarded.push_back(std::move(records)); });
  listed(cache, w, id);
  listed(cache, w, id);
  acct::Books books = *w.state.books;
  books.wckeys.set(1, {.id = 1});
  w.state.books = std::make_shared<const acct::Books>(books);
  listed(cache, w, id);
  EXPECT_TRUE(discarded.empty()) << "no record of a job depends on the wckeys in the books";
  books.tres.set(1001, {.id = 1001, .type = "license", .name = "lic"});
  w.state.books = std::make_shared<const acct::Books>(books);
  listed(cache, w, id);
  cache.clear();
  ASSERT_EQ(discarded.size(), 2U);
  for (const auto& records : discarded) EXPECT_EQ(records.use_count(), 1);
}

TEST(PartitionRecords, outlast_jobs_but_no_change_of_what_they_show) {
  World w;
  PartitionRecords kept;
  const auto first = kept.of(w.state);
  w.start(w.submit());
  EXPECT_EQ(kept.of(w.state), first);

  state::edit_node(w.state, 0, [](model::Node& node) { node.config.cpus = 1000; });
  const auto before = kept.of(w.state);
  EXPECT_EQ(before->front().tres_fmt_str, "cpu=1012,mem=4000M,node=4,billing=1012");

  w.state.settings.gres_types = w.state.settings.counted_gres = "gpu";
  EXPECT_NE(kept.of(w.state), before);

  auto changed = std::make_shared<model::Partition>(*w.state.partitions.front());
  changed->max_time = 77;
  w.state.partitions.front() = changed;
  EXPECT_EQ(kept.of(w.state)->front().max_time, 77U);
}

/// The list by the message's own description, with nothing kept.
std::string plain_list(const state::ClusterState& state, const NodeView& view) {
  wire::NodeInfoArray list{.last_update = state.now, .hidden_nodes = wire::Bits(state.next_node_id), .node_array = {}};
  list.node_array.resize(state.next_node_id);
  for (model::NodeId id = 0; id < state.next_node_id; ++id) {
    if (is_shown(*state.node(id), view.show_flags))
      list.node_array[id] =
          shown_info(state, *state.node(id), view.show_flags, shown_flags(state, state.now), view.version, state.now);
    else
      list.hidden_nodes.set(id);
  }
  return codec::pack(list, view.version);
}

TEST(NodeRecords, are_made_anew_for_the_nodes_that_have_changed) {
  World w;
  NodeRecords kept;
  const NodeView view{.version = wire::v24_11};
  kept.list(w.state, view, w.now);
  EXPECT_EQ(kept.made(), 4U);
  const JobId job = w.submit();
  kept.list(w.state, view, w.now);
  EXPECT_EQ(kept.made(), 4U);
  w.start(job);
  kept.list(w.state, view, w.now);
  EXPECT_EQ(kept.made(), 5U);
}

TEST(NodeRecords, show_each_change_in_each_form) {
  World w;
  NodeRecords kept;
  std::string last;
  const auto check = [&](const char* after) {
    std::string all;
    for (const std::uint16_t version : {wire::v22_05, wire::v24_11, wire::v26_05})
      for (const int flags : {0, int{wire::show_detail}, int{wire::show_future}}) {
        const NodeView view{.version = version, .show_flags = static_cast<std::uint16_t>(flags)};
        const std::string list = kept.list(w.state, view, w.state.now);
        EXPECT_TRUE(list == plain_list(w.state, view)) << after << ", version " << version << ", flags " << flags;
        all += list;
      }
    EXPECT_TRUE(std::exchange(last, all) != all) << after << " shows nowhere";
  };
  state::edit_node(w.state, 0, [](model::Node& node) { node.config.gres = "gpu:2"; });
  w.state.settings.gres_types = "gpu";
  check("the beginning");
  const state::ClusterState first = w.state;

  const JobId job = w.submit();
  w.start(job);
  check("a start");
  state::edit_job(w.state, job, [](model::Job& changed) {
    auto allocation = std::make_shared<model::Allocation>(*changed.allocation);
    model::GresShare& held = allocation->shares.front().gres.emplace_back();
    held.name = "gpu";
    held.count = 1;
    changed.allocation = allocation;
  });
  check("what a job holds");
  w.state.settings.counted_gres = "gpu";
  check("a setting");
  auto partition = std::make_shared<model::Partition>(*w.state.partitions.front());
  partition->billing_weights = "CPU=3";
  partition->suspend_time = 77;
  w.state.partitions.front() = partition;
  check("a partition");
  state::edit_job(w.state, w.submit(),
                  [&](model::Job& changed) { changed.sched_nodes = w.state.node(1)->config.name; });
  check("a plan");
  state::edit_node(w.state, 2, [](model::Node& node) { node.base = model::NodeBase::future; });
  check("a hidden node");
  w.state = first;
  check("an earlier state");
}

TEST(Sluids, follow_jobs_that_come_and_start_over) {
  World w;
  Sluids sluids;
  const JobId first = w.submit();
  const std::uint64_t first_run = w.at(first).sluid;
  ASSERT_NE(first_run, 0U);
  EXPECT_EQ(sluids.find(w.state, first_run), &w.at(first));
  EXPECT_EQ(sluids.find(w.state, 0), nullptr);

  const JobId second = w.submit();
  w.start(first);
  EXPECT_EQ(sluids.find(w.state, w.at(second).sluid), &w.at(second));
  EXPECT_EQ(sluids.find(w.state, first_run), &w.at(first));

  const std::weak_ptr running = w.state.jobs.get(first.v);
  w.run(state::RequeueJobs{.targets = {{.job = first, .tasks = {}}}});
  w.clean(first);
  const auto holders = running.use_count();
  sluids.keep_up(w.state);
  EXPECT_EQ(running.use_count(), holders - 1);
  EXPECT_EQ(sluids.find(w.state, first_run), nullptr);
  EXPECT_EQ(sluids.find(w.state, w.at(first).sluid), &w.at(first));
}

TEST(Triggers, are_for_those_whom_the_site_lets) {
  constexpr std::uint32_t root = 0, slurm = 64, user = 1000;
  const conf::ControllerOptions usual, inviting{.allow_user_triggers = true}, none{.disable_triggers = true};
  EXPECT_EQ(may_set_triggers(usual, slurm, slurm), Errc::success);
  EXPECT_EQ(may_set_triggers(usual, root, root), Errc::success);
  EXPECT_EQ(may_set_triggers(usual, root, user), Errc::access_denied);
  EXPECT_EQ(may_set_triggers(usual, slurm, user), Errc::access_denied);
  EXPECT_EQ(may_set_triggers(inviting, root, user), Errc::success);
  EXPECT_EQ(may_set_triggers(inviting, slurm, user), Errc::access_denied) << "nobody could become that user";
  EXPECT_EQ(may_set_triggers(none, slurm, slurm), Errc::disabled);
}

TEST(RequestTable, is_documented) {
  expect_printed_page(FLURM_SOURCE_DIR "/docs/develop/protocol/flurmctld.md",
                      rpc::describe_requests("flurmctld", request_facts()));
}

}  // namespace
}  // namespace flurm::ctld
