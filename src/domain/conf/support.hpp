// conf/support.hpp — diagnostics for the settings of a file that are not implemented or unknown.
//
// The parsers of Slurm's files skip the keys that they do not read, and rely on these functions to report them.
#pragma once
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "conf/lines.hpp"
#include "conf/support_table.hpp"

namespace flurm::conf {

struct UsedSetting {
  Setting setting;
  const Line* line = nullptr;  ///< the first that has it
};

/// Each once, in the order of the lines, and at most kDiagnosticsMax. `kind` is the usual name of the file.
std::vector<UsedSetting> settings_in(std::string_view kind, std::span<const Line> lines);

/// Call it after parsing: it leaves out the unknown names that `out` has a diagnostic for.
void check_support(std::string_view kind, std::span<const Line> lines, std::vector<Diagnostic>& out);
/// The same for a file, if `read` can read it. Errors of syntax are left to its parser.
void check_file_support(std::string_view kind, const std::string& path, const IncludeText& read,
                        std::vector<Diagnostic>& out);

/// Whether controllers or nodes look for a file of this name beside slurm.conf.
bool is_companion(std::string_view kind);

}  // namespace flurm::conf
