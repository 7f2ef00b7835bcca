// exec/user_process.hpp — the way to do something for a user: in a process that is entirely that user's.
//
// Root opens nothing that a user has named, and does no I/O on a descriptor that a user has opened. It starts one of
// these and exchanges bounded messages with it. Tasks start in a faster way (task.hpp), but with the same steps.
#pragma once
#include <array>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "exec/identity.hpp"
#include "exec/process_handle.hpp"
#include "exec/user_path.hpp"

namespace flurm::exec {

class ProcessTracker;

/// Starts a line of ours in a user's standard error.
inline constexpr std::string_view kErrorLinePrefix = "slurmstepd: error: ";

struct UserProcess {
  const Identity& user;
  ProcessTracker* tracker = nullptr;  ///< whose cgroup it is in before it becomes the user; null: the caller's
  int mount_namespace = -1, user_namespace = -1;
  std::array<int, 3> streams{-1, -1, -1};  ///< its only descriptors; -1: /dev/null
  /// A socket in whose queue a descriptor waits (see hold_file()), which replaces standard output and error.
  int held_output = -1;
  bool own_session = true;  ///< false: a process group of its own in the caller's session
  /// Its exit sends no SIGCHLD and wait() ignores it, so the caller can tell when all its other children are gone.
  /// Only ProcessHandle::reap() reaps it. Not for programs.
  bool is_hidden = false;
};

/// Runs `body` as the user, with default signals, and exits with its result. The process dies with the calling thread,
/// and the user cannot trace it. If the caller may have other threads, `body` must make only system calls.
/// A process that cannot become the user exits with 127. Errors: node_fork_failed; those of ProcessTracker::place().
Result<ProcessHandle> start_as_user(const UserProcess& process, const std::function<int(AsUser)>& body);

struct UserProgram {
  UserPath path;
  std::vector<std::string> argv;  ///< empty: the path alone
  std::vector<std::string> env;   ///< NAME=VALUE, all that it gets
  UserPath work_dir;              ///< /tmp if it cannot be entered; empty: the caller's
};

/// The same for a program, which outlives the caller. If exec fails, it says so on standard error and exits with 127.
Result<ProcessHandle> start_as_user(const UserProcess& process, UserProgram program);

/// Two connected Unix sockets. type: SOCK_STREAM or SOCK_SEQPACKET. Errors: node_fork_failed.
Result<std::array<Fd, 2>> socket_pair(int type);

/// In a user's process: leaves `file` in the queue of the other end of `socket`. Root can keep that end, and pass it to
/// later processes of the user, without ever having the file itself.
bool hold_file(int socket, int file);

/// Closes every descriptor from 3 up that is not in `kept`, which is sorted. Makes only system calls.
bool close_descriptors_except(std::span<const int> kept);

}  // namespace flurm::exec
