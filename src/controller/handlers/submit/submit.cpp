// handlers/submit/submit.cpp — REQUEST_SUBMIT_BATCH_JOB and REQUEST_JOB_WILL_RUN.
#include <algorithm>
#include <utility>

#include "base/blocked.hpp"
#include "handlers/context/handlers.hpp"
#include "handlers/submit/price.hpp"
#include "handlers/submit/submission.hpp"
#include "io/clock.hpp"
#include "io/worker.hpp"
#include "leader/scheduler.hpp"
#include "state/accounting/accounting.hpp"

namespace flurm::ctld {
namespace {

/// Whether and when a job would start is answered without a word on what is in its way.
Error without_words(Error error) {
  if (error.code == Errc::requested_node_config_unavailable) error.text.clear();
  return error;
}

/// A waiting job as the scheduler would see it if nothing but room was in its way.
model::Job as_if_free(model::Job job, std::uint32_t lowest_priority) {
  job.dependencies.clear();
  job.buffer.reset();
  job.fed.reset();
  if (job.priority == 0) job.priority = lowest_priority;
  return job;
}

io::Task<Answer> foretold(Controller& c, Call call, Replica::Snapshot snapshot, model::Job job,
                          std::string words = {}) {
  const auto patience = io::Deadline::in_ms(std::uint64_t{c.config->msg_timeout} * 1000);
  co_await c.forecasts.enter(call.uid);
  if (patience.left_ms() == 0) {  // its client has given up
    c.forecasts.leave(call.uid);
    log(Level::warn, "job.forecast_dropped", {{"uid", call.uid}, {"waiting", c.forecasts.count(call.uid)}});
    co_return rc_answer(call, Errc::eagain);
  }
  auto request = std::make_shared<model::JobRequest>(*job.request);
  const TimeS begin = std::exchange(request->begin_time, TimeS{});  // the scheduler plans no job before its begin time
  job.request = std::move(request);
  auto planner = c.forecaster.take();
  auto work = io::on_worker(c.loop, [&planner, view = scheduler_view(*snapshot),
                                     limits = scheduler_limits(*c.config, c.backfill_policy), job, now = io::now()] {
    const Blocked apart;  // it neither takes a worker's place, nor waits behind the site's programs
    return planner->forecast(view, limits, job, now);
  });
  const Result<sched::Forecast> forecast = co_await work;
  c.forecaster.put_back(std::move(planner));
  c.forecasts.leave(call.uid);
  // The price says why a job that its budget does not cover has no forecast.
  if (!forecast) co_return refusal(call, forecast.error(), snapshot->budgets ? std::move(words) : "");
  wire::WillRunResponse response;
  response.step_id.job_id = job.id;
  response.job_submit_user_msg = std::move(words);
  response.node_list = forecast->nodes;
  response.part_name = forecast->partition;
  response.proc_cnt = forecast->cpus;
  response.start_time = std::max(forecast->start, begin);
  for (JobId each : forecast->preempted) response.preemptee_job_id.push_back(each.v);
  co_return answer(call, wire::MsgType::RESPONSE_JOB_WILL_RUN, response);
}

Answer submitted(const Call& call, JobId job, std::string words) {
  wire::SubmitResponse response;
  response.step_id.job_id = job;
  response.step_id.step_id = kBatchStep;
  response.job_submit_user_msg = std::move(words);
  return answer(call, wire::MsgType::RESPONSE_SUBMIT_BATCH_JOB, response);
}

}  // namespace

io::Task<Answer> submit_batch_job(Controller& c, Call call) {
  const auto* received = call.as<wire::JobDesc>();
  if (!received) co_return rc_answer(call, Errc::communications_receive);
  auto checking = check_submission(c, {call.uid, call.gid, call.peer, call.version}, *received, Submission::batch);
  auto [checked, words] = co_await checking;
  if (!checked) co_return refusal(call, checked.error(), std::move(words));
  offer_to_siblings(c, *checked, *received);
  const std::string name = checked->request.name;
  const std::uint32_t job_uid = checked->request.user_id;

  const JobId guess = c.next_job.begin(c.replica.federation().job_id(c.replica.snapshot()->next_job_id).v);
  if (call.request.expect_answer && (c.next_job.was_right() || !c.replica.is_proposing()))
    call.request.expect_answer(submitted(call, guess, words));
  const Result<state::Reply> reply = co_await c.replica.propose(std::move(*checked));
  c.next_job.end(guess, reply && reply->code == Errc::success ? reply->job : JobId{0});
  if (!reply) co_return error_answer(call, reply.error());
  if (reply->code != Errc::success) co_return refusal(call, Error{reply->code, reply->text}, std::move(words));
  ++c.statistics.jobs_submitted;
  log(Level::info, "job.submitted", {{"job_id", reply->job.v}, {"uid", job_uid}, {"name", name}});
  c.leader.schedule_soon();
  co_return submitted(call, reply->job, std::move(words));
}

/// Of a new job, or (srun --test-only --jobid) of one that waits.
/// Source: slurm 26.05 src/slurmctld/proc_req.c _slurm_rpc_job_will_run().
io::Task<Answer> job_will_run(Controller& c, Call call) {
  const auto* received = call.as<wire::JobDesc>();
  if (!received) co_return rc_answer(call, Errc::communications_receive);
  if (const JobId id = received->step_id.job_id; id.v != 0 && id.v != kNoVal32) {
    const auto snapshot = c.replica.snapshot();
    const model::Job* job = snapshot->job(id);
    if (!job) co_return rc_answer(call, Errc::invalid_job_id);
    if (!c.may(call.uid, Action::view_job, policy::target_of(*job))) co_return rc_answer(call, Errc::access_denied);
    if (!job->state.pending()) co_return rc_answer(call, Errc::disabled);
    co_return co_await foretold(c, call, snapshot, as_if_free(*job, snapshot->lowest_priority));
  }
  auto checking = check_submission(c, {call.uid, call.gid, call.peer, call.version}, *received, Submission::will_run);
  auto [checked, words] = co_await checking;
  if (!checked) co_return refusal(call, without_words(checked.error()), std::move(words));
  auto snapshot = c.replica.snapshot();
  auto job = trial_job(*snapshot, *checked, io::now());
  if (!job) co_return refusal(call, job.error());
  co_return co_await foretold(c, call, snapshot, after_move_by_budget(*snapshot, std::move(*job), io::now()),
                              std::move(words));
}

}  // namespace flurm::ctld
