// http_api/explanation.cpp — see explanation.hpp. Each part goes into the JSON and the text at once.
#include "http_api/explanation.hpp"

#include "acct/limit_reason.hpp"
#include "http_api/attempts.hpp"
#include "http_api/budget_access.hpp"
#include "http_api/causes.hpp"
#include "http_api/expected_start.hpp"
#include "http_api/failure_groups.hpp"
#include "http_api/job_costs.hpp"
#include "http_api/job_end.hpp"
#include "http_api/job_request.hpp"
#include "http_api/other_qos.hpp"
#include "http_api/priorities.hpp"
#include "http_api/usage_review.hpp"
#include "leader/scheduler.hpp"
#include "model/dependency.hpp"
#include "recovery/rerun.hpp"
#include "sched/types/explain.hpp"
#include "state/jobs/retries.hpp"

namespace flurm::api {
namespace {

constexpr std::size_t kJobsInText = 3;

/// What preemption and the site's rules have to do with a remedy, by Remedy::option.
using RemedyNotes = std::map<std::string, std::string>;

std::string ending_text(const model::Job& job) {
  const auto code = own_exit_code(job);
  return fmt::format("ended as {}{}", model::job_state_name({job.state.base, 0}),
                     code ? " with exit code " + *code : "");
}

class Explainer {
 public:
  Explainer(const State& state, const Viewer& viewer, const model::Job& job, TimeS now)
      : state_(state), viewer_(viewer), job_(job), now_(now) {
    if (job.state.pending()) priorities_.emplace(state, now);
    out_.json.set("job", job_json(state, job));
  }

  Report waiting(const sched::Explanation& found, const RemedyNotes& notes) && {
    begin(found.starts_now ? "will start in the next scheduling cycle."
                           : fmt::format("is pending, submitted {} ago.", span_text(now_ - job_.submit_time)));
    Json obstacles = Json::list();
    for (const sched::Obstacle& each : found.obstacles) obstacles.add(obstacle(each));
    const std::size_t cause = deciding_obstacle(found.obstacles);
    if (!found.obstacles.empty()) {
      out_.json.set("cause", cause);
      out_.text += "\nCause\n";
      say_obstacle(found.obstacles[cause], true);
    }
    const ExpectedStart start = expected_start(state_, viewer_, job_, found, now_);
    out_.json.set("start", start.json);
    out_.text += "\nExpected start\n";
    for (const std::string& line : start.lines) say("  " + line);
    add_remedies(found, notes);
    if (found.obstacles.size() > 1) out_.text += "\nOther reasons\n";
    for (std::size_t i = 0; i < found.obstacles.size(); ++i)
      if (i != cause) say_obstacle(found.obstacles[i], false);
    if (job_.priority != 0 && found.certainty != sched::Certainty::never) priority_table(found.obstacles);
    out_.json.set("eligible", !found.is_ineligible)
        .set("obstacles", obstacles)
        .set("priority", priorities_->of(job_).json());
    siblings();
    add_costs(out_, state_, viewer_, job_, now_);
    add_attempts(out_, state_, viewer_, job_, now_);
    add_request(out_, state_, viewer_, job_);
    return std::move(out_);
  }

