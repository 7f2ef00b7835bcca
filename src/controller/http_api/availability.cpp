// http_api/availability.cpp — see availability.hpp.
#include "http_api/availability.hpp"

#include <set>

#include "acct/limit_reason.hpp"
#include "base/hostlist.hpp"
#include "base/slurm_releases.hpp"
#include "base/words.hpp"
#include "conf/retry_options.hpp"
#include "fmt/ranges.h"
#include "handlers/submit/price.hpp"
#include "handlers/submit/submission.hpp"
#include "http_api/causes.hpp"
#include "http_api/expected_start.hpp"
#include "http_api/job_costs.hpp"
#include "http_api/offers.hpp"
#include "io/clock.hpp"
#include "model/tres.hpp"
#include "state/jobs/partition_list.hpp"
#include "translate/sbatch_options.hpp"
#include "translate/scheduler_view.hpp"

namespace flurm::api {
namespace {

constexpr std::size_t kPartitionsMax = 256, kForecastsMax = 32, kGpuTypesMax = 16, kClientErrorBytesMax = 1000;
/// No forecast begins when those of a request have used so much CPU time.
constexpr std::int64_t kForecastsCpuMs = 5000;

struct PartitionAnswer {
  const model::Partition* partition;
  std::vector<JobKind> kinds{};  // CPUs first
  std::optional<Result<model::Job>> requested{};
  std::optional<sched::Explanation> forecast{};  // of that job
  TrialStart start{};                            // of that job, where jobs can be preempted
};

Result<std::vector<PartitionAnswer>> partitions_for(const Asked& asked, const wire::JobDesc& desc) {
  const State& state = *asked.state;
  const std::string list = desc.partition.value_or("");
  const std::vector<std::string_view> named = split_names(list);
  for (const std::string_view name : named)
    if (!state.partition(name)) return fail(Errc::einval, "partition {} does not exist", name);
  std::vector<PartitionAnswer> answers;
  for (const auto& partition : state.partitions) {
    if (named.empty()
            ? partition->flags & model::partition_flag::hidden && !asked.viewer.may(Action::view_hidden_partitions)
            : std::ranges::count(named, partition->name) == 0)
      continue;
    if (answers.size() == kPartitionsMax)
      return fail(Errc::einval, "there are more than {} partitions; name some with --partition", kPartitionsMax);
    std::set<std::string> seen, types;
    for (const model::NodeId id : partition->nodes)
      if (const model::Node* node = state.node(id); node && seen.insert(node->config.gres).second)
        for (const auto& each : model::configured_amounts(*node, state.settings.gres_types).gres)
          if (each.name == "gpu" && types.size() < kGpuTypesMax) types.insert(each.type);
    answers.push_back({partition.get(), {JobKind{partition->name}}});
    for (const std::string& type : types) answers.back().kinds.push_back({partition->name, type});
  }
  return answers;
}

/// A job counts as accepted only if it is with each release that the viewer's sbatch may have.
io::Task<Result<model::Job>> submitted_by_each(ctld::Controller& c, const Asked& asked,
                                               const std::vector<std::uint16_t>& versions, const wire::JobDesc& desc) {
  const Result<model::Job> first = co_await trial_submission(c, asked, versions.front(), desc);
  if (versions.size() == 1) co_return first;
  const Result<model::Job> last = co_await trial_submission(c, asked, versions.back(), desc);
  if (first.has_value() == last.has_value()) co_return first;
  const Error& error = (first ? last : first).error();
  co_return fail(error.code, "{}, if sbatch is of Slurm {}; that of {} accepts it", error.text,
                 wire::release_name(first ? versions.back() : versions.front()),
                 wire::release_name(first ? versions.front() : versions.back()));
}

/// Sets PartitionAnswer::requested.
io::Task<> submit_request(ctld::Controller& c, const Asked& asked, const std::vector<std::uint16_t>& versions,
                          wire::JobDesc desc, std::vector<PartitionAnswer>& answers) {
  // A list can be rejected although one of its partitions would take the job.
  std::optional<Result<model::Job>> in_list;
  if (desc.partition && answers.size() > 1) {
    in_list = co_await submitted_by_each(c, asked, versions, desc);
  }
  std::string client_error = asked.parameter("client_error");
  if (const auto read = conf::read_retry_directives(asked.parameter("script")); !read) client_error = read.error().text;
  for (PartitionAnswer& answer : answers) {
    desc.partition = answer.partition->name;
    Result<model::Job> job = co_await submitted_by_each(c, asked, versions, desc);
    if (job && in_list && !*in_list) job = *in_list;
    if (job && !client_error.empty()) job = fail(Errc::einval, "{}", client_error.substr(0, kClientErrorBytesMax));
    if (job && state::lists_partition(job->partition, answer.partition->name)) job->partition = answer.partition->name;
    answer.requested = std::move(job);
    co_await ctld::let_others_in(c);
  }
}

io::Task<> admit_smallest_jobs(ctld::Controller& c, OfferFinder& finder, bool names_partitions,
                               std::vector<PartitionAnswer>& answers) {
  for (PartitionAnswer& answer : answers) {
    for (JobKind& kind : answer.kinds) {
      co_await finder.admit(kind);
    }
    co_await ctld::let_others_in(c);
  }
  // As in sinfo, a partition of other groups is not listed.
  if (!names_partitions)
    std::erase_if(answers, [](const PartitionAnswer& each) {
      const Result<model::Job>& job = each.kinds[0].smallest;
      return !job && job.error().code == Errc::job_missing_required_partition_group;
    });
}

/// Other users have their turns between two partitions.
io::Task<> add_forecasts(WorkerGroup& workers, const sched::Limits& limits, const Asked& asked, TimeS now,
                         std::vector<PartitionAnswer>& answers) {
  std::size_t forecasts = 0;
  std::int64_t cpu_ms = 0;
  for (PartitionAnswer& answer : answers) {
    if (!answer.requested || !*answer.requested) continue;
    if (++forecasts > kForecastsMax || cpu_ms >= kForecastsCpuMs) break;
    auto forecasting = workers.run(asked.viewer.name, [&] {
      const model::Job job = ctld::after_move_by_budget(*asked.state, **answer.requested, now);
      const std::int64_t before_ms = thread_cpu_ms();
      sched::View with = ctld::scheduler_view(*asked.state);
      with.pending.set(job.id.v, std::make_shared<const model::Job>(job));
      answer.forecast = sched::assess(planner_of_worker(), with, limits, job.id, now, local_recurrence(now));
      add_other_obstacles(*asked.state, *asked.config, job, now, *answer.forecast);
      // The scheduler's text names the ID, which this job does not have.
      if (job.priority == 0 && !answer.forecast->obstacles.empty())
        answer.forecast->obstacles.front().text = "The job would be held until it is released.";
      if (asked.state->settings.preempt.enabled() && !answer.forecast->is_ineligible)
        answer.start = trial_start(planner_of_worker(), *asked.state, limits, job, now);
      cpu_ms += thread_cpu_ms() - before_ms;
    });
    co_await forecasting;
  }
}

/// The forecasts know nothing of ignored options or of what sbatch adds, so a start at once needs more evidence.
void doubt_starts(const Asked& asked, const ctld::SbatchOptions& options, std::vector<PartitionAnswer>& answers) {
  const std::string test_error = asked.parameter("test_error").substr(0, kClientErrorBytesMax);
  const bool has_begin_time =
      std::ranges::count(options.ignored, "--begin") + std::ranges::count(options.ignored, "-b") != 0;
  for (PartitionAnswer& answer : answers) {
    if (!answer.forecast || !(answer.forecast->starts_now || answer.start.preempted != 0)) continue;
    const bool was_tested = options.job.partition || answer.partition == asked.state->default_partition();
    if (was_tested && !test_error.empty()) {
      answer.requested = fail(Errc::einval, "sbatch --test-only: {}", test_error);
    } else if (has_begin_time) {
      answer.start = {};
      answer.forecast = {.obstacles = {{model::JobReason::begin_time, "The job waits for its begin time."}}};
    }
  }
}

class AvailabilityReport {
 public:
  AvailabilityReport(const sched::Limits& limits, const Asked& asked, const ctld::SbatchOptions& options, TimeS now)
      : limits_(limits), state_(*asked.state), viewer_(asked.viewer), options_(options), now_(now) {}

