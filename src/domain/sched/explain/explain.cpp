// sched/explain/explain.cpp — puts an explanation together from trial passes. See types/explain.hpp.
#include "sched/types/explain.hpp"

#include <algorithm>

#include "base/plural.hpp"
#include "model/dependency.hpp"
#include "sched/explain/idle_trial.hpp"
#include "sched/explain/remedies.hpp"

namespace flurm::sched {
namespace {

using model::JobReason;

void add_ineligibility(const model::Job& job, const std::string& who, TimeS now, std::vector<Obstacle>& out) {
  if (job.priority == 0) {
    const bool by_user = job.reason == JobReason::held_user;
    out.push_back({.reason = job.reason == JobReason::none ? JobReason::held_admin : job.reason,
                   .text = fmt::format("{} is held until {} runs 'scontrol release {}'.", who,
                                       by_user ? "its owner" : "an operator", job.id.v),
                   .detail = job.state_desc});
  }
  if (!job.dependencies.empty()) {
    const bool never = job.reason == JobReason::dependency_never_satisfied;
    Obstacle waits{.reason = never ? job.reason : JobReason::dependency,
                   .text = who + (never ? " has a dependency that can never be satisfied." : " depends on other jobs."),
                   .detail = "Dependency=" + model::dependencies_text(job.dependencies),
                   .is_permanent = never};
    for (const model::Dependency& each : job.dependencies)
      if (each.job.v != 0 && ++waits.job_count <= Obstacle::kJobsMax) waits.jobs.push_back(each.job);
    out.push_back(std::move(waits));
  }
  if (job.awaits_lock())
    out.push_back({.reason = JobReason::fed_job_lock,
                   .text = who + " cannot start on this cluster without its federation lock."});
  if (!job.staged_in()) {
    const bool staging = job.buffer->stages_in();
    out.push_back(
        {.reason = staging ? JobReason::burst_buffer_stage_in : JobReason::burst_buffer_resources,
         .text = who + (staging ? " is waiting for its files to be staged in." : " is waiting for its burst buffer."),
         .detail = fmt::format("BurstBufferState={}", model::info_of(job.buffer->step).state)});
  }
  if (job.request->begin_time > now)
    out.push_back({.reason = JobReason::begin_time,
                   .text = who + (job.restart_count == 0 ? " has not reached its begin time."
                                                         : " was requeued, and has not reached its new begin time."),
                   .until = job.request->begin_time});
}

/// As it would be once released, at the end of the queue, and with nothing else to wait for.
std::shared_ptr<const model::Job> made_eligible(model::Job job) {
  auto request = std::make_shared<model::JobRequest>(*job.request);
  request->begin_time = {};
  job.request = std::move(request);
  job.dependencies.clear();
  job.buffer.reset();
  job.fed.reset();
  if (job.priority == 0) {
    job.priority = 1;
    job.direct_set_priority = false;
  }
  return std::make_shared<const model::Job>(std::move(job));
}

bool is_started(const Plan& plan, JobId job) { return std::ranges::count(plan.starts, job, &Placement::job) != 0; }

/// One job's explanation, step by step.
class Inquiry {
 public:
  Inquiry(Planner& planner, const View& view, const Limits& limits, JobId id, TimeS now, const Recurrence& recurrence)
      : planner_(planner), view_(view), limits_(limits), id_(id), now_(now), begin_(now), recurrence_(recurrence) {}

  void assess() {
    std::vector<Obstacle> first = make_eligible();
    out_ = planner_.examine(view_, limits_, id_, now_);
    out_.is_ineligible = !first.empty();
    if (out_.starts_now && first.empty()) {
      out_.certainty = Certainty::now;
      return;
    }
    fits_now_ = std::exchange(out_.starts_now, false);
    out_.obstacles.insert(out_.obstacles.begin(), first.begin(), first.end());
    find_earliest_start();
    const bool is_never = std::ranges::any_of(out_.obstacles, &Obstacle::is_permanent);
    if (out_.forecast && (is_never || out_.is_ineligible || out_.forecast->start < out_.earliest_start))
      out_.forecast.reset();
    out_.certainty = is_never                            ? Certainty::never
                     : !out_.forecast || out_.is_guessed ? Certainty::unknown
                     : is_firm(*out_.forecast)           ? Certainty::firm
                                                         : Certainty::likely;
    if (is_never) out_.earliest_start = {};
    if (!out_.forecast || view_.run_history.empty()) return;
    if (const TimeS likely = planner_.likely_start(view_, limits_, id_, now_);
        likely && std::max(likely, out_.earliest_start) < out_.forecast->start)
      out_.likely_start = std::max(likely, out_.earliest_start);
  }

