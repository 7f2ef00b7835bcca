// cli/audit.cpp — see audit.hpp.
#include "cli/audit.hpp"

#include <cctype>

#include "cli/history.hpp"

namespace flurm::cli {
namespace {

std::string percent_encoded(std::string_view text) {
  std::string out;
  for (const unsigned char each : text)
    out += std::isalnum(each) != 0 ? std::string(1, static_cast<char>(each)) : fmt::format("%{:02X}", each);
  return out;
}

}  // namespace

Result<void> print_audit(const AuditOptions& options) {
  std::string query;
  for (auto [name, value] : options.parameters) {
    if (name == "since" || name == "until") {
      FLURM_TRY(const TimeS time, parse_time(value));
      value = std::to_string(time.v);
    }
    query += fmt::format("{}={}&", name, percent_encoded(value));
  }
  return print_report(options.observe, "/api/audit", false, query);
}

}  // namespace flurm::cli
