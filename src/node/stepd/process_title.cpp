// stepd/process_title.cpp — see process_title.hpp.
#include "stepd/process_title.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstring>

namespace flurm::stepd {

ProcessTitle::ProcessTitle(char** argv) {
  char* end = argv[0];
  for (char** word = argv; *word != nullptr && *word == end; ++word) end += std::strlen(*word) + 1;
  for (char** variable = environ; *variable != nullptr && *variable == end; ++variable) {
    char* const copy = strdup(*variable);
    if (copy == nullptr) break;
    end += std::strlen(*variable) + 1;
    *variable = copy;
  }
  room_ = {argv[0], end};
}

void ProcessTitle::set(std::string_view title) {
  if (room_.empty()) return;
  // Where the arguments no longer end in a zero, the kernel shows what stands before the first.
  std::ranges::fill(room_, ' ');
  room_[title.copy(room_.data(), room_.size() - 1)] = '\0';
}

}  // namespace flurm::stepd
