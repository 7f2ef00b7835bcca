// dbd/maintenance/view_keeper.hpp — has the views with slurmdbd's table names follow the list of clusters.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "dbd/session.hpp"
#include "io/timer.hpp"

namespace flurm::dbd {

/// Loop thread only. It must be idle before it is destroyed.
class ViewKeeper {
 public:
  /// Both must outlive it.
  ViewKeeper(io::Loop& loop, Common& common) : loop_(loop), common_(common) {}

  void set_serving(bool is_serving);
  bool is_idle() const { return !is_running_; }

 private:
  void tick();
  io::Task<> update();

  io::Loop& loop_;
  Common& common_;
  bool is_running_ = false;
  std::optional<std::vector<std::string>> clusters_;  ///< of the last update
  std::vector<std::string> problems_;                 ///< of the last update
  std::uint64_t retry_at_ms_ = 0;
  io::Timer timer_{loop_, [this] { tick(); }};
};

}  // namespace flurm::dbd
