// http_api/rerun.hpp — the route of `flurm rerun`.
#pragma once
#include "http_api/accounting_reader.hpp"
#include "http_api/rerun_plan.hpp"
#include "http_api/worker_group.hpp"

namespace flurm::api {

/// Requeues what the queue still knows. For a purged job, it returns what the client needs to submit it again, and a
/// second request makes the new job replace the old one. Loop thread only. Each request must outlive its task.
class Reruns {
 public:
  Reruns(ctld::Controller& controller, AccountingAccess& accounting, WorkerGroup& planning, WorkerGroup& past_jobs)
      : controller_(controller), accounting_(accounting), planning_(planning), past_jobs_(past_jobs) {}

  io::Task<http::Response> answer(const Asked& asked);

 private:
  struct Request {
    const Asked& asked;
    JobName name;
    recovery::RerunOptions options;
    JobId replacement;  ///< 0: none
  };
  Result<Request> read(const Asked& asked) const;
  io::Task<Result<Json>> requeue(const Request& request);
  io::Task<Result<Json>> describe_purged(const Request& request);
  io::Task<Result<Json>> replace_purged(const Request& request);
  io::Task<Result<state::RerunJobs::Group>> checked(const Viewer& viewer, const RerunGroup& group);
  io::Task<Result<state::Reply>> propose(const Asked& asked, std::size_t records, state::RerunJobs command);

  ctld::Controller& controller_;
  AccountingAccess& accounting_;
  WorkerGroup &planning_, &past_jobs_;
};

}  // namespace flurm::api
