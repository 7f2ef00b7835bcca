// exec/identity.cpp — see identity.hpp.
#include "exec/identity.hpp"

#include <grp.h>
#include <linux/capability.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

namespace flurm::exec {
namespace {

struct IdCalls {
  int (*groups)(std::size_t, const gid_t*);
  int (*gids)(gid_t, gid_t, gid_t);
  int (*uids)(uid_t, uid_t, uid_t);
};

/// The C library's functions change all threads, such as those of a SPANK plugin.
constexpr IdCalls kOfAllThreads{setgroups, setresgid, setresuid};
constexpr IdCalls kOfThisThread{
    [](std::size_t count, const gid_t* groups) { return static_cast<int>(syscall(SYS_setgroups, count, groups)); },
    [](gid_t real, gid_t used, gid_t saved) { return static_cast<int>(syscall(SYS_setresgid, real, used, saved)); },
    [](uid_t real, uid_t used, uid_t saved) { return static_cast<int>(syscall(SYS_setresuid, real, used, saved)); }};

/// A change of IDs keeps them with SECBIT_NO_SETUID_FIXUP, and in a user namespace that does not map root. The
/// inheritable set stays, because pam_cap may have given it.
bool drop_capabilities() {
  __user_cap_header_struct header{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
  if (syscall(SYS_capget, &header, sets.data()) != 0) return false;
  bool has_some = false;
  for (__user_cap_data_struct& set : sets) {
    has_some = has_some || set.permitted != 0;
    set.permitted = set.effective = 0;
  }
  return !has_some || syscall(SYS_capset, &header, sets.data()) == 0;
}

bool change_identity(const Identity& user, int user_namespace, const IdCalls& set) {
  if (geteuid() != 0) {
    errno = EPERM;
    return geteuid() == user.uid && getuid() == user.uid;
  }
  // The groups are set outside the namespace, because a site's maps need not have them.
  if (set.groups(user.gids.size(), user.gids.data()) != 0) return false;
  if (user_namespace >= 0 && setns(user_namespace, CLONE_NEWUSER) != 0) return false;
  // A change of the effective ID resets the dumpable flag to fs.suid_dumpable. Until the flag is cleared, the saved ID
  // keeps the user out.
  if (set.gids(user.gid, user.gid, user.gid) != 0 || set.uids(user.uid, user.uid, static_cast<uid_t>(-1)) != 0)
    return false;
  if (user.uid != 0 && prctl(PR_SET_DUMPABLE, 0) != 0) return false;
  if (set.uids(user.uid, user.uid, user.uid) != 0) return false;
  const bool plugin_grants_some = user_namespace < 0 && prctl(PR_GET_KEEPCAPS) == 1;
  return user.uid == 0 || plugin_grants_some || drop_capabilities();
}

}  // namespace

Result<AsUser> become(const Identity& user, int user_namespace) {
  if (change_identity(user, user_namespace, kOfAllThreads)) return AsUser();
  const bool is_inside = user_namespace >= 0;
  return fail(is_inside ? Errc::node_set_uid_or_gid : Errc::eperm, "cannot become uid {} and gid {}{}: {}", user.uid,
              user.gid, is_inside ? " in the job's user namespace" : "", std::strerror(errno));
}

std::optional<AsUser> become_with_system_calls(const Identity& user, int user_namespace) {
  prctl(PR_SET_KEEPCAPS, 0);
  if (!change_identity(user, user_namespace, kOfThisThread)) return std::nullopt;
  return AsUser();
}

}  // namespace flurm::exec
