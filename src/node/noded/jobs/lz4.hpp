// noded/jobs/lz4.hpp — unpacks what sbcast --compress=lz4 sends: one LZ4 block, without LZ4's frame around it.
#pragma once
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace flurm::noded {

/// sbcast compresses at most ten times its block size (--size, by default 8 MiB) into one message of at most 64 MiB.
inline constexpr std::size_t kLz4DefaultBytes = std::size_t{80} << 20, kLz4BytesMax = std::size_t{640} << 20;

/// The block's content, which must be exactly `size` bytes. Errors: corrupt.
Result<std::string> lz4_unpack(std::string_view block, std::size_t size);

}  // namespace flurm::noded
