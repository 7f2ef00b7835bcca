// leader/retry_decision.cpp — the part of Effects that has a failed job's retry checked, and commits the result.
#include "leader/effects.hpp"
#include "recovery/retry.hpp"
#include "state/retries.hpp"

namespace flurm::ctld {

io::Task<> Effects::decide_retry(state::Effect effect) {
  const std::uint64_t epoch = leadership_epoch_;
  for (unsigned attempt = 0; epoch == leadership_epoch_ && open_effect(*context_.replica.snapshot(), effect);
       ++attempt) {
    const auto job = job_of(*context_.replica.snapshot(), effect);
    const bool is_undecided = job && state::is_undecided(*job);
    Result<state::RetryChecked> checked;
    if (is_undecided) {
      auto checking = context_.check_retry(job);
      checked = co_await checking;
    }
    if (checked && epoch == leadership_epoch_) {
      checked->effect = effect.id;
      auto proposal = context_.replica.propose(*checked);
      const Result<state::Reply> reply = co_await proposal;
      scheduler_.request();
      if (reply && is_undecided && reply->code != Errc::already_done)
        log(Level::info, "job.retry",
            {{"job_id", effect.job.v},
             {"restart_count", effect.restart_count},
             {"cause", model::outcome_name(recovery::final_outcome(*job))},
             {"retried", reply->code == Errc::success},
             {"options", checked->options},
             {"avoided_nodes", checked->avoided_nodes},
             {"text", reply->text}});
      if (reply) co_return;
    }
    auto pause = rest(backoff_ms(attempt));
    co_await pause;
  }
}

}  // namespace flurm::ctld
