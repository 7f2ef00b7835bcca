// noded/jobs/login_defaults.hpp — the variables that a login shell starts with.
#pragma once
#include <string_view>

#include "auth/users.hpp"
#include "exec/environment.hpp"

namespace flurm::noded {

/// Those that `su -` sets, and those of the files that pam_env usually reads. `su` itself is not run, because its PAM
/// session would move the user's profile out of the job's cgroup. Blocks; for a worker thread.
exec::Environment login_defaults(const auth::User& user);

/// Sets PATH from ENV_PATH in the text of login.defs, or from ENV_SUPATH for root.
void apply_login_defs(std::string_view text, bool is_root, exec::Environment& env);
/// Sets the variables of a file like /etc/environment: NAME=VALUE, optionally with `export` and quotes.
void apply_environment_file(std::string_view text, exec::Environment& env);

}  // namespace flurm::noded