  Report started(const RunDetails& details) && {
    array_ = details.array;
    const auto limit = time_limit_of(state_, job_);
    const std::string ran = span_text(job_.run_time(now_)), nodes = job_.allocation ? job_.allocation->nodes : "";
    const auto left = time_left_of(state_, job_, now_);
    const auto exit_code = own_exit_code(job_);
    if (exit_code) out_.json.set("exit_code", *exit_code);
    if (const auto other = visible_preemptor(state_, viewer_, preemptor_of(state_, job_)))
      out_.json.set("preempted_by", *other);
    if (job_.state.ended())
      begin(!job_.allocation ? fmt::format("ended as {} before it {}.", model::job_state_name({job_.state.base, 0}),
                                           job_.restart_count == 0 ? "started" : "could run again")
                             : fmt::format("{} after {} on {}.", ending_text(job_), ran, nodes));
    else if (state::is_undecided(job_))
      begin("has failed. It may be retried when its nodes have cleaned up.");
    else if (job_.state.completing() && job_.preempt_time)
      begin(fmt::format("was preempted by {}, and is requeued when its nodes have cleaned up.",
                        preemptor_text(state_, viewer_, job_)));
    else if (job_.state.completing())
      begin("was requeued and is waiting for its nodes to finish cleaning up.");
    else if (is_being_preempted(job_))
      begin(fmt::format("is being preempted by {}, after {} on {}. Its grace time ends at {}.",
                        preemptor_text(state_, viewer_, job_), ran, nodes, moment_text(job_.end_time, now_)));
    else if (job_.state.has(model::job_flag::configuring))
      begin(
          fmt::format("is allocated {} and is waiting for the nodes to boot or for PrologSlurmctld to finish.", nodes));
    else if (job_.state.suspended())
      begin(fmt::format("is suspended {}. It has run for {} on {}{}.",
                        job_.waits_turn ? "while other jobs use its cores" : "until an operator resumes it", ran, nodes,
                        left ? fmt::format(", and has {} left", span_text(*left)) : ""));
    else
      begin(fmt::format(
          "has been running for {} on {} {}.", ran, nodes,
          limit ? "and reaches its time limit at " + moment_text(job_.end_time, now_) : "without a time limit"));
    if (const std::optional<Failure> failure = shown_failure(details)) {
      out_.json.set("failure", Json::object().set("kind", failure->kind).set("text", failure->text));
      out_.text += "\nCause\n";
      say("  " + failure->text);
    }
    if (details.replacement.v != 0)
      add_replacement(details.replacement);
    else if (!array_ && has_failed(job_))
      add_rerun();
    if (const std::string text = step_failure_of(job_); !text.empty()) {
      out_.json.set("step_failure", text);
      out_.text += "\nSteps\n";
      say("  " + text);
    }
    if (details.usage && details.usage->wait) add_wait(*details.usage->wait);
    if (job_.state.ended() && job_.allocation) review_ended_run(out_, job_, limit, earlier_runs(state_, job_));
    if (details.usage) review_live_usage(out_, job_, *details.usage);
    if (!array_) add_costs(out_, state_, viewer_, job_, now_);
    add_attempts(out_, state_, viewer_, job_, now_);
    add_request(out_, state_, viewer_, job_);
    if (!array_) return std::move(out_);
    out_.json.set("array", array_->json());
    out_.text = array_->text();
    if (const auto failure = array_->first_failed() ? std::nullopt : shown_failure(details))
      say(fmt::format("  {}: {}", job_label(job_), failure->text));
    return std::move(out_);
  }

  /// The origin's record of a job that is on other clusters.
  Report elsewhere() && {
    const std::string holder = state_.federation.names(model::cluster_bit(job_.fed->holder));
    begin(job_.state.ended() && holder.empty()
              ? "is no longer tracked here: its cluster has left the federation, or its lock was released."
          : job_.state.ended()
              ? fmt::format("ended as {} on cluster {}.", model::job_state_name({job_.state.base, 0}), holder)
          : job_.fed->started ? fmt::format("is running on cluster {}.", holder)
                              : "is pending on other clusters.");
    if (!job_.state.ended()) siblings();
    return std::move(out_);
  }

 private:
  std::optional<Failure> shown_failure(const RunDetails& details) const {
    if (array_ && array_->first_failed()) return cause_of_end(state_, viewer_, *array_->first_failed());
    return cause_of_end(state_, viewer_, job_, details.canceller);
  }

  void add_replacement(JobId id) {
    out_.json.set("replaced_by", id.v);
    out_.text += "\nRerun\n";
    say("  " + replacement_sentence(id));
  }

