// base/csv.hpp — text in a field of a CSV file.
#pragma once
#include <string>
#include <string_view>

namespace flurm {

/// A leading apostrophe keeps a spreadsheet from evaluating the field as a formula.
inline std::string csv_field(std::string_view text) {
  std::string out = text.find_first_of("=+-@\t\r") == 0 ? "'" : "";
  for (const char c : text) out.append(c == '"' ? 2 : 1, c);
  return out.find_first_of(",;\"\r\n") == out.npos ? out : '"' + out + '"';
}

}  // namespace flurm
