// handlers/access/job_rights.cpp — see job_rights.hpp. Source: slurm 22.05 src/slurmctld/proc_req.c, job_mgr.c,
// step_mgr.c.
#include "handlers/access/job_rights.hpp"

#include <algorithm>

#include "handlers/access/job_targets.hpp"
#include "state/edit.hpp"

namespace flurm::ctld {

bool has_right(const Controller& c, std::uint32_t uid, JobRight right, const model::Job& job) {
  if ((uid == job.request->user_id && right != JobRight::suspend) || c.is_slurm_user(uid)) return true;
  if (right == JobRight::speak_for) return false;
  return c.is_operator(uid) || (right != JobRight::use_files && c.coordinates(uid, job.request->account));
}

bool permits(const Controller& c, const Call& call, JobRight right, const model::Job& job) {
  if (has_right(c, call.uid, right, job)) return true;
  log(Level::warn, "rpc.not_allowed",
      {{"type", wire::msg_type_name(call.type)}, {"uid", call.uid}, {"peer", call.peer}, {"job_id", job.id.v}});
  return false;
}

bool permits_managing(const Controller& c, const Call& call, const state::ClusterState& state,
                      const state::Target& target) {
  const model::Job* any = record_of(state, target);
  if (!any) return false;
  if (call.uid == any->request->user_id || c.is_operator(call.uid)) return true;
  const std::vector<state::Target> records = by_record(state, target);
  if (records.empty()) return permits(c, call, JobRight::manage, *any);
  return std::ranges::all_of(
      records, [&](const state::Target& each) { return permits(c, call, JobRight::manage, *state.job(each.job)); });
}

bool permits_suspending(const Controller& c, const Call& call, const state::ClusterState& state,
                        const state::Target& target) {
  if (c.is_operator(call.uid)) return true;
  const auto may_suspend = [&](JobId id) { return permits(c, call, JobRight::suspend, *state.job(id)); };
  const std::vector<state::Target> records = by_record(state, target);
  return !records.empty() && std::ranges::all_of(records, [&](const state::Target& each) {
    return std::ranges::all_of(state::components_of(state, each.job), may_suspend);
  });
}

}  // namespace flurm::ctld
