// http_api/mail_report.cpp — see mail_report.hpp.
#include "http_api/mail_report.hpp"

#include <string>
#include <utility>

#include "base/utf8.hpp"
#include "fmt/format.h"
#include "http_api/array_summary.hpp"
#include "http_api/attempts.hpp"
#include "http_api/explanation.hpp"
#include "http_api/job_request.hpp"
#include "http_api/viewer.hpp"
#include "io/clock.hpp"
#include "leader/accounting/accounting_link.hpp"
#include "state/jobs/mail.hpp"

namespace flurm::api {
namespace {

/// Why the job is pending now is left out: that takes passes of the scheduler, and may change before the mail is read.
std::string requeue_report(const State& state, const Viewer& owner, const model::Job& job) {
  const std::string summary =
      fmt::format("Job {} ({}, {}) was requeued.", job_label(job), job.request->name, job.request->user_name);
  Report report{Json::object(), printable(summary) + "\n"};
  add_attempts(report, state, owner, job, io::now());
  add_request(report, state, owner, job);
  return report.text;
}

std::string report_for_mail(const State& state, const Viewer& owner, const model::Job& record, std::uint16_t event) {
  if (state::shares_mails(record)) {
    const ArraySummary array(state, owner, record.array->array_job);
    if (!array.empty()) return run_explanation(state, owner, array.any_task(), {.array = &array}, io::now()).text;
  }
  const model::Job* job = state.job(record.id);
  if (job && job->request->user_id != record.request->user_id) job = nullptr;  // its ID was reused
  // The record of a requeue can be that of the running job.
  if (event == model::mail_bit::requeue) return requeue_report(state, owner, job ? *job : record);
  // After its nodes have cleaned up, the job has its usage and its last attempt.
  const bool is_same_end = job && job->restart_count == record.restart_count && job->state.base == record.state.base;
  return run_explanation(state, owner, is_same_end ? *job : record, {}, io::now()).text;
}

}  // namespace

ctld::ControllerContext::MailReport mail_report(const ctld::Controller& c, std::shared_ptr<const model::Job> record,
                                                std::uint16_t event) {
  const model::JobRequest& request = *record->request;
  const policy::Identity identity{request.user_id, request.user_name.str(), c.is_slurm_user(request.user_id)};
  const bool has_accounting = !ctld::accounting_hosts(*c.config).empty();
  Viewer owner{request.user_id, request.group_id, identity.name,
               c.actor(identity).with_accounting_privacy(has_accounting ? policy::kAllPrivate : 0), Proof::none};
  return [state = c.replica.snapshot(), owner = std::move(owner), record = std::move(record), event] {
    return report_for_mail(*state, owner, *record, event);
  };
}

}  // namespace flurm::api
