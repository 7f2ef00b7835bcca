// noded/jobs/lz4.cpp — see lz4.hpp.
#include "noded/jobs/lz4.hpp"

#include <lz4.h>

namespace flurm::noded {

Result<std::string> lz4_unpack(std::string_view block, std::size_t size) {
  constexpr std::size_t kBestRatio = 255;  // of the block format
  if (size > kLz4BytesMax || block.size() > kLz4BytesMax)
    return fail(Errc::corrupt, "LZ4 block of {} bytes exceeds the limit of {}: use a smaller sbcast --size", size,
                kLz4BytesMax);
  if (size <= block.size() * kBestRatio) {
    std::string content(size, '\0');
    const int expected = static_cast<int>(size);
    if (block.empty() ||
        LZ4_decompress_safe(block.data(), content.data(), static_cast<int>(block.size()), expected) == expected)
      return content;
  }
  return fail(Errc::corrupt, "LZ4 block of {} bytes does not decompress to the declared {} bytes", block.size(), size);
}

}  // namespace flurm::noded
