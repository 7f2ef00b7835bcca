// dbd/controllers/recall.hpp — when the daemon starts to serve, asks controllers that have not returned to register.
// An idle slurmctld would not notice for minutes that its connection is gone; flurmctld reconnects before it is asked.
#pragma once
#include "dbd/session.hpp"
#include "io/timer.hpp"
#include "rpc/client.hpp"

namespace flurm::dbd {

/// Loop thread only. It must be idle before it is destroyed.
class Recall {
 public:
  /// All arguments must outlive it.
  Recall(io::Loop& loop, const auth::Authenticator& authenticator, Common& common)
      : loop_(loop), client_(loop, authenticator), common_(common) {}

  void set_serving(bool is_serving);
  bool is_idle() const { return !is_asking_; }

 private:
  io::Task<> ask_missing();

  io::Loop& loop_;
  rpc::Client client_;
  Common& common_;
  int rounds_left_ = 0;
  bool is_asking_ = false;
  io::Timer timer_{loop_, [this] { io::spawn(ask_missing()); }};
};

}  // namespace flurm::dbd
