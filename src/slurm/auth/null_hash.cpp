// auth/null_hash.cpp — see null_hash.hpp.
#include "auth/null_hash.hpp"

#include <unistd.h>

#include <atomic>

namespace flurm::auth {
namespace {

std::atomic<bool> null_hash_is_blocked = false;
std::atomic<uid_t> hashing_slurm_user = 0;

}  // namespace

bool needs_body_hash(uid_t sender) {
  return null_hash_is_blocked || sender == 0 || sender == hashing_slurm_user || sender == geteuid();
}

void block_null_hash(bool is_blocked) { null_hash_is_blocked = is_blocked; }
void require_body_hash_from(uid_t slurm_user) { hashing_slurm_user = slurm_user; }

}  // namespace flurm::auth
