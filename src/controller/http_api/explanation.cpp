// http_api/explanation.cpp — see explanation.hpp. Each part goes into the JSON and the text at once.
#include "http_api/explanation.hpp"

#include <ctime>
#include <numeric>

#include "acct/limit_reason.hpp"
#include "base/words.hpp"
#include "leader/scheduler.hpp"
#include "sched/types/explain.hpp"
#include "state/priority.hpp"

namespace flurm::api {
namespace {

std::string span_text(std::int64_t s) {
  if (s < 60) return fmt::format("{} s", std::max<std::int64_t>(s, 0));
  if (s < 3600) return fmt::format("{} min", s / 60);
  return s < 86400 ? fmt::format("{} h {} min", s / 3600, s / 60 % 60)
                   : fmt::format("{} d {} h", s / 86400, s / 3600 % 24);
}

class Explainer {
 public:
  Explainer(const State& state, const Viewer& viewer, const model::Job& job, TimeS now)
      : state_(state), viewer_(viewer), job_(job), now_(now) {
    if (state.settings.multifactor && job.state.pending()) scale_ = state::priority_scale(state, now);
    out_.json.set("job", job_json(state, job));
  }

  Report waiting(const sched::Explanation& found) && {
    begin(found.starts_now ? "will start in the next scheduling cycle."
                           : fmt::format("is pending, submitted {} ago.", span_text(now_ - job_.submit_time)));
    Json obstacles = Json::list(), remedies = Json::list();
    if (!found.obstacles.empty()) out_.text += "\nReasons\n";
    for (const sched::Obstacle& each : found.obstacles) obstacles.add(obstacle(each));
    for (const sched::Remedy& each : found.remedies) {
      if (each.changed.partition != job_.partition && !viewer_.sees(conf::kPrivatePartitions)) continue;
      if (remedies.empty())
        out_.text += found.is_ineligible ? "\nIf it were eligible, any one of these changes would start the job now\n"
                                         : "\nAny one of these changes would start the job now\n";
      remedies.add(each.option);
      say("  " + each.option);
    }
    const auto [parts, sum] = priority(job_);
    out_.text += "\nPriority\n";
    say("  " + sum + (scale_ || job_.priority == 0 || job_.direct_set_priority ? "" : " (first come, first served)"));
    out_.json.set("eligible", !found.is_ineligible)
        .set("obstacles", obstacles)
        .set("remedies", remedies)
        .set("priority", parts)
        .set("start", start(found));
    siblings();
    return std::move(out_);
  }

  Report started() && {
    const auto limit = time_limit_of(state_, job_);
    const std::string ran = span_text(job_.run_time(now_)), nodes = job_.allocation ? job_.allocation->nodes : "";
    if (job_.state.ended())
      begin(!job_.allocation
                ? fmt::format("ended as {} before it started.", model::job_state_name({job_.state.base, 0}))
                : fmt::format("ended as {} with exit code {}:{} after {} on {}.",
                              model::job_state_name({job_.state.base, 0}), job_.exit_code >> 8 & 0xff,
                              job_.exit_code & 0x7f, ran, nodes));
    else if (job_.state.completing())
      begin("was requeued and is waiting for its nodes to finish cleaning up.");
    else if (job_.state.has(model::job_flag::configuring))
      begin(
          fmt::format("is allocated {} and is waiting for the nodes to boot or for PrologSlurmctld to finish.", nodes));
    else if (job_.state.suspended())
      begin(job_.waits_turn ? "is suspended while other jobs use its cores."
                            : "is suspended until an operator resumes it.");
    else
      begin(fmt::format("has been running for {} on {} {}.", ran, nodes,
                        limit ? "and reaches its time limit at " + moment(job_.end_time) : "without a time limit"));
    if (job_.state.ended() && job_.allocation) review(limit);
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
        fmt::format("Job {} ({}) of user {} {}", job_label(job_), job_.request->name, job_.request->user_name, rest);
    out_.json.set("summary", summary);
    say(summary);
  }

  std::string moment(TimeS time) const {
    const auto seconds = static_cast<std::time_t>(time.v);
    std::tm local{};
    char text[32] = "";
    if (!localtime_r(&seconds, &local) || std::strftime(text, sizeof text, "%F %H:%M", &local) == 0)
      return "an unknown time";
    return time > now_ ? fmt::format("{} (in {})", text, span_text(time - now_)) : text;
  }

