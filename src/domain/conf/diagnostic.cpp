// conf/diagnostic.cpp — collecting and printing diagnostics.
#include "conf/diagnostic.hpp"

#include <algorithm>

#include "fmt/core.h"

namespace flurm::conf {

std::string to_string(const Diagnostic& d) {
  std::string place = d.line > 0 ? fmt::format("{}:{}", d.file, d.line) : d.file;
  std::string_view kind = d.severity == Severity::error ? "error" : "warning";
  const std::string way_out =
      d.waiver.empty() ? "" : fmt::format(" (to run without it, add WaivedSettings={} to flurm.conf)", d.waiver);
  return fmt::format("{}: {}: {}{}{}{}", place, kind, d.key, d.key.empty() ? "" : ": ", d.message, way_out);
}

bool has_errors(const std::vector<Diagnostic>& diagnostics) { return !first_error(diagnostics, 0).empty(); }

std::string first_error(const std::vector<Diagnostic>& diagnostics, std::size_t from) {
  for (std::size_t i = from; i < diagnostics.size(); ++i)
    if (diagnostics[i].severity == Severity::error && !diagnostics[i].critical) return to_string(diagnostics[i]);
  return {};
}

Result<void> check_enforceable(const std::vector<Diagnostic>& diagnostics) {
  const auto error = std::ranges::find(diagnostics, Severity::error, &Diagnostic::severity);
  if (error == diagnostics.end()) return {};
  return fail(Errc::einval, "{}", to_string(*error));
}

void Report::critical(std::string_view key, std::string message, std::string_view waiver) const {
  error(key, std::move(message));
  if (out.size() > kDiagnosticsMax) return;  // "too many problems" cannot be waived
  out.back().critical = true;
  out.back().waiver = waiver;
}

void Report::add(Severity severity, std::string_view key, std::string message) const {
  // A warning for each of thousands of nodes must not add up to an error.
  if (severity == Severity::warning && out.size() >= kDiagnosticsMax / 2) {
    if (out.size() == kDiagnosticsMax / 2)
      out.push_back({severity, std::string(file), line, "", "too many warnings; the rest are not shown"});
    return;
  }
  if (out.size() > kDiagnosticsMax) return;
  if (out.size() == kDiagnosticsMax) {
    out.push_back({Severity::error, std::string(file), line, "", "too many problems; the rest are not shown"});
    return;
  }
  out.push_back({severity, std::string(file), line, std::string(key), std::move(message)});
}

}  // namespace flurm::conf
