// simulator/testing/cluster.hpp — for tests: the controller's checks, state machine and scheduler, with ideal nodes.
//
// What the nodes do follows from the state alone, so equal requests at equal times must give equal outcomes.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "admission/validate.hpp"
#include "conf/slurm_conf.hpp"
#include "fmt/format.h"
#include "simulator/scenario.hpp"
#include "simulator/submitter.hpp"
#include "state/apply.hpp"
#include "translate/configure.hpp"
#include "translate/plan_parts.hpp"
#include "translate/scheduler_view.hpp"

namespace flurm::simulator::test {

class Cluster {
 public:
  static constexpr std::int64_t kStepS = 5;
  static constexpr std::uint32_t kUser = 1000;

  /// Each node reports `gres`.
  Cluster(const std::string& slurm_conf, std::uint16_t format, std::vector<model::GresRecord> gres = {})
      : gres_(std::move(gres)) {
    std::vector<conf::Diagnostic> diagnostics;
    config_ = conf::parse_slurm_conf(slurm_conf, "slurm.conf", {}, diagnostics).value();
    FLURM_CHECK(!conf::has_errors(diagnostics), "{}", conf::first_error(diagnostics, 0));
    limits_ = ctld::scheduler_limits(config_, {});
    state_.now = TimeS{1'800'000'000};
    run(state::UseFormat{format});
    configure(true);
  }

  const state::ClusterState& state() const { return state_; }
  /// Every change of a job's state, with its time and nodes, and the result of every submission.
  const std::vector<std::string>& outcomes() const { return outcomes_; }
  /// Is called before each command, except those that it causes.
  std::function<void()> before_command;

  state::Reply run(state::Command command) {
    if (const auto hook = std::exchange(before_command, nullptr)) {
      hook();
      before_command = hook;
    }
    const auto before = state_.jobs;
    state::Reply reply = state::apply(state_, {.now = state_.now, .command = std::move(command)});
    PersistentMap<model::Job>::diff(before, state_.jobs, [&](std::uint64_t, const auto& old, const auto& job) {
      if (job && (!old || describe(*old) != describe(*job))) note(describe(*job));
    });
    return reply;
  }

  /// Several components make a heterogeneous job.
  void submit(std::vector<wire::JobDesc> components, std::uint16_t client) {
    state::SubmitHetJob all;
    for (wire::JobDesc& desc : components) {
      const ctld::Submitter from{.owner = {.name = "user"}, .version = client};
      auto valid = ctld::validate_job(state_, config_, planner_, desc, from, ctld::Submission::batch, state_.now);
      if (!valid) return note(fmt::format("invalid submission: {}", errc_name(valid.error().code)));
      all.components.push_back(std::move(*valid));
    }
    const state::Reply reply = components.size() == 1 ? run(std::move(all.components.front())) : run(std::move(all));
    note(fmt::format("submission: {}", errc_name(reply.code)));
  }

  void register_node(const std::string& name) {
    const model::Node* node = state_.node(name);
    if (!node) return;
    state::RegisterNode report{.name = name, .running_jobs = node->jobs, .config_overrides = true, .gres = gres_};
    std::ranges::copy(node->completing_jobs, std::back_inserter(report.running_jobs));
    run(std::move(report));
  }

  void step(std::int64_t seconds = kStepS) {
    state_.now = state_.now + seconds;
    answer_effects();
    PersistentMap(state_.active).for_each([&](std::uint64_t, const auto& job) { return advance(*job); });
    run(state::Tick{});
    if (!state_.pending.empty()) schedule();
  }

  void install_snapshot() { state_ = state::load(state::save(state_)).value(); }
  /// The new leader has no caches.
  void fail_over() {
    state_.dependency_watch.forget();
    planner_ = {};
    configure(true);
  }
  void restart() {
    install_snapshot();
    fail_over();
  }
  void reconfigure() { configure(false); }
  /// As after a restore.
  void replace_state(state::ClusterState other) {
    state_ = std::move(other);
    planner_ = {};
  }

 private:
  void configure(bool at_start) {
    state::Configure command = ctld::configure_command(config_, 0, {});
    command.keep_updates = at_start;
    if (!at_start) ctld::keep_partitions(command, config_.reconfig_flags, state_);
    run(std::move(command));
    const auto nodes = state_.node_ids;
    for (const auto& [name, id] : *nodes) register_node(name);
  }

  void answer_effects() {
    state::EffectsDone done;
    PersistentMap(state_.effects).for_each([&](std::uint64_t id, const auto& effect) {
      if (effect->template is<state::effect::LaunchBatch>())
        run(state::LaunchAnswered{.job = effect->job, .restart_count = effect->restart_count, .effect = id});
      else if (effect->template is<state::effect::CheckRetry>())
        run(state::RetryChecked{.effect = id});
      else
        done.effects.push_back(id);
      return true;
    });
    if (!done.effects.empty()) run(std::move(done));
  }

  /// A quarter of the runs fail, and some exceed a time limit of one minute.
  bool advance(const model::Job& job) {
    for (const model::NodeId node : job.completing_nodes) run(state::NodeCleaned{.job = job.id, .node = node});
    const std::size_t dice =
        std::hash<std::string>()(fmt::format("{} {} {}", job.request->name, key_of(job).second, job.restart_count));
    const auto run_s = static_cast<std::int64_t>(dice % 8 == 0 ? 70 : dice % 25);
    if (job.launched && job.state.running() && job.run_time(state_.now) >= run_s)
      run(state::EndBatch{.job = job.id, .wait_status = dice / 1000 % 4 == 0 ? 1U << 8 : 0});
    return true;
  }

  void schedule() {
    sched::Plan plan = planner_.plan(ctld::scheduler_view(state_), limits_, state_.now);
    state::PreemptJobs preemption;
    for (const sched::Preempted& each : plan.preempted)
      preemption.pairs.push_back({each.job, each.preemptor, each.partition});
    if (!preemption.pairs.empty()) run(std::move(preemption));
    for (state::Schedule& part : ctld::parts_of(std::move(plan), state_)) run(std::move(part));
  }

  static std::string describe(const model::Job& job) {
    const bool never = job.reason == model::JobReason::dependency_never_satisfied;
    std::string text = fmt::format("job {} {}", job.id.v, model::job_state_name(job.state));
    if (job.array)
      text += fmt::format(" ({}_{})", job.array->array_job.v,
                          job.array->task == kNoVal32 ? job.array->pending.text() : std::to_string(job.array->task));
    if (job.allocation) text += " on " + job.allocation->nodes;
    if (job.state.ended()) text += fmt::format(", status {}", job.exit_code);
    if (job.state.pending() && job.priority == 0) text += ", held";
    if (!job.dependencies.empty()) text += never ? ", can never run" : ", depends";
    return text;
  }
  void note(const std::string& what) { outcomes_.push_back(fmt::format("{} s: {}", state_.now.v % 100'000, what)); }

  std::vector<model::GresRecord> gres_;
  conf::Config config_;
  sched::Limits limits_;
  sched::Planner planner_;
  state::ClusterState state_;
  std::vector<std::string> outcomes_;
};

}  // namespace flurm::simulator::test