  Report make(const std::vector<PartitionAnswer>& answers) && {
    const bool sees_nodes = viewer_.may(Action::view_nodes);
    Json list = Json::list();
    for (const PartitionAnswer& answer : answers) {
      const model::Partition& partition = *answer.partition;
      Json entry = Json::object().set("name", partition.name);
      entry.set("max_time_minutes", partition.max_time < kNoVal32 ? std::optional(partition.max_time) : std::nullopt);
      if (sees_nodes) entry.set("free", free_resources(answer));
      if (sees_nodes && viewer_.is_known()) entry.set("offers", offers(answer));
      if (answer.requested) entry.set("request", requested_start(answer, *answer.requested));
      list.add(entry);
    }
    Json remarks = Json::list();
    std::string text = section("Start of this job", starts_) +
                       section("Free now", free_.empty() ? "" : free_head() + free_) +
                       section("The largest jobs that would start now", offers_);
    const auto remark = [&](bool applies, const std::string& sentence) {
      if (!applies) return;
      remarks.add(sentence);
      text += "\n" + printable(sentence) + "\n";
    };
    const std::string available = options_were_priced_ ? "" : available_to(answers);
    remark(!available.empty(), available);
    remark(answers.empty(), "No partition is open to you.");
    remark(!sees_nodes, "Only operators can see what is free (PrivateData=nodes).");
    remark(state_.lineage.is_contradicted(), "At present, " + state_.lineage.contradiction() + ".");
    remark(state_.drain.on, "At present, " + state_.drain.text() + ".");
    remark(options_.job.reservation.has_value(), "What is free, and the largest jobs, are without the reservation.");
    const std::string paused = paused_nodes();
    remark(!paused.empty(), fmt::format("Your jobs avoid {} for now, because several of them failed there.", paused));
    remark(!options_.ignored.empty(), fmt::format("Not considered: {}.", fmt::join(options_.ignored, ", ")));
    return {Json::object().set("partitions", list).set("remarks", remarks), text.substr(text.empty() ? 0 : 1)};
  }

