// leader/effects/retry_decision.cpp — see retry_decision.hpp.
#include "leader/effects/retry_decision.hpp"

#include "recovery/retry.hpp"
#include "state/jobs/retries.hpp"

namespace flurm::ctld {

io::Task<> RetryDecision::run() {
  for (unsigned attempt = 0; leads() && is_open(); ++attempt) {
    const auto job = job_in(*snapshot());
    const bool is_undecided = job && state::is_undecided(*job);
    Result<state::RetryChecked> checked;
    if (is_undecided) {
      checked = co_await context_.check_retry(job);
    }
    if (checked && leads()) {
      checked->effect = effect_.id;
      const Result<state::Reply> reply = co_await context_.replica.propose(*checked);
      services_.scheduler.request();
      if (reply && is_undecided && reply->code != Errc::already_done)
        log(Level::info, "job.retry",
            {{"job_id", effect_.job.v},
             {"restart_count", effect_.restart_count},
             {"cause", model::outcome_name(recovery::final_outcome(*job))},
             {"retried", reply->code == Errc::success},
             {"continued", checked->continues},
             {"options", checked->options},
             {"avoided_nodes", checked->avoided_nodes},
             {"text", reply->text}});
      if (reply) co_return;
    }
    co_await back_off(attempt);
  }
}

}  // namespace flurm::ctld
