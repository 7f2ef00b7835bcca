// handlers/submit/retry.cpp — see retry.hpp.
#include "handlers/submit/retry.hpp"

#include <algorithm>

#include "acct/preemption.hpp"
#include "admission/job_update.hpp"
#include "admission/validate_update.hpp"
#include "base/hostlist.hpp"
#include "base/words.hpp"
#include "handlers/access/user_lookup.hpp"
#include "handlers/submit/site_rules.hpp"
#include "io/clock.hpp"
#include "recovery/options.hpp"
#include "recovery/retry.hpp"
#include "state/jobs/partition_list.hpp"
#include "state/nodes/faulty_nodes.hpp"
#include "state/rules.hpp"

namespace flurm::ctld {
namespace {

std::string qos_names(const state::ClusterState& state, const model::JobRequest& request, std::uint32_t charged) {
  if (!request.qos_list.empty()) return request.qos_list.str();
  const acct::Qos* qos = state.books->qos.find(charged);
  return qos ? qos->name : "";
}

constexpr std::string_view kNotSupported = "retries and stall timeouts are not supported";

bool asks_for_recovery(const conf::RetryOptions& options) {
  return options.count > 0 || options.continuations > 0 || options.stall_timeout_s > 0U;
}

/// Empty if the job can have retries and a stall timeout.
std::string why_unrecoverable(const state::ClusterState& state, JobKind kind) {
  if (state.federation.self != 0) return "in a federation";
  if (kind.is_heterogeneous) return "for heterogeneous jobs";
  if (kind.is_cron) return "in scrontab";
  return kind.has_burst_buffer ? "for jobs with burst buffers" : "";
}

bool may_run_on_slurmd(const state::ClusterState& state, std::string_view partitions) {
  const auto has_slurmd = [&](model::NodeId id) {
    return !state.node(id)->version.empty() && runs_slurmd(*state.node(id));
  };
  return std::ranges::any_of(split_names(partitions), [&](std::string_view name) {
    const model::Partition* partition = state.partition(name);
    return partition && std::ranges::any_of(partition->nodes, has_slurmd);
  });
}

/// Whether the idle cluster could run the job with this request.
Result<void> could_run(Controller& c, const state::ClusterState& state, const model::Job& job,
                       model::JobRequest request) {
  FLURM_TRY(Partitions partitions, updated_partitions(state, wire::JobDesc(), job));
  if (partitions.empty()) return fail(Errc::invalid_partition_name);
  const Owner owner;
  return Admission(c.admission, state, owner, false, {job.assoc, job.qos})
      .could_start(request, std::move(partitions), true, io::now());
}

/// All nodes that have failed the job, or else the last one, or none: whatever leaves it enough nodes that are in
/// service.
std::string nodes_to_avoid(Controller& c, const state::ClusterState& state, const model::Job& job,
                           model::JobRequest request, const std::string& suspect) {
  const bool are_excluded = !state.follows(state::Rule::avoids_without_excluding);
  const HostSet earlier = recovery::avoided_nodes(job, are_excluded), last = HostSet::of(suspect);
  if (earlier.empty() && last.empty()) return "";
  const HostSet own = HostSet::of(request.exc_nodes.str());
  std::vector<std::string> unusable = (are_excluded ? own - earlier : own).names();
  state.nodes.for_each([&](std::uint64_t, const auto& node) {
    namespace flag = model::node_flag;
    if (!node->removed && (node->base == model::NodeBase::down || node->has(flag::drain | flag::fail)))
      unusable.push_back(node->config.name);
    return true;
  });
  const HostSet excluded(std::move(unusable));
  for (const HostSet& avoided : {earlier | last, last}) {
    request.exc_nodes = (excluded | avoided).str();
    const bool is_required = !request.any_of_nodes && !(HostSet::of(request.req_nodes.str()) & avoided).empty();
    if (!avoided.empty() && !is_required && could_run(c, state, job, request)) return avoided.str();
  }
  return "";
}

/// Whether the job would be requeued after this run without any #FLURM option.
bool is_requeued_anyway(const state::ClusterState& state, const model::Job& job, model::Outcome outcome) {
  if (!job.requeue_allowed) return false;
  if (outcome != model::Outcome::preempted) return outcome == model::Outcome::node || outcome == model::Outcome::launch;
  const model::Partition* partition = state.partition(job.partition);
  return partition &&
         acct::preempt_mode_of(state.settings.preempt, *state.books, job, *partition) == model::preempt_mode::requeue;
}

/// Whether a failed prolog or epilog has drained one of the nodes at that time or later.
bool script_drained_one(const state::ClusterState& state, const std::string& nodes, TimeS since) {
  return std::ranges::any_of(expand_hosts(nodes).value_or(std::vector<std::string>()), [&](const std::string& name) {
    const model::Node* node = state.node(name);
    return node && node->reason_time >= since &&
           (node->reason.starts_with(state::kPrologError) || node->reason == state::kEpilogError);
  });
}

}  // namespace

model::Job as_requeued(model::Job job) {
  job.state = {};
  job.allocation.reset();
  job.partition = state::listed_partitions(job);
  return job;
}

std::string why_closed(const state::ClusterState& state, const model::Job& job) {
  if (state.drain.on) return "job submission is disabled";
  const auto accepts_jobs = [&](std::string_view name) {
    const model::Partition* partition = state.partition(name);
    return partition && (partition->state_up & partition_state::submit) != 0;
  };
  return std::ranges::any_of(split_names(job.partition), accepts_jobs) ? "" : "its partition accepts no new jobs";
}

io::Task<Result<state::UpdateJobs>> checked_growth(Controller& c, const model::Job& job, const recovery::Growth& growth,
                                                   model::JobRequest& request) {
  const std::uint32_t uid = request.user_id;
  wire::JobDesc desc;
  desc.step_id.job_id = job.id;
  desc.user_id = uid;
  desc.alloc_node = request.alloc_node.str();
  desc.pn_min_memory = growth.pn_min_memory.value_or(kNoVal64);
  desc.mem_per_tres = growth.mem_per_tres;
  desc.time_limit = growth.time_limit.value_or(kNoVal32);
  const Owner owner = co_await owner_of(c, uid);
  if (!c.config->job_submit_plugins.empty()) {
    if (auto known = check_owner_known(*c.config, owner, uid, {}); !known) co_return fail(known.error());
    const Result<std::string> said = co_await consult_site(c, uid, owner, desc, &job);
    if (!said)
      co_return fail(Errc::access_denied, "job_submit refuses it{}{}", said.error().text.empty() ? "" : ": ",
                     said.error().text);
  }
  const auto state = c.replica.snapshot();
  state::UpdateJobs update = requested_changes(*state, *c.config, desc);
  const CheckContext context{
      .state = *state, .config = *c.config, .planner = c.admission, .owner = owner, .now = io::now()};
  if (auto valid = validate_update(context, desc, {&job}, update); !valid) co_return fail(valid.error());
  if (auto allowed = check_rights_and_times(context, {&job}, update); !allowed) co_return fail(allowed.error());
  update.targets = {{.job = job.id}};
  update.uid = uid;
  state::change_request(request, update);
  model::Job moved = job;
  moved.partition = update.partitions.value_or(job.partition);
  request.time_limit = update.time_limit.value_or(job.time_limit);
  if (auto possible = could_run(c, *state, moved, request); !possible) co_return fail(possible.error());
  co_return update;
}

Result<std::string> add_retry_options(const Controller& c, state::SubmitJob& command, JobKind kind) {
  FLURM_TRY(const conf::RetryOptions own, recovery::options_of(command.payload));
  if (own.empty() && c.retry_rules.defaults.empty()) return "";
  const auto state = c.replica.snapshot();
  if (const std::string why = why_unrecoverable(*state, kind); !why.empty()) {
    if (!asks_for_recovery(own)) return "";
    return fail(Errc::einval, "#FLURM: {} {}", kNotSupported, why);
  }
  if ((own.continuations > 0 || own.exit_codes || own.delay_s > 0U) && !state->follows(state::Rule::continues_jobs))
    return fail(Errc::einval, "#FLURM: --continue, --retry-exit and --retry-delay need all controllers to be upgraded");
  model::JobRequest& request = command.request;
  model::JobRequest charged = request;
  const auto charged_to = state::find_charged_to(*state, charged, command.partitions);
  const std::string qos = qos_names(*state, charged, charged_to ? charged_to->qos : 0);
  const bool may_requeue = request.requeue == kNoVal16 ? state->settings.job_requeue : request.requeue != 0;
  auto warning = recovery::apply_options(own, c.retry_rules, {command.partitions, qos}, may_requeue, request);
  if (!warning) return fail(Errc::einval, "#FLURM: {}", warning.error().text);
  if (own.stall_timeout_s > 0U && may_run_on_slurmd(*state, command.partitions))
    *warning += (warning->empty() ? "" : "; ") + std::string("--stall-timeout has no effect on nodes that run slurmd");
  return warning->empty() ? "" : "#FLURM: " + *warning;
}

Result<std::string> check_retry_options(const Controller& c, const state::ClusterState& state, const model::Job& job,
                                        const conf::RetryOptions& options) {
  if (!job.request->batch) return fail(Errc::einval, "{} for srun and salloc", kNotSupported);
  const JobKind kind{.is_heterogeneous = static_cast<bool>(job.het),
                     .has_burst_buffer = job.buffer != nullptr,
                     .is_cron = job.cron != nullptr};
  if (const std::string why = why_unrecoverable(state, kind); !why.empty())
    return fail(Errc::einval, "{} {}", kNotSupported, why);
  const std::string partitions = state::listed_partitions(job), qos = qos_names(state, *job.request, job.qos);
  return recovery::check_change(options, c.retry_rules, {partitions, qos}, *job.request);
}

io::Task<Result<state::RetryChecked>> check_retry(Controller& c, std::shared_ptr<const model::Job> failed) {
  constexpr std::size_t kRefusalBytesMax = 500;
  const model::Outcome outcome = recovery::final_outcome(*failed);
  model::Job job = as_requeued(*failed);
  model::JobRequest request = *job.request;
  const std::string qos = qos_names(*c.replica.snapshot(), request, job.qos);
  recovery::limit_to_maxima(c.retry_rules, {job.partition, qos}, request);
  job.request = std::make_shared<const model::JobRequest>(request);
  state::RetryChecked result;
  const auto growth = recovery::growth_of(job, outcome);
  const bool is_requeued = is_requeued_anyway(*c.replica.snapshot(), *failed, outcome);
  const bool is_within_maxima = recovery::wants_retry(job, outcome);
  result.continues =
      recovery::next_allowance(is_within_maxima ? job : *failed, outcome) == recovery::Allowance::continuation;
  if (!is_requeued && !is_within_maxima) {
    result.refusal = result.continues ? fmt::format("the site's maximum is --continue={}", request.continue_count)
                                      : fmt::format("the site's maximum is --retry={}", request.retry_count);
  } else if (const std::string closed = why_closed(*c.replica.snapshot(), job);
             !is_requeued && !result.continues && !closed.empty()) {
    result.refusal = closed;
  } else if (!growth) {
    result.refusal = growth.error().text;
  } else if (!growth->options.empty()) {
    result.options = growth->options;
    Result<state::UpdateJobs> update = co_await checked_growth(c, job, *growth, request);
    if (!update && update.error().code == Errc::eagain) co_return fail(update.error());
    if (update) {
      result.update = std::move(*update);
    } else {
      const Error& error = update.error();
      const std::string_view why = error.text.empty() ? errc_text(error.code) : error.text;
      result.refusal = fmt::format("{} was rejected: {}", result.options, why.substr(0, kRefusalBytesMax));
    }
  }
  if (!result.refusal.empty()) co_return result;
  if (result.continues && outcome != model::Outcome::node) co_return result;
  const auto state = c.replica.snapshot();
  result.avoided_nodes = nodes_to_avoid(c, *state, job, std::move(request), recovery::suspect_node(*failed, outcome));
  result.pause_s = recovery::pause_before_retry(*failed, outcome);
  result.keep_nodes_s = result.pause_s < c.retry_rules.keep_nodes_s ? c.retry_rules.keep_nodes_s : 0;
  // A job that is the cause would drain a node with each retry. A prolog's drain is reported after the run's end.
  const std::vector<const model::Attempt*> earlier = state->attempts.of_job(job.id);
  result.holds =
      !earlier.empty() && failed->allocation && earlier.back()->nodes != failed->allocation->nodes &&
      script_drained_one(*state, earlier.back()->nodes, earlier.back()->start) &&
      (outcome == model::Outcome::launch || script_drained_one(*state, failed->allocation->nodes, failed->start_time));
  co_return result;
}

}  // namespace flurm::ctld
