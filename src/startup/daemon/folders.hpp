// daemon/folders.hpp — files and folders that a daemon needs, made while it is still root and given to the user that it
// becomes. What is there belongs to the site: it is used as it is, or named in an error.
//
// On behalf of another user, root creates nothing in that user's directories or behind another user's symbolic link
// (path_walk.hpp). Call the same function again as that user to do the rest.
#pragma once
#include <sys/types.h>

#include <string>

#include "auth/users.hpp"
#include "base/result.hpp"

namespace flurm::daemon {

using auth::User;

/// Makes the folder, and those above it that are missing, for `user`. Errors: io.
Result<void> make_folder(const std::string& path, const User& user, mode_t mode = 0755);

/// Whether this process, which is `user` by now, can keep files in the folder. what: whose setting it is ("RaDataDir of
/// flurm.conf"). Errors: io, eperm (says whose folder it is and what helps).
Result<void> check_folder(const std::string& path, const User& user, const std::string& what);

/// Makes the file and its folder where they are missing. A log of root's becomes `user`'s, as slurmctld does it: root
/// wrote it when the daemon was started for another SlurmUser. Links, devices and what belongs to others stay as they
/// are. Errors: io.
Result<void> make_log_file(const std::string& path, const User& user);

/// Writes this process's number into the file, which becomes `user`'s: he has to empty it where he cannot remove it.
/// Its time is new even if its text is not. Errors: io; eperm (root leaves it to `user`).
Result<void> write_pid_file(const std::string& path, const User& user);
/// Creates it empty if it is missing, for a daemon that cannot change a file's owner. Errors: the same.
Result<void> reserve_pid_file(const std::string& path, const User& user);
/// Removes or empties it. Nothing but system calls: a signal handler may do it.
void remove_pid_file(const char* path);

}  // namespace flurm::daemon
