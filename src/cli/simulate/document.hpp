// cli/simulate/document.hpp — sections with a table, rendered as text or HTML. All strings are plain text.
#pragma once
#include <string>
#include <vector>

#include "base/result.hpp"

namespace flurm::cli {

struct Section {
  std::string title;
  std::vector<std::vector<std::string>> rows;  ///< of equal length; the first is the header
  std::size_t text_columns = 1;                ///< the columns after these are aligned to the right
  std::vector<std::string> remarks;
};

/// Both omit a section that has neither data nor remarks.
std::string as_text(const std::vector<Section>& sections);
std::string as_html(const Section& section);

std::string html_escaped(std::string_view text);

/// Writes to standard output. Errors: io.
Result<void> print_output(std::string_view text);

}  // namespace flurm::cli
