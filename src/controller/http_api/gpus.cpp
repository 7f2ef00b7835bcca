// http_api/gpus.cpp — see gpus.hpp.
#include "http_api/gpus.hpp"

#include <algorithm>

#include "base/plural.hpp"
#include "fmt/ranges.h"
#include "model/gpus.hpp"
#include "recovery/evidence.hpp"
#include "translate/node_actions.hpp"

namespace flurm::api {
namespace {

constexpr const char* kGpuLine = "{:<16} {:>3}  {:<12} {:<12} {:<12} {}";

std::string next_for_quarantined(const model::Node& node, const model::GpuHealth& gpu, bool is_checked) {
  if (is_checked && gpu.stage == model::GpuHealth::Stage::quarantined)
    return "It is checked when its node is idle, and returns if it passes.";
  return fmt::format("{}It waits for an administrator. After a repair: flurm gpu resume {}:{}",
                     gpu.check_failure.empty() ? "" : "Its " + gpu.check_failure + ". ", node.config.name, gpu.number);
}

/// For each GPU, whether a job has it, and the labels of those that the viewer may see.
struct GpuUse {
  bool is_allocated = false;
  std::vector<std::string> jobs;
};

std::vector<GpuUse> use_of_gpus(const State& state, const Viewer& viewer, const model::Node& node, std::size_t count) {
  std::vector<GpuUse> use(count);
  for_gpus_in_use(state, node, [&](std::uint32_t gpu, const model::Job& job) {
    if (gpu >= count) return;
    use[gpu].is_allocated = true;
    if (viewer.sees(job)) use[gpu].jobs.push_back(job_label(job));
  });
  return use;
}

class GpuTable {
 public:
  GpuTable(const State& state, const Viewer& viewer, const conf::RecoveryPolicy& policy, TimeS now)
      : state_(state), viewer_(viewer), policy_(policy), now_(now) {}

  void add(const model::Node& node) {
    std::vector<std::string> types = model::gpu_types(state_.settings.gres_types, node);
    const std::vector<GpuStatus> problems = gpu_problems(state_, node, policy_, avoiders_, may_see_failures_, now_);
    if (!problems.empty() && problems.back().number >= types.size()) types.resize(problems.back().number + 1);
    const std::vector<GpuUse> use = use_of_gpus(state_, viewer_, node, types.size());
    for (std::uint32_t number = 0; number < types.size(); ++number) {
      const auto problem = std::ranges::find(problems, number, &GpuStatus::number);
      add(node, problem != problems.end() ? *problem : GpuStatus{number}, types[number], use[number]);
    }
  }

  Report finish() && {
    const std::string head = fmt::format(kGpuLine, "NODE", "GPU", "TYPE", "STATUS", "JOBS", "DETAILS");
    return {Json::object().set("gpus", list_),
            lines_.empty() ? "No GPU with a device file has been reported.\n" : head + "\n" + lines_};
  }

 private:
  void add(const model::Node& node, const GpuStatus& status, const std::string& type, const GpuUse& use) {
    const model::GpuHealth* health = recovery::health_of(node).find_gpu(status.number);
    const bool shows_evidence = health && may_see_failures_ && policy_.bad_nodes.mode != conf::PolicyMode::off;
    const std::string evidence = shows_evidence ? recovery::evidence_text(*health, now_) : "";
    Json jobs = Json::list();
    for (const std::string& label : use.jobs) jobs.add(label);
    list_.add(Json::object()
                  .set("node", node.config.name)
                  .set("gpu", status.number)
                  .set("type", type)
                  .set("status", status.word)
                  .set("text", status.text)
                  .set("evidence", evidence)
                  .set("out_of_service_since", health && !health->is_in_service() ? health->reason_time : TimeS{})
                  .set("is_allocated", use.is_allocated)
                  .set("jobs", jobs));
    const std::string holders = !use.jobs.empty()  ? fmt::format("{}", fmt::join(use.jobs, ","))
                                : use.is_allocated ? "in use"
                                                   : "-";
    const std::string details = !status.text.empty() ? status.text
                                : !node.usable()     ? "Its node is out of service."
                                : evidence.empty()   ? ""
                                                     : evidence + ".";
    std::string line = printable(fmt::format(kGpuLine, node.config.name, status.number, type.empty() ? "-" : type,
                                             status.word, holders, details));
    line.resize(line.find_last_not_of(' ') + 1);
    lines_ += line + "\n";
  }

