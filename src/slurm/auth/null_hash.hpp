// auth/null_hash.hpp — whose credentials must contain a hash of their message, for the whole process. Any thread.
#pragma once
#include <sys/types.h>

namespace flurm::auth {

/// True for root, SlurmUser and the process's own user: a credential that they made for another service would
/// otherwise authenticate any command. With block_null_hash, true for everybody.
bool needs_body_hash(uid_t sender);

/// CommunicationParameters=block_null_hash.
void block_null_hash(bool is_blocked);
/// For a daemon that does not run as SlurmUser.
void require_body_hash_from(uid_t slurm_user);

}  // namespace flurm::auth
