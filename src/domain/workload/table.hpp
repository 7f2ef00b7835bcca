// workload/table.hpp — delimited text with a header line, as `sacct -P` prints it or a spreadsheet saves it.
#pragma once
#include <functional>
#include <span>
#include <vector>

#include "workload/text.hpp"

namespace flurm::workload {

using Row = std::vector<std::string>;

/// Values by folded key.
using Record = std::map<std::string, std::string>;

/// Refers to the text, which must outlive it.
class Table {
 public:
  /// The header is the first line that has two of the folded names in `known`. It determines the delimiter.
  static std::optional<Table> open(std::string_view text, std::span<const std::string_view> known);

  /// Folded.
  const Row& columns() const { return columns_; }
  /// Skips empty lines and repeated headers. The row may have more or fewer fields than there are columns.
  std::optional<Row> next();
  std::size_t line_number() const { return lines_.number(); }
  /// The ways to give a row one field per column. Slurm does not quote a delimiter in free text, such as a job name.
  std::vector<Row> alignments(Row row) const;
  /// Visits the non-empty fields of each remaining row. Errors: einval, or that of `visit`, with the line number.
  Result<void> for_each_record(const std::function<Result<void>(Record)>& visit);

 private:
  Table(LineReader lines, std::string_view delimiter) : lines_(lines), delimiter_(delimiter) {}

  Row split(std::string_view line) const;
  void join_continuation(Row& row);
  void join_tres_lists(Row& row) const;
  void join_fields(Row& row, std::size_t first, std::size_t extra) const;

  LineReader lines_;
  std::string_view delimiter_;
  Row header_, columns_;
};

}  // namespace flurm::workload
