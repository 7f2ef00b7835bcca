// translate/launch.cpp — see launch.hpp.
#include "translate/launch.hpp"

#include "base/hostlist.hpp"
#include "base/slurm_releases.hpp"
#include "model/client_rules.hpp"
#include "model/job_size.hpp"
#include "recovery/cause.hpp"
#include "state/jobs/run_attempt.hpp"
#include "translate/allocation.hpp"
#include "translate/effective_size.hpp"
#include "translate/gres.hpp"
#include "translate/info.hpp"
#include "translate/request_variables.hpp"
#include "translate/run_qos.hpp"
#include "translate/sharing.hpp"
#include "translate/tres.hpp"
#include "wire/job_monitor.hpp"

namespace flurm::ctld {
namespace {

using model::Job;

/// A node that does not know the variable leaves it to the script, from which another job can inherit it.
void add_restart_line(std::vector<std::string>& environment, const state::ClusterState& state, const Job& job) {
  std::erase_if(environment, [](const std::string& entry) { return entry.starts_with(wire::kRestartLine); });
  const model::Attempt* previous =
      job.restart_count == 0 ? nullptr : state::attempt_of_run(state, job, job.restart_count - 1);
  if (const std::string line = previous ? recovery::restart_line(job, *previous) : ""; !line.empty())
    set_variable(environment, wire::kRestartLine, line);
}

/// What the script is told of all components. Source: slurm 22.05 src/slurmctld/job_scheduler.c _set_het_job_env().
void add_components(std::vector<std::string>& environment, const state::ClusterState& state, const Job& leader) {
  for (JobId id : leader.het->components) {
    const Job* job = state.component(*leader.het, id);
    if (!job || !job->allocation) continue;
    const model::JobRequest& r = *job->request;
    const auto set = [&](std::string_view name, const std::string& value) {
      for (const char* word : {"PACK", "HET"})
        set_variable(environment, fmt::format("{}_{}_GROUP_{}", name, word, job->het->offset), value);
    };
    if (!r.account.empty()) set("SLURM_JOB_ACCOUNT", r.account);
    set("SLURM_JOB_CPUS_PER_NODE", cpus_per_node(*job));
    set("SLURM_JOB_ID", std::to_string(id.v));
    set("SLURM_JOB_NAME", r.name);
    set("SLURM_JOB_NODELIST", job->allocation->nodes);
    set("SLURM_JOB_NUM_NODES", std::to_string(job->allocation->shares.size()));
    set("SLURM_JOB_PARTITION", job->partition);
    if (const std::string qos = run_qos(state, *job); !qos.empty()) set("SLURM_JOB_QOS", qos);
    if (!job->reservation.empty()) set("SLURM_JOB_RESERVATION", job->reservation);
    const model::JobSize size = effective_size(state, *job);
    if (size.pn_min_memory & model::kMemoryPerCpu) {
      set("SLURM_MEM_PER_CPU", std::to_string(size.pn_min_memory & ~model::kMemoryPerCpu));
    } else if (size.pn_min_memory != 0) {
      set("SLURM_MEM_PER_NODE", std::to_string(size.pn_min_memory));
    }
    set("SLURM_TASKS_PER_NODE", tasks_per_node(state, *job));
  }
  for (const char* word : {"PACK", "HET"})
    set_variable(environment, fmt::format("SLURM_{}_SIZE", word), std::to_string(leader.het->components.size()));
}

/// Since 25.11 %N is the node's name, not its host's. The node does not know the release of a script's client.
void put_node_name(UserPath& path, const std::string& node) {
  std::string pattern(path.text());
  if (pattern.contains('\\')) return;  // it is taken literally
  for (std::size_t at = pattern.find('%'); at != std::string::npos; at = pattern.find('%', at)) {
    const bool is_node = pattern.compare(at, 2, "%N") == 0;
    if (is_node) pattern.replace(at, 2, node);
    at += is_node ? node.size() : 2;
  }
  path = std::move(pattern);
}

}  // namespace

void set_variable(std::vector<std::string>& environment, std::string_view name, std::string_view value) {
  std::erase_if(environment, [&](std::string_view entry) {
    return entry.starts_with(name) && entry.substr(name.size()).starts_with('=');
  });
  environment.push_back(fmt::format("{}={}", name, value));
}

wire::BatchJobLaunch batch_launch(const state::ClusterState& state, const Job& job, const UserRecord& user, TimeS now,
                                  std::uint16_t version) {
  const model::JobRequest& r = *job.request;
  wire::BatchJobLaunch m;
  m.job_id = job.id;
  m.uid = r.user_id;
  m.gid = r.group_id;
  m.user_name = user.name;
  m.gids = user.gids;
  m.partition = job.partition;
  const model::JobSize size = effective_size(state, job);
  m.ntasks = model::task_count(r, job.allocation->shares.size());  // 0: SLURM_NTASKS is not set
  if (job.het && model::tasks_follow_nodes(r)) m.ntasks = 0;       // srun would apply it to every component
  m.pn_min_memory = size.pn_min_memory;
  m.open_mode = r.open_mode;
  m.overcommit = r.overcommit;
  if (job.array) {
    m.array_job_id = job.array->array_job;
    m.array_task_id = job.array->task;
  }
  m.acctg_freq = r.acctg_freq;
  m.container = r.container;
  m.cpu_bind_type = r.cpu_bind_type;
  m.cpu_bind = r.cpu_bind;
  m.cpus_per_task = size.cpus_per_task;
  m.restart_cnt = static_cast<std::uint16_t>(job.restart_count);
  m.job_core_spec = r.core_spec;
  run_length(usable_cpus(job), m.cpus_per_node, m.cpu_count_reps);
  m.nodes = job.allocation->nodes;
  m.alias_list = node_aliases(state, job);
  m.script = job.payload->script;
  m.work_dir = r.work_dir;
  m.std_err = r.std_err;
  m.std_in = r.std_in;
  m.std_out = version >= wire::v25_05 ? job.std_out_pattern() : r.std_out;  // slurmstepd of 26.05 dies without one
  if (model::follows(r, model::ClientRule::file_names_use_node_name))
    for (UserPath* pattern : {&m.std_in, &m.std_out, &m.std_err}) put_node_name(*pattern, job.batch_host);
  m.argv = job.payload->argv;
  m.spank_job_env = job.payload->spank_environment;
  m.environment = job.payload->environment.strings();
  for (const auto& [name, value] : request_variables(r)) set_variable(m.environment, name, value);
  // sbatch exports it, but slurmrestd does not, and scontrol may have changed it since.
  if (r.ntasks_per_node != 0 && !job.het && model::follows(r, model::ClientRule::exports_request))
    set_variable(m.environment, "SLURM_NTASKS_PER_NODE", std::to_string(r.ntasks_per_node));
  if (version >= wire::v26_05)  // its slurmd leaves this to the controller
    set_variable(m.environment, "SLURM_TASKS_PER_NODE", tasks_per_node(state, job));
  if (job.buffer)
    for (const std::string_view entry : job.buffer->environment)
      set_variable(m.environment, entry.substr(0, entry.find('=')), entry.substr(entry.find('=') + 1));
  if (model::follows(r, model::ClientRule::exports_oom_kill_step))
    set_variable(m.environment, "SLURM_OOM_KILL_STEP", "0");  // the node corrects it
  if (r.overcommit) set_variable(m.environment, "SLURM_OVERCOMMIT", "1");
  // Also here, because launches since 25.05 have no field for it; and never that of the job that submitted this one.
  std::erase_if(m.environment, [](const std::string& entry) { return entry.starts_with("SLURM_NODE_ALIASES="); });
  if (!m.alias_list.empty()) set_variable(m.environment, "SLURM_NODE_ALIASES", m.alias_list);
  if (model::follows(r, model::ClientRule::exports_step_id))
    for (const char* name : {"SLURM_STEP_ID", "SLURM_STEPID"})
      set_variable(m.environment, name, std::to_string(static_cast<std::int32_t>(kBatchStep)));
  if (model::follows(r, model::ClientRule::separates_exclusive)) {
    const Sharing sharing = sharing_of(state, job);
    set_variable(m.environment, "SLURM_JOB_OVERSUBSCRIBE", sharing.oversubscribe_word());
    set_variable(m.environment, "SLURM_JOB_EXCLUSIVE", sharing.exclusive_word());
  }
  if (model::follows(r, model::ClientRule::omits_working_cluster))
    set_variable(m.environment, wire::kOmitWorkingCluster, "1");
  add_restart_line(m.environment, state, job);
  add_array_variables(m.environment, job);
  if (job.het) {
    m.het_job_id = job.het->leader();
    add_components(m.environment, state, job);
  }
  m.job_mem = size.pn_min_memory;
  m.cred_version = version;
  m.account = r.account;
  m.qos = run_qos(state, job);
  m.resv_name = job.reservation;
  m.profile = r.profile;
  m.tres_bind = r.tres_bind;
  m.tres_freq = r.tres_freq;
  m.tres_per_task = model::with_cpus_per_task(r.tres_per_task, size.cpus_per_task);
  m.cpu_freq_min = r.cpu_freq_min;
  m.cpu_freq_max = r.cpu_freq_max;
  m.cpu_freq_gov = r.cpu_freq_gov;
  m.cred = batch_cred(state, job, user, now);
  m.cred.signed_bytes = wire::pack_cred_body(m.cred, version);
  return m;
}

wire::PrologLaunch prolog_launch(const state::ClusterState& state, const Job& job, const UserRecord& user, TimeS now,
                                 std::uint16_t version) {
  const model::JobRequest& r = *job.request;
  wire::PrologLaunch m;
  m.job_id = job.id;
  m.uid = r.user_id;
  m.gid = r.group_id;
  m.user_name = user.name;
  if (job.het) m.het_job_id = job.het->leader();
  m.nodes = job.allocation->nodes;
  m.alias_list = node_aliases(state, job);
  m.std_err = r.std_err;
  m.std_out = r.std_out;
  m.work_dir = r.work_dir;
  m.spank_job_env = job.payload->spank_environment;
  m.job_gres_prep = gres_for_scripts(job);
  if (r.x11 != 0) {
    m.x11 = r.x11;
    m.x11_alloc_host = r.resp_host;
    m.x11_alloc_port = r.other_port;
    m.x11_magic_cookie = job.payload->x11_cookie;
    m.x11_target = job.payload->x11_target;
    m.x11_target_port = job.payload->x11_target_port;
  }
  m.cred = extern_cred(state, job, user, now);
  m.cred.signed_bytes = wire::pack_cred_body(m.cred, version);
  return m;
}

bool lost_a_node(const Job& job) {
  const auto nodes = job.allocation ? HostSet::parse(job.allocation->nodes) : HostSet();
  return nodes && !job.failed_node.empty() && nodes->index(job.failed_node);
}

wire::KillJob kill_step_message(const Job& job, const wire::StepId& step, TimeS now) {
  wire::KillJob m;
  m.step_id = step;
  if (job.het) m.het_job_id = job.het->leader();
  m.exit_code = job.exit_code;
  m.derived_ec = job.derived_exit_code;
  model::JobState state = job.state;
  if (state.has(model::job_flag::requeue) && lost_a_node(job)) state.base = model::JobBase::node_fail;  // of this run
  m.job_state = state.number();
  m.job_uid = job.request->user_id;
  m.job_gid = job.request->group_id;
  m.nodes = job.allocation ? job.allocation->nodes : std::string();
  m.spank_job_env = job.payload->spank_environment;
  m.start_time = job.start_time;
  m.time = now;
  m.work_dir = job.request->work_dir;
  return m;
}

std::optional<wire::Cred> epilog_cred(const state::ClusterState& state, const Job& job, std::uint16_t version) {
  const auto exists = [&](const model::NodeShare& share) { return state.node(share.node) != nullptr; };
  if (!job.allocation || !std::ranges::all_of(job.allocation->shares, exists)) return std::nullopt;
  wire::Cred cred =
      extern_cred(state, job, {.name = job.request->user_name.str(), .gids = {job.request->group_id}}, state.now);
  cred.signed_bytes = wire::pack_cred_body(cred, version);
  return cred;
}

wire::KillJob kill_job_message(const state::ClusterState& state, const Job& job) {
  wire::StepId whole;
  whole.job_id = job.id;
  wire::KillJob m = kill_step_message(job, whole, state.now);
  if (job.start_time <= state.time_reset) m.start_time = {};  // or the node would take it for an earlier run's
  m.job_gres_prep = gres_for_scripts(job);
  m.details = recovery::termination_reason(job);
  return m;
}

}  // namespace flurm::ctld
