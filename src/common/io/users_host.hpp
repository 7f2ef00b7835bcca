// io/users_host.hpp — host names that users give. A user can name hosts whose name server never answers, so these are
// not looked up where connect_tcp() looks up nodes.
#pragma once
#include <cstdint>
#include <string>

#include "io/stream.hpp"

namespace flurm::io {

/// The host's numeric address. Each user's names take one slow worker, one after the other; one whose turn comes after
/// the deadline is not looked up. Loop thread only. Errors: communications_connection, timed_out.
Task<Result<std::string>> look_up_users_host(Loop& loop, std::string host, std::uint32_t uid, Deadline deadline);

}  // namespace flurm::io
