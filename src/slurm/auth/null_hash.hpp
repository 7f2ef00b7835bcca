// auth/null_hash.hpp — CommunicationParameters=block_null_hash, for the whole process. Any thread.
#pragma once

namespace flurm::auth {

/// Whether a credential that is not bound to its message is rejected.
bool blocks_null_hash();
void block_null_hash(bool is_blocked);

}  // namespace flurm::auth
