// base/sluid.cpp — see sluid.hpp.
#include "base/sluid.hpp"

#include <algorithm>

namespace flurm {
namespace {

constexpr std::string_view kDigits = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";  // Crockford's: none looks like another
constexpr int kLength = 13, kDigitBits = 5;
constexpr int kClusterShift = 52, kTimeShift = 10;
constexpr std::uint64_t kTimeMask = (1ull << (kClusterShift - kTimeShift)) - 1;

/// 2 to 4094: slurmdbd has 0 and 1 for itself, and 4095 is for later.
std::uint64_t number_of(std::string_view cluster) {
  std::uint32_t hash = 0x811c9dc5;  // FNV-1a
  for (unsigned char c : cluster) hash = (hash ^ c) * 0x01000193;
  return 2 + hash % 4093;
}

/// -1: none.
int digit_value(char c) {
  if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  if (c == 'O') c = '0';
  if (c == 'I' || c == 'L') c = '1';
  const auto at = kDigits.find(c);
  return at == kDigits.npos ? -1 : static_cast<int>(at);
}

}  // namespace

std::string sluid_text(std::uint64_t sluid) {
  std::string text(1 + kLength, 's');
  for (int i = 0; i < kLength; ++i)
    text[static_cast<std::size_t>(kLength - i)] = kDigits[sluid >> (kDigitBits * i) & 31];
  return text;
}

std::uint64_t parse_sluid(std::string_view text) {
  if (text.size() != 1 + kLength || (text.front() != 's' && text.front() != 'S')) return 0;
  std::uint64_t sluid = 0;
  for (const char c : text.substr(1)) {
    const int value = digit_value(c);
    if (value < 0) return 0;
    sluid = sluid << kDigitBits | static_cast<std::uint64_t>(value);
  }
  return sluid;
}

std::uint64_t next_sluid(std::uint64_t last, std::string_view cluster, TimeS now) {
  const std::uint64_t first =
      number_of(cluster) << kClusterShift | (static_cast<std::uint64_t>(now.v) * 1000 & kTimeMask) << kTimeShift;
  // What is of one second goes on counting, into the milliseconds.
  return last >> kClusterShift == first >> kClusterShift ? std::max(first, last + 1) : first;
}

}  // namespace flurm
