// sched/types/explain.cpp — what keeps a job out of the queue, and the search for remedies. See explain.hpp.
#include "sched/types/explain.hpp"

#include <algorithm>
#include <functional>

#include "base/words.hpp"
#include "model/dependency.hpp"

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
                   .detail = "Dependency=" + model::dependencies_text(job.dependencies)};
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
                   .text = who + " has not reached its begin time.",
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

/// The planner does not know who may submit where, so it suggests only partitions that are open to all.
bool is_open_to_all(const model::Partition& partition) {
  namespace flag = model::partition_flag;
  const auto is_all = [](const std::string& list) { return list.empty() || same_word(list, "all"); };
  return !(partition.flags & (flag::hidden | flag::root_only | flag::req_resv | flag::no_root)) &&
         partition.state_up == model::partition_state::up && is_all(partition.allow_groups) &&
         is_all(partition.allow_alloc_nodes);
}

class RemedySearch {
 public:
  RemedySearch(Planner& planner, const View& view, Limits limits, JobId id, TimeS now)
      : planner_(planner),
        view_(view),
        limits_(std::move(limits)),
        job_(*view.pending.find(id.v)),
        now_(now),
        passes_left_(std::clamp<std::size_t>(
            kJobsLookedAtMax / (view.pending.size() + view.active.size() + kJobsPerNode * view.nodes.size()), 9, 80)) {
    limits_.focus = id;
    limits_.report_starts = false;
  }

  std::vector<Remedy> run() && {
    try_less();
    try_elsewhere();
    return std::move(found_);
  }

 private:
  using Job = model::Job;
  using Request = model::JobRequest;
  static constexpr std::size_t kJobsLookedAtMax = 200'000;
  static constexpr std::size_t kJobsPerNode = 20;  // backfill looks at each node again and again
  static constexpr std::uint32_t kYearMinutes = 365 * 24 * 60;

  /// The changed job, if a pass starts it.
  std::optional<Job> started(const std::function<void(Job&, Request&)>& change) {
    if (passes_left_ == 0) return std::nullopt;
    --passes_left_;
    Job job = job_;
    auto request = std::make_shared<Request>(*job.request);
    change(job, *request);
    job.request = std::move(request);
    view_.pending.set(job.id.v, std::make_shared<const Job>(job));
    const Plan plan = planner_.plan(view_, limits_, now_);
    if (std::ranges::find(plan.starts, job.id, &Placement::job) == plan.starts.end()) return std::nullopt;
    return job;
  }

  /// The most of least … asked - 1 that was seen to start.
  void lower(std::string_view option, std::uint64_t least, std::uint64_t asked,
             const std::function<void(Job&, Request&, std::uint32_t)>& set) {
    if (least >= asked || asked >= kNoVal32) return;
    const auto with = [&](std::uint64_t value) {
      return started([&](Job& job, Request& request) { set(job, request, static_cast<std::uint32_t>(value)); });
    };
    std::optional<Job> best = with(least);
    if (!best) return;
    while (least + 1 < asked) {
      const std::uint64_t middle = least + (asked - least) / 2;
      std::optional<Job> larger = with(middle);
      (larger ? least : asked) = middle;
      if (larger) best = std::move(larger);
    }
    found_.push_back({fmt::format("{}={}", option, least), std::move(*best)});
  }

  void lower_gpus(std::string_view option, SharedText Request::* wish) {
    const std::string& text = *job_.request.*wish;
    const auto counts = model::parse_gres_wish(text, view_.settings.gres_types);
    if (!counts || counts->size() != 1 || counts->front().name != "gpu") return;
    lower(option, 1, counts->front().count, [&](Job&, Request& r, std::uint32_t count) {
      r.*wish = text.substr(0, text.find_last_of(":=") + 1) + std::to_string(count);
    });
  }

