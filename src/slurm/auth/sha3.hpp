// auth/sha3.hpp — HashPlugin=hash/sha3. Slurm's programs accept hash/k12 too, so it is only verified.
#pragma once
#include <string_view>
#include "wire/msg_type.hpp"

namespace flurm::auth {

/// Whether a credential's payload is the SHA3-256 of this body and its type.
bool sha3_matches(std::string_view payload, wire::MsgType type, std::string_view body);

}  // namespace flurm::auth