  /// In the partition where it is highest.
  std::pair<Json, std::string> priority(const model::Job& job) const {
    const model::PriorityScale* scale = scale_ ? &*scale_ : nullptr;
    const model::Partition* best = nullptr;
    const auto rank = [&](const model::Partition* in) {
      return std::pair(in->priority_tier, model::priority_of(scale, job, *in));
    };
    for (const std::string_view name : split_names(job.partition))
      if (const model::Partition* each = state_.partition(name); each && (!best || rank(each) > rank(best)))
        best = each;
    const auto [tier, total] = best ? rank(best) : std::pair(std::uint16_t{1}, job.priority);
    std::string text = std::to_string(total);
    Json parts = Json::object();
    if (scale && best && total != 0 && !job.direct_set_priority) {
      const model::PriorityFactors f = model::priority_factors(*scale, job, *best);
      for (const auto& [name, value] : {std::pair{"age", f.age},
                                        {"association", f.association},
                                        {"fair_share", f.fair_share},
                                        {"job_size", f.job_size},
                                        {"partition", f.partition},
                                        {"qos", f.qos},
                                        {"tres", std::accumulate(f.tres.begin(), f.tres.end(), 0.0)},
                                        {"site", static_cast<double>(f.site)},
                                        {"nice", static_cast<double>(-f.nice)}}) {
        if (std::llround(value) == 0) continue;
        text += fmt::format(" {} {} {}",
                            value < 0       ? (parts.empty() ? "= -" : "-")
                            : parts.empty() ? "="
                                            : "+",
                            name, std::llround(std::abs(value)));
        parts.set(name, std::llround(value));
      }
    }
    if (total == 0)
      text += " (held)";
    else if (job.direct_set_priority)
      text += " (set by an operator)";
    else if (total == 1 && !parts.empty())
      text += " (the minimum is 1)";
    if (tier != 1) text += fmt::format(", in a partition with PriorityTier={}", tier);
    return {Json::object().set("total", total).set("tier", tier).set("parts", parts).set("text", text), text};
  }

  Json obstacle(const sched::Obstacle& each) {
    constexpr std::uint32_t kHiddenBy[] = {0, conf::kPrivateNodes, conf::kPrivatePartitions, conf::kPrivateReservations,
                                           conf::kPrivateUsage};
    const std::string reason = acct::reason_name(each.reason),
                      detail = viewer_.sees(kHiddenBy[static_cast<std::size_t>(each.about)]) ? each.detail : "";
    say(fmt::format("  {}{}: {}", reason, each.partition.empty() ? "" : " in " + each.partition, each.text));
    if (!detail.empty()) say("    " + detail);
    if (each.until) say("    Until " + moment(each.until) + ".");
    Json jobs = Json::list();
    std::size_t more = each.job_count;
    for (const JobId id : each.jobs) {
      const model::Job* other = state_.job(id);
      if (!other || !viewer_.jobs.shows(*other)) continue;
      --more;
      std::string text(model::job_state_name(other->state));
      if (other->state.pending())
        text = "is pending with priority " + priority(*other).second;
      else if (other->allocation && !other->state.ended())
        text = fmt::format("is using {} CPU(s) on {} {}", other->allocation->total_cpus(), other->allocation->nodes,
                           time_limit_of(state_, *other) ? "until " + moment(other->end_time) : "without a time limit");
      jobs.add(Json::object().set("job", job_json(state_, *other)).set("text", text));
      say(fmt::format("    {:>10}  {:<10} {}", job_label(*other), other->request->user_name, text));
    }
    if (more != 0) say(fmt::format("    {:>10}  {} other job(s)", "", more));
    return Json::object()
        .set("reason", reason)
        .set("text", each.text)
        .set("detail", detail)
        .set("partition", each.partition)
        .set("until", each.until)
        .set("jobs", jobs)
        .set("other_jobs", more);
  }

  Json start(const sched::Explanation& found) {
    const bool is_known = found.forecast && !found.is_guessed;
    const bool is_firm = is_known && found.ahead == 0 && found.forecast->is_reserved;
    const std::string when =
        is_known ? fmt::format("{} on {}.", moment(found.forecast->start), found.forecast->nodes) : "";
    const auto only_waits = [](const sched::Obstacle& each) {
      return each.reason == model::JobReason::priority || each.reason == model::JobReason::resources;
    };
    const char* text =
        found.starts_now ? "Now."
        : is_firm
            ? "Firm: earlier if running jobs finish early, later only if a node fails or a higher-priority job arrives."
        : is_known ? "Estimate: assumes that the jobs ahead use their full time limits. Other jobs may still overtake "
                     "this one."
        : found.forecast            ? "Unknown: waiting for a job that has no time limit."
        : !state_.settings.backfill ? "Unknown: estimates require SchedulerType=sched/backfill."
        : std::ranges::all_of(found.obstacles, only_waits)
            ? "Unknown: backfill has not planned the job yet."
            : "Unknown: the job is blocked for a reason other than Priority or Resources.";
    out_.text += "\nExpected start\n";
    if (is_known) say("  " + when);
    say(std::string("  ") + text);
    if (found.likely_start)
      say(fmt::format("  Likely start, based on recent run times: {}.", moment(found.likely_start)));
    return Json::object()
        .set("time", is_known           ? found.forecast->start
                     : found.starts_now ? now_
                                        : TimeS{})
        .set("likely_time", found.likely_start)
        .set("nodes", is_known ? found.forecast->nodes : "")
        .set("certainty", found.starts_now ? "now"
                          : !is_known      ? "unknown"
                          : is_firm        ? "firm"
                                           : "likely")
        .set("text", text);
  }

