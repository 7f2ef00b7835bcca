// http_api/efficiency_sums.cpp — see efficiency_sums.hpp.
#include "http_api/efficiency_sums.hpp"

#include <algorithm>

#include "fmt/format.h"
#include "http_api/records.hpp"

namespace flurm::api {
namespace {

std::optional<double> unless_zero(std::uint64_t used, double factor) {
  return used == 0 ? std::nullopt : std::optional(static_cast<double>(used) * factor);
}

}  // namespace

void UseOfRequest::add(std::uint64_t seconds, double units, std::optional<double> used_units) {
  const auto length = static_cast<double>(seconds);
  requested += length * units;
  if (!used_units || units == 0) return;
  measured += length * units;
  used += length * *used_units;
}

std::optional<double> UseOfRequest::percent() const {
  return measured == 0 ? std::nullopt : std::optional(100 * used / measured);
}

void EfficiencySums::add(const model::Job& job, const state::RunUse& run) {
  ++runs;
  const double node_gib = static_cast<double>(job.allocation->shares.size()) / 1024;
  const double per_ms = 1e-3 / static_cast<double>(std::max<std::uint64_t>(run.run_s, 1));
  cpus.add(run.run_s, static_cast<double>(run.cpus), unless_zero(run.cpu_ms, per_ms));
  memory_gib.add(run.run_s, static_cast<double>(run.node_mib) * node_gib, unless_zero(run.used_mib, node_gib));
  gpus.add(run.run_s, static_cast<double>(run.gpus),
           run.gpu_percent.transform([](std::uint64_t percent) { return static_cast<double>(percent) / 100; }));
  time.add(1, static_cast<double>(run.limit_s), static_cast<double>(run.run_s));
}

void Efficiency::add(const model::Job& job, state::RunEnd end, std::uint64_t tasks) {
  const model::JobRequest& request = *job.request;
  const state::RunUse run(job, job.time_limit < kNoVal32 ? std::optional(job.time_limit) : std::nullopt);
  for (EfficiencySums* each : {&total_, &users_[request.user_name.str()], &accounts_[request.account.str()]})
    each->add(job, run);
  if (state::is_default_job_name(request.name.str()) || job.het) return;

  Runs& runs = kinds_[{request.user_name.str(), request.account.str(), request.name.str(),
                       job.allocation->shares.size(), run.cpus, run.gpus}];
  runs.peak.add(job, run, end);
  ++runs.count;
  runs.run_s += run.run_s;
  runs.tasks = std::max({runs.tasks, tasks, std::uint64_t{job.allocation->shares.size()}});
  runs.most_cpu_s = std::max(runs.most_cpu_s, run.cpu_ms / 1000);
  if (const std::pair submitted(job.submit_time, job.id.v); submitted >= runs.submitted) {
    runs.submitted = submitted;
    runs.limit_s = run.limit_s;
    runs.node_mib = run.node_mib;
    runs.has_memory_per_cpu = (request.pn_min_memory & model::kMemoryPerCpu) != 0;
  }
}

SmallerRequest Efficiency::smaller_request(const Kind& kind, const Runs& runs) {
  const auto weight = state::ResourceTime{kind.cpus, kind.gpus}.weight() * runs.run_s;
  SmallerRequest out{kind.user, kind.account, kind.name, runs.count, "", "", static_cast<double>(weight)};
  const auto advise = [&](const std::string& requested, const std::string& advised) {
    out.requested += (out.requested.empty() ? "" : ", ") + requested;
    out.advised += (out.advised.empty() ? "" : " ") + advised;
  };
  const std::uint64_t per_task = (runs.peak.cpus_for(kind.cpus).value_or(kind.cpus) + runs.tasks - 1) / runs.tasks;
  const std::uint64_t cpus = per_task * runs.tasks;
  // At worst, all CPU time was used in a burst, which fewer CPUs prolong.
  const std::uint64_t extra_s = runs.most_cpu_s / cpus;
  const bool has_fewer_cpus =
      cpus * 2 <= kind.cpus && (runs.limit_s == 0 || runs.peak.seconds.of_successes + extra_s < runs.limit_s);

  // Memory for each CPU would shrink with the CPUs.
  const auto mib = runs.peak.mib_for(runs.node_mib);
  if (mib || (has_fewer_cpus && runs.has_memory_per_cpu && runs.node_mib != 0))
    advise(fmt::format("{} MiB", runs.node_mib), state::memory_option(mib.value_or(runs.node_mib)));
  if (const auto minutes = runs.peak.minutes_for(runs.limit_s, has_fewer_cpus ? extra_s : 0))
    advise(runs.limit_s == 0 ? "no time limit" : span_text(static_cast<std::int64_t>(runs.limit_s)),
           state::time_option(*minutes));
  if (has_fewer_cpus)
    advise(count_text(kind.cpus, "CPU"), fmt::format("--ntasks={} --cpus-per-task={}", runs.tasks, per_task));
  if (const auto gpus = runs.peak.gpus_for(kind.gpus); gpus && kind.nodes == 1)
    advise(count_text(kind.gpus, "GPU"), fmt::format("--gpus={}", *gpus));
  return out;
}

std::vector<SmallerRequest> Efficiency::advice() const {
  std::vector<SmallerRequest> all;
  for (const auto& [kind, runs] : kinds_)
    if (SmallerRequest each = smaller_request(kind, runs); !each.advised.empty()) all.push_back(std::move(each));
  std::ranges::stable_sort(all, std::greater(), &SmallerRequest::weight);
  return all;
}

}  // namespace flurm::api
