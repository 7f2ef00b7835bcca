// budget/budget_test.cpp — periods, allowances and bookings of one budget.
#include "budget/budget.hpp"

#include <gtest/gtest.h>

namespace flurm::budget {
namespace {

constexpr TimeS kJanuary{1'798'761'600};  // 2027-01-01
constexpr std::int64_t kDay = 24 * kHour;
constexpr TimeS kFebruary{kJanuary.v + 31 * kDay}, kMarch{kFebruary.v + 28 * kDay};

Grant monthly(Amount amount = 100) {
  return {.name = "base", .amount = amount, .from = kJanuary, .every = Every::month};
}

class BudgetTest : public testing::Test {
 protected:
  Result<void> set(std::vector<Grant> grants, TimeS now = kJanuary) {
    budget.advance(now);
    return budget.set_terms({.account = "lab", .grants = std::move(grants)});
  }
  Draws start(Amount worst) {
    Draws draws;
    budget.set_aside(draws, worst);
    return draws;
  }
  Costs end(const Draws& draws, Amount cost, bool is_refunded = false) {
    return budget.settle(draws, cost, is_refunded, {"lab", "ann"});
  }
  const Month& month(TimeS time) const { return *budget.bookings().find(month_of(time)); }

  Budget budget{{"lab", "billing"}};
};

TEST(Periods, follow_the_calendar_from_the_first_day) {
  const auto text = [](Every every, TimeS from, TimeS at, TimeS until = {}) -> std::string {
    const auto period = period_from({.from = from, .until = until, .every = every}, at);
    if (!period) return "none";
    return date_text(period->begin) + " " + (period->end ? date_text(period->end) : "never");
  };
  EXPECT_EQ(text(Every::once, kJanuary, kMarch), "2027-01-01 never");
  EXPECT_EQ(text(Every::once, kJanuary, kMarch, kMarch), "none");
  EXPECT_EQ(text(Every::month, kJanuary, kMarch - 1), "2027-02-01 2027-03-01");
  EXPECT_EQ(text(Every::month, kJanuary, kMarch), "2027-03-01 2027-04-01");
  EXPECT_EQ(text(Every::month, kJanuary + 14 * kDay, kMarch), "2027-02-15 2027-03-15");
  EXPECT_EQ(text(Every::month, kMarch, kJanuary), "2027-03-01 2027-04-01");
  EXPECT_EQ(text(Every::quarter, kFebruary, kJanuary + 365 * kDay), "2027-11-01 2028-02-01");
  EXPECT_EQ(text(Every::year, kJanuary, kFebruary, kMarch), "2027-01-01 2027-03-01");
  EXPECT_EQ(text(Every::week, kJanuary, kJanuary + 20 * kDay), "2027-01-15 2027-01-22");
  EXPECT_EQ(text(Every::day, kJanuary + kHour, kFebruary), "2027-01-31T01:00:00Z 2027-02-01T01:00:00Z");
}

TEST(Terms, name_what_is_wrong) {
  const auto error = [](Terms terms) {
    terms.account = "lab";
    const Result<void> checked = check_form(terms);
    return checked ? "" : checked.error().text;
  };
  const auto has = [](const std::string& text, const char* part) { return text.contains(part); };
  EXPECT_EQ(error({.grants = {monthly()}}), "");
  EXPECT_PRED2(has, error({.grants = {monthly(), monthly()}}), "already has a grant");
  EXPECT_PRED2(has, error({.grants = {monthly(kGrantMax + 1)}}), "the amount must be");
  EXPECT_PRED2(has, error({.grants = {{"a", 1, kMarch - kDay * 29, {}, Every::month}}}), "day 1 to 28");
  EXPECT_PRED2(has, error({.grants = {{"a", 1, kMarch, kMarch}}}), "must end after");
  EXPECT_PRED2(has, error({.grants = {{"a\n", 1, kMarch}}}), "control characters");
  EXPECT_PRED2(has, error({.grants = std::vector(kGrantsMax + 1, monthly())}), "at most 100 grants");
  EXPECT_PRED2(has, error({.when_empty = WhenEmpty::move}), "named QOS");
}

TEST(Amounts, are_shown_in_hours) {
  EXPECT_EQ(amount_text(kHour, "cpu"), "1 cpu hour");
  EXPECT_EQ(amount_text(1'250 * kHour + kHour / 2, "billing"), "1,250.5 billing hours");
  EXPECT_EQ(hours_text(1), "0.01");
  EXPECT_EQ(hours_text(0), "0");
  EXPECT_EQ(hours_text(kHour - 1), "1");
}

TEST_F(BudgetTest, a_run_is_charged_its_cost_and_gives_back_the_rest) {
  ASSERT_TRUE(set({monthly()}));
  const Draws draws = start(60);
  EXPECT_EQ(budget.funds().available(), 40);
  EXPECT_EQ(end(draws, 25), (Costs{.runs = 1, .charged = 25}));
  EXPECT_EQ(budget.funds().available(), 75);
  EXPECT_EQ(end(start(60), 30, true), (Costs{.runs = 1, .refunded = 30}));
  EXPECT_EQ(budget.funds().available(), 75);
}

TEST_F(BudgetTest, a_run_that_outlasts_its_worst_case_takes_nothing_from_others) {
  ASSERT_TRUE(set({monthly()}));
  const Draws first = start(50), second = start(45);
  EXPECT_EQ(end(first, 70), (Costs{.runs = 1, .charged = 55, .waived = 15}));
  EXPECT_EQ(end(second, 45), (Costs{.runs = 1, .charged = 45}));
  EXPECT_EQ(budget.balance(), 0);
}

TEST_F(BudgetTest, a_run_across_the_end_of_a_period_is_paid_by_the_period_of_its_start) {
  ASSERT_TRUE(set({monthly()}));
  const Draws draws = start(60);
  budget.advance(kFebruary + kHour);
  EXPECT_EQ(budget.funds().available(), 100);
  end(draws, 45);
  EXPECT_EQ(budget.funds().available(), 100);
  EXPECT_EQ(month(kJanuary).expired, 40);
  EXPECT_EQ(budget.bookings().opening_balance(month_of(kFebruary)), 60);
  EXPECT_EQ(month(kFebruary).expired, 15);
  EXPECT_EQ(month(kFebruary).costs.charged, 45);
  EXPECT_EQ(budget.allowances().size(), 1U);
}

TEST_F(BudgetTest, the_grant_that_ends_first_is_used_first) {
  ASSERT_TRUE(set({{.name = "extra", .amount = 50, .from = kJanuary}, monthly()}));
  end(start(120), 110);
  EXPECT_EQ(budget.at(kFebruary).funds().available(), 140);
}

TEST_F(BudgetTest, it_limits_nothing_before_its_first_grant_and_everything_after_its_last) {
  ASSERT_TRUE(set({{.name = "a", .amount = 50, .from = kFebruary, .until = kMarch}}));
  EXPECT_FALSE(budget.is_in_force(kFebruary - 1));
  EXPECT_EQ(budget.funds_at(kFebruary).available(), 50);
  EXPECT_TRUE(budget.is_in_force(kMarch));
  EXPECT_EQ(budget.funds_at(kMarch).available(), 0);
}

TEST_F(BudgetTest, a_change_of_terms_never_grants_a_period_twice) {
  ASSERT_TRUE(set({monthly()}));
  end(start(30), 30);
  const Draws draws = start(20);
  ASSERT_TRUE(set({monthly()}, kJanuary + kDay));
  EXPECT_EQ(budget.funds().available(), 50);
  ASSERT_TRUE(set({monthly(50)}));
  EXPECT_EQ(budget.funds().available(), 0);
  EXPECT_FALSE(Budget(budget).set_terms({.account = "lab", .grants = {monthly(49)}}));
  EXPECT_FALSE(Budget(budget).set_terms({.account = "lab", .grants = {{"base", 50, kJanuary, {}, Every::week}}}));
  ASSERT_TRUE(set({}));
  EXPECT_EQ(end(draws, 20).charged, 20) << "a revoked grant pays for the runs that have started";
  EXPECT_EQ(budget.balance(), 0);
}

TEST_F(BudgetTest, an_expired_grant_is_not_revived_by_a_later_end) {
  ASSERT_TRUE(set({{.name = "a", .amount = 50, .from = kJanuary, .until = kFebruary}}));
  EXPECT_FALSE(set({{.name = "a", .amount = 50, .from = kJanuary, .until = kMarch}}, kFebruary));
}

TEST_F(BudgetTest, it_forecasts_its_end_and_the_renewal_that_covers_a_price) {
  ASSERT_TRUE(set({monthly(), {.name = "extra", .amount = 50, .from = kMarch}}));
  budget.advance(kJanuary + 5 * kDay);
  end(start(10), 10);
  EXPECT_FALSE(budget.runs_out_at()) << "it is renewed before";
  end(start(15), 15);
  EXPECT_NEAR(static_cast<double>(budget.runs_out_at() - kJanuary), 20.0 * kDay, 1);
  EXPECT_EQ(budget.renews_at(), kFebruary);
  EXPECT_EQ(budget.covers_at(100), kFebruary);
  EXPECT_EQ(budget.covers_at(150), kMarch);
  EXPECT_FALSE(budget.covers_at(151));
  ASSERT_TRUE(set({monthly(), {.name = "extra", .amount = 50, .from = kJanuary + 9 * kDay}}));
  EXPECT_EQ(budget.covers_at(125), kJanuary + 9 * kDay);
  EXPECT_EQ(budget.covers_at(126), kFebruary);
}

TEST_F(BudgetTest, it_warns_once_in_a_period) {
  ASSERT_TRUE(set({monthly()}));
  end(start(89), 89);
  EXPECT_FALSE(budget.take_warning());
  end(start(1), 1);
  EXPECT_TRUE(budget.take_warning());
  EXPECT_FALSE(budget.take_warning());
  budget.advance(kFebruary);
  end(start(95), 95);
  EXPECT_TRUE(budget.take_warning());
}

TEST_F(BudgetTest, a_time_that_was_ahead_is_corrected_without_a_further_grant) {
  ASSERT_TRUE(set({monthly()}));
  budget.advance(kJanuary + 400 * kDay);
  end(start(30), 30);
  budget.rewind(kJanuary + kDay);
  EXPECT_EQ(budget.funds().available(), 70);
  EXPECT_EQ(budget.renews_at(), kFebruary);
  EXPECT_EQ(budget.funds_at(kFebruary).available(), 100);
}

TEST_F(BudgetTest, runs_that_a_restore_has_lost_are_paid_by_what_expired_meanwhile) {
  ASSERT_TRUE(set({monthly()}));
  budget.advance(kFebruary + kDay);
  budget.charge_past({.runs = 2, .charged = 80}, {"lab", "ann"}, kJanuary);
  EXPECT_EQ(budget.funds().available(), 100);
  EXPECT_EQ(month(kJanuary).costs.charged, 80);
  EXPECT_EQ(month(kJanuary).expired, 20);
}

TEST_F(BudgetTest, old_months_are_dropped_but_their_balance_is_carried) {
  ASSERT_TRUE(set({monthly(), {.name = "extra", .amount = 7, .from = kJanuary}}));
  const TimeS later = begin_of_month(month_of(kJanuary) + 60);
  budget.advance(later);
  EXPECT_EQ(budget.bookings().months().size(), Bookings::kMonthsMax);
  EXPECT_EQ(budget.bookings().opening_balance(month_of(later)), 7);
}

}  // namespace
}  // namespace flurm::budget
