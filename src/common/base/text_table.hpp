// base/text_table.hpp — rows of plain text, aligned for a terminal.
#pragma once
#include <algorithm>
#include <string>
#include <vector>

#include "base/utf8.hpp"
#include "fmt/core.h"

namespace flurm {

using TextRows = std::vector<std::vector<std::string>>;

/// There must be a row, and all must be of equal length. The columns after `text_columns` are aligned to the right.
inline std::string text_table(const TextRows& rows, std::size_t text_columns) {
  constexpr std::size_t kPaddedWidthMax = 72;
  std::vector<std::size_t> widths(rows.front().size(), 1);
  for (const auto& row : rows)
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::clamp(row[i].size(), widths[i], kPaddedWidthMax);
  std::string out;
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i)
      out += fmt::format(fmt::runtime(i < text_columns ? "  {:<{}}" : "  {:>{}}"), printable(row[i]), widths[i]);
    out.erase(out.find_last_not_of(' ') + 1) += '\n';
  }
  return out;
}

}  // namespace flurm
