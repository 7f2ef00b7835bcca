// translate/sharing.cpp — see sharing.hpp.
#include "translate/sharing.hpp"

#include "acct/limit_reason.hpp"
#include "base/sharing_words.hpp"
#include "model/client_rules.hpp"
#include "model/job_size.hpp"
#include "translate/effective_size.hpp"

namespace flurm::ctld {
namespace {

/// So many jobs may have the same cores whether they ask for it or not.
bool forced(const model::Partition& partition) {
  return partition.max_share & model::kShareForce && (partition.max_share & ~model::kShareForce) > 1;
}

/// 22.05 keeps the partition's OverSubscribe from a search for nodes that did not start the job.
bool keeps_trial(const model::Job& job) {
  return !model::follows(*job.request, model::ClientRule::shows_no_trial) && was_scheduled(job) &&
         static_cast<std::uint32_t>(job.reason) != acct::reason_qos_max_wall;
}

/// OverSubscribe=EXCLUSIVE replaces the job's option when nodes are found for it; in 22.05, when they are sought.
bool was_made_exclusive(const model::Job& job, const model::Partition* partition) {
  if (!partition || partition->max_share != 0) return false;
  const model::JobRequest& r = *job.request;
  const bool was_tried = r.trial_nodes != 0 && (was_scheduled(job) || !job.partition.contains(','));
  if (job.allocation || (was_tried && r.priority != 0 && (r.batch || exceeds_partition(job)))) return true;
  return keeps_trial(job);
}

}  // namespace

/// Source: slurm 26.05 src/common/slurm_protocol_defs.c get_job_oversubscribe_value(),
/// get_job_exclusive_display_value(); src/slurmctld/node_scheduler.c _resolve_shared_status().
Sharing sharing_of(const state::ClusterState& state, const model::Job& job) {
  const model::Partition* partition = last_tried_partition(state, job);
  const model::JobRequest& r = *job.request;
  const std::uint16_t max_share = partition ? partition->max_share : 1;
  const std::uint32_t flags = partition ? partition->flags : 0;
  const bool topo = r.shared == job_shared::topo || flags & model::partition_flag::exclusive_topo;
  const bool imposed = was_made_exclusive(job, partition);
  const bool whole = imposed || (max_share == 0 && r.shared != job_shared::user) || r.shared == job_shared::none ||
                     r.core_spec != kNoVal16;
  if (!imposed && (r.shared == job_shared::ok || (partition && job.allocation && forced(*partition))))
    return {.oversubscribe = job_oversubscribe::yes};
  Sharing out;
  if (!whole && max_share > 1) out.oversubscribe = job_oversubscribe::ok;
  if (topo)
    out.exclusive = job_exclusive::topo;
  else if (whole || state.settings.select_linear)
    out.exclusive = job_exclusive::node;
  else if (r.shared == job_shared::mcs)
    out.exclusive = job_exclusive::mcs;
  else if (r.shared == job_shared::user || flags & model::partition_flag::exclusive_user)
    out.exclusive = job_exclusive::user;
  return out;
}

std::string_view Sharing::oversubscribe_word() const { return flurm::oversubscribe_word(oversubscribe); }
std::string_view Sharing::exclusive_word() const { return flurm::exclusive_word(exclusive); }

/// What the partition has imposed; otherwise the job's request, or the partition's default.
std::uint16_t shown_shared(const state::ClusterState& state, const model::Job& job) {
  const model::Partition* partition = last_tried_partition(state, job);
  if (was_made_exclusive(job, partition)) return job_shared::none;
  if (partition && (job.allocation || keeps_trial(job)) && forced(*partition)) return job_shared::ok;
  if (job.request->shared != kNoVal16) return job.request->shared;
  if (job.request->core_spec != kNoVal16) return job_shared::none;
  if (!partition) return kNoVal16;
  if (partition->flags & model::partition_flag::exclusive_topo) return job_shared::topo;
  if (partition->flags & model::partition_flag::exclusive_user) return job_shared::user;
  if (forced(*partition)) return job_shared::ok;
  return partition->max_share == 0 ? job_shared::none : kNoVal16;
}

}  // namespace flurm::ctld
