// ctld/reservation_groups.hpp — keeps the users of reservations with Groups= up to date. Loop thread only.
#pragma once
#include <cstdint>
#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include "io/timer.hpp"
#include "leader/controller_context.hpp"

namespace flurm::ctld {

/// Refreshes them when this controller starts to lead, after a reconfiguration, and every GroupUpdateTime.
class ReservationGroups {
 public:
  explicit ReservationGroups(ControllerContext& context)
      : context_(context), timer_(context.loop, [this] { tick(); }) {}

  /// Enabled while this controller leads.
  void enable(bool is_enabled);

 private:
  void tick();
  bool is_due();
  io::Task<> refresh(std::string groups);

  ControllerContext& context_;
  io::Timer timer_;
  // As of the last refresh:
  std::shared_ptr<const conf::Config> config_;
  std::uint64_t age_s_ = 0;
  std::filesystem::file_time_type group_file_time_;
  std::set<std::string> outdated_, refreshing_;  // values of Groups=
};

}  // namespace flurm::ctld