  void add_rerun() {
    const std::string name = job_.het ? std::to_string(job_.het->leader().v) : job_label(job_);
    const std::string command = rerun_command(state_, viewer_, job_, name, {recovery::end_cause(job_)});
    if (command.empty()) return;
    out_.json.set("rerun", command);
    out_.text += "\nTo run it again\n";
    say("  " + command);
  }

  void add_wait(const Error& wait) {
    const bool hides_path = wait.code == Errc::io && !viewer_.may(Action::view_job_paths);
    std::string text = fmt::format("{}: {}.", wait.code == Errc::eagain ? "The job is held up" : "Progress is unknown",
                                   hides_path ? "a file of the job cannot be used" : wait.text);
    if (job_.request->stall_timeout_s != 0) text += " The stall timeout does not run meanwhile.";
    out_.json.set("progress", text);
    out_.text += "\nProgress\n";
    say("  " + text);
  }

  void siblings() {
    if (!job_.fed || job_.fed->local_only) return;
    const fed::Federation& federation = state_.federation;
    const model::Federated& record = *job_.fed;
    const model::ClusterId origin = model::origin_of(job_.id);
    Json clusters = Json::list();
    out_.text += "\nFederation\n";
    for (const fed::Member& member : federation.members) {
      const model::ClusterSet bit = model::cluster_bit(member.id);
      if (!(record.viable & bit) && member.id != origin) continue;
      const fed::Sibling* sibling = federation.sibling(member.id);
      const bool reachable = !sibling || sibling->reachable;
      const std::string_view copy = record.holder == member.id ? (record.started ? "running" : "holds the lock")
                                    : !(record.viable & bit)   ? "not eligible"
                                    : federation.routing.disabled & bit         ? "disabled by an administrator"
                                    : origin != federation.self                 ? (sibling ? "eligible" : "pending")
                                    : record.active & bit                       ? "pending"
                                    : record.deferred & bit                     ? "will be retried"
                                    : record.declined & bit                     ? "rejected or removed"
                                    : record.route && record.route != member.id ? "not chosen by the routing policy"
                                                                                : "no copy";
      clusters.add(Json::object()
                       .set("cluster", member.name)
                       .set("origin", member.id == origin)
                       .set("reachable", reachable)
                       .set("copy", copy));
      say(fmt::format("  {}{}: {}{}", member.name, member.id == origin ? " (origin)" : "", copy,
                      reachable ? "" : ", unreachable"));
    }
    out_.json.set("federation", clusters);
  }

  void say(const std::string& text) { out_.text += printable(text) + "\n"; }

  void begin(const std::string& rest) {
    const std::string summary =
        fmt::format("Job {} ({}, {}) {}", job_label(job_), job_.request->name, job_.request->user_name, rest);
    out_.json.set("summary", array_ ? array_->sentence() : summary);
    say(summary);
  }

  void add_remedies(const sched::Explanation& found, const RemedyNotes& notes) {
    Json options = Json::list(), changes = Json::list();
    std::optional<bool> section;
    for (const sched::Remedy& each : found.remedies) {
      if (each.changed.partition != job_.partition && !viewer_.may(Action::view_partitions)) continue;
      if (std::exchange(section, each.starts_now) != each.starts_now)
        out_.text += !each.starts_now      ? "\nAny one of these changes would let the job start later\n"
                     : found.is_ineligible ? "\nIf it were eligible, any one of these changes would start the job now\n"
                                           : "\nAny one of these changes would start the job now\n";
      const std::string command = update_command(job_, each.update);
      if (each.starts_now) options.add(each.option);
      const std::string note = notes.contains(each.option) ? notes.at(each.option) : "";
      changes.add(Json::object()
                      .set("text", each.text)
                      .set("command", command)
                      .set("starts_now", each.starts_now)
                      .set("note", note));
      say(fmt::format("  {:<22} {}", each.text, with_note(command.empty() ? "(submit the job again)" : command, note)));
    }
    out_.json.set("remedies", options).set("changes", changes);
  }

