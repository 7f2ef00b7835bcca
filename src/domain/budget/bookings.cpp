// budget/bookings.cpp — see bookings.hpp.
#include "budget/bookings.hpp"

#include <algorithm>

#include "base/time_zone.hpp"
#include "codec/archive.hpp"

namespace flurm::budget {
namespace {

constexpr int kEpochYear = 70;  // as std::tm counts

struct StoredCosts {
  Spender spender;
  Costs costs;
};

void fields(codec::Archive& ar, StoredCosts& stored) {
  ar("account", stored.spender.first);
  ar("user", stored.spender.second);
  ar("costs", stored.costs);
}

}  // namespace

Costs& Costs::operator+=(const Costs& more) {
  runs += more.runs;
  charged = std::min(charged + more.charged, kAmountMax);
  refunded = std::min(refunded + more.refunded, kAmountMax);
  waived = std::min(waived + more.waived, kAmountMax);
  return *this;
}

std::uint32_t month_of(TimeS time) {
  const std::tm date = kUtcZone.split(time);
  return static_cast<std::uint32_t>((date.tm_year - kEpochYear) * 12 + date.tm_mon);
}

TimeS begin_of_month(std::uint32_t month) {
  std::tm date{};
  date.tm_year = kEpochYear;
  date.tm_mon = static_cast<int>(month);
  date.tm_mday = 1;
  return kUtcZone.join(date);
}

Month& Bookings::at(TimeS time) {
  const std::uint32_t month = std::max(month_of(time), first_kept_);
  if (!find(month) && months_.size() >= kMonthsMax && months_.front().month < month) {
    carried_ += months_.front().change();
    first_kept_ = months_.front().month + 1;
    months_.erase(months_.begin());
  }
  const auto place = std::ranges::lower_bound(months_, month, {}, &Month::month);
  return place != months_.end() && place->month == month ? *place : *months_.insert(place, {.month = month});
}

void Bookings::grant(TimeS time, Amount amount) {
  Amount& granted = at(time).granted;
  granted = bounded_sum(granted, amount);
}

void Bookings::expire(TimeS time, Amount amount) {
  if (amount == 0) return;
  Amount& expired = at(time).expired;
  expired = bounded_sum(expired, amount);
}

void Bookings::charge(TimeS time, const Spender& spender, const Costs& costs) {
  Month& month = at(time);
  month.costs += costs;
  const Costs* known = month.by_spender.find(spender);
  Costs sum = known ? *known : Costs();
  month.by_spender.set(spender, sum += costs);
}

Amount Bookings::charge_expired(TimeS since, const Spender& spender, Amount cost) {
  Amount paid = 0;
  for (Month& each : months_) {
    const Amount part = each.month < month_of(since) ? 0 : std::min(cost - paid, each.expired);
    if (part == 0) continue;
    each.expired -= part;
    charge(begin_of_month(each.month), spender, {.charged = part});
    paid += part;
  }
  return paid;
}

const Month* Bookings::find(std::uint32_t month) const {
  const auto found = std::ranges::find(months_, month, &Month::month);
  return found == months_.end() ? nullptr : &*found;
}

Amount Bookings::opening_balance(std::uint32_t month) const {
  Amount balance = carried_;
  for (const Month& each : months_)
    if (each.month < month) balance += each.change();
  return balance;
}

void fields(codec::Archive& ar, Costs& costs) {
  ar("runs", costs.runs);
  ar("charged", costs.charged);
  ar("refunded", costs.refunded);
  ar("waived", costs.waived);
}

void fields(codec::Archive& ar, Month& month) {
  ar("month", month.month);
  ar("granted", month.granted);
  ar("expired", month.expired);
  ar("costs", month.costs);
  std::vector<StoredCosts> list;
  for (const auto& [spender, costs] : month.by_spender) list.push_back({spender, costs});
  ar("by_spender", list);
  if (!ar.fills()) return;
  for (StoredCosts& each : list) month.by_spender.set(std::move(each.spender), each.costs);
}

void fields(codec::Archive& ar, Bookings& bookings) {
  ar("months", bookings.months_);
  ar("first_kept", bookings.first_kept_);
  ar("carried", bookings.carried_);
}

}  // namespace flurm::budget
