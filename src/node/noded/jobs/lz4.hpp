// noded/jobs/lz4.hpp — unpacks what sbcast --compress=lz4 sends: one LZ4 block, without LZ4's frame around it.
#pragma once
#include <functional>
#include <string_view>

#include "base/result.hpp"

namespace flurm::noded {

/// Gives the block's content, which must be exactly `size` bytes, to `take` in pieces: 8 MB of it can stand for 2 GB.
/// Source: lz4 block format description (lz4_Block_format.md). Errors: corrupt; io, when `take` says false.
Result<void> lz4_unpack(std::string_view block, std::size_t size, const std::function<bool(std::string_view)>& take);

}  // namespace flurm::noded
