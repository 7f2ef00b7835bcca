// http_api/own_jobs.cpp — see own_jobs.hpp.
#include "http_api/own_jobs.hpp"

#include "acct/limit_reason.hpp"
#include "http_api/causes.hpp"
#include "http_api/expected_start.hpp"
#include "http_api/job_end.hpp"
#include "http_api/usage_review.hpp"
#include "io/clock.hpp"
#include "translate/scheduler_view.hpp"

namespace flurm::api {
namespace {

constexpr std::size_t kListedMax = 10, kAssessedMax = 10;

/// Pending jobs with the same reason in squeue, and the same partitions.
struct PendingGroup {
  std::uint64_t count = 0;
  const model::Job* first = nullptr;
  std::optional<sched::Explanation> assessment;  ///< of `first`
};

struct UserJobs {
  std::vector<const model::Job*> running, suspended, failed;
  std::map<std::pair<model::JobReason, std::string_view>, PendingGroup> pending;
  std::uint64_t pending_count = 0, other_ended = 0;

  void add(const model::Job& job) {
    if (job.state.has(model::job_flag::revoked)) return;
    if (job.state.pending()) {
      PendingGroup& group = pending[{job.reason, job.partition}];
      group.count += job.pending_count();
      pending_count += job.pending_count();
      if (!group.first || job.priority > group.first->priority) group.first = &job;
    } else if (!job.state.ended()) {
      (job.state.suspended() ? suspended : running).push_back(&job);
    } else if (has_failed(job)) {
      failed.push_back(&job);
    } else {
      other_ended += job.pending_count();
    }
  }
};

std::string job_line(const model::Job& job, const std::string& text) {
  return printable(fmt::format("  {:<10} {:<16.16} {}", job_label(job), job.request->name.str(), text)) + "\n";
}

Json listed(Report& out, const State& state, std::string_view title, const std::vector<const model::Job*>& jobs,
            const std::function<std::string(const model::Job&)>& describe) {
  Json list = Json::list();
  if (!jobs.empty()) out.text += fmt::format("\n{}\n", title);
  for (const model::Job* job : std::span(jobs).first(std::min(jobs.size(), kListedMax))) {
    list.add(Json::object().set("job", job_json(state, *job)).set("text", describe(*job)));
    out.text += job_line(*job, describe(*job));
  }
  if (jobs.size() > kListedMax) out.text += fmt::format("  and {} more\n", jobs.size() - kListedMax);
  return list;
}

/// The largest first.
std::vector<PendingGroup> groups_of(const UserJobs& jobs) {
  std::vector<PendingGroup> groups;
  groups.reserve(jobs.pending.size());
  for (const auto& [key, group] : jobs.pending) groups.push_back(group);
  std::ranges::stable_sort(groups, std::greater(), &PendingGroup::count);
  return groups;
}

Json pending_groups(Report& out, const Asked& asked, const std::vector<PendingGroup>& groups, TimeS now) {
  const State& state = *asked.state;
  Json list = Json::list();
  if (!groups.empty()) out.text += "\nPending\n";
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const model::Job& job = *groups[i].first;
    const std::string reason = acct::reason_name(job.reason);
    Json entry = Json::object().set("reason", reason).set("count", groups[i].count).set("first", job_json(state, job));
    out.text += job_line(
        job, groups[i].count == job.pending_count()
                 ? reason
                 : fmt::format("{} (and {})", reason, count_text(groups[i].count - job.pending_count(), "other job")));
    if (const auto& assessment = groups[i].assessment) {
      const sched::Explanation& found = *assessment;
      const ExpectedStart start = expected_start(state, asked.viewer, job, found, now);
      const std::string cause = found.obstacles.empty() ? "" : found.obstacles[deciding_obstacle(found.obstacles)].text;
      entry.set("cause", cause).set("start", start.json);
      out.text += printable(fmt::format("      {}{}Start: {}.", cause, cause.empty() ? "" : " ", start.brief)) + "\n";
    }
    list.add(entry);
  }
  return list;
}

UserJobs jobs_of_user(const Asked& asked) {
  const std::string other = asked.parameter("user");
  UserJobs jobs;
  asked.state->jobs.for_each([&](std::uint64_t, const auto& job) {
    const model::JobRequest& request = *job->request;
    if ((other.empty() ? request.user_id == asked.viewer.uid : request.user_name.str() == other) &&
        asked.viewer.sees(*job))
      jobs.add(*job);
    return true;
  });
  std::ranges::reverse(jobs.failed);
  return jobs;
}

std::string run_text(const Asked& asked, const model::Job& job, TimeS now) {
  const State& state = *asked.state;
  if (job.state.completing())
    return fmt::format("{}; its nodes are cleaning up", job.preempt_time ? "preempted" : "requeued");
  std::string text = fmt::format("{} on {}", span_text(job.run_time(now)), job.allocation ? job.allocation->nodes : "");
  if (is_being_preempted(job))
    return fmt::format("{}, being preempted by {} in {}", text, preemptor_text(state, asked.viewer, job),
                       span_text(job.end_time - now));
  if (const auto left = time_left_of(state, job, now)) text += fmt::format(", {} left", span_text(*left));
  return text;
}

Report report_on(const Asked& asked, const UserJobs& jobs, const std::vector<PendingGroup>& groups, TimeS now) {
  const State& state = *asked.state;
  const std::string other = asked.parameter("user"), user = other.empty() ? asked.viewer.name : other;
  const std::string summary = fmt::format(
      "User {} has {} running{} and {} pending{}.", user, count_text(jobs.running.size(), "job"),
      jobs.suspended.empty() ? "" : fmt::format(", {} suspended", jobs.suspended.size()), jobs.pending_count,
      jobs.failed.empty() ? "" : fmt::format("; {} failed recently", jobs.failed.size()));
  Report out{Json::object().set("summary", summary), printable(summary) + "\n"};
  const auto describe_run = [&](const model::Job& job) { return run_text(asked, job, now); };
  out.json.set("running", listed(out, state, "Running", jobs.running, describe_run));
  out.json.set("suspended", listed(out, state, "Suspended", jobs.suspended, describe_run));
  out.json.set("pending", pending_groups(out, asked, groups, now));
  out.json.set("failed", listed(out, state, "Failed", jobs.failed, [&](const model::Job& job) {
                 return cause_of_end(state, asked.viewer, job).value_or(Failure{}).text;
               }));
  out.json.set("counts", Json::object()
                             .set("running", jobs.running.size())
                             .set("suspended", jobs.suspended.size())
                             .set("pending", jobs.pending_count)
                             .set("failed", jobs.failed.size())
                             .set("other_ended", jobs.other_ended));
  return out;
}

}  // namespace

io::Task<Report> own_jobs(WorkerGroup& workers, sched::Limits limits, const Asked& asked) {
  const TimeS now = io::now();
  const sched::View view = ctld::scheduler_view(*asked.state);
  UserJobs jobs;
  std::vector<PendingGroup> groups;
  auto searching = workers.run(asked.viewer.name, [&] {
    jobs = jobs_of_user(asked);
    groups = groups_of(jobs);
  });
  co_await searching;
  for (PendingGroup& group : std::span(groups).first(std::min(groups.size(), kAssessedMax))) {
    if (!view.pending.find(group.first->id.v)) continue;
    auto assessing = workers.run(asked.viewer.name, [&] {
      group.assessment = sched::assess(planner_of_worker(), view, limits, group.first->id, now, local_recurrence(now));
      add_other_obstacles(*asked.state, *asked.config, *group.first, now, *group.assessment);
    });
    co_await assessing;
  }
  Report report;
  auto reporting = workers.run(asked.viewer.name, [&] { report = report_on(asked, jobs, groups, now); });
  co_await reporting;
  co_return report;
}

}  // namespace flurm::api
