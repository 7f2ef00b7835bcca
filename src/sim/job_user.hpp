// sim/job_user.hpp — a user of arrays, dependencies, heterogeneous jobs, allocations and steps, who also changes them.
#pragma once
#include "model/job.hpp"
#include "sim/allocation_clients.hpp"
#include "sim/client.hpp"
#include "sim/judge.hpp"
#include "sim/site_settings.hpp"

namespace flurm::sim {

/// It picks its targets from the leader's state, in place of squeue.
class JobUser {
 public:
  JobUser(Requester& requester, const Judge& judge, const SiteSettings& site, Promises& promises,
          AllocationClients& allocations)
      : requester_(requester), judge_(judge), site_(site), promises_(promises), allocations_(allocations) {}

  /// Starts one random action.
  void act();
  /// Cancels the allocations that only InactiveLimit would end.
  void cancel_abandoned();

 private:
  /// One of its own jobs, or null.
  std::shared_ptr<const model::Job> pick(bool running) const;
  wire::JobDesc new_job();
  void submit();
  io::Task<> await_job(Requester::Call call, std::string name);
  void change(const model::Job& job);
  void update(const model::Job& job);
  io::Task<> set_comment(JobId job);
  io::Task<> run_step(std::shared_ptr<const model::Job> job);

  Requester& requester_;
  const Judge& judge_;
  const SiteSettings& site_;
  Promises& promises_;
  AllocationClients& allocations_;
  unsigned submissions_ = 0;
  std::set<JobId> commented_;
};

}  // namespace flurm::sim
