// budget/terms_text.cpp — see terms_text.hpp.
#include "budget/terms_text.hpp"

#include <algorithm>
#include <cmath>

#include "acct/tres_name.hpp"
#include "base/numbers.hpp"
#include "base/time_zone.hpp"
#include "base/utf8.hpp"
#include "budget/bookings.hpp"

namespace flurm::budget {
namespace {

constexpr Amount kMinuteS = 60;

std::string quoted_input(std::string_view text) { return "'" + printable(text.substr(0, 80)) + "'"; }

/// 0: it is no unit.
Amount seconds_in_unit(std::string_view unit) {
  const auto is_among = [&](std::string_view names) {
    return std::ranges::count(split_names(names), lower(unit)) != 0;
  };
  return is_among("h,hour,hours") ? kHour : is_among("min,minute,minutes") ? kMinuteS : is_among("s,seconds") ? 1 : 0;
}

Amount seconds_in_scaled_unit(std::string_view unit) {
  if (const Amount plain = seconds_in_unit(unit); plain != 0 || unit.empty()) return plain;
  const char prefix = unit.front();
  const Amount scale = lower_letter(prefix) == 'k' ? 1'000
                       : prefix == 'M'             ? 1'000'000
                       : prefix == 'G'             ? 1'000'000'000
                                                   : 0;
  return scale * seconds_in_unit(trimmed(unit.substr(1)));
}

/// Much of the world reads 1.500 as 1500.
bool looks_grouped(std::string_view number) {
  const std::size_t point = number.find('.');
  return point >= 1 && point <= 3 && number.size() == point + 4 && number.front() != '0';
}

/// Only the spelling that the pattern prints is accepted, which rules out February 30.
std::optional<TimeS> time_in_pattern(std::string_view text, const char* pattern) {
  std::tm parts{};
  parts.tm_mday = 1;
  if (!strptime(std::string(text).c_str(), pattern, &parts)) return {};
  const TimeS time = kUtcZone.join(parts);
  return time.v > 0 && kUtcZone.text(time, pattern) == text ? std::optional(time) : std::nullopt;
}

Result<Every> parse_every(std::string_view text) {
  for (const Every each : {Every::once, Every::day, Every::week, Every::month, Every::quarter, Every::year})
    if (same_word(text, every_name(each))) return each;
  return fail(Errc::einval, "{} is not a period; write day, week, month, quarter or year", quoted_input(text));
}

/// The accounts file must be able to hold the name.
Result<std::string> parse_grant_name(std::string_view text) {
  if (text.empty() || text.size() > kNameBytesMax || printable(text) != text || trimmed(text) != text ||
      text.find_first_of("'\"") != text.npos)
    return fail(Errc::einval,
                "{} cannot name a grant; write 1 to {} bytes of UTF-8, without quotes, control characters, or spaces "
                "at the ends",
                quoted_input(text), kNameBytesMax);
  return std::string(text);
}

Result<void> set_when_empty(Terms& terms, std::string_view text) {
  const bool moves = text.size() > 4 && same_word(text.substr(0, 4), "qos:");
  if (!moves && !same_word(text, "hold") && !same_word(text, "reject"))
    return fail(Errc::einval, "{} is not a rule for an empty budget; write hold, reject or qos:NAME",
                quoted_input(text));
  terms.when_empty = moves ? WhenEmpty::move : same_word(text, "hold") ? WhenEmpty::hold : WhenEmpty::reject;
  terms.qos = moves ? lower(printable(text.substr(4))) : "";
  return {};
}

Result<std::uint8_t> parse_warning_level(std::string_view text) {
  std::string_view rest = text;
  const auto percent = take_number<std::uint8_t>(rest);
  if (percent && *percent < 100 && trimmed(rest) == "%") return *percent;
  return fail(Errc::einval, "{} is not a warning level; write 1% to 99%, or 0% for no warning", quoted_input(text));
}

/// Weeks begin on Monday.
TimeS begin_of_calendar_period(Every every, TimeS now) {
  if (every == Every::once) return now;
  std::tm date = kUtcZone.split(now);
  date.tm_hour = date.tm_min = date.tm_sec = 0;
  if (every == Every::week) date.tm_mday -= (date.tm_wday + 6) % 7;
  if (every >= Every::month) date.tm_mday = 1;
  if (every >= Every::quarter) date.tm_mon -= date.tm_mon % (every == Every::year ? 12 : 3);
  return kUtcZone.join(date);
}

}  // namespace

Result<Amount> parse_amount(std::string_view text) {
  const std::string_view number = text.substr(0, text.find_first_not_of("0123456789.,"));
  const std::string_view unit = trimmed(text.substr(number.size()));
  if (number.contains(',') || looks_grouped(number))
    return fail(Errc::einval, "the amount {} is ambiguous; write 1500h or 1.5h, without separators of thousands",
                quoted_input(text));
  const std::optional<double> value = as_number<double>(number);
  if (value && unit.empty())
    return fail(Errc::einval, "the amount {0} needs a unit of time; write {1}h for hours, or {1}min for minutes",
                quoted_input(text), number.substr(0, 80));
  if (value && (same_word(unit, "m") || unit == "mh"))
    return fail(Errc::einval, "the amount {0} is ambiguous; write {1}min for minutes, or {1}Mh for millions of hours",
                quoted_input(text), number.substr(0, 80));
  const Amount unit_s = seconds_in_scaled_unit(unit);
  if (!value || unit_s == 0)
    return fail(Errc::einval,
                "{} is not an amount; write a number and a unit of time, such as 5000h, 1.5Mh or 30000min",
                quoted_input(text));
  const double seconds = *value * static_cast<double>(unit_s);
  if (seconds > static_cast<double>(kGrantMax) || (seconds > 0 && seconds < 1))
    return fail(Errc::einval, "the amount {} must be 0h, or between a second and {} hours", quoted_input(text),
                hours_text(kGrantMax));
  return std::llround(seconds);
}

std::string exact_amount_text(Amount amount) {
  if (amount % kHour == 0) return fmt::format("{}h", amount / kHour);
  return amount % kMinuteS == 0 ? fmt::format("{}min", amount / kMinuteS) : fmt::format("{}s", amount);
}

Result<TimeS> parse_date(std::string_view text) {
  for (const char* pattern : {"%Y-%m-%d", "%Y-%m-%dT%H:%MZ", "%Y-%m-%dT%H:%M:%SZ"})
    if (const auto time = time_in_pattern(text, pattern)) return *time;
  return fail(Errc::einval, "{} is not a date; write 2027-01-31 or 2027-01-31T08:00:00Z, which are in UTC",
              quoted_input(text));
}

Result<std::uint32_t> parse_month(std::string_view text) {
  if (const auto time = time_in_pattern(text, "%Y-%m")) return month_of(*time);
  return fail(Errc::einval, "{} is not a month; write the year and the month, such as 2027-01", quoted_input(text));
}

std::string month_text(std::uint32_t month) { return kUtcZone.text(begin_of_month(month), "%Y-%m"); }

Key known_spelling(const Key& key, const acct::Books& books, const std::string& cluster) {
  Key known{books.account_assoc(cluster, key.first) ? key.first : lower(key.first), lower(key.second)};
  for (const auto& [id, tres] : books.tres.rows())
    if (std::string name = acct::tres_name(*tres); same_word(name, key.second)) known.second = std::move(name);
  return known;
}

Result<void> set_grant_key(Grant& grant, std::string_view key, std::string_view value) {
  if (key == "name") {
    FLURM_TRY(grant.name, parse_grant_name(value));
  } else if (key == "amount") {
    FLURM_TRY(grant.amount, parse_amount(value));
  } else if (key == "every") {
    FLURM_TRY(grant.every, parse_every(value));
  } else if (key == "from") {
    FLURM_TRY(grant.from, parse_date(value));
  } else if (key == "until") {
    FLURM_TRY(grant.until, same_word(value, "never") ? TimeS() : parse_date(value));
  } else {
    return fail(Errc::einval, "unknown key {}; a grant has Name, Amount, TRES, Every, From and Until",
                quoted_input(key));
  }
  return {};
}

Result<void> set_budget_key(Terms& terms, std::string_view key, std::string_view value) {
  if (key == "whenempty") return set_when_empty(terms, value);
  if (key != "warnat")
    return fail(Errc::einval, "unknown key {}; a budget has TRES, WhenEmpty and WarnAt", quoted_input(key));
  FLURM_TRY(terms.warn_percent, parse_warning_level(value));
  return {};
}

void fill_beginnings(Terms& terms, const Terms* present, TimeS now) {
  for (Grant& grant : terms.grants) {
    if (grant.from) continue;
    const Grant* known = present ? present->grant(grant.name) : nullptr;
    grant.from = known && known->every == grant.every ? known->from : begin_of_calendar_period(grant.every, now);
  }
}

}  // namespace flurm::budget
