// http_api/audit.hpp — GET /api/audit: the audit records that match a query and that the viewer may see.
#pragma once
#include "auth/users.hpp"
#include "http_api/asked.hpp"

namespace flurm::api {

/// Any thread; does not block. Errors: einval; not_supported (the state format has no audit trail yet).
Result<Report> audit_records(const auth::Users& users, const Asked& asked);

}  // namespace flurm::api
