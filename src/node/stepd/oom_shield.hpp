// stepd/oom_shield.hpp — the kernel may kill a step for its memory, and the step's supervisor only as the last resort.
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
  /// Not -1000: in a cgroup without memory, a step daemon that cannot be killed at all would spin in the kernel.
  static constexpr std::string_view kSpared = "-999";
  void write(std::string_view score) const;

  exec::Fd score_;
};

}  // namespace flurm::stepd
