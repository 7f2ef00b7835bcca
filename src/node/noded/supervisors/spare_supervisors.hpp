// noded/supervisors/spare_supervisors.hpp — supervisors whose step is over and who wait for another: to start a new one
// is much of what a short step costs its supervisor. One ends when its socket closes, so only the daemon decides when.
#pragma once
#include <cstdint>
#include <deque>

#include "exec/fd.hpp"
#include "io/timer.hpp"

namespace flurm::noded {

class SpareSupervisors {
 public:
  explicit SpareSupervisors(io::Loop& loop);

  /// socket: nothing is under way on it. uid: whose step it had.
  void keep(std::uint32_t uid, exec::Fd socket);
  /// One that has only ever served this user, for its memory still holds their environment; or none.
  exec::Fd take(std::uint32_t uid);

 private:
  struct Spare {
    std::uint32_t uid = 0;
    exec::Fd socket;
    bool is_stale = false;  ///< it was here at the last look
  };

  void dismiss_stale();

  std::deque<Spare> spares_;  ///< the oldest first
  io::Timer timer_;
};

}  // namespace flurm::noded
