// state/accounting/peak_use.cpp — see peak_use.hpp.
#include "state/accounting/peak_use.hpp"

#include "codec/archive.hpp"
#include "conf/values.hpp"
#include "fmt/format.h"

namespace flurm::state {
namespace {

/// To 100 MiB, and from 1 GiB on to 512 MiB or whole GiB.
std::uint64_t rounded_up_mib(std::uint64_t mib) {
  const std::uint64_t step = mib <= 1000 ? 100 : mib <= 4096 ? 512 : 1024;
  return (mib + step - 1) / step * step;
}

/// Advice that saves less than a third is not worth a line.
std::optional<std::uint64_t> if_much_less(std::uint64_t advised, std::uint64_t requested) {
  return advised * 3 < requested * 2 ? std::optional(advised) : std::nullopt;
}

}  // namespace

RunUse::RunUse(const model::Job& job, std::optional<std::uint32_t> limit_minutes)
    : run_s(static_cast<std::uint64_t>(std::max<std::int64_t>(job.run_time(job.end_time), 0))),
      limit_s(std::uint64_t{limit_minutes.value_or(0)} * 60),
      cpus(job.allocation->total_cpus()),
      cpu_ms((job.used.script_cpu_us + job.used.steps_cpu_us) / 1000),
      node_mib(job.allocation->most_memory_mib()),
      used_mib((job.used.node_memory_bytes + (1 << 20) - 1) >> 20) {
  for (const model::NodeShare& share : job.allocation->shares) gpus += model::gpu_count(share);
  if (gpus != 0 && job.used.gpu_percent != kNoVal32) gpu_percent = job.used.gpu_percent;
}

RunEnd end_of_run(const model::Job& job) {
  using enum model::JobBase;
  const bool has_failed_step = job.derived_exit_code != 0 && job.derived_exit_code < kNoVal32;
  if (job.state.base == oom || job.outcome == model::Outcome::memory) return RunEnd::out_of_memory;
  if (job.state.base == timeout || job.state.base == deadline || !job.state.ended() || job.restart_count != 0 ||
      job.was_resized())
    return RunEnd::unfinished;
  if (has_failed_step && job.state.base != cancelled) return RunEnd::out_of_memory;
  return job.state.base == complete ? RunEnd::success : RunEnd::other;
}

bool is_default_job_name(std::string_view name) {
  constexpr std::string_view kDefaults[] = {"", "wrap", "sbatch", "interactive", "allocation", "bash", "sh"};
  return std::ranges::count(kDefaults, name) != 0;
}

void Peak::add(std::uint64_t used, bool is_success) {
  std::uint64_t& peak = is_success ? of_successes : of_others;
  peak = std::max(peak, used);
}

void Peak::add(const Peak& more) {
  add(more.of_successes, true);
  add(more.of_others, false);
  forbids_less |= more.forbids_less;
}

void PeakUse::add(const model::Job& job, const RunUse& run, RunEnd end) {
  const bool is_success = end == RunEnd::success, is_telling = is_success && run.run_s >= kTellingRunS;
  successes += is_success ? 1 : 0;
  telling_successes += is_telling ? 1 : 0;
  // Only the largest step is known, and all steps may have run at the same time.
  const std::uint64_t steps = std::max<std::uint64_t>(job.next_step, 1), run_s = std::max<std::uint64_t>(run.run_s, 1);
  seconds.add(run_s, is_success);
  mib.add(run.used_mib * steps, is_success);
  gpu_percent.add(run.gpu_percent.value_or(0) * steps, is_success);
  if (run.run_s >= kTellingRunS) millicpus.add(std::max<std::uint64_t>(run.cpu_ms / run_s, 1), is_success);

  const bool is_unfinished = end == RunEnd::unfinished;
  seconds.forbids_less |= is_unfinished || (run.limit_s != 0 && run_s * 2 >= run.limit_s);
  mib.forbids_less |=
      end == RunEnd::out_of_memory || run.used_mib * 2 >= run.node_mib || (is_telling && run.used_mib == 0);
  millicpus.forbids_less |= is_unfinished || steps > 1 || (is_telling && run.cpu_ms == 0);
  gpu_percent.forbids_less |= is_unfinished || (is_telling && !run.gpu_percent);
}

void PeakUse::add(const PeakUse& more) {
  successes += more.successes;
  telling_successes += more.telling_successes;
  for (Peak PeakUse::* each : {&PeakUse::seconds, &PeakUse::mib, &PeakUse::millicpus, &PeakUse::gpu_percent})
    (this->*each).add(more.*each);
}

std::optional<std::uint64_t> PeakUse::minutes_for(std::uint64_t limit_s, std::uint64_t extra_s) const {
  if (!seconds.allows_less()) return std::nullopt;
  const std::uint64_t minutes = advised_minutes(seconds.of_successes + extra_s);
  if (limit_s == 0) return minutes;
  return seconds.of_successes * 2 < limit_s ? if_much_less(minutes, limit_s / 60) : std::nullopt;
}

std::optional<std::uint64_t> PeakUse::mib_for(std::uint64_t node_mib) const {
  if (telling_successes == 0 || !mib.allows_less() || mib.of_successes * 2 >= node_mib) return std::nullopt;
  const std::uint64_t exact = advised_mib(mib.of_successes);
  const auto rounded = if_much_less(rounded_up_mib(exact), node_mib);
  return rounded ? rounded : if_much_less(exact, node_mib);
}

std::optional<std::uint64_t> PeakUse::cpus_for(std::uint64_t cpus) const {
  const std::uint64_t busy = advised_count(millicpus.of_successes, 1000);
  return millicpus.allows_less() && busy * 2 <= cpus ? std::optional(busy) : std::nullopt;
}

std::optional<std::uint64_t> PeakUse::gpus_for(std::uint64_t gpus) const {
  const std::uint64_t busy = advised_count(gpu_percent.of_successes, 100);
  return telling_successes != 0 && gpu_percent.allows_less() && busy * 2 <= gpus ? std::optional(busy) : std::nullopt;
}

std::string time_option(std::uint64_t minutes) {
  return "--time=" + conf::time_text(static_cast<std::uint32_t>(std::min<std::uint64_t>(minutes * 60, kNoVal32 - 1)));
}

std::string memory_option(std::uint64_t mib) {
  return mib % 1024 == 0 ? fmt::format("--mem={}G", mib / 1024) : fmt::format("--mem={}M", mib);
}

void fields(codec::Archive& ar, Peak& peak) {
  ar("of_successes", peak.of_successes);
  ar("of_others", peak.of_others);
  ar("forbids_less", peak.forbids_less);
}

void fields(codec::Archive& ar, PeakUse& use) {
  ar("successes", use.successes);
  ar("telling_successes", use.telling_successes);
  ar("seconds", use.seconds);
  ar("mib", use.mib);
  ar("millicpus", use.millicpus);
  ar("gpu_percent", use.gpu_percent);
}

}  // namespace flurm::state
