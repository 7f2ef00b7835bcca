// base/large_text.cpp — see large_text.hpp.
#include "base/large_text.hpp"

#include <sys/mman.h>

#include <memory>

namespace flurm {

void reserve_large(std::string& text, std::size_t size) {
  constexpr std::size_t kHugePage = std::size_t{2} << 20;
  text.reserve(size);
  void* first = text.data();
  // Where the kernel has none to give, small pages do as before.
  if (std::align(kHugePage, kHugePage, first, size)) (void)madvise(first, size - (size % kHugePage), MADV_HUGEPAGE);
}

}  // namespace flurm