  void add_remedies() {
    constexpr std::size_t kJobsLookedAtMax = 200'000, kIdleTrialsMax = 120;
    constexpr std::size_t kJobsPerNode = 20;  // backfill looks at each node again and again
    if (out_.starts_now || fits_now_) return;
    const model::Job job = this->job();
    const auto is_possible = [&](const model::Job& changed) { return idle_->run(changed).has_started; };
    const auto starts_now = [&](const model::Job& changed) { return this->starts_now(changed); };
    std::vector<Remedy> now, later;
    if (exceeds_cluster_)
      for (Remedy& each : find_remedies(view_, job, {is_possible, kIdleTrialsMax})) {
        each.starts_now = starts_now(each.changed);
        (each.starts_now ? now : later).push_back(std::move(each));
      }
    const std::size_t size = view_.pending.size() + view_.active.size() + kJobsPerNode * view_.nodes.size();
    out_.remedies = now;
    for (Remedy& each :
         find_remedies(view_, job, {starts_now, std::clamp<std::size_t>(kJobsLookedAtMax / size, 9, 80), 1}, now))
      out_.remedies.push_back(std::move(each));
    out_.remedies.insert(out_.remedies.end(), later.begin(), later.end());
  }

  Explanation result() && { return std::move(out_); }

 private:
  const model::Job& job() const { return *view_.pending.find(id_.v); }

  /// Returns what kept the job and its other components from being eligible.
  std::vector<Obstacle> make_eligible() {
    std::vector<Obstacle> found;
    for (const JobId each : job().het ? std::vector(job().het->components) : std::vector{id_}) {
      const model::Job* part = view_.pending.find(each.v);
      if (!part) continue;
      const std::size_t had = found.size();
      add_ineligibility(*part, each == id_ ? "The job" : fmt::format("Component job {}", each.v), now_, found);
      begin_ = std::max(begin_, part->request->begin_time);
      if (found.size() != had) view_.pending.set(each.v, made_eligible(*part));
    }
    return found;
  }

  void find_earliest_start() {
    idle_.emplace(view_, limits_, job(), begin_, recurrence_);
    IdleTrial::Verdict verdict = idle_->run(job());
    out_.earliest_start = verdict.start > now_ ? verdict.start : TimeS{};
    if (verdict.start) return;
    const auto is_limit = [](const Obstacle& each) { return each.about == Obstacle::About::usage; };
    if (std::ranges::any_of(verdict.obstacles, is_limit) &&
        (out_.forecast || fits_now_ || idle_->starts_on_other_nodes(job())))
      return;
    exceeds_cluster_ = true;
    fits_now_ = false;
    for (Obstacle& permanent : verdict.obstacles) {
      const auto same = std::ranges::find_if(out_.obstacles, [&](const Obstacle& each) {
        return !each.is_permanent && each.reason == permanent.reason && each.partition == permanent.partition;
      });
      permanent.is_permanent = true;
      (same == out_.obstacles.end() ? out_.obstacles.emplace_back() : *same) = std::move(permanent);
    }
  }

  /// Backfill knows only the next occurrence of a reservation, and no deadline.
  bool is_firm(const Forecast& forecast) const {
    const TimeS end = forecast.start + std::int64_t{std::min(job().time_limit, kNoVal32)} * 60;
    const auto recurs_before_end = [&](const auto& reservation) {
      if (!reservation->recurring()) return false;
      model::Reservation next = *reservation;
      return !recurrence_ || !recurrence_(next) || next.start < end;
    };
    const TimeS deadline = job().request->deadline;
    return !out_.is_contested && forecast.is_reserved && !forecast.is_predicted && (!deadline || end <= deadline) &&
           std::ranges::none_of(view_.reservations, recurs_before_end);
  }

  bool starts_now(const model::Job& changed) {
    View view = view_;
    view.pending.set(id_.v, std::make_shared<const model::Job>(changed));
    Limits limits = limits_;
    limits.focus = id_;
    limits.report_starts = false;
    return is_started(planner_.plan(view, limits, now_), id_);
  }

  Planner& planner_;
  View view_;  // in which the job is eligible
  const Limits& limits_;
  JobId id_;
  TimeS now_, begin_;
  const Recurrence& recurrence_;
  std::optional<IdleTrial> idle_;
  bool fits_now_ = false;         // only its ineligibility is in the way
  bool exceeds_cluster_ = false;  // it would not start on the idle cluster
  Explanation out_;
};

}  // namespace

std::string gres_text(std::uint64_t count, const std::string& name, const std::string& type) {
  const std::string noun = (type.empty() ? "" : type + " ") + (name == "gpu" ? "GPU" : name);
  return name == "gpu" || name == "shard" ? count_text(count, noun) : count_text(count, noun, noun);
}

Explanation assess(Planner& planner, const View& view, const Limits& limits, JobId job, TimeS now,
                   const Recurrence& recurrence) {
  Inquiry inquiry(planner, view, limits, job, now, recurrence);
  inquiry.assess();
  return std::move(inquiry).result();
}

Explanation explain(Planner& planner, const View& view, const Limits& limits, JobId job, TimeS now,
                    const Recurrence& recurrence) {
  Inquiry inquiry(planner, view, limits, job, now, recurrence);
  inquiry.assess();
  inquiry.add_remedies();
  return std::move(inquiry).result();
}

}  // namespace flurm::sched
