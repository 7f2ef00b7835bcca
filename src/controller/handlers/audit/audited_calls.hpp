// handlers/audit/audited_calls.hpp — which RPCs are audited: all that change something, unless they are exempt here.
#pragma once
#include <cstdint>

#include "handlers/context/controller.hpp"

namespace flurm::ctld {

enum class AuditRule : std::uint8_t {
  never,
  if_noted,  ///< usually a query; its handler calls note_action() when it is more
  always,    ///< if its handler succeeds and records nothing, the record has only the RPC's name
};

/// `changes`: as in the request table.
AuditRule audit_rule(wire::MsgType type, bool changes);

/// Runs the handler, which is `read` or else `write`, with Call::audit set.
io::Task<Answer> handle_audited(Controller& c, Call call, AuditRule rule, Answer (*read)(Controller&, const Call&),
                                io::Task<Answer> (*write)(Controller&, Call));

}  // namespace flurm::ctld
