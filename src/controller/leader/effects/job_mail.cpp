// leader/effects/job_mail.cpp — see job_mail.hpp.
#include "leader/effects/job_mail.hpp"

#include "io/worker.hpp"
#include "leader/effects/script_environment.hpp"
#include "leader/programs/mail.hpp"

namespace flurm::ctld {

io::Task<> JobMail::run() {
  const auto state = snapshot();
  const auto& mail = effect_.as<state::effect::Mail>();
  if (const auto job = mail.record ? mail.record : state->jobs.get(effect_.job.v)) {
    co_await gate_.enter(job->request->user_id);
    auto work = io::on_slow_worker(context_.loop, [config = context_.config, &users = context_.users, state, job,
                                                   event = mail.event, now = effect_.created] {
      const bool ended = event == model::mail_bit::end || event == model::mail_bit::fail;
      return mail_user(*config, *job, event, now, script_environment(*state, *job, ended, group_name_of(users, *job)));
    });
    const Result<void> sent = co_await work;
    gate_.leave(job->request->user_id);
    if (!sent) log(Level::error, "mail.failed", {{"job_id", effect_.job.v}, {"error", sent.error().text}});
  }
  co_await finish();
}

}  // namespace flurm::ctld
