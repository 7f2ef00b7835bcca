// simulator/testing/history.hpp — for tests: a site and the requests of its people, drawn from a seed.
#pragma once
#include "base/slurm_releases.hpp"
#include "simulator/testing/cluster.hpp"
#include "simulator/testing/dice.hpp"

namespace flurm::simulator::test {

/// It holds all its choices, so it can be repeated on another cluster.
using Request = std::function<void(Cluster&)>;

class History : private Dice {
 public:
  static constexpr std::array kDynamicNodes{"d1", "d2", "d3"};
  static constexpr const char* kReservation = "reserved";

  explicit History(std::uint64_t seed) : Dice(seed) {}

  /// Without MinJobAge.
  std::string draw_slurm_conf() {
    std::string text = fmt::format(
        "ClusterName=test\nSlurmctldHost=ctl\nSelectType=select/cons_tres\nSelectTypeParameters=CR_CPU\n"
        "MaxNodeCount=10\nLicenses=tool:2\nNodeName=n[1-{}] CPUs=4 RealMemory=4000\n"
        "PartitionName=main Nodes=ALL Default=YES\nPartitionName=urgent Nodes=ALL PriorityTier=2\n"
        "SchedulerParameters=requeue_delay=10\nSchedulerTimeSlice=10\n",
        2 + below(2));
    text += one_of({"SchedulerType=sched/backfill\n", "SchedulerType=sched/builtin\n"});
    text += one_of({"PriorityType=priority/basic\n",
                    "PriorityType=priority/multifactor\nPriorityWeightJobSize=100\nPriorityWeightAge=100000\n"
                    "PriorityMaxAge=10\nPriorityCalcPeriod=1\n"});
    text += one_of({"", "DependencyParameters=kill_invalid_depend\n"});
    if (chance(50))
      text += fmt::format("PreemptType=preempt/partition_prio\nPreemptMode={}\n",
                          one_of({"REQUEUE", "CANCEL", "SUSPEND,GANG"}));
    return text;
  }

  /// It names only jobs that `state` has, and any task of its arrays.
  Request draw_request(const state::ClusterState& state) {
    if (chance(60) || state.jobs.empty()) return draw_submission(state);
    return chance(45) ? draw_job_control(any_job(state)) : draw_administration(state);
  }

 private:
  const model::Job& any_job(const state::ClusterState& state) {
    std::vector<const model::Job*> jobs;
    state.jobs.for_each([&](std::uint64_t, const auto& job) {
      jobs.push_back(job.get());
      return true;
    });
    return *jobs[below(jobs.size())];
  }
  static Request command(state::Command given) {
    return [given = std::move(given)](Cluster& cluster) { cluster.run(given); };
  }

  wire::JobDesc draw_job() {
    wire::JobDesc desc;
    desc.name = fmt::format("name{}", below(1000) % (chance(30) ? 2 : 1000));
    desc.script = "#!/bin/sh";
    desc.environment = {"HOME=/"};
    desc.user_id = desc.group_id = Cluster::kUser;
    desc.min_nodes = desc.max_nodes = chance(15) ? 2 : 1;
    desc.min_cpus = desc.min_nodes * (1 + below(4));
    desc.time_limit = one_of({1U, 2U, 10U});
    if (chance(20)) desc.partition = one_of({"urgent", "urgent,main"});
    if (chance(15)) desc.licenses = "tool";
    if (chance(10)) desc.requeue = 0;
    return desc;
  }

  /// Later clients than 22.05 are rejected if a task has been purged.
  std::string draw_dependency(const state::ClusterState& state, std::uint16_t& client) {
    if (chance(10)) return "singleton";
    const model::Job& job = any_job(state);
    const char* type = one_of({"after", "afterany", "afterok", "afterok", "afternotok", "aftercorr", "aftercorr"});
    if (!job.array) return fmt::format("{}:{}", type, job.id.v);
    if (chance(70)) return fmt::format("{}:{}", type, job.array->array_job.v);
    const std::uint32_t task = below(5);
    if (!state.array_task(job.array->array_job, task)) client = wire::v22_05;
    return fmt::format("{}:{}_{}", type, job.array->array_job.v, task);
  }

  Request draw_submission(const state::ClusterState& state) {
    std::uint16_t client = one_of({wire::v22_05, wire::v24_11, wire::v26_05});
    std::vector components{draw_job()};
    wire::JobDesc& desc = components.front();
    if (!state.jobs.empty() && chance(55)) {
      desc.dependency = draw_dependency(state, client);
      if (chance(25)) *desc.dependency += one_of({",", "?"});
      if (std::string_view(",?").contains(desc.dependency->back())) *desc.dependency += draw_dependency(state, client);
    }
    if (chance(10)) desc.begin_time = state.now + below(40);
    if (chance(5)) desc.deadline = state.now + std::int64_t{60} * desc.time_limit + below(60);
    if (state.reservation(kReservation) && chance(30)) desc.reservation = kReservation;
    if (chance(50))
      desc.array_inx = one_of({"0-1", "0-3", "0-3%1", "1-4%2", "0,2,4%1"});
    else if (chance(15))
      components.push_back(draw_job());
    return [components, client](Cluster& cluster) { cluster.submit(components, client); };
  }

  Request draw_job_control(const model::Job& job) {
    state::Target target{.job = job.het ? job.het->leader() : job.id};
    if (chance(35)) return command(state::RequeueJobs{.targets = {target}});
    if (chance(20) && !job.state.pending())
      return command(state::SuspendJobs{.targets = {target}, .resume = job.state.suspended()});
    if (job.array) {
      target = {.job = job.array->array_job, .whole_array = chance(30)};
      if (!target.whole_array) target.tasks = model::TaskSet::parse(one_of({"0", "1", "2-3"}), 10).value();
    }
    return command(state::CancelJobs{.targets = {target}});
  }

  Request draw_administration(const state::ClusterState& state) {
    const std::string dynamic = kDynamicNodes[below(kDynamicNodes.size())];
    if (chance(45) && state.node(dynamic)) return command(state::RemoveNode{.name = dynamic});
    if (chance(45)) {
      model::NodeConfig config = state.node("n1")->config;
      config.name = config.hostname = config.address = dynamic;
      return [config](Cluster& cluster) {
        cluster.run(state::AddNodes{{config}});
        cluster.register_node(config.name);
      };
    }
    const model::Node& node = *state.node(one_of({"n1", "n2"}));
    if (chance(25) && !state.reservation(kReservation)) {
      model::Reservation made{.name = kReservation};
      made.start = state.now + below(30);
      made.end = made.start + 60 + below(120);
      made.flags = model::resv_flag::spec_nodes | model::resv_flag::ignore_jobs;
      made.user_ids = {Cluster::kUser};
      made.nodes = {{.node = node.id}};
      return command(state::PutReservation{.reservation = std::move(made)});
    }
    const auto down = static_cast<std::uint32_t>(NodeBase::down);
    const state::UpdateNodes update{.nodes = {node.id},
                                    .state = node.usable() ? one_of({node_flag::drain, down}) : node_flag::resume,
                                    .reason = "test"};
    return [update, name = node.config.name](Cluster& cluster) {
      cluster.run(update);
      cluster.register_node(name);
    };
  }
};

}  // namespace flurm::simulator::test
