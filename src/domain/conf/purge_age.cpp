// conf/purge_age.cpp — see purge_age.hpp.
#include "conf/purge_age.hpp"

#include <charconv>

#include "conf/lines.hpp"

namespace flurm::conf {

Result<std::uint32_t> parse_purge_age(std::string_view text) {
  std::uint32_t count = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  const std::string_view unit(end, text.data() + text.size());
  const auto means = [&](std::string_view word) { return same_word(unit, word.substr(0, unit.size())); };
  if (error == std::errc() && count <= purge_age::kUnits) {
    if (means("months")) return count | purge_age::kMonths;
    if (means("hours")) return count | purge_age::kHours;
    if (means("days")) return count | purge_age::kDays;
  }
  return fail(Errc::einval, "invalid purge age '{}': expected a number of hours, days or months", text);
}

}  // namespace flurm::conf
