// libraft_compat/checksum.cpp — table-driven CRCs.
#include "libraft_compat/checksum.hpp"

#include <array>

namespace flurm::oldlog {
namespace {

using Table = std::array<std::uint32_t, 256>;

constexpr Table segment_table() {
  Table table{};
  for (std::uint32_t i = 0; i < 256; ++i) {
    std::uint32_t crc = i << 24;
    for (int bit = 0; bit < 8; ++bit) crc = (crc << 1) ^ (crc & 0x80000000u ? 0x04C11DB7u : 0);
    table[i] = crc;
  }
  return table;
}

constexpr auto kSegment = segment_table();

}  // namespace

std::uint32_t segment_crc(std::string_view bytes, std::uint32_t crc) {
  for (unsigned char byte : bytes) crc = (crc << 8) ^ kSegment[(crc >> 24) ^ byte];
  return crc;
}

}  // namespace flurm::oldlog
