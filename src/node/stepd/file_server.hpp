// stepd/file_server.hpp — the user's side of a job helper: reads and writes files for the node daemon.
#pragma once
#include "exec/identity.hpp"

namespace flurm::stepd {

/// Responds to each exec::FileRequest on the socket that is standard input, until it is closed. Returns the exit
/// status.
int serve_files(exec::AsUser user);

}  // namespace flurm::stepd
