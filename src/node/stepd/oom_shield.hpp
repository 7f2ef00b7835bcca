// stepd/oom_shield.hpp — the kernel may kill a step for its memory, but not the step's supervisor.
#pragma once
#include <string_view>

#include "exec/fd.hpp"

namespace flurm::stepd {

/// Does nothing without the rights of root.
class OomShield {
 public:
  /// From now on the kernel spares this process, and those that it starts.
  void raise();

  /// Calls `start`; the processes that it makes are not spared. They inherit that: to say it for itself, each would
  /// have to look up its own folder in /proc.
  template <class Start>
  auto without(Start start) const {
    write("0");
    auto started = start();
    write(kSpared);
    return started;
  }

 private:
  static constexpr std::string_view kSpared = "-1000";
  void write(std::string_view score) const;

  exec::Fd score_;
};

}  // namespace flurm::stepd
