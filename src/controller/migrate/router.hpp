// migrate/router.hpp — brings each request to the controller whose matter it is. See README.md.
#pragma once
#include "handlers/context/controller.hpp"
#include "rpc/client.hpp"

namespace flurm::migrate {

/// Loop thread only; must outlive its tasks.
class Router {
 public:
  /// lag_s: after which the copy has what slurmctld has saved.
  Router(ctld::Controller& controller, rpc::Client& client, std::uint32_t lag_s)
      : c_(controller), client_(client), lag_s_(lag_s) {}

  /// In place of ctld::dispatch().
  io::Task<ctld::Answer> answer(ctld::Call call);
  /// Requests that went on to slurmctld.
  std::uint64_t forwarded() const { return forwarded_; }

 private:
  io::Task<ctld::Answer> route(ctld::Call call);
  io::Task<ctld::Answer> beside_slurm(ctld::Call call);
  io::Task<ctld::Answer> relay(ctld::Call call);
  ctld::Answer redirect(const ctld::Call& call);
  bool copy_will_do(const state::ClusterState& ours) const;

  ctld::Controller& c_;
  rpc::Client& client_;
  std::uint32_t lag_s_;
  std::uint64_t forwarded_ = 0;
  TimeS changed_;  // when a user last changed something in Slurm through us
};

}  // namespace flurm::migrate