  /// Less is advised only after a run that came to its end and left more than half unused; then with a quarter to
  /// spare.
  void review(std::optional<std::uint32_t> limit) {
    constexpr std::uint64_t kMeaningfulS = 60, kLeastMib = 100;
    const auto ran_s = static_cast<std::uint64_t>(std::max<std::int64_t>(job_.run_time(now_), 1));
    const std::uint64_t cpus = job_.allocation->total_cpus(),
                        cpu_ms = (job_.used.script_cpu_us + job_.used.steps_cpu_us) / 1000;
    const std::uint64_t used_mib = (job_.used.node_memory_bytes + (1 << 20) - 1) >> 20,
                        limit_s = std::uint64_t{limit.value_or(0)} * 60;
    std::uint64_t node_mib = 0;
    for (const model::NodeShare& share : job_.allocation->shares) node_mib = std::max(node_mib, share.memory_mib);

    Json uses = Json::list(), advice = Json::list();
    out_.text += "\nResource usage\n";
    const auto use = [&](const char* what, const char* unit, std::uint64_t used, std::uint64_t asked,
                         std::string text) {
      if (asked != 0) text += fmt::format(" ({} %)", used * 100 / asked);
      uses.add(
          Json::object().set("what", what).set("unit", unit).set("used", used).set("asked", asked).set("text", text));
      say(fmt::format("  {:<7} {}", what, text));
    };
    use("time", "s", ran_s, limit_s,
        span_text(static_cast<std::int64_t>(ran_s)) +
            (limit ? " of " + span_text(static_cast<std::int64_t>(limit_s)) : ""));
    if (cpu_ms != 0)
      use("CPUs", "ms", cpu_ms, cpus * ran_s * 1000,
          fmt::format("{:.1f} of {} on average", static_cast<double>(cpu_ms) / 1000 / static_cast<double>(ran_s),
                      cpus));
    if (used_mib != 0)
      use("memory", "MiB", used_mib, node_mib,
          fmt::format("{}{} MiB at peak on one node", used_mib, node_mib ? fmt::format(" of {}", node_mib) : ""));
    if (cpu_ms == 0 && used_mib == 0) say("  CPU and memory usage were not measured (see JobAcctGatherType).");

    const auto advise = [&](bool applies, const std::string& text) {
      if (!applies) return;
      if (advice.empty()) out_.text += "\nRecommendations\n";
      advice.add(text);
      say("  " + text);
    };
    const bool is_whole = job_.state.base == model::JobBase::complete, is_telling = is_whole && ran_s >= kMeaningfulS;
    const std::uint64_t minutes = ran_s * 5 / 4 / 60 + 2, mib = std::max(used_mib * 5 / 4, kLeastMib),
                        busy = cpu_ms * 5 / 4 / ran_s / 1000 + 1;
    advise(job_.state.base == model::JobBase::timeout && limit,
           fmt::format("--time={} or more: the job reached its time limit.", limit_s / 30));
    advise(job_.state.base == model::JobBase::oom && node_mib != 0,
           fmt::format("--mem={}M or more: the job ran out of memory.", node_mib * 2));
    advise(is_whole && (!limit || minutes * 2 <= *limit),
           fmt::format("--time={}: a shorter time limit makes the job easier to backfill.", minutes));
    advise(is_telling && used_mib != 0 && mib * 2 <= node_mib,
           fmt::format("--mem={}M, unless memory usage peaked between samples.", mib));
    advise(is_telling && cpu_ms != 0 && busy * 2 <= cpus,
           fmt::format("Request {} CPU(s), or make the program use all {}.", busy, cpus));
    out_.json.set("used", uses).set("advice", advice);
  }

  const State& state_;
  const Viewer& viewer_;
  const model::Job& job_;
  TimeS now_;
  std::optional<model::PriorityScale> scale_;
  Report out_;
};

}  // namespace

Report explanation(sched::Planner& planner, const State& state, const conf::Config& config,
                   const model::BackfillPolicy& policy, const Viewer& viewer, const model::Job& job, TimeS now) {
  if (job.fed && job.state.has(model::job_flag::revoked) && (job.fed->active || job.fed->deferred || job.state.ended()))
    return Explainer(state, viewer, job, now).elsewhere();
  if (!job.state.pending()) return Explainer(state, viewer, job, now).started();
  sched::Explanation found =
      sched::explain(planner, ctld::scheduler_view(state), ctld::scheduler_limits(config, policy), job.id, now);
  const auto closed = ctld::completing_partitions(state, config.complete_wait, now);
  const auto is_closed = [&](std::string_view name) { return std::ranges::count(closed, name) != 0; };
  if (config.sched_params.reduce_completing_frag ? std::ranges::all_of(split_names(job.partition), is_closed)
                                                 : ctld::others_complete(state, config.complete_wait, now)) {
    found.starts_now = false;
    found.remedies.clear();
    found.obstacles.push_back({.reason = model::JobReason::cleaning,
                               .text = "Scheduling is paused while other jobs are completing (CompleteWait)."});
  }
  return Explainer(state, viewer, job, now).waiting(found);
}

}  // namespace flurm::api
