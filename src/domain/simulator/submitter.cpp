// simulator/submitter.cpp — see submitter.hpp.
#include "simulator/submitter.hpp"

#include <algorithm>

#include "admission/default_qos.hpp"
#include "admission/validate.hpp"
#include "base/slurm_releases.hpp"
#include "base/words.hpp"
#include "recovery/options.hpp"
#include "simulator/scenario.hpp"
#include "translate/mcs.hpp"

namespace flurm::simulator {
namespace {

std::optional<std::string> unless_empty(const std::string& text) {
  return text.empty() ? std::nullopt : std::optional(text);
}

/// `is_even`: each node gets the same amounts.
void describe_resources(const workload::Request& request, bool is_even, wire::JobDesc& desc) {
  const std::uint32_t tasks = is_even ? request.nodes : request.cpus;
  if (request.nodes != 0) desc.min_nodes = desc.max_nodes = request.nodes;
  if (request.cpus == 0) desc.shared = job_shared::none;
  desc.num_tasks = tasks;
  desc.min_cpus = std::max(request.cpus, tasks);
  desc.cpus_per_task = static_cast<std::uint16_t>(desc.min_cpus / tasks);
  desc.bitflags = model::job_bit::ntasks_set | model::job_bit::cpus_set;
  if (request.memory_mib != 0)
    desc.pn_min_memory = std::max<std::uint64_t>(request.memory_mib / tasks, 1) | (is_even ? 0 : kMemoryPerCpu);
  for (const auto& [name, count] : request.gres) {
    const bool per_node = request.nodes != 0 && count % request.nodes == 0;
    std::optional<std::string>& list = per_node ? desc.tres_per_node : desc.tres_per_job;
    list = fmt::format("{}gres:{}:{}", list ? *list + "," : "", name, per_node ? count / request.nodes : count);
  }
}

wire::JobDesc describe_job(const workload::Job& job, std::size_t tasks, bool is_even) {
  const workload::Request& request = job.request;
  wire::JobDesc desc;
  desc.script = "#!/bin/sh";
  desc.environment = {"HOME=/"};
  desc.account = unless_empty(request.account);
  desc.qos = unless_empty(request.qos);
  desc.partition = unless_empty(request.partition);
  desc.reservation = unless_empty(request.reservation);
  desc.features = unless_empty(request.constraints);
  desc.licenses = unless_empty(request.licenses);
  desc.time_limit = request.time_limit;
  if (job.eligible > job.submit) desc.begin_time = job.eligible;
  if (tasks > 1) desc.array_inx = fmt::format("0-{}", tasks - 1);
  describe_resources(request, is_even, desc);
  return desc;
}

const acct::Assoc* assoc_of(const state::ClusterState& state, const workload::Request& request) {
  const std::string &cluster = state.settings.cluster_name, user = conf::lower(request.user);
  return request.account.empty() ? state.books->default_assoc(cluster, user)
                                 : state.books->user_assoc(cluster, request.account, user);
}

/// The job ran in a QOS that it cannot have requested, because its budget was empty.
bool was_moved_by_budget(const state::ClusterState& state, const workload::Request& request) {
  const acct::Qos* qos = state.budgets ? state.books->find_qos(request.qos) : nullptr;
  const acct::Assoc* assoc = qos ? assoc_of(state, request) : nullptr;
  return assoc && std::ranges::count(assoc->qos, qos->id) == 0 &&
         state.budgets->moves_to(qos->id, *state.books, assoc->id, state.now);
}

}  // namespace

std::span<const workload::Job> first_submission(std::span<const workload::Job> jobs) {
  const workload::Job& first = jobs.front();
  const std::size_t separator = first.id.find_first_of("_+");
  if (separator == std::string::npos) return jobs.first(1);
  const std::string_view prefix = std::string_view(first.id).substr(0, separator + 1);
  const auto belongs = [&](const workload::Job& job) {
    if (!job.id.starts_with(prefix) || job.id == first.id) return false;
    if (prefix.ends_with('+')) return job.recorded_start - first.recorded_start <= 1;
    return job.submit == first.submit && job.eligible == first.eligible && job.request == first.request;
  };
  return {jobs.begin(), std::find_if_not(jobs.begin() + 1, jobs.end(), belongs)};
}

Submitter::Submitter(state::ClusterState& state, const conf::Config& config, sched::Planner& planner,
                     conf::RetryRules retry_rules, std::string default_qos_list)
    : state_(state),
      config_(config),
      planner_(planner),
      retry_rules_(std::move(retry_rules)),
      default_qos_list_(std::move(default_qos_list)) {
  for (const conf::NodeDef& node : config.nodes) threads_per_core_ = std::max(threads_per_core_, node.threads_per_core);
}

bool Submitter::may_be_default_qos(const workload::Request& request) const {
  if (request.qos.empty() || std::ranges::count(split_names(default_qos_list_), request.qos) != 0) return true;
  const acct::Books& books = *state_.books;
  const acct::Qos* usual = books.qos.find(state::qos_for(books, assoc_of(state_, request), "").value_or(0));
  return usual && usual->name == request.qos;
}

Result<state::SubmitJob> Submitter::validate(const workload::Job& job, std::size_t tasks) {
  if (was_moved_by_budget(state_, job.request)) {
    workload::Job submitted = job;
    submitted.request.qos.clear();
    return validate(submitted, tasks);
  }
  const workload::Request& request = job.request;
  const std::uint32_t uid =
      user_ids_.try_emplace(request.user, static_cast<std::uint32_t>(user_ids_.size())).first->second;
  const ctld::Submitter from{.owner = {.name = conf::lower(request.user), .groups = ctld::mcs_rule(config_).groups},
                             .is_slurm_user = true,  // the recorded job has passed RootOnly
                             .version = wire::v24_11};
  const auto check = [&](bool is_even) -> Result<state::SubmitJob> {
    wire::JobDesc desc = describe_job(job, tasks, is_even);
    desc.user_id = desc.group_id = uid;
    if (!default_qos_list_.empty() && may_be_default_qos(request)) {
      desc.qos.reset();
      FLURM_TRY_VOID(ctld::apply_default_qos_list(state_, default_qos_list_, from, desc));
      if (!desc.qos) desc.qos = unless_empty(request.qos);
    }
    // These tasks stand for CPUs, so they must not take a core each.
    if (!is_even && config_.select_type_param & cr_bit::one_task_per_core) desc.ntasks_per_core = threads_per_core_;
    return ctld::validate_job(state_, config_, planner_, desc, from, ctld::Submission::batch, state_.now);
  };
  if (request.nodes == 0 || request.cpus % request.nodes != 0 || request.cpus / request.nodes >= kNoVal16)
    return check(false);
  auto even = check(true);
  if (even || request.cpus == 0 || request.nodes == 1) return even;
  return check(false);  // its nodes may have been of different sizes
}

Result<std::vector<JobKey>> Submitter::submit(std::span<const workload::Job> jobs) {
  std::vector<JobKey> keys;
  keys.reserve(jobs.size());
  if (jobs.size() > 1 && jobs.front().id.contains('+')) {
    state::SubmitHetJob command;
    for (const workload::Job& job : jobs) {
      FLURM_TRY(command.components.emplace_back(), validate(job, 1));
    }
    FLURM_TRY(const JobId leader, execute(state_, std::move(command)));
    for (const JobId id : state_.job(leader)->het->components) keys.emplace_back(id, kNoVal32);
    return keys;
  }
  FLURM_TRY(state::SubmitJob command, validate(jobs.front(), jobs.size()));
  if (!retry_rules_.defaults.empty())
    std::ignore = recovery::apply_options({}, retry_rules_, {command.partitions, command.request.qos.str()},
                                          state_.settings.job_requeue, command.request);
  FLURM_TRY(const JobId id, execute(state_, std::move(command)));
  for (std::size_t task = 0; task < jobs.size(); ++task)
    keys.emplace_back(id, jobs.size() == 1 ? kNoVal32 : static_cast<std::uint32_t>(task));
  return keys;
}

}  // namespace flurm::simulator
