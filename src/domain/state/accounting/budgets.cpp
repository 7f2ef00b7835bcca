// state/accounting/budgets.cpp — see budgets.hpp.
#include "state/accounting/budgets.hpp"

#include <algorithm>

#include "acct/claim.hpp"
#include "acct/limit_reason.hpp"
#include "acct/qos_list.hpp"
#include "base/words.hpp"
#include "fmt/core.h"
#include "model/run_length.hpp"
#include "state/edit.hpp"

namespace flurm::state {
namespace {

using budget::Cover;
using budget::Ledger;
using budget::Quote;
using model::Job;

/// For the part of the run that follows the run time `run_s`.
budget::Demand demand_of_run(const ClusterState& state, const Job& job, std::int64_t run_s) {
  const model::Partition* partition = state.partition(job.partition);
  const std::int64_t longest_s = budget::longest_run_s(job.time_limit, state.settings, partition);
  return {.assoc = job.assoc,
          .qos = job.qos,
          .account = job.request->account.str(),
          .tres = acct::holder(*state.books, job, state.settings, partition).tres,
          .seconds = longest_s == budget::kNoTimeLimit ? longest_s : std::max<std::int64_t>(longest_s - run_s, 0)};
}

budget::Demand demand_of_request(const ClusterState& state, const Job& job, const model::Partition& partition,
                                 TimeS now) {
  const std::uint32_t minutes = model::time_limit_at_start(job, partition, now);
  return {.assoc = job.assoc,
          .qos = job.qos,
          .account = job.request->account.str(),
          .tres = requested_tres(state, *job.request, job.buffer.get(), &partition),
          .seconds = budget::longest_run_s(minutes, state.settings, &partition)};
}

bool has_other_price(const Job& before, const Job& after) {
  const bool has_same_resources = before.allocation == after.allocation ||
                                  (before.allocation && after.allocation && *before.allocation == *after.allocation);
  return !has_same_resources || before.qos != after.qos || before.licenses() != after.licenses();
}

bool was_failed_by_node(const Job& job) {
  return job.outcome == model::Outcome::node || job.outcome == model::Outcome::launch ||
         job.state.base == model::JobBase::node_fail;
}

/// `job`: the last version that knows how the run ended.
void settle_budgets(ClusterState& state, const Job& job) {
  std::vector<budget::Key> warned;
  edit_budgets(state, [&](Ledger& ledger) {
    warned = ledger.settle_run(job.id, {job.request->account.str(), job.request->user_name.str()},
                               was_failed_by_node(job), state.now);
  });
  for (const auto& [account, tres] : warned) add_effect(state, {.action = effect::BudgetMail{account, tres}});
}

Cover worst_cover(const std::vector<Quote>& quotes) {
  const Quote* worst = budget::worst_shortfall(quotes);
  return worst ? worst->cover() : Cover::enough;
}

std::vector<Quote> quote_component(const ClusterState& state, const Job& job, TimeS now) {
  if (!state.budgets || state.budgets->covering(*state.books, job.assoc, job.request->account.str(), now).empty())
    return {};
  std::vector<Job> choices = acct::in_each_qos(*state.books, job);
  if (choices.empty()) choices.push_back(job);
  std::vector<Quote> best;
  for (const Job& choice : choices)
    for (const std::string_view name : split_names(job.partition)) {
      const model::Partition* partition = state.partition(name);
      if (!partition) continue;
      auto quotes = state.budgets->quote(*state.books, demand_of_request(state, choice, *partition, now), now);
      if (best.empty() || worst_cover(quotes) < worst_cover(best)) best = std::move(quotes);
    }
  return best;
}

bool has_group_minutes(const acct::Books& books, std::uint32_t assoc) {
  for (const acct::Assoc* at = books.assocs().find(assoc); at; at = books.assocs().find(at->parent_id))
    if (!at->limits.grp_tres_mins.empty()) return true;
  return false;
}

/// The scheduler has priced the job's allocation, which can be larger than its request, as with --exclusive. So this
/// goes by the job's reason, unless GrpTRESMins can be the cause of that.
const budget::Terms* terms_of_empty_budget(const ClusterState& state, const Job& job) {
  const bool trusts_reason = !has_group_minutes(*state.books, job.assoc);
  const std::vector<Quote> quotes = quote_request(state, job, state.now);
  const Quote* emptiest = nullptr;
  for (const Quote& each : quotes) {
    // To the scheduler, the other components are jobs that have set their parts aside.
    if (job.het && each.cover() == Cover::empty) return &each.budget->terms();
    const Quote as_empty{each.budget, budget::kAmountMax, each.funds};
    if (budget::pending_reason(as_empty, *state.books) != static_cast<std::uint32_t>(job.reason)) continue;
    if (each.cover() < Cover::empty && !trusts_reason) continue;
    if (!emptiest || each.funds.remaining() < emptiest->funds.remaining()) emptiest = &each;
  }
  return emptiest ? &emptiest->budget->terms() : nullptr;
}

}  // namespace

void edit_budgets(ClusterState& state, const std::function<void(Ledger&)>& change) {
  auto ledger = state.budgets ? std::make_shared<Ledger>(*state.budgets) : std::make_shared<Ledger>();
  change(*ledger);
  state.budgets = std::move(ledger);
}

void follow_budgets(ClusterState& state, const Job* before, const Job& after) {
  if (!state.budgets) return;
  const bool ran = before && acct::counts_as_running(*before), runs = acct::counts_as_running(after);
  const budget::JobCharges* charges = state.budgets->charges_of(after.id);
  const bool is_open = before && charges && charges->is_open();
  if (is_open && runs && ran) {
    const bool is_repriced = has_other_price(*before, after);
    if (!is_repriced && before->time_limit == after.time_limit) return;
    // Accounting's new record can begin a second later, because its time tells it apart from the old one.
    const std::int64_t run_s = after.run_time(std::max(state.now, after.resize_time));
    return edit_budgets(state, [&](Ledger& ledger) {
      ledger.set_rates(after.id, run_s, *state.books, demand_of_run(state, after, run_s), is_repriced, state.now);
    });
  }
  if (is_open && ran) {
    const std::int64_t run_s = before->run_time(after.end_time ? std::min(after.end_time, state.now) : state.now);
    edit_budgets(state, [&](Ledger& ledger) { ledger.stop_run(after.id, run_s, state.now); });
  }
  if (is_open && !after.state.completing()) settle_budgets(state, ran ? after : *before);
  if (!runs || ran) return;
  const auto budgets = state.budgets;
  const auto covering = budgets->covering(*state.books, after.assoc, after.request->account.str(), after.start_time);
  if (covering.empty()) return;
  edit_budgets(state, [&](Ledger& ledger) {
    ledger.open_run(after.id, covering);
    ledger.set_rates(after.id, 0, *state.books, demand_of_run(state, after, 0), true, state.now);
  });
}

void abandon_charges(ClusterState& state, JobId id) {
  const budget::JobCharges* charges = state.budgets ? state.budgets->charges_of(id) : nullptr;
  if (!charges) return;
  const std::int64_t run_s = charges->rate_since_s;
  edit_budgets(state, [&](Ledger& ledger) { ledger.stop_run(id, run_s, state.now); });
}

void forget_charges(ClusterState& state, const Job& job) {
  const budget::JobCharges* charges = state.budgets ? state.budgets->charges_of(job.id) : nullptr;
  if (!charges) return;
  if (charges->is_open()) {
    abandon_charges(state, job.id);
    settle_budgets(state, job);
  }
  edit_budgets(state, [&](Ledger& ledger) { ledger.forget(job.id); });
}

std::vector<Quote> quote_request(const ClusterState& state, const Job& job, TimeS now) {
  std::vector<Quote> quotes = quote_component(state, job, now);
  if (!job.het || quotes.empty()) return quotes;
  for (const JobId id : job.het->components) {
    const Job* other = id == job.id ? nullptr : state.component(*job.het, id);
    for (const Quote& more : other ? quote_component(state, *other, now) : std::vector<Quote>())
      if (const auto same = std::ranges::find(quotes, more.budget, &Quote::budget); same != quotes.end())
        same->price = std::min(same->price + more.price, budget::kAmountMax);
  }
  return quotes;
}

Result<void> admit_to_budgets(const ClusterState& state, const model::JobRequest& request, const ChargedTo& charged_to,
                              std::string_view partitions, const model::BurstBuffer* buffer, std::uint32_t time_limit) {
  if (!state.budgets) return {};
  Job job;
  job.request = {std::shared_ptr<void>(), &request};  // not owned
  job.buffer = {std::shared_ptr<void>(), buffer};
  job.assoc = charged_to.assoc;
  job.qos = charged_to.qos;
  job.partition = partitions;
  job.time_limit = time_limit;
  return admit_to_budgets(state, job);
}

Result<void> admit_to_budgets(const ClusterState& state, const Job& job) {
  for (const Quote& quote : quote_request(state, job, state.now)) {
    const budget::Terms& terms = quote.budget->terms();
    if (quote.cover() == Cover::no_time_limit)
      return fail(Errc::accounting_policy, "{}", budget::shortfall_text(quote));
    if (quote.cover() != Cover::empty || terms.when_empty != budget::WhenEmpty::reject) continue;
    const TimeS renewal = quote.budget->at(state.now).renews_at();
    return fail(Errc::accounting_policy, "The job can cost {}, and the budget of account {} has {} left.{}",
                budget::amount_text(quote.price, terms.tres), terms.account,
                budget::hours_text(quote.funds.remaining()),
                renewal ? fmt::format(" It is renewed on {}.", budget::date_text(renewal)) : "");
  }
  return {};
}

bool budgets_cover_start(const ClusterState& state, const Job& job) {
  return !state.budgets ||
         worst_cover(state.budgets->quote(*state.books, demand_of_run(state, job, 0), state.now)) == Cover::enough;
}

bool budgets_cover_change(const ClusterState& state, const Job& changed) {
  if (!state.budgets || !state.budgets->charges_of(changed.id)) return true;
  const std::int64_t run_s = changed.run_time(state.now);
  const budget::Demand rest = demand_of_run(state, changed, run_s);
  return worst_cover(state.budgets->quote_rest(changed.id, run_s, *state.books, rest, state.now)) == Cover::enough;
}

void move_if_budget_is_empty(ClusterState& state, JobId id) {
  const Job* job = state.budgets ? state.pending.find(id.v) : nullptr;
  if (!job || acct::limit_reason_name(static_cast<std::uint32_t>(job->reason)).empty()) return;
  const budget::Terms* terms = terms_of_empty_budget(state, *job);
  const acct::Qos* qos = terms && !terms->qos.empty() ? state.books->find_qos(terms->qos) : nullptr;
  const std::string list = job->request->qos_list.empty() ? job->request->qos.str() : job->request->qos_list.str();
  if (!qos || qos->deleted || std::ranges::count(split_names(list), qos->name) != 0) return;
  edit_job(state, id, [&](Job& changed) {
    auto request = std::make_shared<model::JobRequest>(*changed.request);
    request->qos_list = fmt::format("{},{}", list, qos->name);
    changed.request = std::move(request);
  });
}

}  // namespace flurm::state
