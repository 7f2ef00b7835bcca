// base/crc32c.hpp — CRC32C, by the processor's own instruction where it has one.
#pragma once
#include <cstdint>
#include <string_view>

namespace flurm {

/// crc: that of the bytes before, to go on from.
std::uint32_t crc32c(std::string_view bytes, std::uint32_t crc = 0);
/// The same without the instruction.
std::uint32_t crc32c_portable(std::string_view bytes, std::uint32_t crc = 0);

}  // namespace flurm
