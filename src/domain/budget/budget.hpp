// budget/budget.hpp — one account's grants of one TRES, and what is left of them.
//
// Each period of a grant is an allowance. A run sets its worst case aside from the allowances that are open at its
// start, those that end first before others, and is charged to the same ones even if they have ended meanwhile.
// Periods need no timer: advance() catches up with the time whenever a budget is used.
#pragma once
#include <memory>
#include <vector>

#include "budget/bookings.hpp"
#include "budget/terms.hpp"

namespace flurm::budget {

struct Allowance {
  std::uint64_t id = 0;
  std::string grant;
  Period period;
  TimeS opened;  ///< later than the period's beginning if the grant was made then
  Amount amount = 0, charged = 0, set_aside = 0;
  bool is_open = true;  ///< false: its period is over or its grant revoked, and only `set_aside` remains

  Amount available() const { return amount - charged - set_aside; }
};

/// What one run has set aside of one allowance.
struct Draw {
  std::uint64_t allowance = 0;
  Amount amount = 0;
};
using Draws = std::vector<Draw>;
Amount sum_of(const Draws& draws);

/// The sums of the open allowances.
struct Funds {
  Amount granted = 0, charged = 0, set_aside = 0;

  Amount remaining() const { return granted - charged; }
  Amount available() const { return remaining() - set_aside; }
};

class Budget {
 public:
  /// It limits nothing until set_terms() is called.
  explicit Budget(const Key& key = {});

  const Terms& terms() const { return *terms_; }
  const std::vector<Allowance>& allowances() const { return allowances_; }
  const Bookings& bookings() const { return bookings_; }
  /// A removed budget keeps its statements.
  bool is_removed() const { return !since_; }
  /// Jobs that start from then on are charged: when its first grant begins, or was made if that is later.
  TimeS since() const { return since_; }
  bool is_in_force(TimeS now) const { return since_ && since_ <= now; }

  /// The budget as it is at `now`. The next functions describe the time of the last change, so call them on this.
  Budget at(TimeS now) const;
  Funds funds() const;
  /// What was granted, less what was charged or has expired. It includes all that is set aside.
  Amount balance() const;
  /// When the next allowance opens; 0: never.
  TimeS renews_at() const;
  /// The first of the next renewals after which so much remains, if nothing is charged meanwhile; 0: none.
  TimeS covers_at(Amount price) const;
  /// When nothing remains, if charges go on at their average rate; 0: not before it is renewed or has expired.
  TimeS runs_out_at() const;
  /// When the last grant ends; 0: never.
  TimeS ends_at() const;
  /// Whether less than Terms::warn_percent remains, or the last grant ends within two weeks.
  bool is_near_end() const;

  /// As at(now).funds(), usually without a copy.
  Funds funds_at(TimeS now) const { return is_due(now) ? at(now).funds() : funds(); }

  /// Opens and closes the allowances whose time has come. The following functions act at that time.
  void advance(TimeS now);
  /// Moves the time back. Allowances of periods that have not begun yet become those of the present periods.
  void rewind(TimeS now);
  /// `terms` have passed check_form(). A grant that is missing in them is revoked, and a new amount applies to the
  /// present period too. Errors: einval, and the budget is then in an unspecified state.
  Result<void> set_terms(Terms terms);
  void remove();
  /// Makes `draws` as large as `wanted`, as far as that is available.
  void set_aside(Draws& draws, Amount wanted);
  /// Charges a run to its draws, and the rest of its cost to what is available. With `is_refunded`, it only books it.
  Costs settle(Draws draws, Amount cost, bool is_refunded, const Spender& spender);
  /// Charges runs that set nothing aside. With `late_since`, what has expired since then pays first.
  void charge_past(Costs costs, const Spender& spender, TimeS late_since);
  /// Returns true once when the budget nears its end, and again after it has been renewed or raised.
  bool take_warning();

  friend void fields(codec::Archive& ar, Budget& budget);

 private:
  bool is_due(TimeS now) const { return next_change_ && next_change_ <= now; }
  Allowance* open_allowance(std::string_view grant);
  /// Makes the allowances those of the periods that include `time`.
  void follow_grants(TimeS time);
  void close(Allowance& allowance, TimeS time);
  /// Charges as much of `cost` as the draws and what is available cover, and returns that.
  Amount pay(Draws draws, Amount cost);
  void give_back(const Draw& draw, Amount charged);
  Result<void> change_grant(const Grant& before, const Grant& after);

  std::shared_ptr<const Terms> terms_;
  std::vector<Allowance> allowances_;  // in the order in which they are used
  Bookings bookings_;
  TimeS since_, now_, next_change_;
  std::uint64_t next_allowance_ = 1;
  bool has_warned_ = false;
};

void fields(codec::Archive& ar, Allowance& allowance);
void fields(codec::Archive& ar, Draw& draw);

}  // namespace flurm::budget
