// sched/explain/outcome_test.cpp — explanations and offers against what then happens, in generated situations.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <random>
#include <string>

#include "acct/policy.hpp"
#include "base/testing/seeds.hpp"
#include "sched/testing/world.hpp"
#include "sched/types/explain.hpp"
#include "sched/types/offer.hpp"

namespace flurm::sched::test {
namespace {

/// At least 200, so that every kind of answer occurs often enough.
std::uint32_t seed_count() { return std::max(200U, static_cast<std::uint32_t>(count_of_seeds(2000))); }
constexpr std::int64_t kHourS = 3600, kDayS = 24 * kHourS;
constexpr std::uint32_t kLab = 2, kUsers[] = {3, 4, 6};  // associations; a user's ID is that of the association

bool to_next_day(model::Reservation& reservation) {
  reservation.start = reservation.start + kDayS;
  reservation.end = reservation.end + kDayS;
  return true;
}

template <class Change>
void edit(World& w, JobId id, Change change) {
  auto job = std::make_shared<model::Job>(*w.view.pending.find(id.v));
  auto request = std::make_shared<model::JobRequest>(*job->request);
  change(*job, *request);
  job->request = std::move(request);
  w.view.pending.set(id.v, std::move(job));
}

JobId submit_as(World& w, std::uint32_t user, JobSpec spec) {
  const JobId id = w.submit(std::move(spec).of(user));
  edit(w, id, [&](model::Job& job, model::JobRequest&) { job.assoc = user, job.qos = 1; });
  return id;
}

std::vector<JobId> ids_of(const PersistentMap<model::Job>& jobs) {
  std::vector<JobId> ids;
  jobs.for_each([&](std::uint64_t, const auto& job) {
    ids.push_back(job->id);
    return true;
  });
  return ids;
}

/// A busy cluster with limits, reservations, drained nodes, and jobs that wait for all kinds of things.
class Situation {
 public:
  explicit Situation(std::uint32_t seed) : dice_(seed) {
    nodes_ = 2 + below(5);
    for (std::uint32_t i = 1; i <= nodes_; ++i) w.add_node(name(i), 1, i > 2 && seed % 3 == 0 ? 8 : 4, 1);
    w.partition("debug", fmt::format("n[1-{}]", nodes_));
    model::Partition& brief = w.partition("brief", "n[1-2]");
    brief.max_time = 60;
    brief.priority_tier = static_cast<std::uint16_t>(1 + below(2));
    w.view.settings.backfill = !one_in(10);
    w.limits.policy.shortest_first = one_in(5);
    add_accounts();
    for (std::uint32_t left = 2 + below(8); left != 0; --left) submit();
    w.step();
    w.now = w.now + below(600);
    for (std::uint32_t left = below(3); left != 0; --left) reserve();
    if (one_in(5)) w.change_node(name(1 + below(nodes_)), [](auto& node) { node.flags |= model::node_flag::drain; });
    for (std::uint32_t left = 1 + below(5); left != 0; --left) delay(submit());
    for (const std::uint32_t user : kUsers)
      w.view.run_history.set(user, std::make_shared<const model::RunHistory>(model::RunHistory{user, {{60, 30}}}));
    while (!w.step().starts.empty()) {
    }
  }

  World w;

 private:
  std::uint32_t below(std::uint32_t limit) { return static_cast<std::uint32_t>(dice_() % limit); }
  bool one_in(std::uint32_t count) { return below(count) == 0; }
  static std::string name(std::uint32_t node) { return fmt::format("n{}", node); }

  void add_accounts() {
    acct::Books books;
    acct::Assoc lab{.id = kLab, .cluster = "c", .account = "lab", .parent_id = 1};
    acct::Qos normal{.id = 1, .name = "normal"};
    if (one_in(4)) lab.limits.grp_tres[acct::tres_cpu] = 3 + below(8);
    if (one_in(8)) normal.max_wall_pj = 120;
    if (one_in(8)) normal.max_jobs_pu = 1 + below(2);
    books.set_assoc({.id = 1, .cluster = "c", .account = "root"});
    books.set_assoc(lab);
    for (const std::uint32_t user : kUsers)
      books.set_assoc({.id = user,
                       .cluster = "c",
                       .account = user == 6 ? "root" : "lab",
                       .user = fmt::format("u{}", user),
                       .parent_id = user == 6 ? 1 : kLab});
    books.qos.set(1, normal);
    for (const std::uint32_t id : {1U, 2U, 4U, 5U}) books.tres.set(id, {.id = id});
    w.view.books = std::make_shared<const acct::Books>(std::move(books));
    w.view.settings.enforce = model::enforce_flag::assocs | model::enforce_flag::limits;
  }

