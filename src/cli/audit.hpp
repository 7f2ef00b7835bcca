// cli/audit.hpp — `flurm audit`.
#pragma once
#include <map>
#include <string>

#include "base/result.hpp"
#include "cli/observe.hpp"

namespace flurm::cli {

struct AuditOptions {
  ObserveOptions observe;
  std::map<std::string, std::string> parameters;  ///< of /api/audit, but with times as the user typed them
};

Result<void> print_audit(const AuditOptions& options);

}  // namespace flurm::cli
