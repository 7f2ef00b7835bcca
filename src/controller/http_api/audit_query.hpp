// http_api/audit_query.hpp — selects audit records, by the parameters of a request and by PrivateData.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "auth/users.hpp"
#include "http_api/asked.hpp"

namespace flurm::api {

struct AuditQuery {
  std::string user, action;
  std::optional<std::uint32_t> uid;  ///< what `user` stands for now
  std::optional<state::audit::Kind> kind;
  std::string name;  ///< empty: any object of that kind
  TimeS since, until;
  std::uint64_t after = 0, before = 0, limit = 0;

  /// Errors: einval.
  static Result<AuditQuery> parse(const auth::Users& users, const Asked& asked);

  /// Apart from its objects.
  bool matches(const state::audit::Record& record) const;
  /// The items that match and are visible. Nothing: the record is not shown at all.
  std::optional<std::vector<const state::audit::Item*>> shown_items(const state::audit::Record& record,
                                                                    const Viewer& viewer) const;
};

}  // namespace flurm::api
