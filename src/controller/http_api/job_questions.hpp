// http_api/job_questions.hpp — the routes that put their answers together from the scheduler, the nodes and accounting.
#pragma once
#include "http_api/array_summary.hpp"
#include "http_api/past_job.hpp"
#include "http_api/rerun.hpp"
#include "http_api/worker_group.hpp"

namespace flurm::api {

/// Loop thread only. Each request must outlive its task.
class JobQuestions {
 public:
  JobQuestions(ctld::Controller& controller, AccountingAccess& accounting, WorkerGroup& explaining,
               WorkerGroup& forecasting, WorkerGroup& past_jobs)
      : controller_(controller),
        accounting_(accounting),
        explaining_(explaining),
        forecasting_(forecasting),
        past_jobs_(past_jobs),
        reruns_(controller, accounting, explaining, past_jobs) {}

  io::Task<http::Response> explain(const Asked& asked);
  io::Task<http::Response> explain_all(const Asked& asked);
  io::Task<http::Response> where(const Asked& asked);
  io::Task<http::Response> past_output(const Asked& asked);
  io::Task<http::Response> past_script(const Asked& asked);
  io::Task<http::Response> rerun(const Asked& asked) { return reruns_.answer(asked); }

 private:
  io::Task<Result<Report>> explain_one(const Asked& asked, const ArraySummary* array);
  /// None unless the request names a whole array.
  io::Task<std::optional<ArraySummary>> summarize_array(const Asked& asked);
  io::Task<Result<PastJob>> look_up(const Asked& asked, std::uint32_t flags = 0);

  ctld::Controller& controller_;
  AccountingAccess& accounting_;
  WorkerGroup &explaining_, &forecasting_, &past_jobs_;
  Reruns reruns_;
};

/// Of a job in the queue. Any thread.
http::Response job_script(const Asked& asked);

}  // namespace flurm::api