 private:
  static constexpr const char* kFreeLine = "  {:<16} {:>11} {:>8} {:>12} {:>12}  {}\n";
  static std::string free_head() {
    return fmt::format(kFreeLine, "PARTITION", "IDLE NODES", "CPUS", "MEMORY(GiB)", "MAX TIME", "GPUS");
  }
  static std::string section(std::string_view title, const std::string& lines) {
    return lines.empty() ? "" : fmt::format("\n{}\n{}", title, lines);
  }
  static std::string line(const std::string& partition, const std::string& text) {
    return printable(fmt::format("  {:<16} {}", partition, text)) + "\n";
  }

  std::string available_to(const std::vector<PartitionAnswer>& answers) const {
    for (const PartitionAnswer& answer : answers)
      if (const Result<model::Job>& job = answer.kinds[0].smallest) return available_text(state_, *job, now_);
    return "";
  }

  std::string paused_nodes() const {
    const model::UserFailures* user = viewer_.is_known() ? state_.user_failures.find(viewer_.uid) : nullptr;
    if (!user || !limits_.policy.avoids_failed_nodes) return "";
    std::vector<std::string> names;
    for (const model::UserFailures::Streak& streak : user->streaks)
      if (streak.avoids_at(now_) && streak.paused_until(now_) > now_) names.push_back(streak.node);
    std::string text = compress_hosts_sorted(names);
    for (const model::UserFailures::Streak& streak : user->gpu_streaks)
      if (streak.avoids_at(now_) && streak.paused_until(now_) > now_ && std::ranges::count(names, streak.node) == 0)
        text += fmt::format("{}GPU {} of {}", text.empty() ? "" : ", and ", streak.gpu, streak.node);
    return text;
  }

  Json free_resources(const PartitionAnswer& answer) {
    const sched::FreeResources& free = answer.kinds[0].free.free;
    Json gpus = Json::list();
    std::vector<std::string> words;
    for (const JobKind& kind : std::span(answer.kinds).subspan(1)) {
      const auto found = free.gres.find({"gpu", *kind.gpu_type});
      const std::uint64_t count = found == free.gres.end() ? 0 : found->second;
      gpus.add(Json::object().set("type", *kind.gpu_type).set("count", count));
      words.push_back(std::to_string(count) + (kind.gpu_type->empty() ? "" : " " + *kind.gpu_type));
    }
    free_ += fmt::format(kFreeLine, printable(answer.partition->name),
                         fmt::format("{}/{}", free.idle_nodes, answer.partition->nodes.size()), free.cpus,
                         fmt::format("{:.1f}", static_cast<double>(free.memory_mib) / 1024),
                         limit_option(answer.partition->max_time),
                         words.empty() ? "-" : printable(fmt::to_string(fmt::join(words, ", "))));
    return Json::object()
        .set("nodes", answer.partition->nodes.size())
        .set("idle_nodes", free.idle_nodes)
        .set("cpus", free.cpus)
        .set("memory_mib", free.memory_mib)
        .set("gpus", gpus);
  }

  std::string why_none(const JobKind& kind) const {
    using enum model::JobReason;
    if (!kind.smallest) return "rejected: " + kind.smallest.error().text;
    const model::JobReason reason = kind.free.obstacle;
    const std::string shortfall = budget_shortfall(state_, *kind.smallest, now_);
    const std::string why = !shortfall.empty()    ? shortfall
                            : reason == resources ? "busy, reserved, out of service, or planned for pending jobs"
                            : reason == priority  ? "other jobs are ahead"
                                                  : "it would be pending with reason " + acct::reason_name(reason);
    return kind.remark.empty() ? why : why + "; " + kind.remark;
  }

