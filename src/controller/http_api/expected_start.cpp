// http_api/expected_start.cpp — see expected_start.hpp.
#include "http_api/expected_start.hpp"

#include "http_api/causes.hpp"
#include "translate/calendar.hpp"

namespace flurm::api {
namespace {

using sched::Certainty;

/// Null unless a budget is what the job waits for longest.
const sched::Obstacle* deciding_budget(const sched::Explanation& found) {
  const sched::Obstacle* cause =
      found.obstacles.empty() ? nullptr : &found.obstacles[deciding_obstacle(found.obstacles)];
  return cause && cause->about == sched::Obstacle::About::budget ? cause : nullptr;
}

std::string why_unknown(const State& state, const sched::Explanation& found) {
  using enum model::JobReason;
  if (const sched::Obstacle* budget = deciding_budget(found))
    return budget->until ? "The job can start when the budget is renewed, or earlier with a further grant."
                         : "Unknown until enough of the budget is available.";
  if (found.forecast) return "Unknown: waiting for a job that has no time limit.";
  if (found.obstacles.empty()) return "Unknown.";
  const sched::Obstacle& cause = found.obstacles[deciding_obstacle(found.obstacles)];
  if (cause.about == sched::Obstacle::About::usage) return "Unknown while the limit applies.";
  switch (cause.reason) {
    case held_user:
    case held_admin:
      return "Unknown while the job is held.";
    case dependency:
      return "Unknown while the job depends on others.";
    case begin_time:
      return "Backfill plans the job once its begin time has come.";
    case deadline:
      return "Unknown: the planned start is too late for the deadline.";
    case node_not_avail:
      return "Unknown while the nodes are out of service.";
    case part_down:
    case part_inactive:
      return "Unknown while the partition starts no jobs.";
    case priority:
    case resources:
    case reservation:
      return state.settings.backfill ? "Unknown: backfill has not planned the job yet."
                                     : "Unknown: estimates require SchedulerType=sched/backfill.";
    default:
      return "Unknown while the cause lasts.";
  }
}

std::string certainty_text(const State& state, const model::Job& job, const sched::Explanation& found,
                           Certainty certainty) {
  if (state.migration.beside_slurm() && certainty <= Certainty::likely)
    return "Estimate: during the migration, Slurm may compute other priorities and another start for its jobs.";
  switch (certainty) {
    case Certainty::now:
      return "Now.";
    case Certainty::firm:
      return "Firm: earlier if running jobs finish early, later only if a node fails or another job gets a higher "
             "priority.";
    case Certainty::likely:
      return found.forecast->is_predicted
                 ? "Estimate, not firm: this cluster plans with predicted run times, and jobs that run longer delay "
                   "this one."
                 : "Estimate: assumes that the jobs ahead use their full time limits. Other jobs may still overtake "
                   "this one.";
    case Certainty::never:
      if (deciding_budget(found)) return "Never, unless the request changes or the account gets a further grant.";
      return job.reason == model::JobReason::dependency_never_satisfied
                 ? "Never, unless the job that it depends on is requeued, as by 'flurm rerun'. Otherwise cancel this "
                   "one, or remove its dependency: " +
                       update_command(job, "Dependency=")
                 : "Never, unless the request or the cluster's configuration changes.";
    default:
      return why_unknown(state, found);
  }
}

}  // namespace

sched::Recurrence local_recurrence(TimeS now) {
  return [now](model::Reservation& each) { return ctld::move_to_next_occurrence(each, now, kLocalZone); };
}

std::string update_command(const model::Job& job, std::string_view arguments) {
  constexpr std::size_t kTasksBytesMax = 2000;
  if (arguments.empty()) return "";
  if (!job.array || job.array->task != kNoVal32)
    return fmt::format("scontrol update JobId={} {}", job_label(job), arguments);
  // scontrol resizes only single jobs, and knows no ranges with a step.
  if (arguments.starts_with("NumNodes=") || arguments.starts_with("ReqNodeList=")) return "";
  std::string tasks;
  for (const model::TaskSet::Range& range : job.array->pending.ranges()) {
    const bool is_span = range.step == 1 && range.last != range.first;
    if (is_span) tasks += fmt::format(",{}-{}", range.first, range.last);
    for (std::uint64_t task = range.first; !is_span && task <= range.last && tasks.size() <= kTasksBytesMax;
         task += range.step)
      tasks += fmt::format(",{}", task);
  }
  if (tasks.empty() || tasks.size() > kTasksBytesMax) return "";
  return fmt::format("scontrol update 'JobId={}_[{}]' {}", job.array->array_job.v, tasks.substr(1), arguments);
}

ExpectedStart expected_start(const State& state, const Viewer& viewer, const model::Job& job,
                             const sched::Explanation& found, TimeS now) {
  const Certainty certainty =
      found.certainty == Certainty::firm && state.migration.beside_slurm() ? Certainty::likely : found.certainty;
  const bool is_planned = certainty == Certainty::firm || certainty == Certainty::likely;
  const TimeS time = is_planned ? found.forecast->start : certainty == Certainty::now ? now : TimeS{};
  const std::string nodes = is_planned ? found.forecast->nodes : "",
                    text = certainty_text(state, job, found, certainty);
  // Apart from the job's own begin time, only reservations and the renewal of a budget set an earliest start.
  TimeS earliest = viewer.may(Action::view_reservations) || found.earliest_start == job.request->begin_time
                       ? found.earliest_start
                       : TimeS{};
  if (const sched::Obstacle* budget = deciding_budget(found); budget && certainty == Certainty::unknown)
    earliest = std::max(earliest, budget->until);
  ExpectedStart out{.json = Json::object(), .lines = {}, .brief = certainty == Certainty::now ? "now" : "unknown"};
  if (is_planned) {
    out.lines.push_back(fmt::format("{} on {}.", moment_text(time, now), nodes));
    out.brief = (certainty == Certainty::firm ? "by " : "about ") + moment_text(time, now);
  }
  if (earliest && earliest != time) out.lines.push_back(fmt::format("Not before {}.", moment_text(earliest, now)));
  if (earliest && !is_planned) out.brief = "not before " + moment_text(earliest, now);
  if (certainty == Certainty::never) out.brief = "never";
  out.lines.push_back(text);
  if (found.likely_start) {
    out.lines.push_back(
        fmt::format("Likely start, based on recent run times: {}.", moment_text(found.likely_start, now)));
    out.brief += ", likely " + moment_text(found.likely_start, now);
  }
  constexpr const char* kNames[] = {"now", "firm", "likely", "unknown", "unknown"};
  out.json.set("time", time)
      .set("likely_time", found.likely_start)
      .set("earliest_time", earliest)
      .set("never", certainty == Certainty::never)
      .set("nodes", nodes)
      .set("certainty", kNames[static_cast<std::size_t>(certainty)])
      .set("text", text);
  return out;
}

}  // namespace flurm::api
