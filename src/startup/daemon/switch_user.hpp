// daemon/switch_user.hpp — root gives up its privileges before it works on another user's files.
#pragma once
#include <functional>
#include "auth/users.hpp"
#include "base/result.hpp"

namespace flurm::daemon {

/// Permanently takes the user's IDs and groups. Does nothing unless this process is root and the user is not.
/// Errors: eperm.
Result<void> switch_user(const auth::User& user);

/// Runs `work` in a child process after switch_user(), and returns its result. Call it only while the process has one
/// thread. Errors: io, with the text of the error of `work` or switch_user().
Result<void> run_as(const auth::User& user, const std::function<Result<void>()>& work);

}  // namespace flurm::daemon
