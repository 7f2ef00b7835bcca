// cli/simulate/document.cpp — see document.hpp.
#include "cli/simulate/document.hpp"

#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/text_table.hpp"
#include "base/utf8.hpp"
#include "exec/fd.hpp"

namespace flurm::cli {
namespace {

std::string html_table(const Section& section) {
  std::string out = "<div class=scroll><table>\n";
  for (const auto& row : section.rows) {
    out += "<tr>";
    for (std::size_t i = 0; i < row.size(); ++i)
      out += fmt::format("<{0}{1}>{2}</{0}>", &row == &section.rows.front() ? "th" : "td",
                         i < section.text_columns ? "" : " class=number", html_escaped(row[i]));
    out += "</tr>\n";
  }
  return out + "</table></div>\n";
}

bool has_data(const Section& section) { return section.rows.size() > 1; }

}  // namespace

std::string as_text(const std::vector<Section>& sections) {
  std::string out;
  for (const Section& section : sections) {
    if (!has_data(section) && section.remarks.empty()) continue;
    out += fmt::format("{}{}\n{}", out.empty() ? "" : "\n", printable(section.title),
                       has_data(section) ? text_table(section.rows, section.text_columns) : "");
    for (const std::string& remark : section.remarks) out += fmt::format("  {}\n", printable(remark));
  }
  return out;
}

std::string as_html(const Section& section) {
  if (!has_data(section) && section.remarks.empty()) return "";
  std::string out = fmt::format("<section><h2>{}</h2>\n{}", html_escaped(section.title),
                                has_data(section) ? html_table(section) : "");
  for (const std::string& remark : section.remarks) out += fmt::format("<p>{}</p>\n", html_escaped(remark));
  return out + "</section>\n";
}

std::string html_escaped(std::string_view text) {
  std::string out;
  for (const char c : printable(text))
    out += std::string_view("&<>\"'").contains(c) ? fmt::format("&#{:d};", c) : std::string(1, c);
  return out;
}

Result<void> print_output(std::string_view text) {
  if (!exec::write_all(STDOUT_FILENO, text)) return fail(Errc::io, "cannot write the output: {}", std::strerror(errno));
  return {};
}

}  // namespace flurm::cli
