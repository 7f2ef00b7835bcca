// exec/shared_directory.hpp — directories that several steps use, and that whoever leaves them empty takes away.
#pragma once
#include <cerrno>

namespace flurm::exec {

/// `enter` makes the directory and the first thing in it, and gives a Result. Another step may remove the directory
/// between the two: then `enter` fails with errno at ENOENT, and is called again.
template <class Enter>
auto enter_shared_directory(Enter enter) {
  constexpr int kTriesMax = 100;  // what is above the directory may be missing for good
  for (int tries = 1;; ++tries) {
    errno = 0;
    auto entered = enter();
    if (entered || errno != ENOENT || tries == kTriesMax) return entered;
  }
}

}  // namespace flurm::exec
