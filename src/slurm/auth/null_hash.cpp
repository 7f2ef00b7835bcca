// auth/null_hash.cpp — see null_hash.hpp.
#include "auth/null_hash.hpp"

#include <atomic>

namespace flurm::auth {
namespace {

std::atomic<bool> null_hash_is_blocked = false;

}  // namespace

bool blocks_null_hash() { return null_hash_is_blocked; }
void block_null_hash(bool is_blocked) { null_hash_is_blocked = is_blocked; }

}  // namespace flurm::auth
