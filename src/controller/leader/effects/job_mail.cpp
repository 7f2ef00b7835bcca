// leader/effects/job_mail.cpp — see job_mail.hpp.
#include "leader/effects/job_mail.hpp"

#include <algorithm>

#include "io/worker.hpp"
#include "leader/effects/script_environment.hpp"
#include "leader/programs/mail.hpp"
#include "state/jobs/run_attempt.hpp"

namespace flurm::ctld {

io::Task<> JobMail::wait_for_cleanup() {
  constexpr std::uint64_t kTimeoutMs = 3000, kFirstPauseMs = 20;
  const auto deadline = io::Deadline::in_ms(kTimeoutMs);
  for (std::uint64_t pause_ms = kFirstPauseMs; leads() && deadline.left_ms() != 0; pause_ms *= 2) {
    if (const JobPtr job = job_in(*snapshot()); !job || !job->state.completing()) break;
    co_await rest(std::min<std::uint64_t>(pause_ms, deadline.left_ms()));
  }
}

io::Task<> JobMail::run() {
  const auto& mail = effect_.as<state::effect::Mail>();
  const bool ended = mail.event == model::mail_bit::end || mail.event == model::mail_bit::fail;
  if (const auto job = mail.record ? mail.record : snapshot()->jobs.get(effect_.job.v)) {
    const bool has_report = context_.mail_report && (ended || mail.event == model::mail_bit::requeue);
    if (has_report) {
      co_await wait_for_cleanup();
    }
    if (!leads()) co_return;
    co_await gate_.enter(job->request->user_id);
    auto work =
        io::on_slow_worker(context_.loop, [config = context_.config, &users = context_.users, state = snapshot(), job,
                                           ended, event = mail.event, now = effect_.created,
                                           report = has_report ? context_.mail_report(job, mail.event) : nullptr] {
          const MailText text{
              .subject = mail_subject(*job, event, now, state::attempt_of_run(*state, *job, job->restart_count)),
              .body = report ? report() : ""};
          return mail_user(*config, *job, event, now, text,
                           script_environment(*state, *job, ended, group_name_of(users, *job)));
        });
    const Result<void> sent = co_await work;
    gate_.leave(job->request->user_id);
    if (!sent) log(Level::error, "mail.failed", {{"job_id", effect_.job.v}, {"error", sent.error().text}});
  }
  co_await finish();
}

}  // namespace flurm::ctld