  Json offers(const PartitionAnswer& answer) {
    const std::string& partition = answer.partition->name;
    Json list = Json::list();
    for (const JobKind& kind : answer.kinds) {
      const std::string type = kind.gpu_type.value_or("");
      const Json about = Json::object().set("resource", kind.gpu_type ? "gpus" : "cpus").set("gpu_type", type);
      if (kind.offers.empty()) {
        list.add(Json(about).set("count", 0).set("reason", why_none(kind)));
        offers_ += line(partition, fmt::format("none{}: {}",
                                               !kind.gpu_type ? ""
                                               : type.empty() ? " with GPUs"
                                                              : " with " + type + " GPUs",
                                               why_none(kind)));
      }
      for (const Offer& offer : kind.offers) {
        const sched::StartableJob& size = offer.size;
        list.add(Json(about)
                     .set("count", size.count)
                     .set("one_node", offer.on_one_node)
                     .set("time_limit_minutes", size.minutes < kNoVal32 ? std::optional(size.minutes) : std::nullopt)
                     .set("command", offer.command)
                     .set("note", offer.note));
        offers_ += line(partition, with_note(offer.command, offer.note));
      }
    }
    return list;
  }

  Json requested_start(const PartitionAnswer& answer, const Result<model::Job>& job) {
    const std::string& partition = answer.partition->name;
    if (!job || !answer.forecast) {
      const std::string text =
          job ? fmt::format("not computed: name at most {} partitions with --partition", forecasts_)
              : "rejected: " + job.error().text;
      starts_ += line(partition, text);
      return Json::object().set("text", text);
    }
    ++forecasts_;
    const sched::Explanation& found = *answer.forecast;
    const ExpectedStart start = expected_start(state_, viewer_, *job, found, now_);
    std::string text = start.brief;
    const std::size_t suspended = found.starts_now ? answer.start.suspended : 0;
    if (answer.start.preempted != 0)
      text = fmt::format("now, by preempting {}{}", count_text(answer.start.preempted, "job"),
                         found.starts_now || !found.forecast ? "" : "; it runs " + start.brief);
    else if (suspended != 0)
      text = "now, by suspending " + count_text(suspended, "job");
    else if (!found.obstacles.empty())
      text += ". " + found.obstacles[deciding_obstacle(found.obstacles)].text;
    if (job->partition != partition) text += fmt::format(" (the site moves the job to {})", job->partition);
    starts_ += line(partition, text);
    Json out = Json::object()
                   .set("text", text)
                   .set("start", start.json)
                   .set("preempted_jobs", answer.start.preempted + suspended);
    const auto price = price_report(state_, *job, options_.job.array_inx ? 0 : 1, now_);
    if (!price) return out;
    starts_ += line("", price->text);
    options_were_priced_ = true;
    return out.set("price", price->json);
  }

  const sched::Limits& limits_;
  const State& state_;
  const Viewer& viewer_;
  const ctld::SbatchOptions& options_;
  const TimeS now_;
  std::size_t forecasts_ = 0;
  bool options_were_priced_ = false;
  std::string free_, offers_, starts_;  // lines of the text
};

}  // namespace

io::Task<http::Response> availability(ctld::Controller& c, WorkerGroup& workers, const Asked& asked) {
  const std::string text = asked.parameter("options");
  const auto options = ctld::parse_sbatch_options(text, io::now());
  if (!options) co_return refusal(options.error());
  if (!text.empty() && !asked.viewer.may(Action::submit_job))
    co_return refusal(403, "sign in to see when your job would start");
  Result<std::vector<PartitionAnswer>> answers;
  Result<std::vector<std::uint16_t>> versions;
  auto listing = workers.run(asked.viewer.name, [&] {
    answers = partitions_for(asked, options->job);
    versions = sbatch_versions(asked);
  });
  co_await listing;
  if (!answers) co_return refusal(answers.error());
  if (!versions) co_return refusal(versions.error());
  const sched::Limits limits = ctld::scheduler_limits(*asked.config, c.backfill_policy);
  const TimeS now = io::now();
  OfferFinder finder(c, workers, asked, options->job, versions->front(), limits, now);
  if (asked.viewer.is_known()) {
    co_await admit_smallest_jobs(c, finder, options->job.partition.has_value(), *answers);
  }
  if (!text.empty()) {
    co_await submit_request(c, asked, *versions, options->job, *answers);
  }
  co_await add_forecasts(workers, limits, asked, now, *answers);
  doubt_starts(asked, *options, *answers);
  std::vector<JobKind*> kinds;
  for (PartitionAnswer& answer : *answers)
    for (JobKind& kind : answer.kinds) kinds.push_back(&kind);
  if (asked.viewer.may(Action::view_nodes)) {
    co_await finder.find(kinds);
  }
  http::Response response;
  auto reporting = workers.run(asked.viewer.name, [&] {
    response = asked.answer(AvailabilityReport(limits, asked, *options, now).make(*answers));
  });
  co_await reporting;
  co_return response;
}

}  // namespace flurm::api
