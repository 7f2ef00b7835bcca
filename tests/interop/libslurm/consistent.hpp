// tests/interop/libslurm/consistent.hpp — random messages made acceptable to Slurm, whose unpackers check that counts
// agree and that plugins exist. What is changed here is what the library would otherwise refuse or lose.
#pragma once
#include "wire/msg_type.hpp"

namespace flurm::interop {

/// `message` must be the structure that the registry gives for `type`, and will be packed in `version`.
void make_consistent(wire::MsgType type, void* message, std::uint16_t version);

}  // namespace flurm::interop
