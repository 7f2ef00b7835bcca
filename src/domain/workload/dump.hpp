// workload/dump.hpp — the lines of a file of `sacctmgr dump`.
#pragma once
#include <functional>

#include "workload/table.hpp"

namespace flurm::workload {

/// KIND - 'NAME':KEY=VALUE:…
struct DumpLine {
  std::size_t number = 0;
  std::string kind;  ///< folded; empty if the line does not have this form
  std::string name;
  Record record;  ///< also the keys whose values are empty
};

/// Whether a colon between `field`, which has no quotes, and `rest` is part of the field's value.
using ContinuesAfterColon = bool (*)(std::string_view field, std::string_view rest);
/// Errors: einval.
Result<DumpLine> parse_dump_line(std::string_view text, std::size_t number, ContinuesAfterColon continues);

/// Skips comments and empty lines. Errors: einval, or that of `visit`, after "line N: ".
Result<void> for_each_dump_line(std::string_view text, const std::function<Result<void>(DumpLine)>& visit);

/// Removes the key; empty if the record lacks it.
std::string take_value(Record& record, const std::string& key);

}  // namespace flurm::workload
