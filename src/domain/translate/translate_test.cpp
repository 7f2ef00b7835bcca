// translate/translate_test.cpp — records of jobs and steps for clients and nodes, and what settings mean for a job.
#include <algorithm>

#include "base/slurm_releases.hpp"
#include "conf/slurm_conf.hpp"
#include "gtest/gtest.h"
#include "model/job_defaults.hpp"
#include "state/world.hpp"
#include "translate/allocation.hpp"
#include "translate/configure.hpp"
#include "translate/info.hpp"
#include "translate/job_request.hpp"
#include "translate/launch.hpp"
#include "translate/mcs.hpp"
#include "translate/tres.hpp"
#include "wire/msg/job_requests.hpp"

namespace flurm::ctld {
namespace {

using state::test::World;

TEST(HetJob, a_later_job_with_the_number_of_a_forgotten_component_is_none) {
  World w;
  const JobId leader = w.run(state::SubmitHetJob{{w.job(), w.job()}}).job, later = w.submit();
  const JobId second = w.at(leader).het->components.at(1);
  w.start(later, 0, 1);
  model::Job stranger = w.at(later), running = w.at(leader);
  stranger.id = second;
  running.allocation = stranger.allocation;
  w.state.jobs.set(second.v, std::make_shared<const model::Job>(stranger));
  EXPECT_EQ(component_allocations(w.state, running).components.size(), 1u);
  for (const std::string& variable : batch_launch(w.state, running, {.name = "u"}, w.now, wire::v22_05).environment)
    EXPECT_FALSE(variable.contains("_GROUP_1")) << variable;
}

TEST(Configure, nodes_are_numbered_by_name_and_keep_their_states) {
  std::vector<conf::Diagnostic> said;
  const auto config = conf::parse_slurm_conf(
      "ClusterName=c\nSlurmctldHost=h\nNodeName=b\nNodeName=a\nDownNodes=b Reason=fan\n", "slurm.conf", {}, said);
  ASSERT_TRUE(config);
  const auto nodes = configure_command(*config, 0).nodes;
  EXPECT_EQ(nodes.at(0).name + nodes.at(0).reason, "a");
  EXPECT_EQ(nodes.at(1).name + nodes.at(1).reason, "bfan");
}

TEST(Tres, memory_is_written_in_the_largest_whole_unit) {
  EXPECT_EQ(memory_text(0), "0M");
  EXPECT_EQ(memory_text(1000), "1000M");
  EXPECT_EQ(memory_text(1536), "1.50G");
  EXPECT_EQ(memory_text(2304), "2304M");
  EXPECT_EQ(memory_text(2048), "2G");
  EXPECT_EQ(memory_text(3ull << 20), "3T");
  World w;
  const JobId id = w.submit();
  auto books = std::make_shared<acct::Books>();
  books->tres.set(1001, {.id = 1001, .type = "license", .name = "matlab"});
  w.state.books = books;
  EXPECT_EQ(allocated_tres(w.state, w.at(id)), "");
  w.start(id, 0, 0b11, kNoVal32, 512);
  EXPECT_EQ(allocated_tres(w.state, w.at(id)), "cpu=2,mem=512M,node=1,billing=2");
  model::Job with_licenses = w.at(id);
  model::JobRequest request = *with_licenses.request;
  request.licenses = "matlab:3,maple";
  with_licenses.request = std::make_shared<const model::JobRequest>(request);
  EXPECT_EQ(allocated_tres(w.state, with_licenses), "cpu=2,mem=512M,node=1,billing=2,license/matlab=3")
      << "maple is not counted";
  model::Job over = w.at(id);
  over.steps_energy_j = 42;
  EXPECT_EQ(allocated_tres(w.state, over), "cpu=2,mem=512M,node=1,billing=2") << "it still uses some";
  over.state.base = model::JobBase::complete;
  EXPECT_EQ(allocated_tres(w.state, over), "cpu=2,mem=512M,energy=42,node=1,billing=2");
  EXPECT_EQ(used_tres(*w.state.node(0u)), "cpu=2,mem=512M");
}

TEST(JobInfo, a_jobs_life) {
  World w;
  const JobId id = w.submit();
  wire::JobInfo info = job_info(w.state, w.at(id), wire::show_detail);
  EXPECT_EQ(info.job_state, 0u);
  EXPECT_EQ(info.nodes, "");
  EXPECT_FALSE(info.job_resrcs);
  w.start(id, 1, 0b110);
  info = job_info(w.state, w.at(id), wire::show_detail);
  EXPECT_EQ(info.job_state, 1u);
  EXPECT_EQ(info.nodes, "n2");
  EXPECT_EQ(info.num_cpus, 2u);
  ASSERT_TRUE(info.job_resrcs);
  EXPECT_TRUE(info.job_resrcs->core_bitmap.test(1) && info.job_resrcs->core_bitmap.test(2));
  EXPECT_FALSE(info.job_resrcs->core_bitmap.test(0));
  EXPECT_EQ(info.end_time - info.start_time, 600);
  w.end(id, 9);
  info = job_info(w.state, w.at(id), wire::show_detail);
  EXPECT_EQ(info.job_state, 5u | 0x8000);  // failed, completing
  w.clean(id, 1);
  info = job_info(w.state, w.at(id), wire::show_detail);
  EXPECT_EQ(info.job_state, 5u);
  EXPECT_EQ(info.exit_code, 9u);
  EXPECT_EQ(info.nodes, "n2");
}

TEST(JobInfo, a_begin_time_that_has_passed_is_not_shown_for_a_dependent_job) {
  World w;
  state::SubmitJob submit = w.job();
  const TimeS begin = w.now + 100;
  submit.request.begin_time = begin;
  submit.dependencies = *model::parse_dependencies("afterok:" + std::to_string(w.submit().v));
  const JobId id = w.run(std::move(submit)).job;
  EXPECT_EQ(job_info(w.state, w.at(id), 0).start_time, begin);
  w.now = begin + 1;
  w.submit();
  EXPECT_FALSE(job_info(w.state, w.at(id), 0).start_time);
  EXPECT_FALSE(job_info(w.state, w.at(id), 0).eligible_time);
}

TEST(JobInfo, arrays_show_their_tasks_and_throttle) {
  World w;
  state::SubmitJob submit = w.job();
  submit.array.emplace();
  submit.array->pending = *model::TaskSet::parse("0-3", 10);
  submit.array->max_running = 2;
  const JobId array = w.run(std::move(submit)).job;
  w.start(array, 0, 1, 1);
  const wire::JobInfo rest = job_info(w.state, w.at(array), 0);
  EXPECT_EQ(rest.array_task_str, "0xD");
  EXPECT_EQ(rest.array_max_tasks, 2u);
  const wire::JobInfo task = job_info(w.state, *w.state.array_task(array, 1), 0);
  EXPECT_EQ(task.array_job_id, array);
  EXPECT_EQ(task.array_task_id, 1u);
}

TEST(StepInfo, the_batch_step_is_on_the_first_node) {
  World w;
  const JobId array = w.submit_array("0-1");
  w.start(array, 1, 1, 1);
  w.now = w.now + 7;
  const model::Job& task = *w.state.array_task(array, 1);
  const wire::JobStepInfo step = batch_step_info(w.state, task, w.now);
  EXPECT_EQ(step.step_id.job_id, task.id);
  EXPECT_EQ(step.step_id.step_id, kBatchStep);
  EXPECT_EQ(step.array_job_id, array);
  EXPECT_EQ(step.array_task_id, 1u);
  EXPECT_EQ(step.nodes, "n2");
  EXPECT_TRUE(step.node_inx.test(1));
  EXPECT_FALSE(step.node_inx.test(0));
  EXPECT_EQ(step.run_time.v, 7);
  EXPECT_EQ(step.start_time, task.start_time);
}

TEST(JobInfo, node_bits_end_with_the_last_node_but_in_the_resources) {
  World w;
  ASSERT_GT(w.state.next_node_id, 1u);
  const JobId array = w.submit_array("0-1");
  w.start(array, 0, 1, 1);
  const model::Job& task = *w.state.array_task(array, 1);
  const wire::Bits shown = job_info(w.state, task, 0).node_inx;
  EXPECT_EQ(shown.size(), 1u);
  EXPECT_TRUE(shown.test(0));
  const wire::Bits held = job_resources(w.state, task).node_bitmap;
  EXPECT_EQ(held.size(), w.state.next_node_id);
  EXPECT_TRUE(held.test(0));
  EXPECT_EQ(node_bits(w.state, std::vector<model::NodeId>{1, 0}).count(), 2u);
  EXPECT_EQ(node_bits(w.state, std::vector<model::NodeId>{kNoVal32, 1}).count(), 1u);
  EXPECT_EQ(node_bits(w.state, std::string()).count(), 0u);
}

TEST(Launch, an_array_task_knows_its_place) {
  World w;
  state::SubmitJob submit = w.job();
  submit.payload.script = "#!/bin/sh\n";
  submit.array.emplace();
  submit.array->pending = *model::TaskSet::parse("0-3", 10);
  submit.array->task_count = 4;
  submit.array->task_max = 3;
  const JobId array = w.run(std::move(submit)).job;
  w.start(array, 2, 0b1000, 1);
  const model::Job& task = *w.state.array_task(array, 1);
  const wire::BatchJobLaunch launch = batch_launch(w.state, task, {.name = "u"}, w.now, wire::v22_05);
  EXPECT_EQ(launch.job_id, task.id);
  EXPECT_EQ(launch.array_job_id, array);
  EXPECT_EQ(launch.array_task_id, 1u);
  EXPECT_EQ(launch.nodes, "n3");
  EXPECT_EQ(launch.cpus_per_node, (std::vector<std::uint16_t>{1}));
  EXPECT_EQ(std::count(launch.environment.begin(), launch.environment.end(), "SLURM_ARRAY_TASK_COUNT=4"), 1);
  EXPECT_FALSE(launch.cred.signed_bytes.empty());
}

TEST(Mcs, labels) {
  conf::Config config;
  model::JobRequest request;
  EXPECT_TRUE(settle_mcs_label(request, config, "ann", {}));
  EXPECT_EQ(mcs_rule(config).select, model::McsSelect::never);
  config.mcs_plugin = "mcs/user";
  EXPECT_EQ(mcs_rule(config).select, model::McsSelect::on_demand);
  ASSERT_TRUE(settle_mcs_label(request, config, "ann", {}));
  EXPECT_EQ(request.mcs_label, "");
  request.shared = 3;
  ASSERT_TRUE(settle_mcs_label(request, config, "ann", {}));
  EXPECT_EQ(request.mcs_label, "ann");
  request.mcs_label = "bob";
  EXPECT_EQ(settle_mcs_label(request, config, "ann", {}).error().code, Errc::invalid_mcs_label);

  config.mcs_plugin = "mcs/group";
  config.mcs_plugin_params = "enforced,select:physics|biology";
  EXPECT_EQ(mcs_rule(config).select, model::McsSelect::always);
  EXPECT_FALSE(mcs_rule(config).private_data);
  config.mcs_plugin_params = "privatedata";
  EXPECT_TRUE(mcs_rule(config).private_data) << "whatever labels there are";
  config.mcs_plugin_params = "enforced,select:physics|biology";
  request.mcs_label.clear();
  request.shared = kNoVal16;
  ASSERT_TRUE(settle_mcs_label(request, config, "ann", {"users", "biology"}));
  EXPECT_EQ(request.mcs_label, "biology");
  EXPECT_FALSE(settle_mcs_label(request, config, "ann", {"physics"})) << "it asks for one that is not the user's";
  request.mcs_label.clear();
  EXPECT_FALSE(settle_mcs_label(request, config, "ann", {"users"}));
}

TEST(JobDefaults, of_a_partition_go_before_those_of_the_cluster) {
  EXPECT_EQ(to_text(model::parse_job_defaults("defcpupergpu=4,DefMemPerGPU=100").value()),
            "DefCpuPerGPU=4,DefMemPerGPU=100");
  for (const char* bad : {"DefCpuPerGPU", "DefCpuPerGPU=", "DefCpuPerGPU=x", "Other=1"})
    EXPECT_FALSE(model::parse_job_defaults(bad)) << bad;
  model::Partition partition{.name = "p"};
  partition.job_defaults = "DefCpuPerGPU=4";
  model::JobRequest request;
  const auto defaults = [&] { return to_text(model::gpu_defaults(request, &partition, model::JobDefaults{2, 30})); };
  EXPECT_EQ(defaults(), "") << "no gpus";
  request.tres_per_node = "gres:net:1,gres:gpu:tesla:2";
  EXPECT_EQ(defaults(), "DefCpuPerGPU=4,DefMemPerGPU=30");
  request.cpus_per_task = 1;
  EXPECT_EQ(defaults(), "DefMemPerGPU=30");
  request.bitflags |= model::job_bit::memory_set;
  EXPECT_EQ(defaults(), "");
}

TEST(JobRequest, texts_have_slurms_limits) {
  wire::JobDesc desc;
  desc.user_id = desc.group_id = 1000;
  desc.min_nodes = 1;
  desc.comment = std::string(1024, 'x');
  EXPECT_EQ(job_request(desc, {}, nullptr)->comment, *desc.comment);
  desc.comment->push_back('x');
  EXPECT_EQ(job_request(desc, {}, nullptr).error().code, Errc::pathname_too_long);
  desc.comment.reset();
  desc.work_dir = std::string(4097, '/');
  EXPECT_EQ(job_request(desc, {}, nullptr).error().code, Errc::pathname_too_long);
}

}  // namespace
}  // namespace flurm::ctld
