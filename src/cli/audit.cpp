// cli/audit.cpp — see audit.hpp.
#include "cli/audit.hpp"

namespace flurm::cli {

Result<void> print_audit(const AuditOptions& options) {
  return print_report(options.observe, "/api/audit", options.parameters, true);
}

}  // namespace flurm::cli
