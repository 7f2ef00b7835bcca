// libraft_compat/checksum.hpp — libraft's CRC over the batches of its files.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace flurm::oldlog {

/// The CRC of libraft's segment files: polynomial 0x04C11DB7, most significant bit first, no inversion.
std::uint32_t segment_crc(std::string_view bytes, std::uint32_t crc = 0);

}  // namespace flurm::oldlog
