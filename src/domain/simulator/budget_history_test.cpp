// simulator/budget_history_test.cpp — budgets agree with accounting in random histories.
//
// FLURM_SEEDS=5000 runs more; FLURM_SEED=17 runs one and prints its outcomes.
#include <gtest/gtest.h>

#include <ranges>

#include "acct/claim.hpp"
#include "acct/limit_reason.hpp"
#include "base/slurm_releases.hpp"
#include "base/testing/seeds.hpp"
#include "budget/past_runs.hpp"
#include "fmt/ranges.h"
#include "simulator/testing/cluster.hpp"
#include "simulator/testing/dice.hpp"
#include "simulator/testing/recorded_runs.hpp"
#include "state/cluster/restore.hpp"
#include "state/format.hpp"

namespace flurm::simulator::test {
namespace {

using budget::Amount;

/// What the histories have contained, so that the test cannot pass for lack of events.
using Seen = std::map<std::string, std::uint64_t>;

/// The accounts lab1 and lab2 are below dept, and other has no budget. The user is in these three.
class BudgetHistory : private Dice {
 public:
  BudgetHistory(std::uint64_t seed, Seen& seen)
      : Dice(seed), seen_(seen), cluster_(draw_site(), state::kFormat), restores_(chance(25)) {
    cluster_.run(books());
    cluster_.step(kEndOfMonth - 20 - below(200) - state().now);
    budget::Change change;
    for (const char* account : {"dept", "lab1", "lab2"})
      if (change.put.empty() || chance(70)) change.put.push_back(draw_terms(account));
    first_terms_ = change.put;
    EXPECT_EQ(change_budgets(std::move(change)), Errc::success);
  }

  void print() {
    fmt::print("{}\n", fmt::join(cluster_.outcomes(), "\n"));
    for (const auto& [key, record] : accounting_.table())
      if (record.has_run())
        fmt::print("job {} of {}, QOS {}: state {:#x}, {} s to {} s, {} s suspended, {}\n", record.job.v,
                   account_of(record), record.qos, record.state, record.start.v % 100'000, record.end.v % 100'000,
                   record.suspended_s, acct::format_tres(record.tres));
  }

  void run() {
    const std::uint32_t steps = 40 + below(30), backup_at = below(steps - 10), restore_at = backup_at + 1 + below(20);
    state::ClusterState backup;
    for (std::uint32_t i = 0; i < steps && !testing::Test::HasFailure(); ++i) {
      if (restores_ && i == backup_at) backup = state();
      step();
      if (restores_ && i == restore_at) restore(backup);
      for (std::uint32_t left = below(3); left != 0; --left) act();
      send_reports();
      check_balances();
    }
    for (const model::Job* job : jobs()) cluster_.run(state::CancelJobs{.targets = {{.job = job->id}}});
    for (int i = 0; i < 3; ++i) step();
    check_balances();
    for (const budget::Terms& terms : first_terms_) check_against_accounting(terms);
  }

