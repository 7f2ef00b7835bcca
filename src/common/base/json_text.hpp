// base/json_text.hpp — strings in JSON that is written without a tree.
#pragma once
#include <string>
#include <string_view>

#include "base/utf8.hpp"
#include "fmt/format.h"

namespace flurm {

/// Appends `text` quoted and escaped. Bytes above 0x7f are copied.
inline void append_json_string(std::string& out, std::string_view text) {
  out += '"';
  for (const char c : text) {
    if (c == '"' || c == '\\')
      out += {'\\', c};
    else if (c == '\n')
      out += "\\n";
    else if (static_cast<unsigned char>(c) < 0x20)
      out += fmt::format("\\u{:04x}", static_cast<unsigned>(c));
    else
      out += c;
  }
  out += '"';
}

/// A valid JSON string, whatever the encoding of `text`.
inline std::string json_text(std::string_view text) {
  std::string out;
  append_json_string(out, as_utf8(text));
  return out;
}

}  // namespace flurm
