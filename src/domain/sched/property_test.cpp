// sched/property_test.cpp — what must hold for every queue on every cluster, checked on generated ones.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <cstdlib>
#include <optional>
#include <set>

#include "base/slurm_releases.hpp"
#include "model/gres_request.hpp"
#include "model/testing/devices.hpp"
#include "sched/backfill/backfill.hpp"
#include "sched/queue/queue.hpp"
#include "sched/testing/draw.hpp"
#include "sched/testing/world.hpp"
#include "sched/timeline/inventory.hpp"
#include "sched/types/explain.hpp"
#include "sched/types/plan.hpp"

namespace flurm::sched::test {
namespace {

/// Generated worlds that show something are rare enough to want more than RapidCheck's hundred.
const bool kMoreRuns = setenv("RC_PARAMS", "max_success=300 seed=1", 0) == 0;

/// Small worlds: a few shapes of nodes, most with GPUs, and two partitions that overlap.
World make_small_world() {
  World w;
  w.view.settings.gres_types = model::test::kGresTypes;
  const int kinds = pick(1, 4);
  int node = 1;
  for (int kind = 0; kind < kinds; ++kind) {
    const auto sockets = *rc::gen::element<std::uint16_t>(1, 2);
    const auto cores = *rc::gen::element<std::uint16_t>(1, 2, 4);
    const auto threads = *rc::gen::element<std::uint16_t>(1, 2);
    const bool has_gpus = pick(0, 4) != 0, has_affinity = pick(0, 3) != 0;
    for (int i = pick(1, 4); i > 0; --i) {
      model::Node& added = w.add_node("n" + std::to_string(node++), sockets, cores, threads);
      added.config.weight = *rc::gen::element<std::uint32_t>(1, 1, 5);
      if (has_gpus) {
        added.config.gres = model::test::configured_gres(sockets);
        added.gres_reported = model::test::reported_gres(sockets, cores, has_affinity);
      }
      if (pick(0, 8) == 0) added.flags |= model::node_flag::drain;
    }
  }
  w.partition("debug", "n[1-" + std::to_string(node - 1) + "]");
  model::Partition& half = w.partition("half", "n[1-" + std::to_string(node / 2) + "]");
  half.priority_tier = *rc::gen::element<std::uint16_t>(1, 2);
  half.max_time = 90;
  if (pick(0, 4) == 0) half.max_share = *rc::gen::element<std::uint16_t>(0, 2, 2 | model::kShareForce);
  w.view.settings.cr_type = *rc::gen::element<std::uint16_t>(0x14, 0x14, 0x11, 0x12, 0x4, 0x4014);
  return w;
}

/// Leaves the request as it is if the options contradict each other.
void add_gres(model::JobRequest& request) {
  using model::JobRequest;
  JobRequest with = request;
  const auto option =
      *rc::gen::element(&JobRequest::tres_per_node, &JobRequest::tres_per_job, &JobRequest::tres_per_task);
  const bool is_shard = option == &JobRequest::tres_per_node && pick(0, 2) == 0;
  with.*option = (is_shard ? "gres:shard:" : "gres:gpu:") + std::to_string(pick(1, 3));
  if (!is_shard && with.cpus_per_task == kNoVal16 && pick(0, 3) == 0) with.cpus_per_tres = "gres:gpu:2";
  if (pick(0, 4) == 0) with.bitflags |= model::job_bit::gres_enforce_bind;
  if (with.min_nodes == kNoVal32) with.min_nodes = 1;
  model::Settings settings;
  settings.gres_types = model::test::kGresTypes;
  if (model::settle_gres(with, settings)) request = std::move(with);
}

JobSpec make_spec() {
  JobSpec spec;
  spec.request.client_version = *rc::gen::elementOf(wire::kVersions);
  const auto often_not = [](auto value) { return pick(0, 3) == 0 ? std::optional(value) : std::nullopt; };
  if (const auto n = often_not(pick<std::uint32_t>(1, 12))) std::move(spec).tasks(*n);
  if (const auto n = often_not(pick<std::uint16_t>(1, 5))) std::move(spec).cpus_per_task(*n);
  if (const auto n = often_not(pick<std::uint32_t>(1, 5))) std::move(spec).nodes(*n);
  if (const auto m = often_not(*rc::gen::element<std::uint64_t>(0, 500, 4000, 8000))) std::move(spec).memory(*m);
  if (spec.request.pn_min_memory != kNoVal64) spec.request.bitflags |= model::job_bit::memory_set;
  if (pick(0, 3) == 0) add_gres(spec.request);
  if (pick(0, 8) == 0) std::move(spec).exclusive();
  if (pick(0, 8) == 0) spec.request.shared = *rc::gen::element<std::uint16_t>(1, 2);
  if (pick(0, 8) == 0) std::move(spec).on("n1");
  if (pick(0, 8) == 0) std::move(spec).at_least_minutes(pick<std::uint32_t>(1, 60));
  if (pick(0, 8) == 0) std::move(spec).licenses("lica:3");
  if (pick(0, 8) == 0) std::move(spec).tasks_of_array("1-6", pick<std::uint32_t>(0, 4));
  if (pick(0, 3) == 0) std::move(spec).in("half");
  return std::move(spec)
      .minutes(pick<std::uint32_t>(1, 120))
      .of(pick<std::uint32_t>(1000, 1003))
      .at_priority(pick<std::uint32_t>(0, 6) * 100);
}

void submit_some(World& w, int most) {
  for (int i = pick(1, most); i > 0; --i) w.submit(make_spec());
}

/// Time passes: some running jobs end; a few run on past their limit.
void end_some(World& w) {
  w.now = w.now + pick(1, 3000);
  std::vector<JobId> ended;
  w.view.active.for_each([&](std::uint64_t, const std::shared_ptr<const model::Job>& job) {
    const bool late = job->end_time <= w.now;
    if (pick(0, 4) == 0 ? !late : late) ended.push_back(job->id);
    return true;
  });
  for (JobId id : ended) w.finish(id);
}

bool shares_cores(const World& w, const model::Job& job) {
  for (const auto& partition : w.view.partitions)
    if (partition->name == job.partition)
      return (partition->max_share & model::kShareForce) || (partition->max_share > 1 && job.request->shared == 1);
  return false;
}

void check_nobody_is_given_too_much(const World& w) {
  struct Given {
    std::uint64_t memory = 0;
    std::vector<std::uint64_t> cores;
    int jobs = 0, whole = 0;
  };
  std::map<model::NodeId, Given> given;
  model::test::DeviceUse devices;
  w.view.active.for_each([&](std::uint64_t, const std::shared_ptr<const model::Job>& job) {
    for (const model::NodeShare& share : job->allocation->shares) {
      Given& all = given[share.node];
      const model::Node& node = *w.view.nodes.find(share.node);
      RC_ASSERT(devices.add(share));
      all.memory += share.memory_mib;
      all.cores.resize(share.cores.size());
      ++all.jobs;
      all.whole += job->allocation->whole_node;
      std::uint32_t bits = 0;
      for (std::size_t i = 0; i < share.cores.size(); ++i) {
        if (!shares_cores(w, *job)) RC_ASSERT((all.cores[i] & share.cores[i]) == 0u);
        all.cores[i] |= share.cores[i];
        bits += static_cast<std::uint32_t>(std::popcount(share.cores[i]));
      }
      RC_ASSERT(bits > 0u);
      RC_ASSERT(share.cpus <= node.config.cpus);
      RC_ASSERT(std::bit_width(share.cores.back()) <= static_cast<int>(node.core_count()));
    }
    return true;
  });
  for (const auto& [id, all] : given) {
    RC_ASSERT(all.memory <= w.view.nodes.find(id)->config.real_memory);
    RC_ASSERT(all.whole == 0 || all.jobs == 1);
  }
}

void check_start_is_allowed(const World& w, const Placement& start) {
  const model::Job& job = *w.view.pending.find(start.job.v);
  RC_ASSERT(job.priority != 0u);
  RC_ASSERT(start.partition == job.partition);
  const auto partition =
      std::ranges::find_if(w.view.partitions, [&](const auto& p) { return p->name == start.partition; });
  std::uint32_t cpus = 0;
  for (const model::NodeShare& share : start.shares) {
    RC_ASSERT(w.view.nodes.find(share.node)->usable());
    RC_ASSERT(std::ranges::binary_search((*partition)->nodes, share.node));
    cpus += share.cpus;
  }
  const model::JobRequest& request = *job.request;
  if (request.min_nodes != kNoVal32) RC_ASSERT(start.shares.size() >= request.min_nodes);
  if (request.max_nodes != kNoVal32) RC_ASSERT(start.shares.size() <= request.max_nodes);
  // with several CPUs per task, tasks may have to share the rest of a node's CPUs, as in Slurm
  if (request.min_cpus != kNoVal32 && request.cpus_per_task == kNoVal16) RC_ASSERT(cpus >= request.min_cpus);
  if (job.array) RC_ASSERT(job.array->pending.contains(start.task));
}

RC_GTEST_PROP(PlanProperty, NoNodeIsGivenMoreThanItHas, ()) {
  World w = make_small_world();
  for (int round = pick(1, 6); round > 0; --round) {
    submit_some(w, 12);
    const Plan plan = w.plan();
    std::set<std::pair<std::uint32_t, std::uint32_t>> seen;
    for (const Placement& start : plan.starts) {
      check_start_is_allowed(w, start);
      RC_ASSERT(seen.emplace(start.job.v, start.task).second);
    }
    w.step();
    check_nobody_is_given_too_much(w);
    end_some(w);
  }
}

RC_GTEST_PROP(PlanProperty, TheSameViewGivesTheSamePlan, ()) {
  World w = make_small_world();
  submit_some(w, 20);
  w.step();
  submit_some(w, 20);
  const Plan first = w.plan(), second = w.plan();
  RC_ASSERT(first.starts == second.starts);
  RC_ASSERT(first.waiting == second.waiting);
}

RC_GTEST_PROP(PlanProperty, AdmissionRemembersNothingThatHasChanged, ()) {
  World w = make_small_world();
  Planner planner;
  const std::vector specs{make_spec(), make_spec(), make_spec()};
  for (int round = 0; round < 4; ++round) {
    for (const JobSpec& spec : specs)
      for (const auto& partition : w.view.partitions)
        RC_ASSERT(planner.can_ever_run(w.view, spec.request, *partition).has_value() ==
                  can_ever_run(w.view, spec.request, *partition).has_value());
    if (round == 1) w.change_node("n1", [](model::Node& node) { node.config.real_memory = 50; });
  }
}

bool is_started(const Plan& plan, JobId id) { return std::ranges::count(plan.starts, id, &Placement::job) != 0; }

/// The world without all that the explanation names, and nothing else.
World without_obstacles(World w, JobId id, const Explanation& told) {
  using enum model::JobReason;
  for (const Obstacle& obstacle : told.obstacles) {
    for (JobId other : obstacle.jobs) w.view.active.erase(other.v);
    if (obstacle.reason == reservation) w.view.reservations.clear();
    if (obstacle.reason != node_not_avail) continue;
    const std::vector<std::string> names = *expand_hosts(obstacle.detail);
    for (const std::string& name : names) w.change_node(name, [](model::Node& node) { node.flags = 0; });
  }
  const auto job = w.view.pending.get(id.v);
  w.view.pending = {};  // others would take what has become free
  w.view.pending.set(id.v, job);
  return w;
}

RC_GTEST_PROP(PlanProperty, ExplanationsSayWhatPassesDo, ()) {
  using enum model::JobReason;
  World w = make_small_world();
  w.view.settings.backfill = pick(0, 4) != 0;
  if (pick(0, 4) == 0) w.reserve("kept", "n1", pick(0, 3000), 3600).user_ids = {1};
  submit_some(w, 12);
  for (int i = 0; i < 20 && !w.step().starts.empty(); ++i) {
  }
  if (pick(0, 3) == 0) end_some(w);
  const Plan plan = w.plan();
  World after = w;
  after.apply(plan);
  Planner planner;
  w.view.pending.for_each([&](std::uint64_t, const std::shared_ptr<const model::Job>& job) {
    const Explanation told = explain(planner, w.view, w.limits, job->id, w.now);
    RC_ASSERT(told.starts_now == is_started(plan, job->id));
    RC_ASSERT(told.starts_now == told.obstacles.empty());
    for (const Remedy& remedy : told.remedies) {
      World changed = w;
      changed.view.pending.set(job->id.v, std::make_shared<const model::Job>(remedy.changed));
      RC_ASSERT(is_started(changed.plan(), job->id) == remedy.starts_now);
    }
    if (told.starts_now || told.is_ineligible) return true;
    RC_ASSERT(told.forecast.value_or(Forecast{}).start.v == after.view.pending.find(job->id.v)->start_time.v);
    const auto can_go = [](const Obstacle& each) {
      const std::set passing{priority, resources, licenses, array_task_limit, node_not_avail, reservation};
      return passing.contains(each.reason) && each.jobs.size() == each.job_count;
    };
    const bool starts_then = is_started(without_obstacles(w, job->id, told).plan(), job->id);
    for (const Obstacle& each : told.obstacles) RC_LOG() << job->id.v << ": " << each.text << " " << each.detail << "\n";
    if (std::ranges::all_of(told.obstacles, can_go)) RC_ASSERT(starts_then);
    for (const auto lasting : {bad_constraints, part_time_limit, part_node_limit, part_config})
      if (std::ranges::count(told.obstacles, lasting, &Obstacle::reason) != 0) RC_ASSERT(!starts_then);
    return true;
  });
}

RC_GTEST_PROP(PlanProperty, AppliedPlansLeaveNothingToSay, ()) {
  World w = make_small_world();
  submit_some(w, 20);
  for (int i = 0; i < 20 && !w.step().starts.empty(); ++i) {
  }
  const Plan again = w.plan();
  RC_ASSERT(again.starts.empty());
  RC_ASSERT(again.waiting.empty());
}

/// Something that happens to a node, the settings, a partition, or a pending job.
void change_something(World& w) {
  switch (pick(0, 12)) {
    case 0:
      w.change_node("n1", [](model::Node& node) { node.flags ^= model::node_flag::drain; });
      return;
    case 1:
      w.change_node("n1", [](model::Node& node) { node.config.real_memory += 1000; });
      return;
    case 2:
      w.view.settings.backfill = !w.view.settings.backfill;
      return;
    case 3: {
      auto partition = std::make_shared<model::Partition>(*w.view.partitions[0]);
      const bool up = partition->state_up == model::partition_state::up;
      partition->state_up = up ? model::partition_state::down : model::partition_state::up;
      w.view.partitions[0] = partition;
      return;
    }
    default:
      break;
  }
  std::vector<std::shared_ptr<const model::Job>> pending;
  w.view.pending.for_each([&](std::uint64_t, const auto& job) {
    pending.push_back(job);
    return true;
  });
  if (pending.empty()) return;
  auto job = std::make_shared<model::Job>(*pending[pick<std::size_t>(0, pending.size())]);
  switch (pick(0, 3)) {
    case 0:
      w.view.pending.erase(job->id.v);
      return;
    case 1:
      job->priority = pick<std::uint32_t>(0, 900);
      break;
    default:
      job->time_limit = pick<std::uint32_t>(10, 120);
      break;
  }
  w.view.pending.set(job->id.v, job);
}

RC_GTEST_PROP(PlanProperty, APlannerWithAMemoryPlansTheSame, ()) {
  World w = make_small_world();
  Planner planner;
  for (int round = pick(1, 12); round > 0; --round) {
    submit_some(w, 10);
    const Plan kept = planner.plan(w.view, w.limits, w.now), fresh = w.plan();
    RC_ASSERT(kept.starts == fresh.starts);
    RC_ASSERT(kept.waiting == fresh.waiting);
    if (pick(0, 4) != 0) w.apply(fresh);
    end_some(w);
    for (int changes = pick(0, 5); changes > 0; --changes) change_something(w);
  }
}

/// Two users of one account, with limits on what runs; the second QOS preempts the first.
void keep_books(World& w) {
  acct::Books books;
  for (std::uint32_t id = 1; id <= 3; ++id) {
    acct::Assoc assoc{.id = id, .cluster = "c", .account = "root"};
    if (id != 1) assoc.user = "u" + std::to_string(id);
    assoc.parent_id = id == 1 ? 0 : 1;
    if (pick(0, 3) == 0) assoc.limits.grp_jobs = pick<std::uint32_t>(1, 9);
    if (pick(0, 3) == 0) assoc.limits.grp_tres[*rc::gen::element(acct::tres_cpu, acct::tres_node)] = pick<std::uint64_t>(1, 12);
    if (pick(0, 3) == 0) assoc.limits.grp_tres_run_mins[acct::tres_cpu] = pick<std::uint64_t>(100, 1000);
    books.set_assoc(std::move(assoc));
  }
  acct::Qos low{.id = 1, .name = "low"}, high{.id = 2, .name = "high"};
  low.usage_factor = 0.37;
  high.preempt.insert(low.id);
  for (const acct::Qos& qos : {low, high}) books.qos.set(qos.id, qos);
  w.view.books = std::make_shared<const acct::Books>(std::move(books));
}

RC_GTEST_PROP(PlanProperty, APlannerWithAMemoryCountsLimitsAndPreemptsTheSame, ()) {
  World w = make_small_world();
  keep_books(w);
  w.view.settings.enforce = model::enforce_flag::assocs | model::enforce_flag::limits;
  w.view.settings.preempt.by = model::PreemptRule::By::qos;
  w.view.settings.preempt.mode = *rc::gen::element(model::preempt_mode::off, model::preempt_mode::cancel);
  Planner planner;
  for (int round = pick(1, 12); round > 0; --round) {
    for (int left = pick(1, 10); left > 0; --left) {
      auto job = std::make_shared<model::Job>(*w.view.pending.find(w.submit(make_spec()).v));
      job->assoc = pick<std::uint32_t>(2, 4);
      job->qos = pick<std::uint32_t>(1, 3);
      w.view.pending.set(job->id.v, job);
    }
    const Plan kept = planner.plan(w.view, w.limits, w.now), fresh = w.plan();
    RC_ASSERT(kept.starts == fresh.starts);
    RC_ASSERT(kept.waiting == fresh.waiting);
    RC_ASSERT(kept.preempted == fresh.preempted);
    if (pick(0, 4) != 0) w.apply(fresh);
    end_some(w);
    if (pick(0, 4) == 0) change_something(w);
    if (pick(0, 8) == 0) keep_books(w);
  }
}

RC_GTEST_PROP(PlanProperty, ABackfillCycleThatEndsEarlyStartsTheSameJobs, ()) {
  World w = make_small_world();
  w.limits.backfill_jobs_max = *rc::gen::element<std::uint32_t>(2, 5, 500);
  w.limits.policy.shortest_first = pick(0, 3) == 0;
  w.limits.options.bf_licenses = pick(0, 3) == 0;
  submit_some(w, 40);
  bool ended_early = false;
  for (int round = 0; round < 12; ++round) {
    w.limits.report_starts = false;
    const Plan brief = w.plan();
    w.limits.report_starts = true;
    const Plan full = w.step();
    RC_ASSERT(brief.starts == full.starts);
    ended_early = ended_early || brief.backfill.ended_early;
    if (pick(0, 2) == 0) w.submit(make_spec());
    if (pick(0, 2) == 0) end_some(w);
    if (pick(0, 4) == 0) change_something(w);
  }
  RC_CLASSIFY(ended_early, "ended early");
}

/// A pass skips stretches of the queue in which nothing is to be said; a new planner has to find them first.
TEST(LongQueue, NoJobIsOverlookedWhereOthersOnlyWait) {
  World w;
  w.nodes("n[1-2]", 1, 1, 1);
  w.partition("debug", "n1");
  w.partition("other", "n2");
  w.view.settings.backfill = false;
  w.submit(job());
  const JobId runs = w.submit(job().in("other"));
  const JobId next = w.submit(job().in("other"));
  for (std::size_t i = 0; i < 2 * Queue::kStretch; ++i) w.submit(job());
  const JobId far = w.submit(job().in("other"));
  for (std::size_t i = 0; i < 2 * Queue::kStretch; ++i) w.submit(job());
  Planner planner;
  const auto pass = [&] {
    const Plan plan = planner.plan(w.view, w.limits, w.now);
    w.apply(plan);
    return plan;
  };
  pass();
  EXPECT_TRUE(pass().waiting.empty());

  for (const std::uint32_t priority : {1U, 1000U}) {  // at the end, then between the others and that one
    const JobId late = w.submit(job().at_priority(priority));
    const Plan plan = pass();
    ASSERT_EQ(plan.waiting.size(), 1U);
    EXPECT_EQ(plan.waiting.front().job, late);
    EXPECT_TRUE(pass().waiting.empty());
  }
  w.finish(runs);
  const Plan plan = pass();
  ASSERT_EQ(plan.starts.size(), 1U);
  EXPECT_EQ(plan.starts.front().job, next);
  ASSERT_EQ(plan.waiting.size(), 1U) << "it has become the first of its partition";
  EXPECT_EQ(plan.waiting.front().job, far);
}

/// When everything runs to its limit and nobody else comes, the first job that waits starts when it was told to, or
/// before, whatever has been started beside it.
RC_GTEST_PROP(PlanProperty, TheFirstThatWaitsIsNotDelayed, ()) {
  World w = make_small_world();
  w.view.partitions.resize(1);
  w.view.settings.licenses = "lica:1000";
  submit_some(w, 10);
  w.step();
  w.view.pending = {};
  for (int i = pick(2, 12); i > 0; --i) {
    JobSpec spec = make_spec().in("debug");
    spec.array_max = 0;  // a throttled array holds no place in the queue
    w.submit(std::move(spec));
  }
  w.step();
  const model::Job* first = nullptr;
  w.view.pending.for_each([&](std::uint64_t, const auto& job) {
    if (job->priority != 0 && (!first || job->priority > first->priority)) first = job.get();
    return true;
  });
  if (!first || first->array || first->start_time <= w.now) return;
  const JobId id = first->id;
  const TimeS told = first->start_time;
  while (w.view.pending.find(id.v)) {
    TimeS next{INT64_MAX};
    std::vector<JobId> ended;
    w.view.active.for_each([&](std::uint64_t, const auto& job) {
      next = std::min(next, job->end_time);
      return true;
    });
    RC_ASSERT(next <= told);
    w.now = next;
    w.view.active.for_each([&](std::uint64_t, const auto& job) {
      if (job->end_time <= next) ended.push_back(job->id);
      return true;
    });
    for (JobId job : ended) w.finish(job);
    w.step();
  }
  RC_ASSERT(w.view.active.find(id.v)->start_time <= told);
}

/// All slots given out in one pass, with what runs: no core twice at any time, no memory that is not there.
RC_GTEST_PROP(BackfillProperty, SlotsNeverOverlap, ()) {
  World w = make_small_world();
  w.view.settings.cr_type |= 0x10;
  for (auto& partition : w.view.partitions) {
    auto plain = std::make_shared<model::Partition>(*partition);
    plain->max_share = 1;
    partition = plain;
  }
  submit_some(w, 12);
  w.step();
  submit_some(w, 20);
  Inventory inventory;
  inventory.update_cluster(w.view);
  inventory.update_use(w.view, w.now);
  Queue queue;
  queue.update(w.view.pending, inventory.cluster(), w.view.settings, {});
  Placer placer(inventory.cluster());
  Profile profile(inventory.cluster(), inventory.timelines());
  Reservations reservations(w.view.reservations, inventory.cluster(), w.now);
  KeptPlan kept;
  Backfill slots(inventory, placer, profile, reservations, inventory.usage(), kept, w.now);

  struct Taken {
    Holding holding;
    TimeS from, until;
  };
  std::vector<Taken> all;
  w.view.active.for_each([&](std::uint64_t, const auto& job) {
    all.push_back({holding_of(*job, inventory.cluster()), TimeS{0}, job->end_time});
    return true;
  });
  for (const QueueEntry& entry : queue.entries()) {
    const model::Job& job = *queue.jobs()[entry.job].job;
    const std::int64_t duration = duration_s(job.time_limit, nullptr);
    auto slot = slots.find({.shape = entry.shape, .request = job.request.get()}, {duration});
    if (!slot) continue;
    RC_ASSERT(slot->start >= w.now);
    slots.take(*slot, duration);
    all.push_back({slot->resources(), slot->start, slot->start + duration});
  }
  for (const Taken& moment : all) {  // use is greatest when something begins
    std::map<NodeIndex, std::pair<std::uint64_t, std::vector<Word>>> use;
    for (const Taken& taken : all) {
      if (taken.from > moment.from || taken.until <= std::max(moment.from, w.now)) continue;
      for (const Share& share : taken.holding.shares) {
        auto& [memory, cores] = use[share.node];
        cores.resize(share.cores.size());
        memory += share.memory_mib;
        for (std::size_t i = 0; i < cores.size(); ++i) {
          RC_ASSERT((cores[i] & share.cores[i]) == 0u);
          cores[i] |= share.cores[i];
        }
        RC_ASSERT(memory <= inventory.cluster().node(share.node).memory_mib);
      }
    }
  }
}

RC_GTEST_PROP(BackfillProperty, NoNodeHasRoomBeforeItsBound, ()) {
  World w = make_small_world();
  submit_some(w, 12);
  w.step();
  Inventory inventory;
  inventory.update_cluster(w.view);
  inventory.update_use(w.view, w.now);
  const Cluster& cluster = inventory.cluster();
  Profile profile(cluster, inventory.timelines());
  for (int round = 0; round < 30; ++round) {
    for (int i = pick(0, 4); i > 0; --i) {
      const auto node = pick<NodeIndex>(0, static_cast<NodeIndex>(cluster.size()));
      const TimeS from = w.now + pick(1, 9000);
      profile.reserve({.shares = {{.node = node, .cores = CoreSet(cluster.cores(node))}}}, from, from + pick(60, 3000));
    }
    const NodeNeed need{.cores = pick<std::uint32_t>(1, 3), .memory_mib = pick<std::uint64_t>(0, 4000)};
    const std::int64_t duration_s = pick(60, 5000);
    const Profile::Bounds& bounds = profile.not_before(std::vector(cluster.kinds().size(), need), w.now, duration_s);
    for (NodeIndex node = 0; node < cluster.size(); ++node) {
      RC_ASSERT(bounds.times[node].v <= profile.earliest(node, need, w.now, duration_s).v);
      RC_ASSERT(bounds.least_of_8[node / 8].v <= bounds.times[node].v);
      RC_ASSERT(bounds.least_of_64[node / 64].v <= bounds.times[node].v);
    }
  }
}

}  // namespace
}  // namespace flurm::sched::test
