// handlers/audit/request_audit.hpp — how a handler gets a request into the audit trail.
//
// A change of the state is recorded with its command: propose attributed(audit, command). For any other change, call
// note_action(); it is recorded before the response is sent. All functions accept a null Audit.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "io/task.hpp"
#include "state/command.hpp"

namespace flurm::ctld {

struct Controller;

struct RequestAudit {
  state::audit::Request request;  ///< has an action once one was noted
  bool is_settled = false;        ///< a command carries it, or there is nothing to record
};
using Audit = std::shared_ptr<RequestAudit>;

Audit begin_audit(state::audit::Origin origin);

state::Command attributed(const Audit& audit, state::Command command);
/// For a caller that attaches the origin to a command itself.
state::audit::Origin take_origin(const Audit& audit);
void note_action(const Audit& audit, std::string action, state::audit::Item item);
/// The same for a change of this controller's process.
void note_controller_action(const Controller& c, const Audit& audit, std::string action,
                            std::vector<state::audit::Change> changes);
/// The request succeeds without changing anything.
void skip_audit(const Audit& audit);

/// Sets the user's name if it is missing. Waits only briefly for the name service. `origin` must outlive the task.
io::Task<> look_up_name(Controller& c, state::audit::Origin& origin);
/// Commits a record of an action outside the state. Waits only briefly, because such actions must work without a
/// quorum. If the record cannot be committed, it is logged.
io::Task<> record_action(Controller& c, state::audit::Request request);

}  // namespace flurm::ctld