  JobId submit() {
    JobSpec spec = job().minutes(one_in(12) ? 1500 : 15 * (1 + below(16))).at_priority(1 + below(1000));
    switch (below(5)) {
      case 0:
        spec = JobSpec(spec).nodes(1 + below(nodes_)).exclusive();
        break;
      case 1:
        spec = JobSpec(spec).cpus_per_task(static_cast<std::uint16_t>(1 + below(8)));
        break;
      case 2:
        spec = JobSpec(spec).tasks(1 + below(3)).on(name(1 + below(2)));
        break;
      default:
        spec = JobSpec(spec).tasks(1 + below(12));
    }
    if (one_in(6)) spec.request.pn_min_memory = std::uint64_t{1000} * (1 + below(9));
    if (one_in(8)) spec.request.licenses = "licb:3";
    if (one_in(5)) spec.partition = one_in(3) ? "brief,debug" : "brief";
    return submit_as(w, kUsers[below(3)], std::move(spec));
  }

  void delay(JobId id) {
    edit(w, id, [&](model::Job& job, model::JobRequest& request) {
      if (one_in(8)) request.begin_time = w.now + below(20'000);
      if (one_in(12)) job.priority = 0;
    });
  }

  void reserve() {
    const std::string names = one_in(2) ? fmt::format("n[1-{}]", nodes_) : name(1 + below(nodes_));
    const std::int64_t start_s = below(5) * kHourS, length_s = (1 + below(3)) * kHourS;
    model::Reservation& made = w.reserve(fmt::format("r{}", w.view.reservations.size()), names, start_s, length_s);
    made.flags = one_in(2) ? model::resv_flag::maint : 0;
    if (one_in(3)) made.flags |= model::resv_flag::daily;
  }

  std::mt19937 dice_;
  std::uint32_t nodes_ = 0;
};

/// Runs the cluster in virtual time without further submissions. Returns when each job started.
/// `percent`: of its time limit that each job runs.
std::map<std::uint32_t, TimeS> starts_in(World w, std::int64_t percent) {
  std::map<std::uint32_t, TimeS> starts;
  Planner planner;
  for (const TimeS horizon = w.now + 30 * kDayS; w.now < horizon && !w.view.pending.empty();) {
    const auto end_of = [&](const model::Job& job) {
      return job.start_time + (job.end_time - job.start_time) * percent / 100;
    };
    for (const JobId id : ids_of(w.view.active))
      if (end_of(*w.view.active.find(id.v)) <= w.now) w.finish(id);
    for (auto& each : w.view.reservations) {
      if (!each->recurring() || each->end > w.now) continue;
      auto next = std::make_shared<model::Reservation>(*each);
      to_next_day(*next);
      each = std::move(next);
    }
    const Plan plan = planner.plan(w.view, w.limits, w.now);
    w.apply(plan);
    for (const Placement& each : plan.starts) starts[each.job.v] = w.now;
    if (!plan.starts.empty()) continue;
    TimeS next = horizon;
    const auto consider = [&](TimeS time) { next = time > w.now ? std::min(next, time) : next; };
    for (const JobId id : ids_of(w.view.active)) consider(end_of(*w.view.active.find(id.v)));
    for (const JobId id : ids_of(w.view.pending)) consider(w.view.pending.find(id.v)->request->begin_time);
    for (const auto& each : w.view.reservations) consider(each->end);
    w.now = next;
  }
  return starts;
}

/// The best that can happen to the job: the other pending jobs are cancelled, it is released, and nodes are in service.
/// With `cpus`, the nodes of another size are not.
World favouring(World w, JobId id, std::uint16_t cpus = 0) {
  for (const JobId other : ids_of(w.view.pending))
    if (other != id) w.view.pending.erase(other.v);
  edit(w, id, [](model::Job& job, model::JobRequest&) { job.priority = std::max(job.priority, 1U); });
  for (std::size_t i = 1; i <= w.view.nodes.size(); ++i)
    w.change_node(fmt::format("n{}", i), [&](model::Node& node) {
      node.flags = cpus != 0 && node.config.cpus != cpus ? model::node_flag::drain : 0;
    });
  return w;
}

bool can_start(const World& w, JobId id) {
  return std::ranges::any_of(std::array<std::uint16_t, 3>{0, 4, 8},
                             [&](std::uint16_t cpus) { return starts_in(favouring(w, id, cpus), 100).contains(id.v); });
}

struct Tally {
  std::map<std::string, std::size_t> checked;
  std::vector<std::string> faults;
};

void check_remedies(const World& w, JobId id, const Explanation& told, const auto& expect) {
  for (const Remedy& remedy : told.remedies) {
    World changed = w;
    changed.view.pending.set(id.v, std::make_shared<const model::Job>(remedy.changed));
    if (remedy.starts_now)
      expect("remedy", std::ranges::count(changed.plan().starts, id, &Placement::job) == 1);
    else
      expect("later remedy", can_start(changed, id));
  }
}

/// `falsify` changes each explanation before it is checked.
Tally check_seeds(std::uint32_t seeds, const std::function<void(Explanation&)>& falsify = {}) {
  Tally tally;
  for (std::uint32_t seed = 0; seed < seeds; ++seed) {
    const World w = Situation(seed).w;
    const auto by_limits = starts_in(w, 100), early = starts_in(w, 40);
    Planner planner;
    for (const JobId id : ids_of(w.view.pending)) {
      Explanation told = explain(planner, w.view, w.limits, id, w.now, to_next_day);
      if (falsify) falsify(told);
      const auto expect = [&](const std::string& what, bool holds) {
        ++tally.checked[what];
        if (!holds) tally.faults.push_back(fmt::format("{}: seed {}, job {}", what, seed, id.v));
      };
      const bool is_never = told.certainty == Certainty::never;
      expect(is_never ? "never" : "not never", is_never != (by_limits.contains(id.v) || can_start(w, id)));
      for (const auto& starts : {by_limits, early}) {
        const auto start = starts.find(id.v);
        if (told.earliest_start) expect("earliest", start == starts.end() || start->second >= told.earliest_start);
        if (told.certainty == Certainty::firm)
          expect("firm", start != starts.end() && start->second <= told.forecast->start);
      }
      if (told.likely_start) {
        World alone = favouring(w, id);
        alone.view.active = {};
        const auto best = starts_in(alone, 100);
        expect("likely", !best.contains(id.v) || told.likely_start >= best.at(id.v));
      }
      check_remedies(w, id, told, expect);
    }
  }
  return tally;
}

TEST(ExplanationOutcome, what_is_said_comes_true) {
  Tally tally = check_seeds(seed_count());
  EXPECT_EQ(tally.faults, std::vector<std::string>()) << tally.faults.size() << " faults";
  for (const char* what : {"never", "not never", "earliest", "firm", "likely", "remedy", "later remedy"})
    EXPECT_GT(tally.checked[what], seed_count() / 10) << what;
}

TEST(ExplanationOutcome, a_planted_wrong_start_time_is_caught) {
  const auto faults_with = [](const std::function<void(Explanation&)>& falsify) {
    return check_seeds(60, falsify).faults.size();
  };
  EXPECT_NE(faults_with([](Explanation& told) {
              if (told.forecast) told.forecast->start = told.forecast->start - 60;
            }),
            0U);
  EXPECT_NE(faults_with([](Explanation& told) {
              if (told.earliest_start) told.earliest_start = told.earliest_start + 60;
            }),
            0U);
  EXPECT_NE(faults_with([](Explanation& told) {
              if (told.earliest_start) told.likely_start = told.earliest_start - 60;
            }),
            0U);
}

TEST(ExplanationOutcome, an_offered_job_starts_at_once_and_a_larger_one_does_not) {
  std::size_t offered = 0;
  for (std::uint32_t seed = 0; seed < seed_count(); ++seed) {
    World w = Situation(seed).w;
    w.limits.policy.shortest_first = false;  // it lets short jobs pass those that an offer leaves room for
    w.view.partitions.pop_back();            // likewise its tier
    const View before = w.view;
    const JobId id = submit_as(w, kUsers[seed % 3], job().at_priority(1).minutes(1));
    const model::Job smallest = *w.view.pending.find(id.v);
    const StartOffer offer = Planner().offers(before, w.limits, {smallest}, w.now).at(0);
    const auto starts = [&](const StartableJob& size, bool on_one_node) {
      w.view.pending.set(id.v, std::make_shared<const model::Job>(enlarged(smallest, size, on_one_node)));
      return std::ranges::count(w.plan().starts, id, &Placement::job) == 1;
    };
    EXPECT_EQ(starts({1, 1}, true), offer.largest.has_value()) << seed;
    if (!offer.largest) continue;
    ++offered;
    EXPECT_TRUE(starts(*offer.on_one_node, true) && starts(*offer.largest, false)) << seed;
    if (!w.view.reservations.empty()) continue;  // a larger job may then pass one that an offer leaves room for
    EXPECT_FALSE(starts({offer.largest->count + 1, 1}, false)) << seed;
    if (offer.on_one_node->minutes == kInfinite32) continue;
    EXPECT_FALSE(starts({offer.on_one_node->count, offer.on_one_node->minutes + 2}, true)) << seed;
  }
  EXPECT_GT(offered, seed_count() / 5);
}

struct Causes : testing::Test, World {
  Causes() {
    nodes("n[1-3]", 1, 4, 1);
    partition("debug", "n[1-3]");
  }
  Explanation explained(JobId id) {
    step();
    Planner planner;
    return explain(planner, view, limits, id, now);
  }
};

TEST_F(Causes, a_job_that_needs_a_drained_node_is_not_ahead_and_the_node_is_not_free) {
  change_node("n3", [](model::Node& node) { node.flags |= model::node_flag::drain, node.reason = "DIMM errors"; });
  submit(job().nodes(1).exclusive());
  const JobId wide = submit(job().nodes(3).exclusive()), second = submit(job().nodes(2).exclusive());
  const std::vector<Obstacle> own = explained(second).obstacles, other = explained(wide).obstacles;
  ASSERT_EQ(own.size(), 1U);
  EXPECT_EQ(own[0].reason, model::JobReason::resources);
  ASSERT_EQ(other.size(), 2U);
  EXPECT_EQ(other[0].detail, "n3: DIMM errors");
  EXPECT_TRUE(other[1].detail.starts_with("Suitable nodes in service: 2, of which 1 idle. Free: 4 CPUs"))
      << other[1].detail;
}

TEST_F(Causes, a_distant_begin_time_costs_a_bounded_number_of_occurrences) {
  reserve("maintenance", "n[1-3]", 600, kHourS).flags = model::resv_flag::daily;
  JobSpec distant = job();
  distant.request.begin_time = now + 10'000'000 * kDayS;
  const JobId id = submit(distant);
  int moves = 0;
  Planner planner;
  const Explanation told =
      explain(planner, view, limits, id, now, [&](auto& each) { return ++moves != 0 && to_next_day(each); });
  EXPECT_EQ(told.earliest_start, distant.request.begin_time);
  EXPECT_LT(moves, 100'000);
}

TEST_F(Causes, a_job_that_cannot_meet_its_deadline_never_starts) {
  reserve("maintenance", "n[1-3]", 600, kHourS);
  JobSpec late = job();
  late.request.deadline = now + 2 * kHourS;
  const Explanation told = explained(submit(late));
  EXPECT_EQ(told.certainty, Certainty::never);
  EXPECT_EQ(told.remedies.at(0).update, "TimeLimit=0:09:00");
}

}  // namespace
}  // namespace flurm::sched::test
