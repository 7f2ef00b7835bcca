// tests/interop/libslurm/mock_munge.hpp — MUNGE without a daemon, for credentials that Slurm verifies while unpacking.
#pragma once
#include <string>
#include <string_view>

namespace flurm::interop {

/// A credential of root, which this program's munge_decode() accepts.
std::string mock_credential(std::string_view payload);

}  // namespace flurm::interop
