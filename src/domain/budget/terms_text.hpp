// budget/terms_text.hpp — reads the terms of a budget as operators write them, in commands and in the accounts file.
// All errors are einval, and say what to write.
#pragma once
#include "budget/terms.hpp"

namespace flurm::budget {

/// "5000h", "1.5Mh", "30000min", "90s". k, M and G are powers of 1000.
Result<Amount> parse_amount(std::string_view text);
/// What parse_amount() reads back exactly.
std::string exact_amount_text(Amount amount);
/// "2027-01-31" or "2027-01-31T08:00:00Z", in UTC.
Result<TimeS> parse_date(std::string_view text);
/// "2027-01", as month_of() counts.
Result<std::uint32_t> parse_month(std::string_view text);
std::string month_text(std::uint32_t month);

/// The account and the TRES as the books spell them, or else in lower case.
Key known_spelling(const Key& key, const acct::Books& books, const std::string& cluster);

/// Sets one of name, amount, every, from and until.
Result<void> set_grant_key(Grant& grant, std::string_view key, std::string_view value);
/// Sets whenempty or warnat.
Result<void> set_budget_key(Terms& terms, std::string_view key, std::string_view value);

/// Gives a beginning to each grant that has none. It keeps that of its namesake in `present`, which may be null, if the
/// period is the same. Otherwise a recurring grant begins with the present calendar period, and a single one `now`.
void fill_beginnings(Terms& terms, const Terms* present, TimeS now);

}  // namespace flurm::budget
