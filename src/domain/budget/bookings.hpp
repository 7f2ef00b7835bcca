// budget/bookings.hpp — what changed the balance of one budget, by month. Statements are made of this.
#pragma once
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/shared_map.hpp"
#include "budget/terms.hpp"

namespace flurm::budget {

/// The cost of runs. The sum of the three amounts is what accounting has recorded for them.
struct Costs {
  std::uint64_t runs = 0;
  Amount charged = 0;
  Amount refunded = 0;  ///< A node failed the run. It was never part of `charged`.
  Amount waived = 0;    ///< The run outlasted what was set aside, and the budget was empty.

  Costs& operator+=(const Costs& more);
  bool operator==(const Costs&) const = default;
};

/// The account that a job names, which may be a subaccount, and its user's name.
using Spender = std::pair<std::string, std::string>;

/// Months since January 1970, in UTC.
std::uint32_t month_of(TimeS time);
TimeS begin_of_month(std::uint32_t month);

/// A run is booked in the month in which it is settled, so only a restore changes a month that is over.
struct Month {
  std::uint32_t month = 0;
  Amount granted = 0;
  Amount expired = 0;  ///< or revoked
  Costs costs;
  SharedMap<Spender, Costs> by_spender;

  Amount change() const { return granted - expired - costs.charged; }
};

class Bookings {
 public:
  static constexpr std::size_t kMonthsMax = 37;

  void grant(TimeS time, Amount amount);
  void expire(TimeS time, Amount amount);
  void charge(TimeS time, const Spender& spender, const Costs& costs);
  /// Books up to `cost` of what has expired from the month of `since` on as charged instead, and returns that amount.
  Amount charge_expired(TimeS since, const Spender& spender, Amount cost);

  /// The last kMonthsMax in which something was booked, oldest first.
  const std::vector<Month>& months() const { return months_; }
  /// Null: nothing was booked in it, or it is no longer kept.
  const Month* find(std::uint32_t month) const;
  /// Months before this one are no longer kept. 0: all are.
  std::uint32_t first_kept() const { return first_kept_; }
  /// The balance at the beginning of a month from first_kept() on.
  Amount opening_balance(std::uint32_t month) const;

  friend void fields(codec::Archive& ar, Bookings& bookings);

 private:
  Month& at(TimeS time);

  std::vector<Month> months_;
  std::uint32_t first_kept_ = 0;
  Amount carried_ = 0;  // the balance before first_kept_
};

void fields(codec::Archive& ar, Costs& costs);
void fields(codec::Archive& ar, Month& month);

}  // namespace flurm::budget
