// http_api/usage_review.cpp — see usage_review.hpp.
#include "http_api/usage_review.hpp"

#include "http_api/causes.hpp"
#include "state/accounting/peak_use.hpp"

namespace flurm::api {
namespace {

struct Review {
  Report& out;
  Json uses = Json::list(), advice = Json::list();

  void use(const char* what, const char* unit, std::uint64_t used, std::uint64_t asked, std::string text) {
    if (uses.empty()) out.text += "\nResource usage\n";
    if (asked != 0) text += fmt::format(" ({}%)", used * 100 / asked);
    uses.add(
        Json::object().set("what", what).set("unit", unit).set("used", used).set("asked", asked).set("text", text));
    out.text += fmt::format("  {:<7} {}\n", what, text);
  }
  void advise(bool applies, const std::string& text) {
    if (!applies) return;
    if (advice.empty()) out.text += "\nRecommendations\n";
    advice.add(text);
    out.text += "  " + text + "\n";
  }
  void finish() { out.json.set("used", uses).set("advice", advice); }
};

std::string memory_use_text(std::uint64_t used_mib, std::uint64_t allocated_mib) {
  return allocated_mib != 0 ? fmt::format("{} of {} MiB", used_mib, allocated_mib) : fmt::format("{} MiB", used_mib);
}

}  // namespace

void review_ended_run(Report& out, const model::Job& job, std::optional<std::uint32_t> limit,
                      const EarlierRuns& earlier) {
  const auto [ran_s, limit_s, cpus, cpu_ms, node_mib, used_mib, gpus, measured_gpu_percent] = state::RunUse(job, limit);
  const std::uint64_t divisor_s = std::max<std::uint64_t>(ran_s, 1);
  Review review{out};
  review.use("time", "s", ran_s, limit_s,
             span_text(static_cast<std::int64_t>(ran_s)) +
                 (limit ? " of " + span_text(static_cast<std::int64_t>(limit_s)) : ""));
  if (cpu_ms != 0)
    review.use("CPUs", "ms", cpu_ms, cpus * divisor_s * 1000,
               fmt::format("{:.1f} of {} on average",
                           static_cast<double>(cpu_ms) / 1000 / static_cast<double>(divisor_s), cpus));
  if (used_mib != 0)
    review.use("memory", "MiB", used_mib, node_mib, memory_use_text(used_mib, node_mib) + " at peak on one node");
  const std::uint64_t gpu_percent = measured_gpu_percent.value_or(0);
  const bool has_gpu_use = measured_gpu_percent.has_value();
  if (has_gpu_use)
    review.use("GPUs", "%", gpu_percent, 100 * gpus,
               fmt::format("{:.1f} of {} and {} MiB at peak", static_cast<double>(gpu_percent) / 100, gpus,
                           job.used.gpu_memory_bytes >> 20));
  if (gpus != 0 && !has_gpu_use) out.text += "  GPU usage was not measured.\n";
  if (cpu_ms == 0 && used_mib == 0) out.text += "  CPU and memory usage were not measured (see JobAcctGatherType).\n";

  const std::optional<Failure> failure = failure_of(job);
  const bool has_succeeded = !failure && step_failure_of(job).empty();
  // A run may have resumed from a checkpoint, so the work is that of all runs. Only the last one's usage is known.
  const bool is_typical = earlier.are_all_known && earlier.run_s <= ran_s;
  const bool is_telling = has_succeeded && is_typical && ran_s >= state::kTellingRunS;
  const std::uint64_t minutes = state::advised_minutes(earlier.run_s + ran_s), mib = state::advised_mib(used_mib),
                      busy = state::advised_count(cpu_ms, divisor_s * 1000);
  review.advise(job.state.base == model::JobBase::timeout && limit,
                fmt::format("--time={} or more: the job reached its time limit.",
                            std::max<std::uint64_t>((limit_s / 30) + (earlier.run_s / 60), 1)));
  review.advise(failure && failure->kind == "memory" && node_mib != 0,
                fmt::format("--mem={}M or more: the job ran out of memory.", std::max(node_mib * 2, used_mib * 5 / 4)));
  review.advise(has_succeeded && earlier.are_all_known && (!limit || minutes * 2 <= *limit),
                fmt::format("--time={}: a shorter time limit makes the job easier to backfill.", minutes));
  review.advise(is_telling && !earlier.lacked_memory && used_mib != 0 && mib * 2 <= node_mib,
                fmt::format("--mem={}M, unless memory usage peaked between samples.", mib));
  review.advise(is_telling && cpu_ms != 0 && busy * 2 <= cpus,
                fmt::format("Request {}, or make the program use all {}.", count_text(busy, "CPU"), cpus));
  review.advise(is_typical && has_gpu_use && gpu_percent == 0,
                fmt::format("No sample showed any use of the job's {}. Request none, or check that the program finds "
                            "the GPUs.",
                            count_text(gpus, "GPU")));
  // Concurrent steps are not added up.
  const std::uint64_t busy_gpus = state::advised_count(gpu_percent, 100);
  review.advise(is_telling && has_gpu_use && gpu_percent != 0 && job.next_step <= 1 && busy_gpus * 2 <= gpus,
                fmt::format("Request {}, or make the program use all {}.", count_text(busy_gpus, "GPU"), gpus));
  review.finish();
}

void review_live_usage(Report& out, const model::Job& job, const LiveUsage& usage) {
  const std::size_t nodes = job.allocation->shares.size();
  const std::string where = usage.nodes < nodes ? fmt::format(" on {} of the job's {} nodes", usage.nodes, nodes) : "";
  Review review{out};
  const auto use_units = [&](const char* what, double used, std::int64_t allocated) {
    review.use(what, "%", static_cast<std::uint64_t>(std::llround(100 * used)),
               static_cast<std::uint64_t>(100 * allocated), fmt::format("{:.1f} of {}{}", used, allocated, where));
  };
  if (!usage.samples.empty()) {
    const wire::UsageSample& last = usage.samples.back();
    const auto allocated_mib = static_cast<std::uint64_t>(usage.allocated.memory_mib);
    use_units("CPUs", last.cpus, usage.allocated.cpus);
    review.use("memory", "MiB", last.memory_bytes >> 20, allocated_mib,
               memory_use_text(last.memory_bytes >> 20, allocated_mib) + where);
    if (last.has_gpus && usage.allocated.gpus != 0) use_units("GPUs", last.gpus, usage.allocated.gpus);
  }
  review.advise(usage.idle_gpus != 0,
                fmt::format("{} of {}{} {} been idle for at least {}. Request fewer, or check that "
                            "the program finds them.",
                            usage.idle_gpus, count_text(usage.allocated.gpus, "allocated GPU"), where,
                            usage.idle_gpus == 1 ? "has" : "have", span_text(usage.idle_period_s)));
  review.finish();
}

}  // namespace flurm::api
