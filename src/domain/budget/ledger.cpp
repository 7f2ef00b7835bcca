// budget/ledger.cpp — see ledger.hpp.
#include "budget/ledger.hpp"

#include <algorithm>
#include <tuple>

#include "codec/archive.hpp"

namespace flurm::budget {
namespace {

struct StoredKey {
  Key key;
};

void fields(codec::Archive& ar, StoredKey& stored) {
  ar("account", stored.key.first);
  ar("tres", stored.key.second);
}

}  // namespace

bool JobCharges::is_open() const { return std::ranges::any_of(charges, &Charge::is_open); }

Amount JobCharges::cost_so_far(const Charge& charge, std::int64_t run_s) const {
  return bounded_sum(charge.accrued, price_of(charge.rate, std::max<std::int64_t>(run_s - rate_since_s, 0)));
}

const Budget* Ledger::find(const Key& key) const {
  const auto* found = budgets_.find(key);
  return found ? found->get() : nullptr;
}

std::vector<const Budget*> Ledger::covering(const acct::Books& books, std::uint32_t assoc, std::string_view account,
                                            TimeS now) const {
  std::vector<const Budget*> found;
  const auto add = [&](std::string_view name) {
    for (auto at = budgets_.lower_bound(Key(name, "")); at != budgets_.end() && at->first.first == name; ++at)
      if (at->second->is_in_force(now)) found.push_back(at->second.get());
  };
  const acct::Assoc* at = books.assocs().find(assoc);
  if (!at) add(account);
  for (; at; at = books.assocs().find(at->parent_id))
    if (at->user.empty()) add(at->account);
  return found;
}

bool Ledger::moves_to(std::uint32_t qos, const acct::Books& books, std::uint32_t assoc, TimeS now) const {
  const acct::Qos* named = books.qos.find_live(qos);
  return named && std::ranges::any_of(covering(books, assoc, "", now),
                                      [&](const Budget* each) { return each->terms().qos == named->name; });
}

Funds Ledger::funds_of(const Budget& budget, TimeS now) const {
  Funds funds = budget.funds_at(now);
  if (lacks_charges_) funds.set_aside = funds.remaining();
  return funds;
}

std::vector<Quote> Ledger::quote(const acct::Books& books, const Demand& demand, TimeS now) const {
  std::vector<Quote> quotes;
  for (const Budget* budget : covering(books, demand.assoc, demand.account, now))
    quotes.push_back(quote_of(*budget, funds_of(*budget, now), books, demand));
  return quotes;
}

std::vector<Quote> Ledger::quote_rest(JobId job, std::int64_t run_s, const acct::Books& books, const Demand& demand,
                                      TimeS now) const {
  std::vector<Quote> quotes;
  const JobCharges* own = charges_of(job);
  if (!own) return quotes;
  for (const Charge& charge : own->charges) {
    const Budget* budget = find(charge.budget);
    if (!charge.is_open || !budget || budget->is_removed()) continue;
    const Amount worst =
        bounded_sum(own->cost_so_far(charge, run_s), price_of(rate_of(demand, budget->terms(), books), demand.seconds));
    const Amount further = worst == kAmountMax ? worst : std::max<Amount>(worst - sum_of(charge.draws), 0);
    quotes.push_back({budget, further, funds_of(*budget, now), demand.qos});
  }
  return quotes;
}

void Ledger::edit(const Key& key, TimeS now, const std::function<void(Budget&)>& change) {
  const Budget* known = find(key);
  auto budget = known ? std::make_shared<Budget>(*known) : std::make_shared<Budget>(key);
  budget->advance(now);
  change(*budget);
  budgets_.set(key, std::move(budget));
}

Result<void> Ledger::change(const Change& change, TimeS now) {
  if (change.revision != revision_++) return fail(Errc::outdated, "the budgets have changed meanwhile; try again");
  for (const Key& key : change.removed)
    if (find(key)) edit(key, now, [](Budget& budget) { budget.remove(); });
  for (const Terms& terms : change.put) {
    FLURM_TRY_VOID(check_form(terms));
    Result<void> changed;
    edit(terms.key(), now, [&](Budget& budget) { changed = budget.set_terms(terms); });
    FLURM_TRY_VOID(changed);
  }
  if (budgets_.size() > kBudgetsMax) return fail(Errc::einval, "a cluster can have at most {} budgets", kBudgetsMax);
  return {};
}

void Ledger::rewind(TimeS now) {
  for (const auto& [key, before] : Budgets(budgets_)) edit(key, {}, [&](Budget& budget) { budget.rewind(now); });
}

void Ledger::open_run(JobId job, const std::vector<const Budget*>& budgets) {
  const JobCharges* known = charges_of(job);
  auto own = std::make_shared<JobCharges>(known ? *known : JobCharges{.job = job});
  own->rate_since_s = 0;
  for (const Budget* budget : budgets) {
    const Key key = budget->terms().key();
    auto charge = std::ranges::find(own->charges, key, &Charge::budget);
    if (charge == own->charges.end()) charge = own->charges.insert(charge, {.budget = key});
    charge->is_open = true;
  }
  jobs_.set(job.v, std::move(own));
}

void Ledger::edit_run(JobId job, std::int64_t rate_since_s, TimeS now,
                      const std::function<void(const JobCharges&, Charge&, Budget&)>& change) {
  const JobCharges* known = charges_of(job);
  if (!known) return;
  auto own = std::make_shared<JobCharges>(*known);
  for (Charge& charge : own->charges)
    if (charge.is_open) edit(charge.budget, now, [&](Budget& budget) { change(*own, charge, budget); });
  own->rate_since_s = rate_since_s;
  jobs_.set(job.v, std::move(own));
}

void Ledger::set_rates(JobId job, std::int64_t run_s, const acct::Books& books, const Demand& demand, bool is_repriced,
                       TimeS now) {
  const JobCharges* known = charges_of(job);
  if (!known) return;
  edit_run(job, is_repriced ? run_s : known->rate_since_s, now,
           [&](const JobCharges& own, Charge& charge, Budget& budget) {
             const Amount so_far = own.cost_so_far(charge, run_s);
             if (is_repriced) {
               charge.accrued = so_far;
               charge.rate = rate_of(demand, budget.terms(), books);
             }
             // A run without a time limit must not take the whole budget from the others.
             const Amount rest = demand.seconds == kNoTimeLimit ? 0 : price_of(charge.rate, demand.seconds);
             budget.set_aside(charge.draws, bounded_sum(so_far, rest));
           });
}

void Ledger::stop_run(JobId job, std::int64_t run_s, TimeS now) {
  edit_run(job, run_s, now, [&](const JobCharges& own, Charge& charge, Budget& budget) {
    charge.accrued = own.cost_so_far(charge, run_s);
    charge.rate = 0;
    budget.set_aside(charge.draws, charge.accrued);
  });
}

std::vector<Key> Ledger::settle_run(JobId job, const Spender& spender, bool is_refunded, TimeS now) {
  std::vector<Key> warned;
  edit_run(job, 0, now, [&](const JobCharges&, Charge& charge, Budget& budget) {
    charge.settled += budget.settle(std::move(charge.draws), charge.accrued, is_refunded, spender);
    charge = {.budget = charge.budget, .settled = charge.settled};
    if (budget.take_warning()) warned.push_back(charge.budget);
  });
  return warned;
}

void Ledger::charge_past(const PastCosts& past, TimeS now) {
  if (!find(past.budget)) return;
  edit(past.budget, now, [&](Budget& budget) { budget.charge_past(past.costs, past.spender, past.late_since); });
}

const Quote* worst_shortfall(const std::vector<Quote>& quotes) {
  const auto worst = std::ranges::max_element(quotes, {}, &Quote::cover);
  return worst == quotes.end() || worst->cover() == Cover::enough ? nullptr : &*worst;
}

void fields(codec::Archive& ar, Change& change) {
  ar("revision", change.revision);
  ar("put", change.put);
  std::vector<StoredKey> removed;
  removed.reserve(change.removed.size());
  for (const Key& key : change.removed) removed.push_back({key});
  ar("removed", removed);
  if (!ar.fills()) return;
  for (StoredKey& each : removed) change.removed.push_back(std::move(each.key));
}

void fields(codec::Archive& ar, Charge& charge) {
  ar("account", charge.budget.first);
  ar("tres", charge.budget.second);
  ar("settled", charge.settled);
  ar("is_open", charge.is_open);
  ar("rate", charge.rate);
  ar("accrued", charge.accrued);
  ar("draws", charge.draws);
}

void fields(codec::Archive& ar, JobCharges& charges) {
  ar("job", charges.job);
  ar("rate_since_s", charges.rate_since_s);
  ar("charges", charges.charges);
}

void fields(codec::Archive& ar, PastCosts& past) {
  ar("account", past.budget.first);
  ar("tres", past.budget.second);
  ar("job_account", past.spender.first);
  ar("user", past.spender.second);
  ar("costs", past.costs);
  ar("late_since", past.late_since);
}

void fields(codec::Archive& ar, Ledger& ledger) {
  std::vector<Budget> budgets;
  for (const auto& [key, budget] : ledger.budgets_) budgets.push_back(*budget);
  std::vector<JobCharges> jobs;
  ledger.jobs_.for_each([&](std::uint64_t, const auto& charges) {
    jobs.push_back(*charges);
    return true;
  });
  ar("revision", ledger.revision_);
  ar("lacks_charges", ledger.lacks_charges_);
  ar("budgets", budgets);
  ar("jobs", jobs);
  if (!ar.fills()) return;
  for (const Budget& each : budgets) ledger.budgets_.set(each.terms().key(), std::make_shared<const Budget>(each));
  for (const JobCharges& each : jobs) ledger.jobs_.set(each.job.v, std::make_shared<const JobCharges>(each));
}

}  // namespace flurm::budget
