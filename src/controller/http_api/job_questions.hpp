// http_api/job_questions.hpp — the routes that put their answers together from the scheduler, the nodes and accounting.
#pragma once
#include <span>

#include "http_api/array_summary.hpp"
#include "http_api/past_job.hpp"
#include "http_api/worker.hpp"
#include "sched/types/plan.hpp"

namespace flurm::api {

/// Loop thread only. Each request must outlive its task.
class JobQuestions {
 public:
  JobQuestions(ctld::Controller& controller, AccountingAccess& accounting, Worker& explaining,
               std::span<Worker> accounting_workers)
      : controller_(controller),
        accounting_(accounting),
        explaining_(explaining),
        accounting_workers_(accounting_workers) {}

  io::Task<http::Response> explain(const Asked& asked);
  io::Task<http::Response> explain_all(const Asked& asked);
  io::Task<http::Response> where(const Asked& asked);
  io::Task<http::Response> past_output(const Asked& asked);
  io::Task<http::Response> past_script(const Asked& asked);

 private:
  Worker& accounting_worker() { return *std::ranges::min_element(accounting_workers_, {}, &Worker::load); }
  io::Task<Result<Report>> explain_one(const Asked& asked, const ArraySummary* array);
  /// None unless the request names a whole array.
  io::Task<std::optional<ArraySummary>> summarize_array(const Asked& asked);
  io::Task<Result<PastJob>> look_up(const Asked& asked, std::uint32_t flags = 0);

  ctld::Controller& controller_;
  AccountingAccess& accounting_;
  Worker& explaining_;
  std::span<Worker> accounting_workers_;
  sched::Planner planner_;  // belongs to explaining_
};

/// Of a job in the queue. Any thread.
http::Response job_script(const Asked& asked);

}  // namespace flurm::api
