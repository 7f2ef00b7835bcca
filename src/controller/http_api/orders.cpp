// http_api/orders.cpp — see orders.hpp.
#include "http_api/orders.hpp"

#include "handlers/audit/request_audit.hpp"

namespace flurm::api {

io::Task<Result<void>> commit_order(ctld::Controller& controller, const Asked& asked, state::Command command) {
  const ctld::Audit audit = ctld::begin_audit(audit_origin(asked.viewer, asked.request));
  co_await ctld::look_up_name(controller, audit->request.origin);
  const Result<state::Reply> reply = co_await controller.replica.propose(ctld::attributed(audit, std::move(command)));
  if (!reply) co_return fail(reply.error());
  if (reply->code != Errc::success) co_return fail(Error{reply->code, reply->text});
  controller.leader.schedule_soon();
  co_return Result<void>();
}

}  // namespace flurm::api
