// replica/json_text.hpp — a text in a JSON answer that is written by hand.
#pragma once
#include <string>
#include <string_view>

#include "base/utf8.hpp"
#include "fmt/format.h"

namespace flurm::ctld {

/// As UTF-8 in quotes, with everything escaped that JSON wants escaped.
inline std::string json_text(std::string_view text) {
  std::string out = "\"";
  for (const char c : as_utf8(text)) {
    if (c == '"' || c == '\\')
      out += {'\\', c};
    else if (static_cast<unsigned char>(c) < 0x20)
      out += fmt::format("\\u{:04x}", static_cast<unsigned>(c));
    else
      out += c;
  }
  return out + "\"";
}

}  // namespace flurm::ctld
