// budget/budget.cpp — see budget.hpp.
#include "budget/budget.hpp"

#include <algorithm>
#include <utility>

#include "codec/archive.hpp"

namespace flurm::budget {
namespace {

/// Of two times of which 0 means never.
TimeS earlier_of(TimeS one, TimeS other) { return !one ? other : !other ? one : std::min(one, other); }

bool ends_sooner(const Allowance& one, const Allowance& other) {
  return one.period.end != other.period.end && earlier_of(one.period.end, other.period.end) == one.period.end;
}

/// When the grant's next period begins; 0: never.
TimeS renewal_of(const Grant& grant, TimeS now) {
  std::optional<Period> period = period_from(grant, now);
  if (period && period->begin <= now) period = period->end ? period_from(grant, period->end) : std::nullopt;
  return period && grant.amount != 0 ? period->begin : TimeS();
}

}  // namespace

Amount sum_of(const Draws& draws) {
  Amount sum = 0;
  for (const Draw& draw : draws) sum += draw.amount;
  return sum;
}

Budget::Budget(const Key& key)
    : terms_(std::make_shared<const Terms>(Terms{.account = key.first, .tres = key.second})) {}

Budget Budget::at(TimeS now) const {
  Budget later = *this;
  later.advance(now);
  return later;
}

Funds Budget::funds() const {
  Funds sum;
  for (const Allowance& each : allowances_) {
    if (!each.is_open) continue;
    sum.granted += each.amount;
    sum.charged += each.charged;
    sum.set_aside += each.set_aside;
  }
  return sum;
}

Amount Budget::balance() const {
  Amount sum = 0;
  for (const Allowance& each : allowances_) sum += each.amount - each.charged;
  return sum;
}

TimeS Budget::renews_at() const {
  TimeS first;
  for (const Grant& grant : terms_->grants) first = earlier_of(first, renewal_of(grant, now_));
  return first;
}

TimeS Budget::covers_at(Amount price) const {
  // After the first renewal of a grant, its further ones add nothing.
  std::vector<TimeS> renewals;
  for (const Grant& grant : terms_->grants)
    if (const TimeS renewal = renewal_of(grant, now_)) renewals.push_back(renewal);
  std::ranges::sort(renewals);
  const auto covers = [&](TimeS time) {
    Amount remaining = 0;
    for (const Grant& grant : terms_->grants)
      if (const std::optional<Period> period = period_from(grant, time); period && period->begin <= time)
        remaining += grant.amount;
    for (const Allowance& each : allowances_)
      if (each.is_open && (!each.period.end || time < each.period.end)) remaining -= each.charged;
    return remaining >= price;
  };
  const auto first = std::ranges::find_if(renewals, covers);
  return first == renewals.end() ? TimeS() : *first;
}

TimeS Budget::ends_at() const {
  TimeS last = since_;
  for (const Grant& grant : terms_->grants) {
    if (!grant.until) return {};
    last = std::max(last, grant.until);
  }
  return last;
}

TimeS Budget::runs_out_at() const {
  constexpr double kHorizonS = 10.0 * 365 * 24 * kHour;
  const Funds sum = funds();
  if (sum.charged == 0) return {};
  double per_s = 0;
  for (const Allowance& each : allowances_)
    if (each.is_open)
      per_s += static_cast<double>(each.charged) / static_cast<double>(std::max(now_ - each.opened, kHour));
  const double left_s = static_cast<double>(sum.remaining()) / per_s;
  if (left_s > kHorizonS) return {};
  const TimeS end = now_ + static_cast<std::int64_t>(left_s);
  return earlier_of(end, earlier_of(renews_at(), ends_at())) == end ? end : TimeS();
}

bool Budget::is_near_end() const {
  constexpr std::int64_t kNoticeS = kHour * 24 * 14;
  if (terms_->warn_percent == 0 || !is_in_force(now_)) return false;
  const Funds sum = funds();
  const TimeS end = ends_at();
  return sum.remaining() <= sum.granted / 100 * terms_->warn_percent || (end && end - now_ < kNoticeS);
}

bool Budget::take_warning() { return !has_warned_ && (has_warned_ = is_near_end()); }

Allowance* Budget::open_allowance(std::string_view grant) {
  const auto is_its = [&](const Allowance& each) { return each.is_open && each.grant == grant; };
  const auto found = std::ranges::find_if(allowances_, is_its);
  return found == allowances_.end() ? nullptr : &*found;
}

void Budget::close(Allowance& allowance, TimeS time) {
  bookings_.expire(time, allowance.available());
  allowance.amount -= allowance.available();
  allowance.is_open = false;
}

void Budget::follow_grants(TimeS time) {
  for (Allowance& each : allowances_) {
    if (!each.is_open) continue;
    const Grant* grant = terms_->grant(each.grant);
    const std::optional<Period> period = grant ? period_from(*grant, time) : std::nullopt;
    if (period && period->begin == each.period.begin && period->begin <= time)
      each.period = *period;
    else
      close(each, each.period.end == time ? time - 1 : time);  // What a month leaves expires in that month.
  }
  std::erase_if(allowances_, [](const Allowance& each) { return !each.is_open && each.set_aside == 0; });
  next_change_ = {};
  for (const Grant& grant : terms_->grants) {
    const std::optional<Period> period = period_from(grant, time);
    if (!period) continue;
    next_change_ = earlier_of(next_change_, period->begin > time ? period->begin : period->end);
    if (period->begin > time || open_allowance(grant.name)) continue;
    allowances_.push_back(
        {.id = next_allowance_++, .grant = grant.name, .period = *period, .opened = time, .amount = grant.amount});
    bookings_.grant(time, grant.amount);
    has_warned_ = false;
  }
  std::ranges::stable_sort(allowances_, ends_sooner);
}

void Budget::advance(TimeS now) {
  while (is_due(now)) follow_grants(next_change_);
  now_ = std::max(now_, now);
}

void Budget::rewind(TimeS now) {
  if (now_ <= now) return;
  now_ = now;
  for (Allowance& each : allowances_) {
    const Grant* grant = each.is_open ? terms_->grant(each.grant) : nullptr;
    if (const std::optional<Period> period = grant ? period_from(*grant, now) : std::nullopt) each.period = *period;
    each.opened = std::min(each.opened, now);
  }
  follow_grants(now);
  if (!allowances_.empty()) since_ = std::min(since_, now);
}

Result<void> Budget::change_grant(const Grant& before, const Grant& after) {
  Allowance* present = open_allowance(after.name);
  if (!present) {
    if (before.until && before.until <= now_ && period_from(after, now_))
      return fail(Errc::einval, "grant {} of account {} has expired and cannot be extended; make a new grant",
                  after.name, terms_->account);
    return {};
  }
  const Amount used = present->charged + present->set_aside;
  if (before.from != after.from || before.every != after.every) {
    if (used != 0)
      return fail(Errc::einval,
                  "grant {} of account {} is in use, so its beginning and period cannot change; end it and make a new "
                  "grant",
                  after.name, terms_->account);
    close(*present, now_);
    return {};
  }
  if (after.amount < used)
    return fail(Errc::einval, "grant {} of account {} cannot be less than the {} that are charged or set aside",
                after.name, terms_->account, amount_text(used, terms_->tres));
  if (after.amount > present->amount) bookings_.grant(now_, after.amount - present->amount);
  if (after.amount < present->amount) bookings_.expire(now_, present->amount - after.amount);
  present->amount = after.amount;
  return {};
}

Result<void> Budget::set_terms(Terms terms) {
  TimeS first;
  for (const Grant& grant : terms.grants) {
    first = earlier_of(first, grant.from);
    if (const Grant* before = terms_->grant(grant.name)) FLURM_TRY_VOID(change_grant(*before, grant));
  }
  if (!is_in_force(now_)) since_ = std::max(first, now_);
  terms_ = std::make_shared<const Terms>(std::move(terms));
  follow_grants(now_);
  has_warned_ = has_warned_ && is_near_end();
  return {};
}

void Budget::remove() {
  terms_ = Budget(terms_->key()).terms_;
  since_ = {};
  follow_grants(now_);
}

void Budget::give_back(const Draw& draw, Amount charged) {
  const auto allowance = std::ranges::find(allowances_, draw.allowance, &Allowance::id);
  if (allowance == allowances_.end()) return;
  allowance->set_aside -= draw.amount;
  allowance->charged += charged;
  if (allowance->is_open) return;
  close(*allowance, now_);
  if (allowance->set_aside == 0) allowances_.erase(allowance);
}

void Budget::set_aside(Draws& draws, Amount wanted) {
  Amount missing = wanted - sum_of(draws);
  while (missing < 0) {
    const Amount surplus = std::min(-missing, draws.back().amount);
    give_back({draws.back().allowance, surplus}, 0);
    missing += surplus;
    draws.back().amount -= surplus;
    if (draws.back().amount == 0) draws.pop_back();
  }
  for (Allowance& each : allowances_) {
    const Amount part = std::min(missing, each.available());
    if (part == 0) continue;
    each.set_aside += part;
    missing -= part;
    if (draws.empty() || draws.back().allowance != each.id) draws.push_back({each.id, 0});
    draws.back().amount += part;
  }
}

Amount Budget::pay(Draws draws, Amount cost) {
  set_aside(draws, cost);
  for (const Draw& draw : draws) give_back(draw, draw.amount);
  return sum_of(draws);
}

Costs Budget::settle(Draws draws, Amount cost, bool is_refunded, const Spender& spender) {
  Costs costs{.runs = cost != 0 ? 1U : 0U, .charged = pay(std::move(draws), is_refunded ? 0 : cost)};
  (is_refunded ? costs.refunded : costs.waived) = cost - costs.charged;
  if (cost != 0) bookings_.charge(now_, spender, costs);
  return costs;
}

void Budget::charge_past(Costs costs, const Spender& spender, TimeS late_since) {
  const Amount cost = costs.charged - (late_since ? bookings_.charge_expired(late_since, spender, costs.charged) : 0);
  costs.charged = pay({}, cost);
  costs.waived = cost - costs.charged;
  bookings_.charge(now_, spender, costs);
}

void fields(codec::Archive& ar, Allowance& allowance) {
  ar("id", allowance.id);
  ar("grant", allowance.grant);
  ar("begin", allowance.period.begin);
  ar("end", allowance.period.end);
  ar("opened", allowance.opened);
  ar("amount", allowance.amount);
  ar("charged", allowance.charged);
  ar("set_aside", allowance.set_aside);
  ar("is_open", allowance.is_open);
}

void fields(codec::Archive& ar, Draw& draw) {
  ar("allowance", draw.allowance);
  ar("amount", draw.amount);
}

void fields(codec::Archive& ar, Budget& budget) {
  Terms terms = ar.fills() ? Terms() : *budget.terms_;
  ar("terms", terms);
  if (ar.fills()) budget.terms_ = std::make_shared<const Terms>(std::move(terms));
  ar("allowances", budget.allowances_);
  ar("bookings", budget.bookings_);
  ar("since", budget.since_);
  ar("now", budget.now_);
  ar("next_change", budget.next_change_);
  ar("next_allowance", budget.next_allowance_);
  ar("has_warned", budget.has_warned_);
}

}  // namespace flurm::budget
