// dbd/self_check.hpp — checks munged and the database every second, also while no request needs them. Failures are
// health problems, which the leader fetches.
#pragma once
#include <cstdint>

#include "auth/authenticator.hpp"
#include "base/health.hpp"
#include "dbd/session.hpp"
#include "io/timer.hpp"

namespace flurm::dbd {

/// Loop thread only. It must be idle before it is destroyed.
class SelfCheck {
 public:
  /// All arguments must outlive it.
  SelfCheck(io::Loop& loop, const auth::Authenticator& authenticator, Common& common);

  /// The database is only checked while the daemon serves.
  void set_serving(bool is_serving) { is_serving_ = is_serving; }
  bool can_authenticate() const;
  void stop() { timer_.stop(); }
  bool is_idle() const { return munged_asked_ms_ == 0 && !is_checking_database_; }

 private:
  void tick();
  io::Task<> check_munged();
  io::Task<> check_database();

  io::Loop& loop_;
  const auth::Authenticator& authenticator_;
  Common& common_;
  std::uint64_t munged_asked_ms_ = 0;  // 0: no check is running
  bool munged_works_ = true, is_checking_database_ = false, is_serving_ = false;
  health::Condition munged_, database_;
  io::Timer timer_{loop_, [this] { tick(); }};
};

}  // namespace flurm::dbd
