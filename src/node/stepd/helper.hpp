// stepd/helper.hpp — a program beside ours that serves the step as the step's user, with whom the supervisor keeps a
// socket. When the supervisor dies, the socket's end tells the program to end.
#pragma once
#include <sys/types.h>

#include <optional>
#include <string>

#include "exec/fd.hpp"
#include "exec/step_messages.hpp"
#include "exec/user_process.hpp"
#include "stepd/oom_shield.hpp"

namespace flurm::stepd {

struct Helper {
  exec::Fd socket;  ///< the program's standard input is the other end
  exec::ProcessHandle process;
};

/// The path of a program in our directory.
std::string helper_program(const char* name);

/// name: of the program. It does not inherit `shield`: its user decides how much memory it takes.
/// Errors: as start_as_user().
Result<Helper> start_helper(const char* name, exec::UserProcess process, const OomShield& shield);

/// Writes `setup` to it, and waits for a frame that begins its work. Errors: node_fork_failed.
Result<exec::StepFrameReader::Frame> first_answer(const Helper& helper, exec::StepFrameReader& reader,
                                                  const std::string& setup, const char* name);

}  // namespace flurm::stepd
