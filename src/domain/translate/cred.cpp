// translate/cred.cpp — see cred.hpp.
#include "translate/cred.hpp"

#include <vector>

#include "base/slurm_releases.hpp"
#include "model/client_rules.hpp"
#include "sched/steps/step_place.hpp"
#include "translate/allocation.hpp"
#include "translate/gres.hpp"
#include "translate/info.hpp"
#include "translate/sharing.hpp"
#include "translate/step.hpp"

namespace flurm::ctld {
namespace {

using model::Job;

wire::Identity identity(const model::JobRequest& r, const UserRecord& user) {
  wire::Identity id;
  id.uid = r.user_id;
  id.gid = r.group_id;
  id.pw_name = user.name;
  id.pw_gecos = user.gecos;
  id.pw_dir = user.home;
  id.pw_shell = user.shell;
  id.gids = user.gids;
  id.gr_names = user.group_names;
  return id;
}

/// What is said of the job in every credential.
wire::Cred job_cred(const state::ClusterState& state, const Job& job, const UserRecord& user, TimeS now) {
  const model::JobRequest& r = *job.request;
  const wire::JobResources resources = job_resources(state, job);
  wire::Cred cred;
  cred.step_id.job_id = job.id;
  cred.step_id.sluid = job.sluid;
  cred.id = identity(r, user);
  cred.job_gres_list = job_gres(job, state.settings);
  cred.job_core_spec = r.core_spec;
  cred.job_x11 = r.x11;
  cred.job_account = r.account;
  cred.job_comment = r.comment;
  cred.job_constraints = r.features;
  cred.job_extra = r.extra;
  cred.job_partition = job.partition;
  cred.job_qos = r.qos;
  cred.job_reservation = job.shown_reservation();
  cred.job_licenses = job.licenses();
  const Sharing sharing = sharing_of(state, job);
  cred.job_exclusive = sharing.exclusive;
  const bool is_separate = model::follows(r, model::ClientRule::separates_exclusive);
  cred.job_oversubscribe = is_separate ? sharing.oversubscribe : shown_shared(state, job);
  // Beside job_exclusive, that value would mean job_oversubscribe::ok.
  if (!is_separate && cred.job_oversubscribe == job_shared::user) cred.job_exclusive = kNoVal16;
  cred.job_restart_cnt = static_cast<std::uint16_t>(job.restart_count);
  cred.job_start_time = job.start_time;
  cred.job_end_time = job.end_time;
  cred.job_std_err = r.std_err;
  cred.job_std_in = r.std_in;
  cred.job_std_out =
      model::follows(r, model::ClientRule::shows_default_output) ? job.std_out_pattern() : r.std_out.str();
  cred.job_hostlist = job.allocation->nodes;
  cred.job_alias_list = node_aliases(state, job);
  if (job.allocation->imex_channel != 0) cred.imex_channels = {{.id = job.allocation->imex_channel}};
  if (!job.allocation->segment_channels.empty()) cred.imex_channels.clear();
  for (const auto& [channel, nodes] : job.allocation->segment_channels) cred.imex_channels.push_back({channel, nodes});
  cred.job_nhosts = static_cast<std::uint32_t>(job.allocation->shares.size());
  cred.job_ntasks = r.num_tasks == kNoVal32 ? 0 : r.num_tasks;
  cred.ctime = now;
  cred.job_core_bitmap = resources.core_bitmap;
  cred.tot_core_cnt = resources.core_bitmap.size();
  cred.cores_per_socket = resources.cores_per_socket;
  cred.sockets_per_node = resources.sockets_per_node;
  cred.sock_core_rep_count = resources.sock_core_rep_count;
  run_length(usable_cpus(job), cred.cpu_array, cred.cpu_array_reps);
  run_length(resources.memory_allocated, cred.job_mem_alloc, cred.job_mem_alloc_rep_count);
  return cred;
}

/// The step's cores among all of the job's nodes.
wire::Bits step_cores(const state::ClusterState& state, const Job& job, const model::Step& step,
                      const wire::Bits& of_job) {
  wire::Bits out(of_job.size());
  const auto& shares = job.allocation->shares;
  std::vector<const model::StepShare*> of_step(shares.size());  // in the job's order, which the step need not have
  const auto places = places_in_job(job, step);
  for (std::size_t i = 0; i < places.size(); ++i)
    if (places[i] < shares.size()) of_step[places[i]] = &step.placement->shares[i];
  std::uint32_t first = 0;
  for (std::size_t i = 0; i < shares.size(); ++i) {
    const model::NodeConfig& node = state.node(shares[i].node)->config;
    const std::uint32_t cores = std::uint32_t{node.sockets} * node.cores;
    if (const model::StepShare* mine = of_step[i]) {
      out.set_from(first, cores, mine->cores);
      for (std::uint32_t core = first; mine->cores.empty() && core < first + cores; ++core)
        if (of_job.test(core)) out.set(core);
    }
    first += cores;
  }
  return out;
}

}  // namespace

wire::Cred batch_cred(const state::ClusterState& state, const Job& job, const UserRecord& user, TimeS now) {
  wire::Cred cred = job_cred(state, job, user, now);
  cred.step_id.step_id = kBatchStep;
  cred.step_hostlist = job.batch_host;
  cred.step_core_bitmap = cred.job_core_bitmap;
  return cred;
}

wire::Cred extern_cred(const state::ClusterState& state, const Job& job, const UserRecord& user, TimeS now) {
  wire::Cred cred = job_cred(state, job, user, now);
  cred.step_id.step_id = kExternStep;
  cred.step_hostlist = cred.job_hostlist;
  cred.step_core_bitmap = cred.job_core_bitmap;
  return cred;
}

wire::Cred step_cred(const state::ClusterState& state, const Job& job, const model::Step& step, const UserRecord& user,
                     TimeS now) {
  wire::Cred cred = job_cred(state, job, user, now);
  cred.step_id = step_id(job, step.slot);
  cred.step_hostlist = step.nodes;
  cred.step_core_bitmap = step_cores(state, job, step, cred.job_core_bitmap);
  // Nodes give a launcher the job's devices. If the step lists them too, slurmd 26.05 binds it to those of one task.
  if (!(step.request->flags & sched::kExternalLauncher) || step.protocol_version < wire::v26_05)
    cred.step_gres_list = step_gres(job, step, state.settings);
  if (step.reserved()) return cred;  // salloc's shell has the job's memory
  std::vector<std::uint64_t> memory;
  for (const model::StepShare& share : step.placement->shares) memory.push_back(share.memory_mib);
  run_length(memory, cred.step_mem_alloc, cred.step_mem_alloc_rep_count);
  return cred;
}

wire::SbcastCred sbcast_cred(const Job& job, std::uint32_t step, const std::string& nodes, const UserRecord& user,
                             TimeS now) {
  wire::SbcastCred cred;
  cred.step_id.job_id = job.id;
  cred.step_id.sluid = job.sluid;
  cred.step_id.step_id = step;
  cred.id = identity(*job.request, user);
  cred.ctime = now;
  cred.expiration = job.end_time;
  cred.nodes = nodes;
  return cred;
}

}  // namespace flurm::ctld