  /// Of the job, below the first of those that are ahead of it.
  void priority_table(const std::vector<sched::Obstacle>& obstacles) {
    std::vector<const model::Job*> jobs;
    if (const auto ahead = std::ranges::find(obstacles, model::JobReason::priority, &sched::Obstacle::reason);
        ahead != obstacles.end())
      for (const JobId id : ahead->jobs)
        if (const model::Job* other = state_.job(id); other && viewer_.sees(*other) && jobs.size() < kJobsInText)
          jobs.push_back(other);
    jobs.push_back(&job_);
    out_.text += "\nPriority\n" + priorities_->table(jobs);
  }

  std::string detail_of(const sched::Obstacle& each) const {
    if (each.about == sched::Obstacle::About::budget)
      return BudgetAccess(state_, viewer_).sees_budgets_of(job_, now_) ? each.detail : "";
    using enum Action;
    constexpr Action kNeeded[] = {view_cluster, view_nodes, view_partitions, view_reservations, view_shares};
    return viewer_.may(kNeeded[static_cast<std::size_t>(each.about)]) ? each.detail : "";
  }

  std::vector<const model::Job*> visible_jobs(const sched::Obstacle& each) const {
    std::vector<const model::Job*> jobs;
    for (const JobId id : each.jobs)
      if (const model::Job* other = state_.job(id); other && viewer_.sees(*other)) jobs.push_back(other);
    return jobs;
  }

  std::string role_of(const model::Job& other, const sched::Obstacle& in) const {
    if (other.state.pending()) return fmt::format("is pending with priority {}", priorities_->of(other).total);
    if (other.state.ended() || !other.allocation) return ending_text(other);
    const std::string until = is_being_preempted(other)
                                  ? "and is being preempted, until " + moment_text(other.end_time, now_)
                              : other.state.suspended()      ? "and is suspended"
                              : time_limit_of(state_, other) ? "until " + moment_text(other.end_time, now_)
                                                             : "without a time limit";
    if (in.reason == model::JobReason::licenses) return fmt::format("holds {} {}", other.licenses(), until);
    std::map<std::string, std::uint64_t> gres;
    for (const model::NodeShare& share : other.allocation->shares)
      for (const model::GresShare& each : share.gres) gres[each.name] += each.used_up();
    std::string held = count_text(other.allocation->total_cpus(), "CPU");
    for (const auto& [name, count] : gres)
      if (count != 0) held += " and " + sched::gres_text(count, name, "");
    return fmt::format("is using {} on {} {}", held, other.allocation->nodes, until);
  }

  void say_obstacle(const sched::Obstacle& each, bool with_jobs) {
    say(fmt::format("  {}{}: {}", acct::reason_name(each.reason), each.partition.empty() ? "" : " in " + each.partition,
                    each.text));
    if (!detail_of(each).empty()) say("    " + detail_of(each));
    if (each.until) say("    Until " + moment_text(each.until, now_) + ".");
    if (!with_jobs || each.reason == model::JobReason::priority) return;  // those are in the table
    std::vector<const model::Job*> jobs = visible_jobs(each);
    jobs.resize(std::min(jobs.size(), kJobsInText));
    for (const model::Job* other : jobs)
      say(fmt::format("    {:>10}  {:<10} {}", job_label(*other), other->request->user_name, role_of(*other, each)));
    if (each.job_count > jobs.size())
      say(fmt::format("    {:>10}  {}", "", count_text(each.job_count - jobs.size(), "other job")));
  }

  Json obstacle(const sched::Obstacle& each) const {
    const std::string reason = acct::reason_name(each.reason), detail = detail_of(each);
    Json jobs = Json::list();
    std::size_t more = each.job_count;
    for (const model::Job* other : visible_jobs(each)) {
      --more;
      Json entry = Json::object().set("job", job_json(state_, *other)).set("text", role_of(*other, each));
      jobs.add(other->state.pending() ? entry.set("priority", priorities_->of(*other).json()) : entry);
    }
    return Json::object()
        .set("reason", reason)
        .set("text", each.text)
        .set("detail", detail)
        .set("partition", each.partition)
        .set("until", each.until)
        .set("permanent", each.is_permanent)
        .set("jobs", jobs)
        .set("other_jobs", more);
  }

