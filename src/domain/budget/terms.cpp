// budget/terms.cpp — see terms.hpp.
#include "budget/terms.hpp"

#include <algorithm>
#include <array>

#include "acct/tres_name.hpp"
#include "base/time_zone.hpp"
#include "base/words.hpp"
#include "codec/archive.hpp"
#include "fmt/format.h"

namespace flurm::budget {
namespace {

constexpr std::int64_t kDayS = 24 * kHour;
constexpr TimeS kLatestDate{7'258'118'400};  // 2200-01-01

int months_in(Every every) {
  return every == Every::month ? 1 : every == Every::quarter ? 3 : every == Every::year ? 12 : 0;
}

/// `number` counts the periods of a recurring grant from 0.
TimeS begin_of_period(const Grant& grant, std::int64_t number) {
  if (months_in(grant.every) == 0) return grant.from + number * (grant.every == Every::week ? 7 * kDayS : kDayS);
  std::tm date = kUtcZone.split(grant.from);
  date.tm_mon += static_cast<int>(number) * months_in(grant.every);
  return kUtcZone.join(date);
}

std::int64_t period_number(const Grant& grant, TimeS time) {
  if (time <= grant.from) return 0;
  if (months_in(grant.every) == 0) return (time - grant.from) / (begin_of_period(grant, 1) - grant.from);
  const std::tm first = kUtcZone.split(grant.from), date = kUtcZone.split(time);
  const int number = ((date.tm_year - first.tm_year) * 12 + date.tm_mon - first.tm_mon) / months_in(grant.every);
  return begin_of_period(grant, number) > time ? number - 1 : number;
}

Result<void> check_grant(const Grant& grant) {
  constexpr int kDaysOfEveryMonth = 28;
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; };
  if (grant.name.empty() || grant.name.size() > kNameBytesMax || std::ranges::any_of(grant.name, is_control))
    return fail(Errc::einval, "a grant's name must have 1 to {} bytes, and no control characters", kNameBytesMax);
  if (grant.amount < 0 || grant.amount > kGrantMax)
    return fail(Errc::einval, "grant {}: the amount must be between 0 and {} hours", grant.name, hours_text(kGrantMax));
  if (grant.every > Every::year) return fail(Errc::einval, "grant {}: unknown period", grant.name);
  if (grant.from.v <= 0 || std::max(grant.from, grant.until) > kLatestDate)
    return fail(Errc::einval, "grant {}: dates must be between 1970 and {}", grant.name, date_text(kLatestDate));
  if (grant.until && grant.until <= grant.from)
    return fail(Errc::einval, "grant {} must end after it begins, which is {}", grant.name, date_text(grant.from));
  if (months_in(grant.every) != 0 && kUtcZone.split(grant.from).tm_mday > kDaysOfEveryMonth)
    return fail(Errc::einval, "grant {} recurs every {}, so it must begin on day 1 to {} of a month", grant.name,
                every_name(grant.every), kDaysOfEveryMonth);
  return {};
}

/// Whether jobs are allocated an amount of it, as opposed to one that is measured.
bool is_allocated(const acct::Tres& tres) {
  constexpr std::array<std::string_view, 7> kTypes{"billing", "cpu", "mem", "node", "gres", "license", "bb"};
  const bool is_gpu_use = tres.type == "gres" && (tres.name == "gpumem" || tres.name == "gpuutil");
  return std::ranges::count(kTypes, tres.type) != 0 && !is_gpu_use;
}

}  // namespace

std::optional<Period> period_from(const Grant& grant, TimeS time) {
  if (grant.until && time >= grant.until) return std::nullopt;
  if (grant.every == Every::once) return Period{grant.from, grant.until};
  const std::int64_t number = period_number(grant, time);
  const TimeS end = begin_of_period(grant, number + 1);
  return Period{begin_of_period(grant, number), grant.until ? std::min(end, grant.until) : end};
}

const Grant* Terms::grant(std::string_view name) const {
  const auto found = std::ranges::find(grants, name, &Grant::name);
  return found == grants.end() ? nullptr : &*found;
}

Result<void> check_form(const Terms& terms) {
  if (terms.account.empty() || terms.tres.empty()) return fail(Errc::einval, "a budget needs an account and a TRES");
  if (terms.grants.size() > kGrantsMax)
    return fail(Errc::einval, "account {} can have at most {} grants of {}; revoke those that have expired",
                terms.account, kGrantsMax, terms.tres);
  if (terms.when_empty > WhenEmpty::move || (terms.when_empty == WhenEmpty::move) == terms.qos.empty())
    return fail(Errc::einval, "an empty budget can hold jobs, reject them, or move them to a named QOS");
  if (terms.warn_percent >= 100) return fail(Errc::einval, "the warning level must be below 100 %");
  for (const Grant& grant : terms.grants) {
    FLURM_TRY_VOID(check_grant(grant));
    const Grant& first =
        *std::ranges::find_if(terms.grants, [&](const Grant& each) { return same_word(each.name, grant.name); });
    if (&first != &grant)
      return fail(Errc::einval, "account {} already has a grant of {} named {}", terms.account, terms.tres, first.name);
  }
  return {};
}

Result<void> check_names(const Terms& terms, const acct::Books& books, const std::string& cluster) {
  if (!books.account_assoc(cluster, terms.account))
    return fail(Errc::invalid_account, "cluster {} has no account {}", cluster, terms.account);
  std::vector<std::string> names;
  for (const auto& [id, tres] : books.tres.rows())
    if (is_allocated(*tres)) names.push_back(acct::tres_name(*tres));
  if (std::ranges::count(names, terms.tres) == 0)
    return fail(Errc::einval, "{} is not a TRES that jobs are allocated; AccountingStorageTRES has {}", terms.tres,
                fmt::join(names, ", "));
  return check_qos(terms, books);
}

Result<void> check_qos(const Terms& terms, const acct::Books& books) {
  if (terms.qos.empty()) return {};
  if (const acct::Qos* qos = books.find_qos(terms.qos); qos && !qos->deleted) return {};
  return fail(Errc::invalid_qos, "there is no QOS {}, to which the {} budget of account {} is to move jobs", terms.qos,
              terms.tres, terms.account);
}

std::string hours_text(Amount amount) {
  constexpr Amount kHundredthS = kHour / 100;
  if (amount < 0) return "-" + hours_text(-amount);
  const Amount hundredths = std::max<Amount>((amount + kHundredthS / 2) / kHundredthS, amount != 0 ? 1 : 0);
  std::string text = fmt::format("{}", fmt::group_digits(hundredths / 100));
  if (hundredths % 100 != 0) text += fmt::format(".{:02}", hundredths % 100);
  if (hundredths % 100 != 0 && text.back() == '0') text.pop_back();
  return text;
}

std::string amount_text(Amount amount, std::string_view tres) {
  return fmt::format("{} {} hour{}", hours_text(amount), tres, amount == kHour ? "" : "s");
}

std::string date_text(TimeS time) { return kUtcZone.text(time, time.v % kDayS == 0 ? "%F" : "%FT%TZ"); }

std::string_view every_name(Every every) {
  constexpr std::array<std::string_view, 6> kNames{"once", "day", "week", "month", "quarter", "year"};
  return kNames.at(static_cast<std::size_t>(every));
}

std::string grant_text(const Grant& grant, std::string_view tres) {
  return fmt::format("{}{} from {}{}", amount_text(grant.amount, tres),
                     grant.every == Every::once ? "" : fmt::format(" every {}", every_name(grant.every)),
                     date_text(grant.from), grant.until ? " until " + date_text(grant.until) : "");
}

std::string when_empty_text(const Terms& terms) {
  if (terms.when_empty == WhenEmpty::move) return "qos:" + terms.qos;
  return terms.when_empty == WhenEmpty::hold ? "hold" : "reject";
}

std::string when_empty_sentence(const Terms& terms) {
  const std::string otherwise = terms.when_empty == WhenEmpty::hold ? "stay pending" : "are rejected";
  return fmt::format("Jobs that the budget does not cover {}.",
                     terms.when_empty == WhenEmpty::move ? "move to QOS " + terms.qos : otherwise);
}

void fields(codec::Archive& ar, Grant& grant) {
  ar("name", grant.name);
  ar("amount", grant.amount);
  ar("from", grant.from);
  ar("until", grant.until);
  ar("every", grant.every);
}

void fields(codec::Archive& ar, Terms& terms) {
  ar("account", terms.account);
  ar("tres", terms.tres);
  ar("grants", terms.grants);
  ar("when_empty", terms.when_empty);
  ar("qos", terms.qos);
  ar("warn_percent", terms.warn_percent);
}

}  // namespace flurm::budget
