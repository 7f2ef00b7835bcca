// state_convert/write_federation.cpp — membership, watched dependencies and federated jobs, to Slurm's files.
#include <algorithm>

#include "model/dependency.hpp"
#include "state/edit.hpp"
#include "state_convert/job_fields.hpp"
#include "translate/federation.hpp"
#include "translate/sibling_messages.hpp"

namespace flurm::handover {
namespace {

bool is_federated_in_slurm(const model::Job& job) { return job.fed && !job.het && !job.cron; }

/// slurmctld cannot take over a queue of messages, but it sends syncs and its dependencies when it starts.
bool may_be_dropped(const state::ClusterState& state, model::ClusterId to, const fed::Message& message) {
  const model::Job* job = state.job(message.job);
  const bool is_decided = !job || !job->fed || job->state.ended() || job->fed->started;
  switch (message.kind) {
    case fed::Kind::watch:
    case fed::Kind::updated:
    case fed::Kind::rejected:
      return true;
    case fed::Kind::submit:
      return is_decided || job->fed->active & ~model::cluster_bit(to);
    case fed::Kind::start:
      return job && job->state.base != model::JobBase::cancelled;
    case fed::Kind::complete:  // a Slurm origin ignores a failure in a sync
      return model::origin_of(message.job) == to ? job && job->state.base == model::JobBase::complete : is_decided;
    default:
      return false;
  }
}

Result<void> check_outbox(const state::ClusterState& state, model::ClusterId to) {
  Result<void> checked;
  state.federation.sibling(to)->outbox.for_each([&](std::uint64_t, const auto& message) {
    if (!may_be_dropped(state, to, *message))
      checked = fail(Errc::not_supported,
                     "job {}: cluster {} has not acknowledged a '{}' message, which Slurm would not repeat; try again "
                     "when that cluster is reachable, or remove it from the federation",
                     message->job.v, state.federation.member(to)->name, fed::kind_name(message->kind));
    return checked.has_value();
  });
  return checked;
}

Result<void> check_record(const fed::Federation& federation, const model::Job& job) {
  const model::Federated& record = *job.fed;
  const bool is_copy = model::origin_of(job.id) != federation.self;
  if (job.state.finished()) return {};
  if (record.requeuing || (is_copy && job.state.has(model::job_flag::requeue)))
    return fail(Errc::not_supported, "job {}: it is being requeued between clusters; try again when it is pending",
                job.id.v);
  if (record.asked && !record.started)
    return fail(Errc::not_supported, "job {}: this cluster has requested its lock; try again", job.id.v);
  const auto is_remote = [&](const model::Dependency& each) {
    return each.state == model::Dependency::State::unfulfilled && federation.sibling(model::origin_of(each.job));
  };
  if (!is_federated_in_slurm(job) && std::ranges::any_of(job.dependencies, is_remote))
    return fail(Errc::not_supported, "job {}: Slurm would never test its dependency on another cluster", job.id.v);
  return {};
}

/// With these, slurmctld leaves this cluster's defaults out of the copies that it makes.
std::uint64_t site_default_bits(const wire::JobDesc& request) {
  return (request.account ? 0 : record_bit::default_account) | (request.partition ? 0 : record_bit::default_partition) |
         (request.qos ? 0 : record_bit::default_qos) | (request.wckey ? 0 : record_bit::default_wckey);
}

slurm::FederatedJob write_lock(const fed::Federation& federation, const model::Job& job) {
  // slurmctld grants any lock that is free, even that of a cancelled job.
  return {.cluster_lock = job.fed->holder == 0 && job.state.ended() ? federation.self : job.fed->holder,
          .job_id = job.id.v,
          .siblings_active = job.fed->active,
          .siblings_viable = job.fed->viable};
}

slurm::RemoteDependency write_watch(const Writing& to, const fed::Message& watch) {
  slurm::RemoteDependency record{.array_task_id = kNoVal32,
                                 .user_id = watch.uid,
                                 .depend_list = write_dependencies(to, watch.dependencies),
                                 .dependency = model::dependencies_text(watch.dependencies),
                                 .name = watch.text};
  record.step_id.job_id = watch.job;
  std::vector<model::Dependency> bound = watch.dependencies;
  state::bind_dependencies(to.state, bound);
  for (std::size_t i = 0; i < bound.size(); ++i)
    if (bound[i].task == kInfinite32) record.depend_list[i].array_task_id = kInfinite32;
  return record;
}

}  // namespace

void write_federated(const Writing& to, const model::Job& job, slurm::Job& s) {
  if (!is_federated_in_slurm(job)) return;
  const fed::Federation& federation = to.state.federation;
  const model::Federated& record = *job.fed;
  if (!record.request.empty()) s.bit_flags |= site_default_bits(ctld::stored_request(record.request));
  s.clusters = record.clusters;
  s.origin_cluster = federation.names(model::cluster_bit(model::origin_of(job.id)));
  s.fed_details = {.cluster_lock = record.started ? record.holder : 0,
                   .origin_str = s.origin_cluster,
                   .siblings_active_str = federation.names(record.active),
                   .siblings_viable_str = federation.names(record.viable),
                   .siblings_active = record.active,
                   .siblings_viable = record.viable};
  // slurmctld sends no missing copies, but it sends all when it finds that a job is no longer dependent.
  if (model::origin_of(job.id) == federation.self && is_released(job) && !(record.active & federation.others()) &&
      record.viable & ~record.declined & federation.others())
    s.state_reason = static_cast<std::uint32_t>(model::JobReason::dependency);
}

Result<void> write_federation(Writing& to) {
  const fed::Federation& federation = to.state.federation;
  for (const auto& [id, sibling] : federation.siblings) FLURM_TRY_VOID(check_outbox(to.state, id));
  slurm::FederationFile file;
  file.federation =
      ctld::federation_record({.name = federation.name, .self = federation.self, .members = federation.members})
          .federation;
  file.jobs.emplace();
  file.dependencies.emplace();
  Result<void> checked;
  to.state.jobs.for_each([&](std::uint64_t, const auto& job) {
    if (job->fed) checked = check_record(federation, *job);
    if (is_federated_in_slurm(*job)) file.jobs->push_back(write_lock(federation, *job));
    return checked.has_value();
  });
  federation.watches.for_each([&](std::uint64_t, const auto& watch) {
    file.dependencies->push_back(write_watch(to, *watch));
    return true;
  });
  to.put(std::move(file));
  return checked;
}

}  // namespace flurm::handover