  const State& state_;
  const Viewer& viewer_;
  const conf::RecoveryPolicy& policy_;
  TimeS now_;
  GpuAvoiders avoiders_ = gpu_avoiders(state_, policy_, now_);
  bool may_see_failures_ = viewer_.may(Action::view_node_events);
  Json list_ = Json::list();
  std::string lines_;
};

}  // namespace

void for_gpus_in_use(const State& state, const model::Node& node,
                     const std::function<void(std::uint32_t, const model::Job&)>& visit) {
  for (const auto* ids : {&node.jobs, &node.completing_jobs})
    for (const JobId id : *ids) {
      const model::Job* job = state.job(id);
      if (const auto* share = job && job->allocation ? job->allocation->share_on(node.id) : nullptr)
        for (const std::uint32_t gpu : model::gpu_numbers(share->gres)) visit(gpu, *job);
    }
}

GpuAvoiders gpu_avoiders(const State& state, const conf::RecoveryPolicy& policy, TimeS now) {
  GpuAvoiders counts;
  if (policy.bad_nodes.mode == conf::PolicyMode::off) return counts;
  state.user_failures.for_each([&](std::uint64_t, const auto& user) {
    for (const model::UserFailures::Streak& streak : user->gpu_streaks)
      if (streak.avoids_at(now)) ++counts[{streak.node, streak.gpu}];
    return true;
  });
  return counts;
}

std::vector<GpuStatus> gpu_problems(const State& state, const model::Node& node, const conf::RecoveryPolicy& policy,
                                    const GpuAvoiders& avoiders, bool may_see_failures, TimeS now) {
  std::vector<GpuStatus> problems;
  const conf::PolicyMode mode = may_see_failures ? policy.bad_nodes.mode : conf::PolicyMode::off;
  for (const model::GpuHealth& gpu : recovery::health_of(node).gpus) {
    const auto add = [&](std::string_view word, std::string text) {
      problems.push_back({gpu.number, word, std::move(text)});
    };
    const auto avoiding = avoiders.find({node.config.name, gpu.number});
    if (gpu.is_quarantined()) {
      const bool is_checked = policy.node_check.mode == conf::PolicyMode::act &&
                              recovery::check_partition(policy.node_check, ctld::node_view(state, now), node.id);
      add("quarantined", fmt::format("Quarantined: {}. {}", gpu.reason, next_for_quarantined(node, gpu, is_checked)));
    } else if (!gpu.is_in_service()) {
      add("drained", fmt::format("Drained since {}: {}", local_time_text(gpu.reason_time), gpu.reason));
    } else if (mode != conf::PolicyMode::off && recovery::is_suspect_gpu(node, gpu, now)) {
      add("suspect", fmt::format("Suspect: {}. Not quarantined: {}.", recovery::evidence_text(gpu, now),
                                 mode == conf::PolicyMode::report ? "the policy is in mode report"
                                                                  : "the max of BadNodes is reached"));
    } else if (mode != conf::PolicyMode::off && avoiding != avoiders.end()) {
      add("avoided", fmt::format("The runs of {} keep failing on it.", count_text(avoiding->second, "user")));
    }
  }
  return problems;
}

Result<Report> gpu_list(const State& state, const Viewer& viewer, const conf::RecoveryPolicy& policy,
                        std::string_view node, TimeS now) {
  GpuTable table(state, viewer, policy, now);
  if (!node.empty()) {
    const model::Node* named = state.node(node);
    if (!named || named->removed) return fail(Errc::invalid_node_name, "node {} not found", node);
    table.add(*named);
    return std::move(table).finish();
  }
  state.nodes.for_each([&](std::uint64_t, const auto& each) {
    if (!each->removed) table.add(*each);
    return true;
  });
  return std::move(table).finish();
}

}  // namespace flurm::api
