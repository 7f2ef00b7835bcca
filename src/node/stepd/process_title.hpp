// stepd/process_title.hpp — what ps shows of a process that goes from one step to the next.
#pragma once
#include <span>
#include <string_view>

namespace flurm::stepd {

class ProcessTitle {
 public:
  /// argv: of main(). Takes the room of the arguments and of the environment, which moves to the heap.
  explicit ProcessTitle(char** argv);

  /// What does not fit is cut off.
  void set(std::string_view title);

 private:
  std::span<char> room_;
};

}  // namespace flurm::stepd
