// base/utf8.cpp — see utf8.hpp.
#include "base/utf8.hpp"

#include <algorithm>
#include <cstdint>

namespace flurm {
namespace {

std::uint8_t byte_at(std::string_view text, std::size_t at) {
  return at < text.size() ? static_cast<std::uint8_t>(text[at]) : std::uint8_t{0};
}

bool continues(std::uint8_t byte) { return (byte & 0xc0) == 0x80; }

/// Bytes of the character that begins here; 0: it is none. Overlong forms, surrogates and numbers beyond Unicode's are
/// refused by databases, too.
std::size_t character_at(std::string_view text, std::size_t at) {
  const std::uint8_t first = byte_at(text, at), second = byte_at(text, at + 1);
  if (first < 0x80) return 1;
  if (first < 0xc2 || first > 0xf4 || !continues(second)) return 0;
  if (first < 0xe0) return 2;
  if ((first == 0xe0 && second < 0xa0) || (first == 0xed && second >= 0xa0)) return 0;
  if ((first == 0xf0 && second < 0x90) || (first == 0xf4 && second >= 0x90)) return 0;
  if (!continues(byte_at(text, at + 2))) return 0;
  if (first < 0xf0) return 3;
  return continues(byte_at(text, at + 3)) ? 4 : 0;
}

}  // namespace

std::string as_utf8(std::string_view text) { return as_utf8(text, text.size()); }

std::string as_utf8(std::string_view text, std::size_t chars_max) {
  const auto plain = [](char c) { return static_cast<signed char>(c) > 0; };  // ASCII, but NUL
  if (text.size() <= chars_max && std::ranges::all_of(text, plain)) return std::string(text);
  std::string out;
  out.reserve(text.size());
  for (std::size_t at = 0, chars = 0; at < text.size() && chars < chars_max;) {
    if (text[at] == '\0') {
      ++at;
      continue;
    }
    const std::size_t length = character_at(text, at);
    if (length == 0) {
      const std::uint8_t latin = byte_at(text, at);
      out += static_cast<char>(0xc0 | latin >> 6);
      out += static_cast<char>(0x80 | (latin & 0x3f));
    }
    out += text.substr(at, length);
    at += std::max<std::size_t>(length, 1);
    ++chars;
  }
  return out;
}

}  // namespace flurm
