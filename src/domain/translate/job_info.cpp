// translate/job_info.cpp — see job_info.hpp.
#include <algorithm>
#include <cstring>

#include "acct/preemption.hpp"
#include "base/hostlist.hpp"
#include "base/slurm_releases.hpp"
#include "base/words.hpp"
#include "model/client_rules.hpp"
#include "model/dependency.hpp"
#include "model/gres_request.hpp"
#include "model/job_attributes.hpp"
#include "model/job_defaults.hpp"
#include "model/job_size.hpp"
#include "model/priority.hpp"
#include "model/tres.hpp"
#include "state/jobs/burst_buffers.hpp"
#include "state/jobs/pending_rules.hpp"
#include "state/jobs/shown_priority.hpp"
#include "translate/allocation.hpp"
#include "translate/effective_size.hpp"
#include "translate/info.hpp"
#include "translate/run_qos.hpp"
#include "translate/sharing.hpp"
#include "translate/tres.hpp"
#include "wire/msg/job_requests.hpp"

namespace flurm::ctld {
namespace {

using model::Job;
using model::JobRequest;

std::string node_names(const state::ClusterState& state, const std::vector<model::NodeId>& ids) {
  std::vector<std::string> names;
  for (model::NodeId id : ids)
    if (const model::Node* node = state.node(id)) names.push_back(node->config.name);
  return compress_hosts_sorted(names);
}

/// NumNodes of a job without nodes: those of its trial placement, or an estimate from its tasks and the largest node.
/// Source: slurm 26.05 src/slurmctld/job_mgr.c _pack_node_cnt().
void set_expected_nodes(const state::ClusterState& state, wire::JobInfo& info, const Job& job, LargestNodes& largest) {
  const JobRequest& r = *job.request;
  const bool is_rounded = model::follows(r, model::ClientRule::shows_rounded_nodes);
  const std::uint32_t tasks = r.num_tasks == kNoVal32 ? 0 : r.num_tasks;
  const std::uint32_t most_nodes = r.ntasks_per_node == 0 ? tasks : (tasks + r.ntasks_per_node - 1) / r.ntasks_per_node;
  info.max_nodes =
      r.max_nodes == 0 && model::follows(r, model::ClientRule::tasks_imply_max_nodes) ? most_nodes : r.max_nodes;
  if (r.max_nodes == 0 && r.bitflags & model::job_bit::spread_job)
    info.max_nodes = std::min(tasks, static_cast<std::uint32_t>(state.nodes.size()));
  info.num_nodes = found_nodes(job);
  if (info.num_nodes != 0) return;
  if (r.ntasks_per_node != 0 && r.ntasks_per_node != kNoVal16) {
    info.num_nodes = std::max(tasks / r.ntasks_per_node, r.min_nodes);
    return;
  }
  const model::Partition* partition = tasks > 1 || info.cpus_per_task > 1 ? partition_of(state, job) : nullptr;
  std::uint32_t per_node = std::max((partition ? largest.cpus(state, *partition) : 1) / info.cpus_per_task, 1U);
  if (info.cpus_per_task > 1) {
    info.num_nodes = std::max(tasks / per_node, r.min_nodes) + (!is_rounded && tasks % per_node != 0 ? 1 : 0);
    return;
  }
  const bool by_cores = r.ntasks_per_core < kNoVal16 || state.settings.cr_type & cr_bit::one_task_per_core;
  if (const model::Node* node =
          by_cores && partition && !partition->nodes.empty() ? state.node(partition->nodes.front()) : nullptr)
    per_node = std::max(model::count32(node->core_count(), r.ntasks_per_core < kNoVal16 ? r.ntasks_per_core : 1), 1U);
  info.num_nodes = std::max((tasks + per_node - 1) / per_node, r.min_nodes);
  if (is_rounded && !by_cores) info.max_nodes = std::max(info.max_nodes, info.num_nodes);
}

/// Whether the job started with the default from its submission, which the configuration may have replaced since.
bool has_submitted_default(const Job& job) {
  const std::uint64_t stored = job.request->pn_min_memory, mib = stored & ~model::kMemoryPerCpu;
  if (!job.allocation || job.allocation->shares.empty() || mib == 0) return false;
  const model::NodeShare& share = job.allocation->shares.front();
  return share.memory_mib == (stored == mib ? mib : mib * share.cpus);
}

/// Where memory comes with devices, the default that the job would have without them is shown.
std::uint64_t shown_memory(const state::ClusterState& state, const Job& job, const model::JobSize& size, bool by_gres) {
  const JobRequest& r = *job.request;
  if (job.allocation && job.allocation->reduced_memory_mib != 0) return job.allocation->reduced_memory_mib;
  if (r.bitflags & model::job_bit::memory_set) return size.pn_min_memory;
  if (!by_gres) return has_submitted_default(job) ? r.pn_min_memory : size.pn_min_memory;
  const bool found_nodes = was_scheduled(job) && job.reason != model::JobReason::bad_constraints;
  if ((job.allocation || found_nodes) && !model::follows(r, model::ClientRule::shows_no_trial)) return 0;
  const model::Partition* partition = partition_of(state, job);
  const std::uint64_t memory =
      partition && partition->def_mem_per_cpu ? partition->def_mem_per_cpu : state.settings.def_mem_per_cpu;
  return memory == model::kMemoryPerCpu && exceeds_partition(job) ? 0 : memory;
}

wire::MultiCoreData multi_core(const JobRequest& r, const model::Settings& settings) {
  wire::MultiCoreData m;
  m.boards_per_node = r.boards_per_node;
  m.sockets_per_board = r.sockets_per_board;
  m.sockets_per_node = r.sockets_per_node;
  m.cores_per_socket = r.cores_per_socket;
  m.threads_per_core = r.threads_per_core;
  m.ntasks_per_board = r.ntasks_per_board;
  m.ntasks_per_socket = r.ntasks_per_socket == kNoVal16 ? kInfinite16 : r.ntasks_per_socket;
  m.ntasks_per_core = r.ntasks_per_core == kNoVal16 ? kInfinite16 : r.ntasks_per_core;
  if (r.ntasks_per_core == kNoVal16 && settings.cr_type & cr_bit::one_task_per_core) m.ntasks_per_core = 1;
  m.plane_size = r.plane_size == kNoVal16 ? 0 : r.plane_size;
  return m;
}

/// "12-14,17"
std::string component_set(const model::HetPart& het) {
  std::string out;
  for (std::size_t i = 0; i < het.components.size();) {
    const std::uint32_t first = het.components[i].v;
    std::uint32_t last = first;
    while (++i < het.components.size() && het.components[i].v == last + 1) ++last;
    out += fmt::format("{}{}", out.empty() ? "" : ",", first);
    if (last != first) out += fmt::format("-{}", last);
  }
  return out;
}

/// When a job that has started may be preempted; 0: never.
TimeS preemptable_time(const state::ClusterState& state, const Job& job) {
  const model::PreemptRule& rule = state.settings.preempt;
  const model::Partition* partition = partition_of(state, job);
  if (job.state.pending() || !job.start_time || rule.mode == model::preempt_mode::off || !partition) return {};
  if (acct::preempt_mode_of(rule, *state.books, job, *partition) == model::preempt_mode::off) return {};
  return acct::preemptable_from(rule, *state.books, job, *partition);
}

void set_times(const state::ClusterState& state, wire::JobInfo& info, const Job& job) {
  info.submit_time = job.submit_time;
  info.eligible_time = job.eligible_time;
  const TimeS begin = job.request->begin_time;
  const bool has_missed_begin =
      job.state.pending() && job.priority != 0 && !job.dependencies.empty() && begin < state.now;
  if (!info.eligible_time && begin >= job.submit_time && !has_missed_begin) info.eligible_time = begin;
  if (state::is_deferred(state, job) || job.reason == model::JobReason::invalid_qos) info.eligible_time = {};
  const bool accrues_always = state.settings.priority.flags & model::priority_flag::accrue_always;
  if (job.started_by != model::StartedBy::submission)
    info.accrue_time = accrues_always ? job.submit_time : job.accrue_time;
  info.start_time = job.start_time;
  info.end_time = job.end_time;
  if (job.state.pending()) {
    if (job.priority == 0) info.start_time = {};  // the scheduler's estimate from before the hold
    if (!info.start_time && begin > state.now) info.start_time = begin;
    if (info.start_time && info.time_limit != kNoVal32 && info.time_limit != kInfinite32)
      info.end_time = info.start_time + std::int64_t{info.time_limit} * 60;
  }
  if (job.state.has(model::job_flag::requeue)) info.end_time = {};  // the end is that of a run it forgets
  info.suspend_time = job.suspend_time;
  info.pre_sus_time = TimeS{job.ran_before_suspend_s};
  info.resize_time = job.resize_time;
  info.last_sched_eval = job.last_sched_eval;
  info.preempt_time = job.preempt_time;
  info.preemptable_time = preemptable_time(state, job);
}

void set_size(const state::ClusterState& state, wire::JobInfo& info, const Job& job, LargestNodes& largest) {
  const JobRequest& r = *job.request;
  const model::JobSize size = effective_size(state, job);
  info.cpus_per_task = size.cpus_per_task;
  info.pn_min_cpus = size.pn_min_cpus;
  const model::JobDefaults defaults = model::gpu_defaults(r, partition_of(state, job), state.settings);
  if (defaults.cpus_per_gpu != 0) info.cpus_per_tres = model::per_gpu_text(defaults.cpus_per_gpu);
  if (defaults.mib_per_gpu != 0) info.mem_per_tres = model::per_gpu_text(defaults.mib_per_gpu);
  info.pn_min_memory = shown_memory(state, job, size, !info.mem_per_tres.empty());
  if (!r.tres_per_task.empty()) info.tres_per_task = model::with_cpus_per_task(r.tres_per_task, size.cpus_per_task);
  if (job.allocation && !job.state.pending()) {
    info.num_cpus = job.allocation->total_cpus();
    info.num_nodes = job.state.completing() ? static_cast<std::uint32_t>(job.completing_nodes.size())
                                            : static_cast<std::uint32_t>(job.allocation->shares.size());
  } else {
    info.num_cpus = size.min_cpus;
    info.max_cpus = r.max_cpus == kNoVal32 ? 0 : r.max_cpus;
    set_expected_nodes(state, info, job, largest);
  }
  info.num_tasks = r.num_tasks;
  if (r.num_tasks == kNoVal32) {
    if (job.allocation) {
      info.num_tasks = static_cast<std::uint32_t>(job.allocation->shares.size());
    } else if (job.state.pending()) {
      info.num_tasks = r.min_nodes;  // unknown for a job that ended without any nodes
    }
  }
  info.shared = shown_shared(state, job);
  if (r.cpus_per_task == 0 && size.cpus_per_task == 1) info.cpus_per_task = 0;  // as an update set it
  const Sharing sharing = sharing_of(state, job);
  info.oversubscribe = sharing.oversubscribe;
  info.exclusive = sharing.exclusive;
  info.mc_ptr = multi_core(r, state.settings);
  if (const auto counts = model::listed_node_counts(r); !counts.empty() && job.state.pending()) {
    info.job_size_str = wire::Bits(counts.back() + 1);
    for (const std::uint32_t count : counts) info.job_size_str.set(count);
  }
}

/// Current releases tell a job that a signal ended from one that could not be launched.
void set_reason(wire::JobInfo& info, const Job& job) {
  constexpr std::uint32_t kRaisedSignal = 33;  // FAIL_SIGNAL
  info.state_reason = static_cast<std::uint32_t>(job.reason);
  if (job.reason == model::JobReason::imex_channels) info.state_desc = "NvidiaImexChannels";  // for clients before 25.11
  if (job.reason == model::JobReason::bad_constraints && job.state.pending() && job.request->extra_selects_nodes &&
      !job.request->extra.empty())
    info.state_desc = "Constraints";  // a node's Extra can change at any time
  const int number = static_cast<int>(job.exit_code & 0x7f);
  if (job.reason != model::JobReason::launch_failed || number == 0 ||
      !model::follows(*job.request, model::ClientRule::shows_raised_signal))
    return;
  info.state_reason = kRaisedSignal;
  info.state_desc = fmt::format("RaisedSignal:{}({})", number, strsignal(number));
}

void set_place(const state::ClusterState& state, wire::JobInfo& info, const Job& job) {
  const JobRequest& r = *job.request;
  if (job.state.completing()) {
    info.nodes = node_names(state, job.completing_nodes);
    info.node_inx = node_bits(state, job.completing_nodes);
  } else if (job.allocation) {
    info.nodes = job.allocation->nodes;
    std::vector<model::NodeId> ids;
    for (const model::NodeShare& share : job.allocation->shares) ids.push_back(share.node);
    info.node_inx = node_bits(state, ids);
  }
  info.sched_nodes = job.sched_nodes;
  info.batch_host = job.batch_host;
  if (!job.state.pending()) info.failed_node = job.failed_node;
  if (!r.req_nodes.empty()) info.req_node_inx = node_bits(state, r.req_nodes);
  if (!r.exc_nodes.empty()) info.exc_node_inx = node_bits(state, r.exc_nodes);
}

/// What is told as it was asked for, and what becomes of it in this job.
void set_request(const state::ClusterState& state, wire::JobInfo& info, const Job& job) {
  const JobRequest& r = *job.request;
  model::for_each_job_attribute([&](auto attribute, auto member) {
    if constexpr (attribute.has(model::job_rule::shown)) member(info) = member(r);
  });
  info.state_desc = job.state_desc;
  info.resv_name = job.shown_reservation();
  info.features = job.preferred && !job.state.pending() ? r.prefer : r.features;
  if (job.state.pending()) info.prefer = r.prefer;
  info.dependency = model::dependencies_text(job.dependencies);
  info.mail_user = r.mail_user.empty() ? r.user_name : r.mail_user;
  info.tres_req_str = tres_text(requested_amounts(state, job));
  if (!job.state.pending()) info.tres_alloc_str = allocated_tres(state, job);
}

/// From 23.11 on a shared kind is shown with each device's part: "shard:3(3/4,0/4)".
std::string gres_detail(const state::ClusterState& state, const Job& job, model::NodeId id,
                        const model::GresShare& gres) {
  std::string text = model::gres_share_text(gres);
  const model::Node* node = state.node(id);
  if (!node || !model::is_shared_gres(gres.name) || gres.device_count == 0 ||
      !model::follows(*job.request, model::ClientRule::shows_shares_by_device))
    return text;
  for (const auto& pool :
       model::gres_pools(state.settings.gres_types, node->config.gres, node->gres_reported, node->core_count())) {
    if (pool.name != gres.name) continue;
    model::GresUse use;
    model::add_gres_use(use, pool, gres);
    text.resize(text.rfind('(') + 1);
    text.append(model::shares_text(pool, use)).append(")");
  }
  return text;
}

/// The CPUs that the request calls for on the job's nodes, before they are rounded up to cores.
std::uint32_t needed_cpus(const state::ClusterState& state, const Job& job, const model::Partition* partition) {
  const JobRequest& r = *job.request;
  const std::size_t nodes = job.allocation->shares.size();
  const model::JobSize size = effective_size(state, job);
  const std::uint64_t per_gpu = model::gpu_defaults(r, partition, state.settings).cpus_per_gpu;
  std::uint32_t least = size.min_cpus;
  if (r.overcommit && least == r.min_nodes)
    for (const std::uint16_t count : {r.threads_per_core, r.cores_per_socket, r.sockets_per_node})
      if (count > 1 && count < kNoVal16) least = model::count32(least, count);
  least = std::max(least, model::count32(nodes, size.pn_min_cpus));
  if (const auto requests = model::gres_requests(r, state.settings.gres_types))
    for (const model::GresRequest& gres : *requests) {
      const std::uint64_t tasks = r.overcommit ? 0 : gres.tasks_each;
      const auto each = std::max<std::uint64_t>({gres.cpus_each, tasks, gres.name == "gpu" ? per_gpu : 0});
      least = std::max(least, model::count32(std::max<std::uint64_t>(gres.per_job, gres.per_node * nodes), each));
    }
  if (!r.overcommit || r.num_tasks == kNoVal32) return std::max(least, model::count32(nodes, r.ntasks_per_node));
  return std::min<std::uint32_t>(r.num_tasks, job.allocation->whole_node ? job.allocation->total_cpus() : least);
}

/// With the fields that only --json shows.
wire::JobResources shown_resources(const state::ClusterState& state, const Job& job,
                                   const model::Partition* partition) {
  constexpr std::uint32_t kAvailable = 0, kOneRow = 1, kReserved = 64000;  // NODE_CR_*
  constexpr std::uint8_t kWholeNodeUser = 2;
  const JobRequest& r = *job.request;
  wire::JobResources out = job_resources(state, job);
  const std::uint16_t max_share = partition ? partition->max_share : 1;
  const bool shares = max_share & model::kShareForce || (max_share > 1 && r.shared == job_shared::ok);
  out.node_req = max_share == 0 ? kReserved : shares ? kAvailable : kOneRow;
  if (r.shared == job_shared::none) out.whole_node = 1;
  if (r.shared == job_shared::user) out.whole_node |= kWholeNodeUser;
  out.threads_per_core = r.threads_per_core;
  if (!(state.settings.cr_type & (cr_bit::core | cr_bit::socket))) out.cpus = usable_cpus(job);
  add_step_usage(state, job, out);
  out.ncpus = needed_cpus(state, job, partition);
  return out;
}

/// 22.05 lists first the partition in which it accepted a batch job.
std::string pending_partitions(const state::ClusterState& state, const Job& job) {
  const JobRequest& r = *job.request;
  const std::size_t comma = job.partition.rfind(',');
  if (comma == std::string::npos || model::follows(r, model::ClientRule::shows_no_trial) || !r.batch ||
      r.trial_nodes == 0)
    return job.partition;
  const model::Partition* accepted = partition_at_submission(state, job);
  if (!accepted || accepted == partition_of(state, job)) return job.partition;
  return accepted->name + "," + job.partition.substr(0, comma);
}

/// For a job that names several partitions, highest tier first.
void set_partition_priorities(const state::ClusterState& state, wire::JobInfo& info, const Job& job,
                              const model::PriorityScale* scale) {
  const std::string& names = job.state.pending() ? job.partition : job.request->partition.str();
  if (!scale || !names.contains(',')) return;
  std::vector<const model::Partition*> partitions;
  for (const std::string_view name : split_names(names))
    if (const model::Partition* partition = state.partition(name)) partitions.push_back(partition);
  std::ranges::stable_sort(partitions, std::ranges::greater(), &model::Partition::priority_tier);
  for (const model::Partition* partition : partitions) {
    info.priority_array_names.append(info.priority_array.empty() ? "" : ",").append(partition->name);
    info.priority_array.push_back(model::priority_of(scale, job, *partition));
  }
}

/// "gpu:tesla:2,net:4" of all nodes, and with `detail` what each has.
void set_gres(const state::ClusterState& state, wire::JobInfo& info, const Job& job, bool detail) {
  const std::vector<model::GresCount> total = model::held_amounts(job).gres;
  for (const model::GresCount& sum : total)
    info.gres_total += fmt::format("{}{}{}{}:{}", info.gres_total.empty() ? "" : ",", sum.name,
                                   sum.type.empty() ? "" : ":", sum.type, sum.count);
  if (!detail || total.empty()) return;
  for (const model::NodeShare& share : job.allocation->shares) {
    std::string& here = info.gres_detail_str.emplace_back();
    for (const model::GresShare& gres : share.gres)
      here += (here.empty() ? "" : ",") + gres_detail(state, job, share.node, gres);
  }
}

}  // namespace

wire::Bits node_bits(const state::ClusterState& state, const std::vector<model::NodeId>& nodes) {
  const model::NodeId last = nodes.empty() ? 0 : std::ranges::max(nodes);
  wire::Bits bits(last < state.next_node_id ? last + 1 : state.next_node_id);
  for (model::NodeId id : nodes)
    if (id < bits.size()) bits.set(id);
  return bits;
}

wire::Bits node_bits(const state::ClusterState& state, const std::string& hostlist) {
  std::vector<model::NodeId> ids;
  if (const auto hosts = expand_hosts(hostlist))
    for (const std::string& host : *hosts)
      if (const model::Node* node = state.node(host)) ids.push_back(node->id);
  return node_bits(state, ids);
}

wire::JobInfo job_info(const state::ClusterState& state, const Job& job, std::uint16_t show_flags,
                       const model::PriorityScale* scale, LargestNodes* largest) {
  const JobRequest& r = *job.request;
  wire::JobInfo info;
  info.step_id.job_id = job.id;
  info.step_id.sluid = job.sluid;
  if (job.array) {
    info.array_job_id = job.array->array_job;
    info.array_task_id = job.array->task;
    // Clients append the throttle to the task list themselves.
    const model::Job* head = state.job(job.array->array_job);
    if (head && head->array &&
        (head->array->task == kNoVal32 || model::follows(r, model::ClientRule::shows_throttle_after_start)))
      info.array_max_tasks = head->array->max_running;
    if (job.array->task == kNoVal32) info.array_task_str = job.array->pending.hex_mask();
  }
  if (job.het) {
    info.het_job_id = job.het->leader();
    info.het_job_offset = job.het->offset;
    info.het_job_id_set = component_set(*job.het);
  }
  set_request(state, info, job);
  const bool starts_over = job.state.has(model::job_flag::requeue);  // once its nodes have cleaned up: counted now
  info.job_state = job.state.number() | (state::shows_stage_out(job) ? model::job_flag::stage_out : 0);
  if (job.buffer) info.burst_buffer_state = model::info_of(job.buffer->step).state;
  info.batch_flag = r.batch ? static_cast<std::uint16_t>(1 + job.launch_failures) : 0;
  set_reason(info, job);
  info.reboot = r.reboot ? 1 : 0;
  info.restart_cnt = static_cast<std::uint16_t>(job.restart_count + (starts_over ? 1 : 0));
  const model::Partition* tried = last_tried_partition(state, job);
  info.time_limit = tried ? model::time_limit_in(job, *tried) : job.time_limit;
  if (tried && job.time_limit == kNoVal32 && job.partition.contains(',')) info.time_limit = tried->max_time;
  const model::Partition* partition = partition_of(state, job);
  info.priority = state::shown_priority(scale, job, partition);
  if (job.state.suspended() && !job.waits_turn) info.priority = 0;
  set_partition_priorities(state, info, job, scale);
  if (!job.state.pending()) info.qos = run_qos(state, job);
  if (job.state.pending() && !job.request->qos_list.empty()) info.qos = job.request->qos_list;
  info.assoc_id = job.assoc;
  info.cluster = state.settings.cluster_name;
  if (job.fed && !job.het) {
    info.has_federation = true;
    info.fed_origin_str = state.federation.names(model::cluster_bit(model::origin_of(job.id)));
    info.fed_siblings_active = job.fed->active;
    info.fed_siblings_active_str = state.federation.names(job.fed->active);
    info.fed_siblings_viable = job.fed->viable;
    info.fed_siblings_viable_str = state.federation.names(job.fed->viable);
  }
  info.partition = tried && !job.state.pending() ? tried->name : pending_partitions(state, job);
  info.exit_code = job.exit_code;
  info.derived_ec = job.derived_exit_code;
  info.requeue = job.requeue_allowed;
  if (job.allocation && !job.state.finished()) info.resv_ports = job.allocation->resv_ports;
  if (job.allocation) info.licenses_allocated = model::license_text(model::licenses_of(job.licenses()));
  std::ranges::replace(info.licenses_allocated, ',', ';');
  if (job.state.running() || job.state.suspended()) info.bitflags |= model::job_bit::was_running;
  if (job.cron) {
    info.cronspec = job.cron->spec;
    if (job.cron->comes_back) info.bitflags |= model::job_bit::cron_job;
  }
  const bool planned = job.state.pending() && job.start_time;  // backfill alone tells when a job will start
  if (job.started_by == model::StartedBy::backfill || planned) info.bitflags |= model::job_bit::backfill_sched;
  if (job.allocation)
    info.billable_tres = model::billing(model::held_amounts(job), partition, state.settings.priority.flags);
  info.start_protocol_ver = job.start_time ? wire::v22_05 : 0;
  set_times(state, info, job);
  LargestNodes for_this_job;
  set_size(state, info, job, largest ? *largest : for_this_job);
  set_place(state, info, job);
  info.show_flags = show_flags;
  const bool detail = show_flags & wire::show_detail;
  if (job.allocation && !job.state.pending()) {
    set_gres(state, info, job, detail);
    if (detail) info.job_resrcs = shown_resources(state, job, partition);
  }
  return info;
}

}  // namespace flurm::ctld
