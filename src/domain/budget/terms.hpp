// budget/terms.hpp — what an operator grants to an account, and what happens when that is used up.
#pragma once
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "acct/books.hpp"
#include "base/result.hpp"
#include "base/types.hpp"

namespace flurm::codec {
class Archive;
}

namespace flurm::budget {

/// Seconds of one unit of a TRES.
using Amount = std::int64_t;
inline constexpr Amount kHour = 3600;
inline constexpr Amount kGrantMax = 1'000'000'000'000 * kHour;
/// A price stops here, above any balance, so that sums cannot overflow.
inline constexpr Amount kAmountMax = 1'000 * kGrantMax;
constexpr Amount bounded_sum(Amount one, Amount other) { return std::min(one + other, kAmountMax); }
inline constexpr std::size_t kGrantsMax = 100, kNameBytesMax = 64;

/// The numbers are stored, so only append.
enum class Every : std::uint8_t { once, day, week, month, quarter, year };

struct Grant {
  std::string name;   ///< unique in its budget
  Amount amount = 0;  ///< in each period; what is not used in it expires
  TimeS from;         ///< Periods are counted from here, by the calendar of UTC.
  TimeS until;        ///< exclusive; 0: never
  Every every = Every::once;
  bool operator==(const Grant&) const = default;
};

struct Period {
  TimeS begin, end;  ///< `end` 0: never
};
/// The period of the grant that includes `time`, or else the next one.
std::optional<Period> period_from(const Grant& grant, TimeS time);

/// The numbers are stored, so only append.
enum class WhenEmpty : std::uint8_t { hold, reject, move };

/// An account and the name of a TRES.
using Key = std::pair<std::string, std::string>;

struct Terms {
  std::string account;
  std::string tres = "billing";  ///< as acct::tres_name()
  std::vector<Grant> grants;
  WhenEmpty when_empty = WhenEmpty::hold;
  std::string qos;                 ///< for WhenEmpty::move. Its jobs are not charged to this budget.
  std::uint8_t warn_percent = 10;  ///< Coordinators get a mail when less remains. 0: never.

  Key key() const { return {account, tres}; }
  const Grant* grant(std::string_view name) const;
  bool operator==(const Terms&) const = default;
};

/// Checks what does not depend on the cluster. Errors: einval.
Result<void> check_form(const Terms& terms);
/// Checks that the account, the TRES and the QOS exist. Errors: invalid_account, invalid_qos, einval.
Result<void> check_names(const Terms& terms, const acct::Books& books, const std::string& cluster);
/// Only the QOS, which can be deleted later. Errors: invalid_qos.
Result<void> check_qos(const Terms& terms, const acct::Books& books);

/// "1,250.5 billing hours", "0.02 gres/gpu hours". Nothing above zero is shown as zero.
std::string amount_text(Amount amount, std::string_view tres);
/// The same without the unit.
std::string hours_text(Amount amount);
/// "2027-01-31", or "2027-01-31T08:00:00Z" if it is not midnight in UTC.
std::string date_text(TimeS time);
/// "once", "month".
std::string_view every_name(Every every);
/// "5,000 billing hours every month from 2027-01-01 until 2028-01-01".
std::string grant_text(const Grant& grant, std::string_view tres);
/// "hold", "reject", "qos:scavenger".
std::string when_empty_text(const Terms& terms);
/// A sentence on what happens to jobs when the budget is empty.
std::string when_empty_sentence(const Terms& terms);

void fields(codec::Archive& ar, Grant& grant);
void fields(codec::Archive& ar, Terms& terms);

}  // namespace flurm::budget