 private:
  static constexpr TimeS kEndOfMonth{1'801'440'000};  // 2027-02-01
  static constexpr std::array kAccounts{"root", "dept", "lab1", "lab2", "other"};
  static constexpr std::array<std::uint32_t, 5> kParents{0, 1, 2, 2, 1};
  static constexpr std::uint32_t kUserAssocs = 10, kCheapQos = 2, kFreeQos = 3;

  const state::ClusterState& state() const { return cluster_.state(); }
  const budget::Ledger& ledger() const { return *state().budgets; }

  /// A CPU is billed twice, so that half of a price is a whole number.
  std::string draw_site() {
    std::string text =
        "ClusterName=test\nSlurmctldHost=ctl\nSelectType=select/cons_tres\nSelectTypeParameters=CR_CPU\n"
        "AccountingStorageType=accounting_storage/slurmdbd\nAccountingStorageEnforce=associations,qos\n"
        "NodeName=n[1-3] CPUs=4 RealMemory=4000\nPartitionName=main Nodes=ALL Default=YES TRESBillingWeights=CPU=2\n"
        "PartitionName=urgent Nodes=ALL PriorityTier=2 TRESBillingWeights=CPU=6\n"
        "SchedulerParameters=requeue_delay=5\nSchedulerTimeSlice=10\nMinJobAge=60\n";
    text += one_of({"", "", "OverTimeLimit=1\n"});
    if (chance(50))
      text += fmt::format("PreemptType=preempt/partition_prio\nPreemptMode={}\n",
                          one_of({"REQUEUE", "CANCEL", "SUSPEND,GANG"}));
    return text;
  }

  static state::PutBooks books() {
    state::PutBooks put{.whole = true, .records = acct::founding_books({})};
    put.records.qos.set(kCheapQos, {.id = kCheapQos, .name = "cheap", .usage_factor = 0.5});
    put.records.qos.set(kFreeQos, {.id = kFreeQos, .name = "free"});
    for (std::uint32_t id = 1; id <= kAccounts.size(); ++id) {
      const char* account = kAccounts[id - 1];
      put.records.set_assoc({.id = id, .cluster = "test", .account = account, .parent_id = kParents[id - 1]});
      put.records.set_assoc({.id = kUserAssocs + id,
                             .cluster = "test",
                             .account = account,
                             .user = "user",
                             .parent_id = id,
                             .qos = {1, kCheapQos}});
    }
    return put;
  }

  budget::Terms draw_terms(const char* account) {
    using enum budget::Every;
    budget::Terms terms{.account = account, .tres = one_of({"billing", "billing", "node"})};
    const Amount scale = terms.tres == "node" ? 1 : 6;
    const auto amount = [&] { return scale * (150 + below(900)); };
    const TimeS now = state().now;
    terms.grants.push_back(chance(60) ? budget::Grant{"base", amount(), {1'798'761'600}, {}, month}
                                      : budget::Grant{"base", amount(), now - 86'300 + below(80), {}, day});
    if (chance(40)) terms.grants.push_back({"extra", amount(), now + below(100), now + 100 + below(200)});
    terms.when_empty = one_of({budget::WhenEmpty::hold, budget::WhenEmpty::reject, budget::WhenEmpty::move});
    if (terms.when_empty == budget::WhenEmpty::move) terms.qos = "free";
    return terms;
  }

  Errc change_budgets(budget::Change change) {
    change.revision = state().budgets ? ledger().revision() : 0;
    return cluster_.run(state::ChangeBudgets{std::make_shared<const budget::Change>(std::move(change))}).code;
  }

  std::vector<const model::Job*> jobs(bool only_running = false) {
    kept_ = only_running ? state().active : state().jobs;
    std::vector<const model::Job*> all;
    kept_.for_each([&](std::uint64_t, const auto& job) {
      all.push_back(job.get());
      return true;
    });
    return all;
  }

  void submit() {
    std::vector<wire::JobDesc> components(chance(8) ? 2 : 1);
    const char* account = one_of({"lab1", "lab1", "lab2", "dept", "other"});
    for (wire::JobDesc& desc : components) {
      desc.name = fmt::format("name{}", below(1000));
      desc.script = "#!/bin/sh";
      desc.environment = {"HOME=/"};
      desc.user_id = desc.group_id = Cluster::kUser;
      desc.account = account;
      desc.min_nodes = desc.max_nodes = chance(35) ? 2 : 1;
      desc.min_cpus = desc.min_nodes * (1 + below(3));
      desc.time_limit = one_of({1U, 1U, 2U});
      if (chance(15)) desc.shared = 0;
      if (chance(15)) desc.partition = one_of({"urgent", "urgent,main"});
      if (chance(25)) desc.qos = "cheap";
      if (chance(15)) desc.kill_on_node_fail = 0;
    }
    if (components.size() == 1 && chance(25)) components.front().array_inx = "0-3";
    cluster_.submit(components, wire::v26_05);
    if (const auto all = jobs(); !all.empty() && !all.back()->het && chance(40))
      cluster_.run(state::SetRetryOptions{{{.job = all.back()->id}}, {.count = 2, .on = model::retry_on::all}});
  }

  void control_job() {
    const auto running = jobs(true);
    if (running.empty()) return;
    const model::Job& job = *running[below(running.size())];
    const std::vector<state::Target> targets{{.job = job.het ? job.het->leader() : job.id}};
    switch (below(6)) {
      case 0:
        return note("requeue", cluster_.run(state::RequeueJobs{.targets = targets}));
      case 1:
        return note("suspension", cluster_.run(state::SuspendJobs{targets, 0, job.state.suspended()}));
      case 2:
        return note("extension",
                    cluster_.run(state::UpdateJobs{.targets = targets, .by_operator = true, .time_limit = 3U}));
      case 3:
        return note("cancellation", cluster_.run(state::CancelJobs{.targets = targets}));
      default:
        cluster_.run(state::UpdateJobs{.targets = targets, .by_operator = true, .min_nodes = 1U});
    }
  }

  void fail_node() {
    const char* name = one_of({"n1", "n2", "n3"});
    for (const auto to : {static_cast<std::uint32_t>(model::NodeBase::down), model::node_flag::resume})
      cluster_.run(state::UpdateNodes{.nodes = {state().node(name)->id}, .state = to, .reason = "test"});
    cluster_.register_node(name);
  }

  void change_grants() {
    budget::Terms terms = ledger().find(first_terms_[below(first_terms_.size())].key())->terms();
    if (terms.grants.empty() || chance(40))
      terms.grants.push_back({fmt::format("top-up {}", state().sequence), 100 + below(2000), state().now});
    else if (chance(70))
      terms.grants.front().amount = below(4000);
    else
      terms.grants.pop_back();
    changed_.insert(terms.key());
    if (change_budgets({.put = {terms}}) == Errc::success) ++seen_["change of a grant"];
  }

  void act() {
    const std::uint32_t kind = below(100);
    if (kind < 55) return submit();
    if (kind < 85) return control_job();
    if (kind < 92) return fail_node();
    if (kind < 95) return change_grants();
    ++seen_["failover"];
    const std::uint64_t hash = state::state_hash(state());
    cluster_.install_snapshot();
    EXPECT_EQ(state::state_hash(state()), hash);
    cluster_.fail_over();
  }

  void note(const char* what, const state::Reply& reply) { seen_[what] += reply.code == Errc::success ? 1 : 0; }

  void step() {
    cluster_.step();
    send_reports();
    for (const model::Job* job : jobs()) {
      seen_["retry"] += job->recovery && job->recovery->retries != 0 ? 1 : 0;
      seen_["job that a budget holds"] += acct::reason_name(job->reason).ends_with("Minutes") ? 1 : 0;
    }
  }

  void send_reports() {
    if (const std::uint64_t last = accounting_.receive(state())) cluster_.run(state::ForgetReports{last});
  }

  /// What the leader tells a restored state of a job of the backup, and of the tasks that its array has started since.
  void add_recorded_runs(const model::Job& job, std::vector<state::RecordedRun>& runs) {
    using enum state::RecordedRun::Outcome;
    std::map<JobId, const RecordedJob*> latest;
    for (const auto& [key, record] : accounting_.table())
      if (record.job == job.id || (record.array_job == job.id && !state().job(record.job)))
        latest[record.job] = &record;
    for (const auto& [id, record] : latest | std::views::reverse) {
      const bool is_over = record->state >= acct::job_complete && record->state <= acct::job_oom;
      const bool is_same = record->submit == job.recorded_since() && !(job.state.pending() && record->start);
      if (is_same && !record->end && record->last_suspension >= state().restored.backup_time)
        has_lost_suspension_ = true;
      runs.push_back({.outcome = record->end ? (is_over ? ended : interrupted) : (is_same ? continues : interrupted),
                      .job = id,
                      .array_job = record->array_job,
                      .task = record->task,
                      .base = static_cast<model::JobBase>(record->state & acct::job_base_mask),
                      .start = record->start,
                      .end = record->end});
    }
  }

  static void add_past_run(budget::PastRuns& past, const RecordedJob& record) {
    past.add({.demand = {record.assoc, record.qos, account_of(record), record.tres, record.elapsed_s()},
              .user = "user",
              .start = record.start,
              .is_refunded = record.state == acct::job_node_fail});
  }

  std::vector<budget::PastCosts> costs_of_suspended_runs() {
    budget::PastRuns past(ledger(), *state().books, state().now);
    for (const model::Job* job : jobs(true)) {
      const auto found = accounting_.table().find({job->id, job->recorded_since()});
      if (!job->state.suspended() || found == accounting_.table().end()) continue;
      if (const TimeS end = found->second.end; end && end <= state().restored.backup_time)
        add_past_run(past, found->second);
    }
    return past.sums();
  }

  void restore(state::ClusterState backup) {
    const TimeS now = state().now;
    ASSERT_TRUE(state::prepare_restore(backup, {.format = state::kFormat}));
    backup.now = now;
    cluster_.replace_state(std::move(backup));
    state::LaterHistory runs;
    for (const model::Job* job : jobs())
      if (!job->state.finished()) add_recorded_runs(*job, runs.runs);
    runs.costs = costs_of_suspended_runs();
    cluster_.run(state::ReconcileRestore{std::make_shared<const state::LaterHistory>(std::move(runs))});
    ++seen_[has_lost_suspension_ ? "restore that loses a suspension" : "restore"];
    budget::PastRuns past(ledger(), *state().books, now);
    for (auto& [key, record] : accounting_.table()) {
      const model::Job* job = state().job(record.job);
      if (!record.start || (job && acct::counts_as_running(*job) && job->start_time <= record.start)) continue;
      if (!record.end) {
        record.end = now;
        if (record.suspended_since) record.suspended_s += now - record.suspended_since;
      }
      if (record.end > state().restored.backup_time) add_past_run(past, record);
    }
    const state::LaterHistory last{.completes = true, .costs = past.sums()};
    cluster_.run(state::ReconcileRestore{std::make_shared<const state::LaterHistory>(last)});
  }

  static const char* account_of(const RecordedJob& record) { return kAccounts.at(record.assoc - kUserAssocs - 1); }

  /// Grants minus charges equal the balance, and nothing is overdrawn.
  void check_balances() {
    std::map<budget::Key, Amount> drawn;
    for (const model::Job* job : jobs())
      if (const budget::JobCharges* own = ledger().charges_of(job->id))
        for (const budget::Charge& each : own->charges) drawn[each.budget] += budget::sum_of(each.draws);
    for (const auto& [key, stored] : ledger().budgets()) {
      const budget::Budget present = stored->at(state().now);
      Amount booked = 0, set_aside = 0;
      for (const budget::Month& month : present.bookings().months()) booked += month.change();
      for (const budget::Allowance& each : present.allowances()) {
        EXPECT_GE(std::min({each.available(), each.charged, each.set_aside}), 0) << key.first;
        set_aside += each.set_aside;
      }
      EXPECT_EQ(present.balance(), booked) << key.first;
      EXPECT_EQ(set_aside, drawn[key]) << key.first;
    }
  }

  struct Expected {
    std::map<std::string, Amount> cost;  // by the job's account
    Amount failed = 0, past_limit = 0;
  };

  /// Of a heterogeneous job that is requeued, only the component that had the node shows NODE_FAIL.
  bool was_failed_by_node(const RecordedJob& record) {
    const bool was_interrupted = record.state == model::job_flag::requeue || record.state == acct::job_cancelled;
    return std::ranges::any_of(accounting_.table(), [&](const auto& row) {
      const RecordedJob& other = row.second;
      const bool is_related = &other == &record || (record.het_job != 0 && other.het_job == record.het_job &&
                                                    other.end_reported == record.end_reported && was_interrupted);
      return is_related && other.has_failed_node;
    });
  }

  /// This uses nothing of the budget library. The records of a resized run precede its last one.
  Expected costs_in_accounting(const budget::Terms& terms) {
    Expected sums;
    Amount of_run = 0;
    std::int64_t run_s = 0;
    for (const auto& [key, record] : accounting_.table()) {
      if (!record.has_run()) continue;
      const std::string account = account_of(record);
      if (account != terms.account && (terms.account != "dept" || account == "other")) continue;
      if (record.qos == kFreeQos) ++seen_["run in the QOS of an empty budget"];
      const auto count =
          static_cast<Amount>(record.tres.at(terms.tres == "node" ? acct::tres_node : acct::tres_billing));
      const Amount rate = record.qos == kFreeQos && terms.qos == "free" ? 0 : count;
      const Amount cost = (rate * record.elapsed_s() * (record.qos == kCheapQos ? 1 : 2) + 1) / 2;
      if (cost != 0) sums.cost[account] += cost;
      of_run += cost;
      run_s += record.elapsed_s();
      if (record.state == acct::job_resizing_flag) {
        ++seen_["resize"];
        continue;
      }
      if (was_failed_by_node(record)) sums.failed += of_run;
      sums.past_limit += rate * std::max<std::int64_t>(run_s - std::int64_t{record.minutes} * 60, 0);
      of_run = run_s = 0;
    }
    return sums;
  }

  void check_against_accounting(const budget::Terms& terms) {
    const budget::Budget present = ledger().find(terms.key())->at(state().now);
    const Expected expected = costs_in_accounting(terms);
    std::map<std::string, Amount> cost;
    budget::Costs all;
    Amount granted = 0;
    for (const budget::Month& month : present.bookings().months()) {
      granted += month.granted;
      all += month.costs;
      for (const auto& [spender, each] : month.by_spender)
        cost[spender.first] += each.charged + each.refunded + each.waived;
    }
    // A run that continues through a restore is charged as the backup has it: suspended or not.
    EXPECT_TRUE(cost == expected.cost || has_lost_suspension_)
        << fmt::format("{}: {}, but accounting has {}", terms.account, cost, expected.cost);
    EXPECT_EQ(present.funds().set_aside, 0);
    seen_["refund"] += all.refunded != 0 ? 1 : 0;
    seen_["end of a period"] += present.bookings().months().size() > 1 ? 1 : 0;
    if (restores_) return;  // A restore loses grants, and does not know which earlier records a failed run had.
    EXPECT_EQ(all.refunded, expected.failed) << terms.account;
    EXPECT_LE(all.waived, expected.past_limit) << terms.account;
    if (changed_.contains(terms.key())) return;
    const budget::Grant& base = terms.grants.front();
    const TimeS renewal = base.every == budget::Every::month ? kEndOfMonth : base.from + 86'400;
    const Amount extra = terms.grants.size() > 1 ? terms.grants.back().amount : 0;
    EXPECT_EQ(granted, base.amount * (state().now >= renewal ? 2 : 1) + extra) << terms.account;
  }

  Seen& seen_;
  Cluster cluster_;
  const bool restores_;
  bool has_lost_suspension_ = false;
  RecordedRuns accounting_;
  std::vector<budget::Terms> first_terms_;
  std::set<budget::Key> changed_;
  PersistentMap<model::Job> kept_;  // keeps the result of jobs() valid
};

TEST(BudgetHistories, charges_equal_the_records_of_accounting_and_no_budget_is_overdrawn) {
  const std::uint64_t one = number_in("FLURM_SEED", 0);
  const std::uint64_t first = one != 0 ? one : 1, count = one != 0 ? 1 : count_of_seeds(200);
  Seen seen;
  for (std::uint64_t seed = first; seed < first + count && !HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    BudgetHistory history(seed, seen);
    history.run();
    if (one != 0) history.print();
  }
  if (one != 0 || HasFailure()) return;
  for (const char* event :
       {"requeue", "retry", "resize", "restore", "failover", "end of a period", "refund", "suspension", "extension",
        "change of a grant", "job that a budget holds", "run in the QOS of an empty budget"})
    EXPECT_GT(seen[event], 0U) << event;
  fmt::print("{}\n", seen);
}

}  // namespace
}  // namespace flurm::simulator::test
