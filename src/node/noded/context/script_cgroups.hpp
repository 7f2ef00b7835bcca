// noded/context/script_cgroups.hpp — PrologFlags=RunInJob: prologs and epilogs run in cgroups below the job's.
#pragma once
#include <functional>
#include "noded/context/node_context.hpp"

namespace flurm::noded {

/// For ScriptCall::confine; empty without the flag, cgroups or a credential. kind: "prolog" or "epilog".
std::function<Result<void>(pid_t)> script_confinement(NodeContext& node, const PrologJob& job, std::string_view kind);

/// Kills what the job's scripts left running, and removes their cgroups.
io::Task<void> remove_script_cgroups(NodeContext& node, PrologJob job);

}  // namespace flurm::noded
