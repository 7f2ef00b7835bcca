// bench/sched_bench.cpp — how long a scheduling pass takes: full clusters with long queues, and small ones that start
// a few jobs at every change.
#include <benchmark/benchmark.h>

#include "fmt/format.h"
#include "sched/steps/step_place.hpp"
#include "sched/testing/world.hpp"
#include "sched/types/explain.hpp"
#include "sched/types/plan.hpp"

namespace {

using namespace flurm;
using namespace flurm::sched;
using flurm::sched::test::job;
using flurm::sched::test::World;

std::string range(int nodes) { return "n[1-" + std::to_string(nodes) + "]"; }

World make_cluster(int nodes) {
  World w;
  w.nodes(range(nodes), 2, 4, 2);
  w.partition("debug", range(nodes));
  return w;
}

/// Every core taken by jobs that end at different times.
void fill(World& w, int nodes) {
  for (int i = 0; i < nodes * 2; ++i)
    w.submit(job().nodes(1).tasks(8).minutes(static_cast<std::uint32_t>(60 + i * 7 % 600)).at_priority(1'000'000));
  w.view.settings.backfill = false;
  w.step();
  w.view.settings.backfill = true;
}

/// `jobs` pending jobs of `shapes` different requests.
void queue(World& w, int jobs, int shapes) {
  for (int i = 0; i < jobs; ++i) {
    const int shape = i % shapes;
    w.submit(job()
                 .tasks(static_cast<std::uint32_t>(1 + shape % 32))
                 .memory_per_cpu(static_cast<std::uint64_t>(50 + shape / 32))
                 .minutes(static_cast<std::uint32_t>(10 + shape % 100)));
  }
}

/// A second after the pass before, so that backfill searches anew.
void pass_after_pass(benchmark::State& state, World& w) {
  Planner planner;
  w.apply(planner.plan(w.view, w.limits, w.now));
  for (auto _ : state) {
    w.now = w.now + 1;
    w.apply(planner.plan(w.view, w.limits, w.now));
  }
}

void one_pass(benchmark::State& state, const World& w) {
  std::size_t starts = 0;
  for (auto _ : state) starts = w.plan().starts.size();
  state.counters["starts"] = static_cast<double>(starts);
}

void full_cluster(benchmark::State& state) {
  const auto nodes = static_cast<int>(state.range(0)), jobs = static_cast<int>(state.range(1));
  World w = make_cluster(nodes);
  fill(w, nodes);
  queue(w, jobs, static_cast<int>(state.range(2)));
  for (auto _ : state) benchmark::DoNotOptimize(w.plan());
}
BENCHMARK(full_cluster)
    ->ArgNames({"nodes", "jobs", "shapes"})
    ->Args({1000, 100000, 1})
    ->Args({1000, 100000, 1000})
    ->Args({1000, 10000, 1000})
    ->Args({5000, 100000, 1000})
    ->Args({10000, 1000000, 1000})
    ->Args({8, 20000, 1})
    ->Unit(benchmark::kMillisecond);

/// A few jobs have ended: as many start.
void start_a_few(benchmark::State& state) {
  World w = make_cluster(8);
  queue(w, 20000, 1);
  w.step();
  std::vector<JobId> running;
  w.view.active.for_each([&](std::uint64_t id, const auto&) {
    running.push_back({static_cast<std::uint32_t>(id)});
    return running.size() < 4;
  });
  for (JobId id : running) w.finish(id);
  one_pass(state, w);
}
BENCHMARK(start_a_few)->Unit(benchmark::kMillisecond);

/// The same with a planner that has seen the state before: jobs end and start from pass to pass.
void keep_going(benchmark::State& state) {
  const auto nodes = static_cast<int>(state.range(0));
  World w = make_cluster(nodes);
  queue(w, static_cast<int>(state.range(1)), static_cast<int>(state.range(2)));
  Planner planner;
  w.limits.report_starts = false;
  w.apply(planner.plan(w.view, w.limits, w.now));
  std::size_t starts = 0;
  for (auto _ : state) {
    state.PauseTiming();
    std::vector<JobId> running;
    w.view.active.for_each([&](std::uint64_t id, const auto&) {
      running.push_back({static_cast<std::uint32_t>(id)});
      return running.size() < 4;
    });
    for (JobId id : running) w.finish(id);
    for (int i = 0; i < 4; ++i) w.submit(job());
    state.ResumeTiming();
    Plan plan = planner.plan(w.view, w.limits, w.now);
    state.PauseTiming();
    starts += plan.starts.size();
    w.apply(std::move(plan));
    state.ResumeTiming();
  }
  state.counters["starts/pass"] = static_cast<double>(starts) / static_cast<double>(state.iterations());
}
BENCHMARK(keep_going)
    ->ArgNames({"nodes", "jobs", "shapes"})
    ->Args({8, 20000, 1})
    ->Args({8, 20000, 1000})
    ->Args({1000, 100000, 1000})
    ->Args({10000, 100000, 1000})
    ->Unit(benchmark::kMillisecond);

/// A full cluster whose jobs end at different times, and one more submission since the last pass, so many seconds ago.
void after_one_change(benchmark::State& state) {
  const auto nodes = static_cast<int>(state.range(0));
  World w = make_cluster(nodes);
  fill(w, nodes);
  queue(w, static_cast<int>(state.range(1)), 1000);
  Planner planner;
  for (int i = 0; i < 2; ++i) w.apply(planner.plan(w.view, w.limits, w.now));
  w.limits.report_starts = state.range(2) != 0;  // the leader asks for them once a second
  for (auto _ : state) {
    w.submit(job());
    w.now = w.now + state.range(2);
    w.apply(planner.plan(w.view, w.limits, w.now));
  }
}
BENCHMARK(after_one_change)
    ->ArgNames({"nodes", "jobs", "seconds"})
    ->ArgsProduct({{5000}, {1000, 10000, 100000}, {0, 1}})
    ->ArgsProduct({{1000}, {10000}, {0, 1}})
    ->ArgsProduct({{10000}, {1000, 10000, 100000, 1000000}, {0, 1}})
    ->Iterations(20)
    ->Unit(benchmark::kMillisecond);

/// What most sites have in their slurm.conf beside nodes and partitions.
enum class Site : std::uint8_t {
  fair_share,    // limits are enforced, and nobody reaches one
  at_limits,     // every user has as many running jobs as MaxJobs allows
  by_partition,  // fair_share with preemption, for which the waiting jobs have too low a tier
  by_qos,        // the same with too low a QOS
  preempting,    // by_qos, and the job that comes has a QOS that preempts
};
constexpr std::uint32_t kAccounts = 50, kUsers = 1000, kFirstUser = 2 + kAccounts, kNormal = 1, kUrgent = 2;

void keep_books(World& w, Site site) {
  acct::Books books;
  books.set_assoc({.id = 1, .cluster = "c", .account = "root"});
  const auto account = [](std::uint32_t i) { return "a" + std::to_string(i % kAccounts); };
  for (std::uint32_t i = 0; i < kAccounts; ++i)
    books.set_assoc({.id = 2 + i, .cluster = "c", .account = account(i), .parent_id = 1});
  for (std::uint32_t i = 0; i < kUsers; ++i) {
    acct::Assoc user{.id = kFirstUser + i,
                     .cluster = "c",
                     .account = account(i),
                     .user = "u" + std::to_string(i),
                     .parent_id = 2 + i % kAccounts};
    user.limits.max_jobs = site == Site::at_limits ? static_cast<std::uint32_t>(w.view.active.size()) / kUsers : 100'000;
    books.set_assoc(std::move(user));
  }
  books.qos.set(kNormal, {.id = kNormal, .name = "normal"});
  acct::Qos urgent{.id = kUrgent, .name = "urgent"};
  urgent.preempt.insert(kNormal);
  books.qos.set(kUrgent, urgent);
  for (const std::uint32_t id : {1U, 2U, 4U, 5U}) books.tres.set(id, {.id = id});
  w.view.books = std::make_shared<const acct::Books>(std::move(books));
  model::Settings& settings = w.view.settings;
  settings.enforce = model::enforce_flag::assocs | model::enforce_flag::limits;
  settings.multifactor = true;
  settings.priority.fair_share = settings.priority.age = 1000;
  settings.priority.calc_period_s = 86400;
  if (site < Site::by_partition) return;
  settings.preempt.by = site == Site::by_partition ? model::PreemptRule::By::partition : model::PreemptRule::By::qos;
  settings.preempt.mode = model::preempt_mode::requeue;
}

void give_owner(PersistentMap<model::Job>& jobs, std::uint64_t id, std::uint32_t qos) {
  auto owned = std::make_shared<model::Job>(*jobs.find(id));
  auto request = std::make_shared<model::JobRequest>(*owned->request);
  request->user_id = owned->assoc = kFirstUser + static_cast<std::uint32_t>(id % kUsers);
  owned->request = std::move(request);
  owned->qos = qos;
  jobs.set(id, std::move(owned));
}

World busy_site(Site site) {
  constexpr int kNodes = 5000;
  World w = make_cluster(kNodes);
  fill(w, kNodes);
  queue(w, 100'000, 1000);
  for (PersistentMap<model::Job>* jobs : {&w.view.active, &w.view.pending})
    PersistentMap<model::Job>(*jobs).for_each([&](std::uint64_t id, const auto&) {
      give_owner(*jobs, id, kNormal);
      return true;
    });
  keep_books(w, site);
  return w;
}

/// after_one_change, a second later, with a thousand users in fifty accounts.
void at_a_site(benchmark::State& state, Site site) {
  World w = busy_site(site);
  Planner planner;
  for (int i = 0; i < 2; ++i) w.apply(planner.plan(w.view, w.limits, w.now));
  std::size_t preempted = 0;
  for (auto _ : state) {
    const JobId id = w.submit(job());
    give_owner(w.view.pending, id.v, site == Site::preempting ? kUrgent : kNormal);
    w.now = w.now + 1;
    const Plan plan = planner.plan(w.view, w.limits, w.now);
    w.apply(plan);
    preempted = plan.preempted.size();
    if (site == Site::preempting) w.view.pending.erase(id.v);
  }
  state.counters["preempted"] = static_cast<double>(preempted);
}
BENCHMARK_CAPTURE(at_a_site, fair_share, Site::fair_share)->Iterations(5)->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(at_a_site, at_limits, Site::at_limits)->Iterations(5)->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(at_a_site, by_partition, Site::by_partition)->Iterations(5)->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(at_a_site, by_qos, Site::by_qos)->Iterations(5)->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(at_a_site, preempting, Site::preempting)->Iterations(5)->Unit(benchmark::kMillisecond);

/// `flurm explain` for the last job of at_a_site. `is_first`: the planner has not seen the queue before.
void explain_last_job(benchmark::State& state, bool is_first) {
  World w = busy_site(Site::fair_share);
  for (std::uint32_t user = kFirstUser; user < kFirstUser + kUsers; ++user)
    w.view.run_history.set(user,
                           std::make_shared<const model::RunHistory>(model::RunHistory{user, {{60, 600 + user}}}));
  const JobId id = w.submit(job().nodes(4).per_node(8));
  give_owner(w.view.pending, id.v, kNormal);
  Planner planner;
  for (int i = 0; i < 2; ++i) w.apply(planner.plan(w.view, w.limits, w.now));
  for (auto _ : state) {
    if (is_first) planner = Planner();
    benchmark::DoNotOptimize(explain(planner, w.view, w.limits, id, w.now));
  }
}
BENCHMARK_CAPTURE(explain_last_job, first, true)->Iterations(3)->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(explain_last_job, again, false)->Iterations(3)->Unit(benchmark::kMillisecond);

/// An array takes a full cluster from jobs of a lower tier, so many tasks of it.
void preempt_array(benchmark::State& state) {
  constexpr int kNodes = 5000;
  World w = make_cluster(kNodes);
  w.partition("high", range(kNodes)).priority_tier = 10;
  fill(w, kNodes);
  w.view.settings.preempt.by = model::PreemptRule::By::partition;
  w.view.settings.preempt.mode = model::preempt_mode::requeue;
  w.submit(job().in("high").tasks(8).tasks_of_array("1-" + std::to_string(state.range(0))));
  std::size_t preempted = 0;
  for (auto _ : state) preempted = w.plan().preempted.size();
  state.counters["preempted"] = static_cast<double>(preempted);
}
BENCHMARK(preempt_array)->ArgName("tasks")->Arg(100)->Arg(1000)->Iterations(1)->Unit(benchmark::kMillisecond);

/// A full cluster, and a thousand waiting jobs of up to so many whole nodes each.
void wide_jobs(benchmark::State& state) {
  constexpr int kNodes = 5000;
  World w = make_cluster(kNodes);
  fill(w, kNodes);
  for (std::uint32_t i = 0; i < 1000; ++i)
    w.submit(job().nodes(1 + i * 37 % static_cast<std::uint32_t>(state.range(0))).exclusive().minutes(10 + i % 100));
  pass_after_pass(state, w);
}
BENCHMARK(wide_jobs)->ArgName("nodes")->Arg(16)->Arg(256)->Iterations(3)->Unit(benchmark::kMillisecond);

/// Nodes with four gpus each.
World gpu_cluster(int nodes) {
  World w = make_cluster(nodes);
  w.view.settings.gres_types = "gpu";
  for (int i = 1; i <= nodes; ++i)
    w.change_node("n" + std::to_string(i), [](model::Node& node) {
      node.config.gres = "gpu:a100:4";
      for (const char* cores : {"0-3", "4-7"}) node.gres_reported.push_back({"gpu", "a100", 2, gres_flag::has_file, cores, ""});
    });
  return w;
}

test::JobSpec with_gpus(test::JobSpec spec, std::uint32_t each) {
  spec.request.tres_per_node = "gres:gpu:" + std::to_string(each);
  return spec;
}

/// All gpus are taken and most cores free. Jobs wait for one to sixteen gpus.
void wait_for_gpus(benchmark::State& state) {
  constexpr std::uint32_t kNodes = 2000;
  World w = gpu_cluster(kNodes);
  for (std::uint32_t i = 0; i < 2 * kNodes; ++i) w.submit(with_gpus(job().cpus_per_task(2).minutes(60 + i * 7 % 1400), 2));
  w.step();
  for (std::uint32_t i = 0; i < 1000; ++i) {
    test::JobSpec spec = job().cpus_per_task(2).minutes(10 + i * 13 % 600);
    if (i % 5 == 4)
      spec.request.tres_per_job = "gres:gpu:16";
    else
      spec = with_gpus(std::move(spec).nodes(i % 5 == 3 ? 2 : 1), i % 5 == 3 ? 4 : 1U << i % 5);
    w.submit(std::move(spec));
  }
  pass_after_pass(state, w);
}
BENCHMARK(wait_for_gpus)->Iterations(3)->Unit(benchmark::kMillisecond);

void start_on_gpus(benchmark::State& state) {
  World w = gpu_cluster(3000);
  w.submit(with_gpus(job().cpus_per_task(2).tasks_of_array("1-6000"), 2));
  one_pass(state, w);
}
BENCHMARK(start_on_gpus)->Iterations(1)->Unit(benchmark::kMillisecond);

/// OverSubscribe=FORCE:2, and tasks for both rows.
void start_in_rows(benchmark::State& state) {
  World w;
  w.nodes(range(3000), 2, 4, 2);
  w.partition("debug", range(3000)).max_share = 2 | model::kShareForce;
  w.submit(job().tasks(8).tasks_of_array("1-12000"));
  one_pass(state, w);
}
BENCHMARK(start_in_rows)->Iterations(1)->Unit(benchmark::kMillisecond);

/// Heterogeneous jobs of two components.
void start_components(benchmark::State& state) {
  World w = make_cluster(5000);
  for (int i = 0; i < 1500; ++i) {
    const std::vector<JobId> ids{w.submit(job().tasks(2)), w.submit(job().tasks(4))};
    for (std::uint32_t offset = 0; offset < ids.size(); ++offset) {
      auto component = std::make_shared<model::Job>(*w.view.pending.find(ids[offset].v));
      component->het = model::HetPart{offset, ids};
      w.view.pending.set(ids[offset].v, std::move(component));
    }
  }
  one_pass(state, w);
}
BENCHMARK(start_components)->Iterations(1)->Unit(benchmark::kMillisecond);

/// A full cluster, and for each node a job that names it, as for a check of health.
void one_for_each_node(benchmark::State& state) {
  constexpr int kNodes = 5000;
  World w = make_cluster(kNodes);
  fill(w, kNodes);
  for (int i = 1; i <= kNodes; ++i) w.submit(job().cpus_per_task(8).on("n" + std::to_string(i)));
  pass_after_pass(state, w);
}
BENCHMARK(one_for_each_node)->Iterations(3)->Unit(benchmark::kMillisecond);

/// Jobs of days, 300 reservations of ten nodes in the next days, and then a maintenance of all.
void among_reservations(benchmark::State& state) {
  constexpr int kNodes = 3000;
  constexpr std::int64_t kHour = 3600;
  World w = make_cluster(kNodes);
  fill(w, kNodes);
  for (int i = 0; i < 300; ++i)
    w.reserve(fmt::format("r{}", i), fmt::format("n[{}-{}]", 10 * i + 1, 10 * i + 10), (12 + i * 7 % 60) * kHour, 4 * kHour);
  w.reserve("all", range(kNodes), 96 * kHour, 8 * kHour).flags = model::resv_flag::maint | model::resv_flag::all_nodes;
  for (std::uint32_t i = 0; i < 1000; ++i) w.submit(job().tasks(1 + i % 32).minutes(1440 + i * 37 % 2880));
  pass_after_pass(state, w);
}
BENCHMARK(among_reservations)->Iterations(3)->Unit(benchmark::kMillisecond);

/// after_one_change, where the change is that a node has been switched off or on.
void after_power_change(benchmark::State& state) {
  constexpr int kNodes = 5000;
  World w = make_cluster(kNodes);
  w.view.settings.power.enabled = true;
  fill(w, kNodes);
  w.add_node("spare", 2, 4, 2).power.managed = true;
  queue(w, 100'000, 1000);
  Planner planner;
  for (int i = 0; i < 2; ++i) w.apply(planner.plan(w.view, w.limits, w.now));
  for (auto _ : state) {
    w.change_node("spare", [](model::Node& node) { node.flags ^= model::node_flag::powered_down; });
    w.apply(planner.plan(w.view, w.limits, w.now));
  }
}
BENCHMARK(after_power_change)->Iterations(10)->Unit(benchmark::kMillisecond);

enum class Network : std::uint8_t { flat, tree, blocks };

/// 5 120 nodes: 32 on a leaf switch, 16 of these on one above, and one at the top. Or in blocks of 32.
constexpr int kWiredNodes = 5120;
World wired_cluster(Network network) {
  constexpr int kLeaf = 32, kIsland = 512;
  World w = make_cluster(kWiredNodes);
  const auto row = [](int first, int count) { return fmt::format("n[{}-{}]", first + 1, first + count); };
  if (network == Network::tree) {
    for (const int width : {kLeaf, kIsland, kWiredNodes}) {
      const std::uint16_t level = width == kLeaf ? 0 : width == kIsland ? 1 : 2;
      for (int first = 0; first < kWiredNodes; first += width)
        w.view.settings.switches.push_back(
            {.name = fmt::format("s{}_{}", level, first), .level = level, .nodes = row(first, width)});
    }
  } else if (network == Network::blocks) {
    model::Topology blocks{.kind = model::Topology::Kind::block, .block_nodes = kLeaf, .block_groups = {1, 2, 4, 8, 16}};
    for (int first = 0; first < kWiredNodes; first += kLeaf) blocks.units.push_back({fmt::format("b{}", first), row(first, kLeaf)});
    w.view.settings.topologies = {blocks};
  }
  return w;
}

enum class Wish : std::uint8_t { cores, nodes, one_switch, contiguous };

/// It is full, and a thousand jobs wait: for up to 32 cores, or for up to 16 whole nodes.
void wait_in(benchmark::State& state, Network network, Wish wish) {
  World w = wired_cluster(network);
  fill(w, kWiredNodes);
  w.view.settings.switch_wait_max_s = 86400;
  if (wish == Wish::cores) queue(w, 1000, 1000);
  for (std::uint32_t i = 0; i < 1000 && wish != Wish::cores; ++i) {
    test::JobSpec spec = job().nodes(1 + i * 37 % 16).exclusive().minutes(10 + i % 100);
    spec.request.req_switch = wish == Wish::one_switch ? 1 : 0;
    spec.request.contiguous = wish == Wish::contiguous;
    w.submit(std::move(spec));
  }
  pass_after_pass(state, w);
}
BENCHMARK_CAPTURE(wait_in, tree_for_cores, Network::tree, Wish::cores)->Iterations(3)->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(wait_in, tree_for_nodes, Network::tree, Wish::nodes)->Iterations(3)->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(wait_in, tree_for_a_switch, Network::tree, Wish::one_switch)->Iterations(3)->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(wait_in, blocks_for_cores, Network::blocks, Wish::cores)->Iterations(3)->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(wait_in, blocks_for_nodes, Network::blocks, Wish::nodes)->Iterations(3)->Unit(benchmark::kMillisecond);
BENCHMARK_CAPTURE(wait_in, flat_for_a_row, Network::flat, Wish::contiguous)->Iterations(3)->Unit(benchmark::kMillisecond);

/// It is empty, and takes so many tasks of an array, of so many nodes each.
void start_in(benchmark::State& state, Network network) {
  World w = wired_cluster(network);
  const auto nodes = static_cast<std::uint32_t>(state.range(1));
  w.submit(job().nodes(nodes).tasks(4 * nodes).tasks_of_array("1-" + std::to_string(state.range(0))));
  one_pass(state, w);
}
void array_sizes(benchmark::internal::Benchmark* each) {
  each->ArgNames({"tasks", "nodes"})->Args({10000, 1})->Args({1000, 4})->Args({100, 64});
  each->Iterations(1)->Unit(benchmark::kMillisecond);
}
BENCHMARK_CAPTURE(start_in, flat, Network::flat)->Apply(array_sizes);
BENCHMARK_CAPTURE(start_in, tree, Network::tree)->Apply(array_sizes);
BENCHMARK_CAPTURE(start_in, blocks, Network::blocks)->Apply(array_sizes);

/// A job has so many of its nodes, and a step with a task on each of so many is placed.
void step_in(benchmark::State& state, Network network) {
  World w = wired_cluster(network);
  w.submit(job().nodes(static_cast<std::uint32_t>(state.range(0))).exclusive());
  w.step();
  const model::Job* running = w.view.active.find(1);
  if (!running) return state.SkipWithError("the job did not start");
  model::StepRequest request;
  request.num_tasks = request.cpu_count = request.min_nodes = request.max_nodes = static_cast<std::uint32_t>(state.range(1));
  request.task_dist = model::task_dist::block;
  const model::StepUses none;
  for (auto _ : state)
    if (!place_step({.job = *running, .uses = none, .nodes = w.view.nodes, .settings = w.view.settings}, request))
      return state.SkipWithError("the step was not placed");
}
void step_sizes(benchmark::internal::Benchmark* each) {
  each->ArgNames({"job", "step"})->Args({8, 1})->Args({512, 512})->Unit(benchmark::kMillisecond);
}
BENCHMARK_CAPTURE(step_in, flat, Network::flat)->Apply(step_sizes)->Args({kWiredNodes, 1})->Args({kWiredNodes, kWiredNodes});
BENCHMARK_CAPTURE(step_in, tree, Network::tree)->Apply(step_sizes)->Args({kWiredNodes, 1})->Args({kWiredNodes, kWiredNodes});
BENCHMARK_CAPTURE(step_in, blocks, Network::blocks)->Apply(step_sizes);

/// Half of the cores are free, and a job waits for the whole cluster.
World draining_cluster() {
  constexpr int kNodes = 5000;
  World w = make_cluster(kNodes);
  for (std::uint32_t i = 0; i < kNodes; ++i)
    w.submit(job().tasks(8).on("n" + std::to_string(i + 1)).minutes(120 + i * 7 % 600));
  w.step();
  w.submit(job().nodes(kNodes).exclusive());
  return w;
}

/// Jobs behind it, of a thousand requests, that are too long to pass it.
void behind_the_widest(benchmark::State& state) {
  World w = draining_cluster();
  for (std::uint32_t i = 0; i < 1000; ++i) w.submit(job().tasks(1 + i % 8).minutes(800 + i));
  pass_after_pass(state, w);
}
BENCHMARK(behind_the_widest)->Iterations(3)->Unit(benchmark::kMillisecond);

/// Short tasks of an array that do pass it.
void past_the_widest(benchmark::State& state) {
  World w = draining_cluster();
  w.submit(job().minutes(30).tasks_of_array("1-10000"));
  one_pass(state, w);
}
BENCHMARK(past_the_widest)->Iterations(1)->Unit(benchmark::kMillisecond);

/// The pass after all jobs of a partition that is down were told so: it must not grow with their square.
void closed_partition(benchmark::State& state) {
  World w;
  w.nodes(range(8), 2, 4, 2);
  w.partition("debug", range(8)).state_up = model::partition_state::down;
  queue(w, static_cast<int>(state.range(0)), 1);
  Planner planner;
  w.apply(planner.plan(w.view, w.limits, w.now));
  for (auto _ : state) benchmark::DoNotOptimize(planner.plan(w.view, w.limits, w.now));
}
BENCHMARK(closed_partition)->ArgName("jobs")->Arg(10000)->Arg(100000)->Iterations(1)->Unit(benchmark::kMillisecond);

/// An empty cluster takes an array's tasks.
void start_array(benchmark::State& state) {
  World w = make_cluster(static_cast<int>(state.range(0)));
  w.submit(job().tasks_of_array("0-99999"));
  one_pass(state, w);
}
BENCHMARK(start_array)->ArgName("nodes")->Arg(8)->Arg(1000)->Arg(10000)->Unit(benchmark::kMillisecond);

}  // namespace
