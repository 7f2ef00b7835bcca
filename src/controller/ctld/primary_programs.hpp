// ctld/primary_programs.hpp — SlurmctldPrimaryOnProg and SlurmctldPrimaryOffProg. Loop thread only.
#pragma once
#include <string>

#include "conf/config.hpp"
#include "io/loop.hpp"
#include "io/task.hpp"

namespace flurm::ctld {

/// Sites move an address with them, so they run one at a time, and the last to run is the one that is true.
class PrimaryPrograms {
 public:
  explicit PrimaryPrograms(io::Loop& loop) : loop_(loop) {}

  /// Whether this controller does the leader's work from now on. Waits for nothing.
  void set(bool primary, const conf::Config& config);
  /// Waits until no program runs or is due; each gets a minute.
  io::Task<> ended();

 private:
  io::Task<> follow();
  io::Task<> run(std::string program);

  io::Loop& loop_;
  std::string on_, off_;
  bool primary_ = false, told_primary_ = false, following_ = false;
};

}  // namespace flurm::ctld
