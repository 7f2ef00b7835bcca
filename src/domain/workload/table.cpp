// workload/table.cpp — see table.hpp.
#include "workload/table.hpp"

#include <algorithm>
#include <array>
#include <cctype>

namespace flurm::workload {
namespace {

constexpr std::size_t kTitleLinesMax = 20, kFieldsMax = 1000, kContinuationLinesMax = 100;

bool is_free_text(std::string_view column, std::string_view delimiter) {
  constexpr std::array kNames = {"jobname", "constraints", "submitline", "workdir", "extra", "licenses", "descr"};
  return column.ends_with("comment") || (column == "nodelist" && delimiter == ",") ||
         std::ranges::find(kNames, column) != kNames.end();
}

/// What follows the first name, since sacct --delimiter takes any string.
std::string_view first_separator(std::string_view line) {
  const auto is_name = [](unsigned char c) { return std::isalnum(c) != 0 || c == '"'; };
  const auto* begin = std::ranges::find_if_not(line, is_name);
  return trimmed({begin, std::find_if(begin, line.end(), is_name)});
}

/// Removes a field in CSV quotes. Other quotes are part of their field.
std::optional<std::string> take_quoted(std::string_view& line, std::string_view delimiter) {
  const std::size_t open = line.find_first_not_of(' ');
  if (open == line.npos || line[open] != '"') return std::nullopt;
  std::string field;
  for (std::size_t at = open + 1; at < line.size(); field += line[at++]) {
    if (line[at] != '"') continue;
    const std::string_view rest = line.substr(++at);
    if (rest.starts_with('"')) continue;
    if (!trimmed(rest.substr(0, rest.find(delimiter))).empty()) break;
    line = rest;
    return field;
  }
  return std::nullopt;
}

}  // namespace

std::optional<Table> Table::open(std::string_view text, std::span<const std::string_view> known) {
  LineReader lines(text);
  for (auto line = lines.next(); line && lines.number() <= kTitleLinesMax; line = lines.next()) {
    if (line->contains("sacct")) continue;  // a pasted command line also lists the columns
    for (const std::string_view delimiter :
         std::array<std::string_view, 5>{first_separator(*line), "|", "\t", ";", ","}) {
      if (delimiter.empty()) continue;
      Table table(lines, delimiter);
      table.header_ = table.split(*line);
      std::ranges::transform(table.header_, std::back_inserter(table.columns_), folded);
      const auto is_column = [&](std::string_view name) { return std::ranges::count(table.columns_, name) != 0; };
      if (std::ranges::count_if(known, is_column) >= 2) return table;
    }
  }
  return std::nullopt;
}

Row Table::split(std::string_view line) const {
  Row row;
  row.reserve(columns_.size());
  while (row.size() < kFieldsMax) {
    const auto quoted = take_quoted(line, delimiter_);
    const std::size_t end = line.find(delimiter_);
    row.emplace_back(trimmed(quoted ? *quoted : line.substr(0, end)));
    if (end == line.npos) break;
    line.remove_prefix(end + delimiter_.size());
  }
  return row;
}

std::optional<Row> Table::next() {
  const auto is_text = [&](std::string_view column) { return is_free_text(column, delimiter_); };
  while (const auto line = lines_.next()) {
    Row row = split(*line);
    if (row == header_ || std::ranges::all_of(row, &std::string::empty)) continue;
    if (delimiter_ == ",") join_tres_lists(row);
    if (row.size() < columns_.size() && is_text(columns_[row.size() - 1])) join_continuation(row);
    while (row.size() > columns_.size() && row.back().empty() &&
           std::ranges::none_of(columns_.begin(), columns_.end() - 1, is_text))
      row.pop_back();
    return row;
  }
  return std::nullopt;
}

/// Free text may contain line breaks. Only its first line is kept.
void Table::join_continuation(Row& row) {
  LineReader ahead = lines_;
  Row joined = row;
  while (joined.size() < columns_.size()) {
    const auto line = ahead.next();
    if (!line || ahead.number() > lines_.number() + kContinuationLinesMax) return;
    const Row more = split(*line);
    if (more.size() >= columns_.size()) return;
    joined.insert(joined.end(), more.begin() + 1, more.end());
  }
  row = std::move(joined);
  lines_ = ahead;
}

/// sacct sorts each list by name, which shows where the next list begins.
void Table::join_tres_lists(Row& row) const {
  const auto name = [&](std::size_t at) { return row[at].contains('=') ? row[at].substr(0, row[at].find('=')) : ""; };
  for (std::size_t column = 0; column < columns_.size() && row.size() > columns_.size(); ++column) {
    if (!columns_[column].contains("tres") || name(column).empty()) continue;
    std::size_t extra = 0;
    while (row.size() - extra > columns_.size() && name(column + extra + 1) > name(column + extra)) ++extra;
    join_fields(row, column, extra);
  }
}

void Table::join_fields(Row& row, std::size_t first, std::size_t extra) const {
  const auto begin = row.begin() + static_cast<std::ptrdiff_t>(first) + 1,
             end = begin + static_cast<std::ptrdiff_t>(extra);
  for (auto field = begin; field != end; ++field) row[first].append(delimiter_).append(*field);
  row.erase(begin, end);
}

/// The surplus may lie in two columns, because SubmitLine repeats the job's name and constraints.
std::vector<Row> Table::alignments(Row row) const {
  constexpr std::size_t kTextColumnsMax = 12, kSplitsMax = 4;
  std::vector<Row> rows;
  if (row.size() <= columns_.size()) {
    if (row.size() == columns_.size()) rows.push_back(std::move(row));
    return rows;
  }
  const std::size_t surplus = row.size() - columns_.size();
  std::vector<std::size_t> earlier;
  for (std::size_t column = 0; column < columns_.size() && earlier.size() < kTextColumnsMax; ++column) {
    if (!is_free_text(columns_[column], delimiter_)) continue;
    join_fields(rows.emplace_back(row), column, surplus);
    for (const std::size_t other : earlier)
      for (std::size_t part = 1; part < surplus && part <= kSplitsMax; ++part) {
        join_fields(rows.emplace_back(row), other, part);
        join_fields(rows.back(), column, surplus - part);
      }
    earlier.push_back(column);
  }
  return rows;
}

Result<void> Table::for_each_record(const std::function<Result<void>(Record)>& visit) {
  while (const auto row = next()) {
    const std::vector<Row> aligned = alignments(*row);
    if (aligned.size() != 1)
      return fail(Errc::einval, "line {}: {} fields, but the header has {}", line_number(), row->size(),
                  columns_.size());
    Record record;
    for (std::size_t i = 0; i < columns_.size(); ++i)
      if (!aligned[0][i].empty()) record[columns_[i]] = aligned[0][i];
    if (const auto done = visit(std::move(record)); !done)
      return fail(done.error().code, "line {}: {}", line_number(), done.error().text);
  }
  return {};
}

}  // namespace flurm::workload
