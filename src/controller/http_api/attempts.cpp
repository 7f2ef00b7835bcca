// http_api/attempts.cpp — see attempts.hpp.
#include "http_api/attempts.hpp"

#include <algorithm>
#include <span>

#include "base/plural.hpp"
#include "conf/values.hpp"
#include "http_api/causes.hpp"
#include "http_api/node_health.hpp"
#include "http_api/usage_review.hpp"
#include "recovery/cause.hpp"
#include "recovery/gpus_of_run.hpp"
#include "recovery/idle_gpus.hpp"
#include "recovery/options.hpp"
#include "recovery/retry.hpp"
#include "state/jobs/retries.hpp"

namespace flurm::api {
namespace {

using model::Attempt;
using model::Outcome;
using AttemptList = std::vector<const Attempt*>;

std::string attempt_label(const Attempt& attempt) {
  return attempt.task == kNoVal32 ? std::to_string(attempt.job.v)
                                  : fmt::format("{}_{}", attempt.array_job.v, attempt.task);
}

std::string how_it_ended(const State& state, const Attempt& attempt, const Viewer& viewer) {
  if (attempt.outcome == Outcome::preempted && visible_preemptor(state, viewer, attempt.preempted_by))
    return fmt::format("Was preempted by job {}.", attempt.preempted_by.v);
  return recovery::ending_sentence(attempt.outcome, attempt.exit_code, attempt.failed_node);
}

std::string attempt_text(const State& state, const Attempt& attempt, const Viewer& viewer) {
  const bool may_be_node =
      attempt.outcome == Outcome::error || attempt.outcome == Outcome::stall || attempt.outcome == Outcome::launch;
  const std::string verdict =
      may_be_node ? verdict_on_nodes(state, viewer, attempt.nodes, attempt.start, attempt.end, attempt.gpus) : "";
  std::string text = how_it_ended(state, attempt, viewer);
  for (const std::string& part : {visible_evidence(viewer, attempt.evidence), verdict, attempt.decision})
    if (!part.empty()) text += " " + part;
  return text;
}

Json attempt_json(const State& state, const Attempt& attempt, const Viewer& viewer) {
  return Json::object()
      .set("job_id", attempt.job.v)
      .set("label", attempt_label(attempt))
      .set("attempt", attempt.restart_count + 1)
      .set("start_time", attempt.start)
      .set("end_time", attempt.end)
      .set("run_seconds", attempt.run_s())
      .set("nodes", attempt.nodes)
      .set("gpus", attempt.gpus)
      .set("outcome", model::outcome_name(attempt.outcome))
      .set("exit_code", exit_code_text(attempt.exit_code))
      .set("failed_node", attempt.failed_node)
      .set("preempted_by", visible_preemptor(state, viewer, attempt.preempted_by))
      .set("text", attempt_text(state, attempt, viewer));
}

std::string attempt_line(const State& state, const Attempt& attempt, const Viewer& viewer, std::string_view name) {
  return printable(fmt::format("  {:>3}  {}  {:>10}  {}  {}", name, local_time_text(attempt.start),
                               span_text(attempt.run_s()), recovery::nodes_with_gpus(attempt.nodes, attempt.gpus),
                               attempt_text(state, attempt, viewer))) +
         "\n";
}

void add_timeline(Report& report, const State& state, const Viewer& viewer, const AttemptList& attempts,
                  bool has_text) {
  constexpr std::size_t kShownMax = 100;
  const std::size_t omitted = attempts.size() - std::min(attempts.size(), kShownMax);
  Json list = Json::list();
  if (has_text) report.text += "\nAttempts\n" + (omitted != 0 ? fmt::format("  ({} earlier ones)\n", omitted) : "");
  for (const Attempt* each : std::span(attempts).subspan(omitted)) {
    list.add(attempt_json(state, *each, viewer));
    if (has_text) report.text += attempt_line(state, *each, viewer, std::to_string(each->restart_count + 1));
  }
  report.json.set("attempts", list);
}

/// As a #FLURM line would have them.
std::string retry_options_text(const model::JobRequest& request, const Viewer& viewer) {
  std::string text;
  if (request.retry_count != 0) {
    text += fmt::format(" --retry={} --retry-on={}", request.retry_count, recovery::cause_names(request.retry_on));
    if (!request.retry_exit_codes.empty()) text += " --retry-exit=" + request.retry_exit_codes.str();
    if (request.retry_delay_s != 0) text += " --retry-delay=" + conf::time_text(request.retry_delay_s);
    if (request.retry_memory_percent > 100)
      text += fmt::format(" --retry-mem={:g}x", request.retry_memory_percent / 100.0);
    if (request.retry_time_percent > 100)
      text += fmt::format(" --retry-time={:g}x", request.retry_time_percent / 100.0);
  }
  if (request.continue_count != 0) text += fmt::format(" --continue={}", request.continue_count);
  if (request.stall_timeout_s != 0) text += " --stall-timeout=" + conf::time_text(request.stall_timeout_s);
  if (!request.stall_file.empty() && viewer.may(Action::view_job_paths))
    text += " --stall-file=" + request.stall_file.str();
  return text.empty() ? text : text.substr(1);
}

std::string runs_used_text(const model::JobRequest& request, const model::Recovery& recovery) {
  if (request.recovery_only_reports) return "These defaults of the site are only reported.";
  std::string text;
  if (request.retry_count != 0) text += fmt::format(" Retries used: {} of {}.", recovery.retries, request.retry_count);
  if (request.continue_count != 0)
    text += fmt::format(" Continuations used: {} of {}.", recovery.continuations, request.continue_count);
  if (request.retry_count == 0 && request.stall_timeout_s != 0) text += " A stall ends the job.";
  return text.substr(1);
}

void add_retry_status(Report& report, const Viewer& viewer, const model::Job& job) {
  const model::JobRequest& request = *job.request;
  const std::string options = retry_options_text(request, viewer);
  if (options.empty()) return;
  const model::Recovery recovery = job.recovery ? *job.recovery : model::Recovery();
  std::string text = runs_used_text(request, recovery);
  const std::string avoided = recovery.avoided_nodes;
  if (!job.state.ended() && !avoided.empty()) text += fmt::format(" The job avoids {}.", avoided);
  if (model::keeps_nodes(job))
    text += fmt::format(" It keeps its share of {} until {}, while it waits for a replacement of the failed one.",
                        count_text(recovery.kept.shares.size(), "node"), local_time_text(recovery.kept.until));
  if (recovery.stalled_at && (job.state.running() || job.state.suspended())) {
    text += " The job has stalled. " + visible_evidence(viewer, recovery.evidence);
    if (state::is_ending_for_stall(job))
      text += fmt::format(" It got its signal, and ends at {}.", local_time_text(state::stall_deadline(job)));
  }
  report.json.set("retry", Json::object()
                               .set("options", options)
                               .set("used", recovery.retries)
                               .set("limit", request.retry_count)
                               .set("continuations_used", recovery.continuations)
                               .set("continuations_limit", request.continue_count)
                               .set("avoided_nodes", avoided)
                               .set("stalled_at", recovery.stalled_at)
                               .set("text", text));
  report.text += fmt::format("\nRetries\n  {}\n  {}\n", printable(options), printable(text));
}

void add_idle_gpu_status(Report& report, const model::Job& job, TimeS now) {
  if (!job.recovery || !job.recovery->idle_gpus.since || !job.state.running()) return;
  const model::IdleGpus& record = job.recovery->idle_gpus;
  const std::string text =
      fmt::format("Since {}. {}", local_time_text(record.since), recovery::idle_gpu_warning(record, now));
  report.json.set("idle_gpus", Json::object()
                                   .set("since", record.since)
                                   .set("end_time", record.only_reports ? TimeS{} : record.end_at)
                                   .set("text", text));
  report.text += fmt::format("\nIdle GPUs\n  {}\n", text);
}

bool may_see(const Viewer& viewer, const Attempt& attempt) {
  return viewer.may(Action::view_past_job,
                    {.uid = attempt.user_id, .account = attempt.account, .mcs_label = attempt.mcs_label});
}

bool has_finished_run(const model::Job& job) { return job.state.finished() && job.allocation; }

/// Without those of an earlier job that had its ID.
AttemptList attempts_of(const State& state, const model::Job& job) {
  AttemptList attempts = state.attempts.of_job(job.id);
  std::erase_if(attempts, [&](const Attempt* each) {
    return each->user_id != job.request->user_id ||
           (!has_finished_run(job) && each->restart_count >= job.restart_count);
  });
  return attempts;
}

/// Errors: einval, invalid_job_id.
Result<AttemptList> attempts_of_purged_job(const State& state, const Viewer& viewer, std::string_view label) {
  FLURM_TRY(const JobLabel named, parse_label(label));
  const JobId id = named.task ? state.attempts.job_of_task(JobId{named.id}, *named.task) : JobId{named.id};
  AttemptList attempts = named.component || state.job(id) ? AttemptList() : state.attempts.of_job(id);
  std::erase_if(attempts, [&](const Attempt* each) { return !may_see(viewer, *each); });
  if (attempts.empty()) return fail(Errc::invalid_job_id, "job {} has no recorded attempts", label);
  return attempts;
}

}  // namespace

std::string visible_evidence(const Viewer& viewer, const std::string& evidence) {
  return viewer.may(Action::view_job_paths) ? evidence : "";
}

std::optional<std::uint32_t> visible_preemptor(const State& state, const Viewer& viewer, JobId preemptor) {
  if (preemptor.v == 0) return std::nullopt;
  const model::Job* queued = state.job(preemptor);
  const AttemptList attempts = queued ? AttemptList() : state.attempts.of_job(preemptor);
  const bool is_visible = queued             ? viewer.sees(*queued)
                          : attempts.empty() ? viewer.may(Action::view_past_job)
                                             : may_see(viewer, *attempts.back());
  return is_visible ? std::optional(preemptor.v) : std::nullopt;
}

bool has_past_preemptor(const State& state, const model::Job& job) {
  const auto is_past = [&](JobId id) { return id.v != 0 && !state.job(id); };
  return is_past(preemptor_of(state, job)) ||
         std::ranges::any_of(attempts_of(state, job), is_past, &Attempt::preempted_by);
}

JobId preemptor_of(const State& state, const model::Job& job) {
  if (job.recovery && job.recovery->preempted_by.v != 0) return job.recovery->preempted_by;
  const AttemptList attempts = has_finished_run(job) ? attempts_of(state, job) : AttemptList();
  return attempts.empty() ? JobId{0} : attempts.back()->preempted_by;
}

EarlierRuns earlier_runs(const State& state, const model::Job& job) {
  EarlierRuns runs;
  std::uint32_t count = 0;
  for (const Attempt* each : attempts_of(state, job)) {
    // Accounting does not always have the restart count.
    if (each->restart_count >= job.restart_count && each->start >= job.start_time) continue;
    ++count;
    runs.run_s += static_cast<std::uint64_t>(std::max<std::int64_t>(each->run_s(), 0));
    runs.lacked_memory = runs.lacked_memory || each->outcome == Outcome::memory;
  }
  runs.are_all_known = count >= job.restart_count;
  return runs;
}

void add_attempts(Report& report, const State& state, const Viewer& viewer, const model::Job& job, TimeS now) {
  add_idle_gpu_status(report, job, now);
  const AttemptList attempts = attempts_of(state, job);
  const auto is_notable = [&](const Attempt* each) {
    return each->restart_count != 0 || !has_finished_run(job) || !each->decision.empty() || !each->evidence.empty() ||
           !each->gpus.empty();
  };
  add_timeline(report, state, viewer, attempts, std::ranges::any_of(attempts, is_notable));
  add_retry_status(report, viewer, job);
}

std::optional<std::string> evidence_of_end(const State& state, const model::Job& job, Outcome outcome) {
  if (!job.state.ended()) return std::nullopt;
  if (job.outcome == outcome && job.recovery) return job.recovery->evidence;
  const AttemptList attempts = has_finished_run(job) ? attempts_of(state, job) : AttemptList();
  if (attempts.empty() || attempts.back()->outcome != outcome) return std::nullopt;
  return attempts.back()->evidence;
}

Result<Report> attempts_of_job(const State& state, const Viewer& viewer, std::string_view label) {
  const auto job = find_job(state, viewer, label);
  FLURM_TRY(const AttemptList attempts, job ? attempts_of(state, **job) : attempts_of_purged_job(state, viewer, label));
  const std::string summary = job ? fmt::format("Job {} is {}.", job_label(**job), model::job_state_name((*job)->state))
                                  : fmt::format("Job {} is no longer in the queue.", attempt_label(*attempts.back()));
  Report report{Json::object().set("summary", summary), summary + "\n"};
  add_timeline(report, state, viewer, attempts, !attempts.empty());
  return report;
}

Result<Report> attempts_on_node(const State& state, const Viewer& viewer, std::string_view name) {
  constexpr std::size_t kShownMax = 50;
  if (!state.node(name)) return fail(Errc::invalid_node_name, "node {} not found", name);
  AttemptList attempts = state.attempts.on_node(name);
  if (!viewer.may(Action::view_node_events))  // the counts would show the node's failures
    std::erase_if(attempts, [&](const Attempt* each) {
      return !viewer.may(Action::inspect_job, {.uid = each->user_id}) || !may_see(viewer, *each);
    });
  std::map<Outcome, std::size_t> counts;
  Json list = Json::list(), by_outcome = Json::object();
  std::string lines, totals;
  std::size_t shown = 0;
  for (const Attempt* each : attempts) {
    ++counts[each->outcome];
    if (shown == kShownMax || !may_see(viewer, *each)) continue;
    ++shown;
    list.add(attempt_json(state, *each, viewer));
    lines += attempt_line(state, *each, viewer, fmt::format("{:>10}", attempt_label(*each)));
  }
  for (const auto& [outcome, count] : counts) {
    by_outcome.set(model::outcome_name(outcome), count);
    totals += fmt::format("{}{} {}", totals.empty() ? "" : ", ", model::outcome_name(outcome), count);
  }
  const std::string summary = attempts.empty() ? fmt::format("Node {} has no recorded attempts.", name)
                                               : fmt::format("Recorded attempts on node {}: {}.", name, totals);
  return Report{Json::object().set("summary", summary).set("outcomes", by_outcome).set("attempts", list),
                summary + (lines.empty() ? "\n" : "\n\nLatest attempts\n" + lines)};
}

}  // namespace flurm::api
