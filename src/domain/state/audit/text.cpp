// state/audit/text.cpp — see text.hpp.
#include "state/audit/text.hpp"

#include <algorithm>
#include <chrono>
#include <limits>

#include "base/slurm_numbers.hpp"
#include "base/utf8.hpp"
#include "fmt/format.h"

namespace flurm::state::audit {
namespace {

template <class T>
std::string number_or_word(T number) {
  constexpr T kInfinite = std::numeric_limits<T>::max();
  return number == kInfinite ? "UNLIMITED" : number == kInfinite - 1 ? "" : std::to_string(number);
}

/// Of one valid UTF-8 sequence.
std::uint32_t code_point(std::string_view character) {
  std::uint32_t code = static_cast<unsigned char>(character[0]);
  if (character.size() > 1) code &= 0x7fU >> character.size();
  for (const char byte : character.substr(1)) code = code << 6 | (static_cast<unsigned char>(byte) & 0x3fU);
  return code;
}

bool is_control(std::uint32_t code) {
  return code < 0x20 || (code >= 0x7f && code < 0xa0) || (code >= 0x2028 && code <= 0x202e) ||
         (code >= 0x2066 && code <= 0x2069);
}

}  // namespace

std::string escaped(std::string_view text, std::size_t bytes_max) {
  const std::string valid = as_utf8(text, bytes_max + 1);
  std::string out;
  for (std::string_view rest = valid; !rest.empty();) {
    const auto first = static_cast<unsigned char>(rest[0]);
    const std::string_view character = rest.substr(0, first < 0x80 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4);
    if (out.size() + character.size() > bytes_max) return out + "...";
    rest.remove_prefix(character.size());
    const std::uint32_t code = code_point(character);
    if (code == '\\' || code == '\n')
      out += code == '\n' ? "\\n" : "\\\\";
    else if (is_control(code))
      out += fmt::format("\\u{:04x}", code);
    else
      out += character;
  }
  return out;
}

std::string value_text(std::uint16_t number) { return number_or_word(number); }
std::string value_text(std::uint32_t number) { return number_or_word(number); }
std::string value_text(std::uint64_t number) { return number_or_word(number); }

std::string value_text(TimeS time) {
  constexpr std::int64_t kDayS = 86'400, kYear10000 = 253'402'300'800;
  if (!time) return "";
  if (time.v < 0 || time.v >= kYear10000) return std::to_string(time.v);
  const std::chrono::year_month_day date{std::chrono::sys_days{std::chrono::days{time.v / kDayS}}};
  const std::int64_t s = time.v % kDayS;
  return fmt::format("{}-{:02}-{:02}T{:02}:{:02}:{:02}Z", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()), s / 3600, s / 60 % 60,
                     s % 60);
}

std::string minutes_text(std::uint32_t minutes) {
  constexpr std::uint32_t kDay = 24 * 60;
  if (minutes >= kNoVal32) return value_text(minutes);
  const std::string time = fmt::format("{:02}:{:02}:00", minutes % kDay / 60, minutes % 60);
  return minutes < kDay ? time : fmt::format("{}-{}", minutes / kDay, time);
}

std::string memory_text(std::uint64_t mib) {
  if (mib >= kNoVal64) return value_text(mib);
  return fmt::format("{}M{}", mib & ~kMemoryPerCpu, (mib & kMemoryPerCpu) != 0 ? " per CPU" : "");
}

std::string flags_text(std::uint64_t flags, std::span<const FlagName> names, char separator) {
  std::string out;
  for (const FlagName& each : names) {
    if ((flags & each.bit) == 0) continue;
    if (!out.empty()) out += separator;
    out += each.name;
  }
  return out;
}

}  // namespace flurm::state::audit