  const State& state_;
  const Viewer& viewer_;
  const model::Job& job_;
  TimeS now_;
  const ArraySummary* array_ = nullptr;
  std::optional<Priorities> priorities_;
  Report out_;
};

/// squeue's reason for such a job does not say what has happened.
void explain_automatic_hold(const State& state, const model::Job& job, sched::Obstacle& hold) {
  const auto attempts = state.attempts.of_job(job.id);
  const std::string node =
      attempts.empty() || attempts.back()->failed_node.empty() ? "its node" : attempts.back()->failed_node;
  hold.detail = hold.text;
  hold.text =
      job.state_desc.str().starts_with("user env")
          ? fmt::format("The user's login environment could not be read on {}, so the job was requeued and held.", node)
          : fmt::format("The Prolog or the launch failed on {}, so the job was requeued and held.", node);
}

bool is_elsewhere(const model::Job& job) {
  return job.fed && job.state.has(model::job_flag::revoked) &&
         (job.fed->active || job.fed->deferred || job.state.ended());
}

}  // namespace

Report run_explanation(const State& state, const Viewer& viewer, const model::Job& job, const RunDetails& details,
                       TimeS now) {
  Explainer explainer(state, viewer, job, now);
  return is_elsewhere(job) ? std::move(explainer).elsewhere() : std::move(explainer).started(details);
}

Report explanation(sched::Planner& planner, const State& state, const conf::Config& config,
                   const model::BackfillPolicy& policy, const Viewer& viewer, const model::Job& job,
                   const ArraySummary* array, TimeS now) {
  if (is_elsewhere(job) || !job.state.pending()) return run_explanation(state, viewer, job, {}, now);
  const sched::Limits limits = ctld::scheduler_limits(config, policy);
  sched::Explanation found =
      sched::explain(planner, ctld::scheduler_view(state), limits, job.id, now, local_recurrence(now));
  if (job.priority == 0 && job.state_desc.str().ends_with("failed requeued held"))
    explain_automatic_hold(state, job, found.obstacles.front());
  for (sched::Obstacle& each : found.obstacles)  // another component's dependencies have another text
    if (each.detail == "Dependency=" + model::dependencies_text(job.dependencies)) name_awaited_jobs(state, job, each);
  RemedyNotes notes;
  for (const sched::Remedy& each : found.remedies)
    if (each.changed.partition != job.partition) notes[each.option] = preemption_note(state, each.changed, {});
  if (!found.starts_now && !found.is_ineligible && viewer.may(Action::inspect_job, job))
    for (QosRemedy& each : other_qos_remedies(planner, state, config, limits, job, now)) {
      notes[each.remedy.option] = std::move(each.note);
      found.remedies.insert(std::ranges::find(found.remedies, false, &sched::Remedy::starts_now),
                            std::move(each.remedy));
    }
  // The script is not asked: it cannot tell a trial from an update, and may act on one.
  if (config.job_submit_plugins.contains("lua"))
    for (const sched::Remedy& each : found.remedies) {
      std::string& note = notes[each.option];
      note += fmt::format("{}the site's rules may refuse this", note.empty() ? "" : "; ");
    }
  // The largest request that fits would reveal a balance.
  if (std::ranges::count(found.obstacles, sched::Obstacle::About::budget, &sched::Obstacle::about) != 0 &&
      !BudgetAccess(state, viewer).sees_budgets_of(job, now))
    found.remedies.clear();
  add_other_obstacles(state, config, job, now, found);
  Report report = Explainer(state, viewer, job, now).waiting(found, notes);
  if (!array) return report;
  report.json.set("array", array->json());
  report.text = array->text() + "\n" + report.text;
  return report;
}

}  // namespace flurm::api
