// translate/step.cpp — see step.hpp.
#include "translate/step.hpp"

#include <algorithm>
#include <numeric>

#include "base/hostlist.hpp"
#include "base/numbers.hpp"
#include "conf/lines.hpp"
#include "model/client_rules.hpp"
#include "sched/steps/step_place.hpp"
#include "state/steps/step_ports.hpp"
#include "translate/cred.hpp"
#include "translate/effective_size.hpp"
#include "translate/info.hpp"
#include "translate/tres.hpp"

namespace flurm::ctld {
namespace {

using model::Job;
using model::Step;

/// How tasks are bound unless srun says: as the job asked, or as its nodes, its partition or the cluster have it.
/// Source: slurm 22.05 src/slurmctld/step_mgr.c _set_def_cpu_bind().
std::uint32_t default_cpu_bind(const state::ClusterState& state, const conf::Config& config, const Job& job) {
  constexpr std::uint32_t kBindTo = cpu_bind_to_threads | cpu_bind_to_cores | cpu_bind_to_sockets | cpu_bind_to_ldoms;
  const std::uint16_t asked = job.request->cpu_bind_type;
  if (asked != kNoVal16 && asked & kBindTo) return asked;
  const std::uint32_t verbose = asked & cpu_bind_verbose;
  std::uint32_t of_nodes = 0;
  bool same = true;
  for (const model::NodeShare& share : job.allocation->shares) {
    const std::uint32_t bind = state.node(share.node)->config.cpu_bind;
    if (bind == 0) continue;
    same = same && (of_nodes == 0 || of_nodes == bind);
    of_nodes = bind;
  }
  if (same && of_nodes != 0) return verbose | of_nodes;
  const model::Partition* partition = state.partition(job.partition);
  if (partition && partition->cpu_bind != 0) return verbose | partition->cpu_bind;
  return verbose | (config.task_plugin_param & ~kOomKillStep);
}

}  // namespace

namespace {

/// A comma list without the parts that `drop` says.
template <class F>
std::string without(std::string_view list, F drop) {
  std::string out;
  for (std::string_view part : conf::split_list(list)) {
    if (drop(part)) continue;
    if (!out.empty()) out += ',';
    out += part;
  }
  return out;
}

/// srun always counts CPUs in these; only generic resources matter. A step that asks for none has those that its job
/// asked for; --gres=none has none. Source: slurm 22.05 src/slurmctld/step_mgr.c _copy_job_tres_to_step().
void set_tres(const wire::JobStepCreateRequest& m, const model::JobRequest& of_job, model::StepRequest& r) {
  const bool none = conf::same_word(m.tres_per_node, "NONE");
  bool own = none;
  for (const std::string* text : {&m.tres_per_step, &m.tres_per_node, &m.tres_per_socket, &m.tres_per_task})
    own = own || text->find("gres") != text->npos;
  const auto kept = [&](const std::string& text) {
    return without(text,
                   [&](std::string_view part) { return (none && part.starts_with("gres")) || part.ends_with(":0"); });
  };
  r.tres_per_step = own ? kept(m.tres_per_step) : of_job.tres_per_job;
  r.tres_per_node = none ? "" : own ? kept(m.tres_per_node) : of_job.tres_per_node;
  r.tres_per_socket = own ? kept(m.tres_per_socket) : of_job.tres_per_socket;
  r.tres_per_task = own ? kept(m.tres_per_task) : of_job.tres_per_task;
  r.ntasks_per_tres = m.ntasks_per_tres == kNoVal16 ? std::uint16_t{0} : m.ntasks_per_tres;
  if (r.ntasks_per_tres != 0 && !own && m.num_tasks != kNoVal32 && !r.tres_per_node.contains("gpu"))
    r.tres_per_step = fmt::format("gres:gpu:{}", m.num_tasks / r.ntasks_per_tres);
}

/// How many nodes, tasks and CPUs. From 24.05 on srun leaves the number of tasks, and so that of CPUs, to the controller
/// when it was only told how many CPUs a task needs; that stands in tres_per_task then.
/// Source: slurm 24.11 src/stepmgr/stepmgr.c _calc_cpus_per_task().
void set_counts(const wire::JobStepCreateRequest& m, const Job& job, model::StepRequest& r) {
  const auto said = [](std::uint32_t count) { return count != kNoVal32; };
  r.min_nodes = said(m.min_nodes) ? m.min_nodes : 0;
  r.max_nodes = said(m.max_nodes) ? m.max_nodes : 0;
  r.num_tasks = m.num_tasks;
  r.cpu_count = said(m.cpu_count) ? m.cpu_count : m.num_tasks;
  for (std::string_view part : conf::split_list(m.tres_per_task))
    if (part.starts_with("cpu:") || part.starts_with("cpu="))
      r.cpus_per_task = leading_number(part.substr(4), r.cpus_per_task);
  if (said(m.num_tasks)) return;
  if (r.cpus_per_task != 0) {
    r.cpu_count = r.cpus_per_task;
    return;
  }
  // Programs of earlier releases: a task for each CPU, or for each node.
  r.num_tasks = said(m.cpu_count) ? m.cpu_count : static_cast<std::uint32_t>(job.allocation->shares.size());
  r.cpu_count = r.num_tasks;
}

/// srun --external-launcher chooses nodes only; the rest it has inherited from the job's variables.
/// Source: slurm 24.11 src/stepmgr/stepmgr.c _build_ext_launcher_step().
void drop_resources(model::StepRequest& r) {
  r.flags &= sched::kExternalLauncher | model::step_flag::no_kill;
  r.cpu_count = 0;
  r.pn_min_memory = 0;
  r.ntasks_per_tres = r.resv_port_cnt = 0;
  r.threads_per_core = kNoVal16;
  for (std::string* text : {&r.cpus_per_tres, &r.mem_per_tres, &r.tres_bind, &r.tres_per_step, &r.tres_per_node,
                            &r.tres_per_socket, &r.tres_per_task})
    text->clear();
}

}  // namespace

std::uint32_t slot_of(const wire::StepId& id) {
  const bool possible = id.step_het_comp < model::kStepComponentsMax && id.step_id <= model::kStepNumberMax;
  return possible ? model::step_slot(id.step_id, id.step_het_comp) : id.step_id;
}

wire::StepId step_id(JobId job, std::uint32_t slot) {
  wire::StepId id;
  id.job_id = job;
  id.step_id = model::number_of_slot(slot);
  id.step_het_comp = model::component_of_slot(slot);
  return id;
}

wire::StepId step_id(const Job& job, std::uint32_t slot) {
  wire::StepId id = step_id(job.id, slot);
  id.sluid = job.sluid;
  return id;
}

const Step* named_step(const state::ClusterState& state, JobId job, const wire::StepId& id) {
  const Step* found = state.step(job, slot_of(id));
  if (!found && id.step_het_comp == kNoVal32 && id.step_id <= model::kStepNumberMax)
    found = state.step(job, model::step_slot(id.step_id, 0));
  return found;
}

model::StepRequest step_request(const wire::JobStepCreateRequest& m, const Job& job) {
  const model::JobRequest& of_job = *job.request;
  model::StepRequest r;
  r.user_id = m.user_id;
  r.name = m.name.empty() ? of_job.name : m.name;
  r.network = m.network.empty() ? of_job.network : m.network;
  r.container = m.container;
  r.submit_line = m.submit_line;
  r.cwd = m.cwd;
  r.std_in = m.std_in;
  r.std_out = m.std_out;
  r.std_err = m.std_err;
  r.container_id = m.container_id;
  r.container_type = m.container_type;
  r.features = m.features;
  // srun repeats the list from which its job got only some nodes.
  if (!of_job.any_of_nodes || m.node_list != of_job.req_nodes.str()) r.node_list = m.node_list;
  r.exc_nodes = m.exc_nodes;
  set_counts(m, job, r);
  r.pn_min_memory = m.pn_min_memory;
  r.time_limit = m.time_limit == kNoVal32 || m.time_limit == 0 ? kInfinite32 : m.time_limit;
  r.threads_per_core = m.threads_per_core;
  r.ntasks_per_core = m.ntasks_per_core;
  r.relative = m.relative;
  r.plane_size = m.plane_size;
  r.resv_port_cnt = m.resv_port_cnt;
  r.task_dist = m.task_dist;
  r.flags = m.flags;
  const bool no_freq = m.cpu_freq_min == kNoVal32 && m.cpu_freq_max == kNoVal32 && m.cpu_freq_gov == kNoVal32;
  r.cpu_freq_min = no_freq ? of_job.cpu_freq_min : m.cpu_freq_min;
  r.cpu_freq_max = no_freq ? of_job.cpu_freq_max : m.cpu_freq_max;
  r.cpu_freq_gov = no_freq ? of_job.cpu_freq_gov : m.cpu_freq_gov;
  r.cpus_per_tres = m.cpus_per_tres;
  r.mem_per_tres = m.mem_per_tres;
  r.tres_bind = m.tres_bind;
  r.tres_freq = m.tres_freq;
  set_tres(m, of_job, r);
  r.host = m.host;
  r.port = m.port;
  r.srun_pid = m.srun_pid;
  if (r.flags & sched::kExternalLauncher) drop_resources(r);
  return r;
}

std::vector<std::size_t> places_in_job(const model::Job& job, const model::Step& step) {
  const auto& shares = job.allocation->shares;
  const auto node_at = [&](std::size_t place) { return shares[place].node; };
  std::vector<std::size_t> by_node(shares.size());
  std::iota(by_node.begin(), by_node.end(), 0);
  if (!std::ranges::is_sorted(shares, {}, &model::NodeShare::node)) std::ranges::sort(by_node, {}, node_at);
  std::vector<std::size_t> places;
  places.reserve(step.placement->shares.size());
  for (const model::StepShare& mine : step.placement->shares) {
    const auto at = std::ranges::lower_bound(by_node, mine.node, {}, node_at);
    places.push_back(at != by_node.end() && node_at(*at) == mine.node ? *at : shares.size());
  }
  return places;
}

std::string step_nodes(const state::ClusterState& state, const model::StepPlacement& placement) {
  std::vector<std::string> names;
  for (const model::StepShare& share : placement.shares) names.push_back(state.node(share.node)->config.name);
  return compress_hosts(names);  // as they stand in the placement, for so do their tasks
}

wire::StepLayout step_layout(const Step& step) {
  wire::StepLayout layout;
  layout.node_list = step.nodes;
  layout.node_cnt = static_cast<std::uint32_t>(step.placement->shares.size());
  layout.start_protocol_ver = step.protocol_version;
  layout.task_cnt = step.placement->num_tasks;
  layout.task_dist = step.reserved() ? 0 : step.request->task_dist;
  for (const model::StepShare& share : step.placement->shares) layout.tids.push_back(share.tasks);
  std::vector<std::uint16_t> cpus;
  for (const model::StepShare& share : step.placement->shares)
    if (share.cpus_per_task != 0) cpus.push_back(share.cpus_per_task);
  run_length(cpus, layout.cpt_compact_array, layout.cpt_compact_reps);
  return layout;
}

wire::StepLayout whole_layout(const state::ClusterState& state, const Step& step) {
  if (step.component() == kNoVal32) return step_layout(step);
  wire::StepLayout whole;
  state.for_steps_of(step.job, [&](const auto& each) {
    if (each->number() != step.number()) return;
    wire::StepLayout part = step_layout(*each);
    if (whole.node_cnt == 0) {
      whole = std::move(part);
      return;
    }
    whole.node_list += "," + part.node_list;
    whole.node_cnt += part.node_cnt;
    for (std::vector<std::uint32_t>& tasks : part.tids) {  // tasks are counted through the components
      for (std::uint32_t& task : tasks) task += whole.task_cnt;
      whole.tids.push_back(std::move(tasks));
    }
    whole.task_cnt += part.task_cnt;
    whole.cpt_compact_array.insert(whole.cpt_compact_array.end(), part.cpt_compact_array.begin(),
                                   part.cpt_compact_array.end());
    whole.cpt_compact_reps.insert(whole.cpt_compact_reps.end(), part.cpt_compact_reps.begin(),
                                  part.cpt_compact_reps.end());
  });
  return whole;
}

wire::StepLayout batch_layout(const Job& job) {
  wire::StepLayout layout;
  layout.node_list = job.batch_host;
  layout.node_cnt = layout.task_cnt = 1;
  layout.tids = {{0}};
  return layout;
}

wire::JobStepCreateResponse step_created(const state::ClusterState& state, const conf::Config& config, const Job& job,
                                         const Step& step) {
  wire::JobStepCreateResponse m;
  m.def_cpu_bind_type = default_cpu_bind(state, config, job);
  m.resv_ports = step.resv_ports;
  m.step_id = step_id(job, step.slot);
  m.step_layout = step_layout(step);
  m.state = static_cast<std::uint32_t>(model::JobBase::running);
  m.use_protocol_ver = step.protocol_version;
  return m;
}

wire::JobStepInfo step_info(const state::ClusterState& state, const Job& job, const Step& step, TimeS now) {
  const model::StepRequest& r = *step.request;
  const bool interactive = step.slot == kInteractiveStep;
  wire::JobStepInfo info;
  info.step_id = step_id(job, step.number() == kPendingStep ? kPendingStep : step.slot);
  if (job.array) {
    info.array_job_id = job.array->array_job;
    info.array_task_id = job.array->task;
  }
  info.user_id = job.request->user_id;
  info.srun_host = r.host;
  info.srun_pid = r.srun_pid;
  info.submit_line = r.submit_line;
  info.cwd = r.cwd;
  info.std_in = r.std_in;
  info.std_out = r.std_out;
  info.std_err = r.std_err;
  info.container_id = r.container_id;
  info.container_type = r.container_type;
  info.cluster = state.settings.cluster_name;
  info.partition = job.partition;
  info.start_protocol_ver = step.protocol_version;
  if (step.queued()) {
    info.name = r.name;
    info.time_limit = step.time_limit;
  }
  if (!step.running()) {
    info.num_cpus = info.num_tasks = r.num_tasks == kNoVal32 ? 0 : r.num_tasks;
    info.task_dist = model::task_dist::unknown;
    info.state = static_cast<std::uint32_t>(model::JobBase::pending);
    info.run_time = TimeS{now - TimeS{}};
    info.nodes = job.allocation ? job.allocation->nodes : "";
    info.node_inx = node_bits(state, info.nodes);
    return info;
  }
  info.num_cpus = interactive ? 0 : step.placement->cpu_count;
  info.num_tasks = step.placement->num_tasks;
  info.task_dist = interactive ? 0 : r.task_dist;
  if ((info.task_dist & model::task_dist::base_mask) == model::task_dist::unknown)
    info.task_dist = (info.task_dist & ~model::task_dist::base_mask) | model::task_dist::block;
  info.cpu_freq_min = interactive ? 0 : r.cpu_freq_min;
  info.cpu_freq_max = interactive ? 0 : r.cpu_freq_max;
  info.cpu_freq_gov = interactive ? 0 : r.cpu_freq_gov;
  info.time_limit = step.time_limit;
  info.state = static_cast<std::uint32_t>(step.state == Step::State::timed_out ? model::JobBase::timeout
                                                                               : model::JobBase::running);
  info.start_time = step.start_time;
  info.run_time =
      TimeS{job.state.suspended() ? step.ran_before_suspend_s
                                  : step.ran_before_suspend_s + (now - std::max(step.start_time, job.suspend_time))};
  info.container = interactive ? job.request->container : r.container;
  info.name = interactive ? "interactive" : r.name;
  info.network = interactive ? "" : r.network;
  info.resv_ports = step.resv_ports;
  info.nodes = step.nodes;
  info.node_inx = node_bits(state, step.nodes);
  TresAmounts amounts = allocated_amounts(step, state.settings);
  std::ranges::sort(amounts);
  info.tres_fmt_alloc_str = interactive ? "" : tres_text(amounts);
  info.cpus_per_tres = r.cpus_per_tres;
  info.mem_per_tres = r.mem_per_tres;
  info.tres_bind = r.tres_bind;
  info.tres_freq = r.tres_freq;
  info.tres_per_step = r.tres_per_step;
  info.tres_per_node = r.tres_per_node;
  info.tres_per_socket = r.tres_per_socket;
  info.tres_per_task = r.tres_per_task;
  info.job_name = job.request->name;
  info.cwd = job.request->work_dir;
  return info;
}

Result<state::CreateStep> with_placement(const state::ClusterState& state, const Job& job, state::CreateStep command,
                                         std::uint16_t client_version) {
  if (command.request.flags & model::step_flag::interactive) {
    command.slot = kInteractiveStep;
    command.request.name = "interactive";
    command.placement = sched::interactive_placement(job);
  } else {
    const model::StepUses uses = state::step_uses(state, job.id);
    const model::Partition* partition = state.partition(job.partition);
    FLURM_TRY(command.placement, sched::place_step({.job = job,
                                                    .uses = uses,
                                                    .nodes = state.nodes,
                                                    .settings = state.settings,
                                                    .topology = partition ? partition->topology : std::string_view(),
                                                    .tasks_per_core = command.request.ntasks_per_core},
                                                   command.request));
    FLURM_TRY_VOID(state::find_step_ports(state, job, command.request, command.placement));
  }
  if (std::string& per_task = command.request.tres_per_task;
      !per_task.empty() && per_task == job.request->tres_per_task.str() &&
      model::follows(*job.request, model::ClientRule::step_inherits_task_cpus))
    per_task = model::with_cpus_per_task(per_task, effective_size(state, job).cpus_per_task);
  command.nodes = step_nodes(state, command.placement);
  command.protocol_version = oldest_version(state, command.placement.shares, client_version);
  return command;
}

}  // namespace flurm::ctld
