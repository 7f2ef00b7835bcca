// Grants and budgets in the accounts file, and with them the amounts and dates that the commands read too.
#include "workload/budget_lines.hpp"

#include <gtest/gtest.h>

#include "budget/terms_text.hpp"

namespace flurm::workload {
namespace {

using budget::kHour;

std::string budget_error(std::string_view text) {
  const auto listed = read_budget_lines(text);
  return listed ? "no error" : listed.error().text;
}

TEST(BudgetLines, AmountsHaveAUnitOfTime) {
  using Case = std::pair<std::string_view, budget::Amount>;
  for (const auto& [text, amount] :
       {Case{"5000h", 5000 * kHour}, Case{"1.5Mh", 1'500'000 * kHour}, Case{"20k hours", 20'000 * kHour},
        Case{"30000MIN", 500 * kHour}, Case{"0.125h", 450}, Case{"90s", 90}, Case{"0h", 0},
        Case{"1000Gh", budget::kGrantMax}}) {
    EXPECT_EQ(budget::parse_amount(text), amount) << text;
    EXPECT_EQ(budget::parse_amount(budget::exact_amount_text(amount)), amount) << text;
  }
  for (const char* text : {"", "h", "5000", "5k", "5m", "5M", "5mh", "1,000h", "1.000h", "1 000h", "-5h", "1e3h",
                           "infh", "1.2.3h", "5h30min", "1001Gh", "0.1s"})
    EXPECT_FALSE(budget::parse_amount(text)) << text;
}

TEST(BudgetLines, DatesAreInUtc) {
  EXPECT_EQ(budget::parse_date("2027-01-01"), TimeS{1'798'761'600});
  EXPECT_EQ(budget::parse_date("2027-01-01T08:00Z"), TimeS{1'798'761'600 + 8 * kHour});
  for (const char* text : {"", "2027-02-30", "01/02/2027", "27-01-01", "2027-01", "2027-01-01T08:00:00", "2027-01-01x"})
    EXPECT_FALSE(budget::parse_date(text)) << text;
}

TEST(BudgetLines, AGrantBeginsWithTheCalendarPeriodAndKeepsThat) {
  const TimeS now = *budget::parse_date("2027-05-16T13:14:15Z");  // a Sunday
  using enum budget::Every;
  for (const auto& [every, begin] :
       {std::pair{once, "2027-05-16T13:14:15Z"}, std::pair{day, "2027-05-16"}, std::pair{week, "2027-05-10"},
        std::pair{month, "2027-05-01"}, std::pair{quarter, "2027-04-01"}, std::pair{year, "2027-01-01"}}) {
    budget::Terms first{.grants = {{.name = "base", .every = every}}}, later = first;
    budget::fill_beginnings(first, nullptr, now);
    EXPECT_EQ(budget::date_text(first.grants[0].from), begin);
    budget::fill_beginnings(later, &first, now + kHour * 24 * 400);
    EXPECT_EQ(later, first);
  }
}

TEST(BudgetLines, ABudgetWithoutGrantsMustNameItsTres) {
  const auto listed =
      read_budget_lines("#FLURM Grant - 'a':TRES=gres/gpu:Name=b:Amount=1h\n#FLURM Budget - 'a':WhenEmpty=reject\n");
  ASSERT_FALSE(listed);
  EXPECT_TRUE(listed.error().text.starts_with("line 2: the file has no grant of billing")) << listed.error().text;
  EXPECT_TRUE(read_budget_lines(budget_lines({.account = "a"})));
}

TEST(BudgetLines, ReadsWhatItWrites) {
  const auto listed = read_budget_lines(
      "# FLURM manages this file\r\nAccount - 'physics'\r\n##FLURM Grant - 'old':Name=a:Amount=1h\r\n"
      "#FLURM Grant - 'Physics':TRES=gres/gpu:a100:Name='a: #b':Amount=90min:From=2027-01-01T08:00:00Z:Every=week\r\n"
      "#flurm budget - physics:WhenEmpty=qos:scavenger:TRES=gres/gpu:a100:WarnAt=25% # agreed in May\r\n");
  ASSERT_TRUE(listed) << listed.error().text;
  const budget::Terms wanted{.account = "physics",
                             .tres = "gres/gpu:a100",
                             .grants = {{"a: #b", 5400, TimeS{1'798'790'400}, {}, budget::Every::week}},
                             .when_empty = budget::WhenEmpty::move,
                             .qos = "scavenger",
                             .warn_percent = 25};
  ASSERT_EQ(listed->size(), 1U);
  EXPECT_EQ(listed->at(wanted.key()).line, 4U);
  EXPECT_EQ(listed->at(wanted.key()).terms, wanted);
  EXPECT_EQ(read_budget_lines(budget_lines(wanted))->at(wanted.key()).terms, wanted);
}

TEST(BudgetLines, AMistakeIsAnErrorWithItsLine) {
  for (const auto& [line, cause] : std::initializer_list<std::pair<std::string, std::string>>{
           {"#FLURM Grnat - 'a':Name=x:Amount=1h", "expected Grant or Budget"},
           {"# FLURM Grant - 'a':Name=x:Amount=1h", "begin the line with #FLURM"},
           {"#FLRUM Budget - 'a':WhenEmpty=hold", "begin the line with #FLURM"},
           {"#FLURM Grant - 'a':Name=x:Amount=1h:Evry=month", "unknown key 'evry'"},
           {"#FLURM Grant - 'a':Name=x:month:Amount=1h", "KEY=VALUE"},
           {"#FLURM Grant - 'a':Name=x", "needs a Name and an Amount"},
           {"#FLURM Grant - 'a':Name=base:Amount=1h", "listed twice"},
           {"#FLURM Grant - 'a':Name=x:Amount=1h:From=2027-02-01:Until=2027-01-01", "must end after"},
           {"#FLURM Budget - 'a':WarnAt=0.1", "not a warning level"},
           {"#FLURM Budget - 'a':WhenEmpty=scavenger", "hold, reject or qos:NAME"}}) {
    const std::string error = budget_error("#FLURM Grant - 'a':Name=base:Amount=1h\n" + line);
    EXPECT_TRUE(error.starts_with("line 2: ") && error.contains(cause)) << line << ": " << error;
  }
}

}  // namespace
}  // namespace flurm::workload