  void try_less() {
    const Request& asked = *job_.request;
    // A gap shrinks while the user reads, so the job has to fit with a minute more.
    lower("--time", std::max(asked.time_min, 1U), std::min(job_.time_limit, kYearMinutes),
          [](Job& job, Request& r, std::uint32_t minutes) { job.time_limit = r.time_limit = minutes + 1; });
    const std::uint32_t per_task =
        asked.cpus_per_task == kNoVal16 ? 1 : std::max<std::uint32_t>(asked.cpus_per_task, 1);
    const std::uint32_t nodes = asked.min_nodes == kNoVal32 ? 1 : std::max(asked.min_nodes, 1U);
    const bool counts_tasks = asked.num_tasks != kNoVal32 && asked.num_tasks > nodes && asked.ntasks_per_node == 0;
    if (asked.req_nodes.empty() && !counts_tasks)
      lower("--nodes", 1, nodes, [&](Job&, Request& r, std::uint32_t count) {
        r.min_nodes = r.max_nodes = count;
        const std::uint32_t tasks = count * std::max<std::uint32_t>(r.ntasks_per_node, 1);
        if (r.num_tasks != kNoVal32) r.num_tasks = tasks;
        r.min_cpus = tasks * per_task;
      });
    if (counts_tasks)
      lower("--ntasks", nodes, asked.num_tasks, [&](Job&, Request& r, std::uint32_t count) {
        r.num_tasks = count;
        r.min_cpus = count * per_task;
      });
    if (asked.ntasks_per_node != kNoVal16)
      lower("--ntasks-per-node", 1, asked.ntasks_per_node, [&](Job&, Request& r, std::uint32_t count) {
        r.ntasks_per_node = static_cast<std::uint16_t>(count);
        r.pn_min_cpus = static_cast<std::uint16_t>(count * per_task);
        if (r.num_tasks != kNoVal32) r.num_tasks = count * nodes;
        r.min_cpus = count * nodes * per_task;
      });
    lower_gpus("--gpus", &Request::tres_per_job);
    lower_gpus("--gpus-per-node", &Request::tres_per_node);
    lower("--cpus-per-task", 1, per_task, [&](Job&, Request& r, std::uint32_t count) {
      r.cpus_per_task = static_cast<std::uint16_t>(count);
      if (r.min_cpus != kNoVal32) r.min_cpus = std::max(r.min_cpus / per_task, 1U) * count;
      if (r.pn_min_cpus != kNoVal16)
        r.pn_min_cpus = static_cast<std::uint16_t>(std::max(r.pn_min_cpus / per_task, 1U) * count);
    });
    // A job that says nothing may ask for all memory of its nodes.
    const bool all_memory = asked.pn_min_memory == kNoVal64 || asked.pn_min_memory == 0;
    const std::uint64_t per_cpu = all_memory ? 0 : asked.pn_min_memory & model::kMemoryPerCpu;
    lower(per_cpu ? "--mem-per-cpu" : "--mem", 1, all_memory ? most_memory_mib() : asked.pn_min_memory & ~per_cpu,
          [&](Job&, Request& r, std::uint32_t mib) { r.pn_min_memory = mib | per_cpu; });
  }

  void try_elsewhere() {
    const Request& asked = *job_.request;
    const auto once = [&](bool applies, std::string option, const std::function<void(Job&, Request&)>& change) {
      if (auto job = applies ? started(change) : std::nullopt) found_.push_back({std::move(option), std::move(*job)});
    };
    once(asked.shared == 0, "no --exclusive", [](Job&, Request& r) { r.shared = kNoVal16; });
    once(!asked.req_nodes.empty(), "no --nodelist", [](Job&, Request& r) { r.req_nodes.clear(); });
    once(!asked.exc_nodes.empty(), "no --exclude", [](Job&, Request& r) { r.exc_nodes.clear(); });
    once(!asked.features.empty(), "no --constraint", [](Job&, Request& r) { r.features.clear(); });
    once(asked.extra_selects_nodes && !asked.extra.empty(), "no --extra", [](Job&, Request& r) { r.extra.clear(); });
    once(!asked.reservation.empty(), "no --reservation", [](Job&, Request& r) { r.reservation.clear(); });
    const acct::Assoc* assoc = view_.books ? view_.books->assocs().find(job_.assoc) : nullptr;
    if (assoc && !assoc->partition.empty()) return;
    const std::vector<std::string_view> own = split_names(job_.partition);
    for (const auto& other : view_.partitions)
      once(std::ranges::find(own, other->name) == own.end() && is_open_to_all(*other), "--partition=" + other->name,
           [&](Job& job, Request& r) { job.partition = r.partition = other->name; });
  }

  std::uint64_t most_memory_mib() const {
    std::uint64_t most = 0;
    view_.nodes.for_each([&](std::uint64_t, const auto& node) {
      most = std::max(most, node->config.real_memory);
      return true;
    });
    return most;
  }

  Planner& planner_;
  View view_;
  Limits limits_;
  const Job job_;
  TimeS now_;
  std::size_t passes_left_;
  std::vector<Remedy> found_;
};

}  // namespace

Explanation explain(Planner& planner, const View& view, const Limits& limits, JobId id, TimeS now) {
  const model::Job& job = *view.pending.find(id.v);
  View eligible = view;
  std::vector<Obstacle> first;
  for (const JobId each : job.het ? job.het->components : std::vector{id}) {
    const model::Job* part = view.pending.find(each.v);
    const std::size_t had = first.size();
    if (part) add_ineligibility(*part, each == id ? "The job" : fmt::format("Component job {}", each.v), now, first);
    if (part && first.size() != had) eligible.pending.set(each.v, made_eligible(*part));
  }
  Explanation out = planner.examine(eligible, limits, id, now);
  if (out.forecast && first.empty() && !view.run_history.empty())
    if (const TimeS likely = planner.likely_start(view, limits, id, now); likely < out.forecast->start)
      out.likely_start = likely;
  if (!out.starts_now) out.remedies = RemedySearch(planner, eligible, limits, id, now).run();
  if (first.empty()) return out;
  out.is_ineligible = true;
  out.starts_now = false;
  out.forecast.reset();
  out.obstacles.insert(out.obstacles.begin(), first.begin(), first.end());
  return out;
}

}  // namespace flurm::sched
