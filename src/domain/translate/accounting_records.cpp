// translate/accounting_records.cpp — see accounting_records.hpp.
#include "translate/accounting_records.hpp"

#include <algorithm>
#include <set>

#include "acct/cause_comment.hpp"
#include "acct/tres.hpp"
#include "base/bitmap.hpp"
#include "base/slurm_releases.hpp"
#include "codec/pack.hpp"
#include "codec/unpack.hpp"
#include "conf/lines.hpp"
#include "fmt/format.h"
#include "model/client_rules.hpp"
#include "model/job_attributes.hpp"
#include "model/licenses.hpp"
#include "recovery/cause.hpp"
#include "state/jobs/pending_rules.hpp"
#include "state/jobs/run_attempt.hpp"
#include "state/jobs/shown_priority.hpp"
#include "translate/allocation.hpp"
#include "translate/effective_size.hpp"
#include "translate/gpu_tres.hpp"
#include "translate/launch.hpp"
#include "translate/reservation.hpp"
#include "translate/sharing.hpp"
#include "translate/step.hpp"
#include "translate/usage.hpp"
#include "wire/k12.hpp"
#include "wire/registry.hpp"

namespace flurm::ctld {
namespace {

using model::Job;
using state::Report;

constexpr auto kRunning = static_cast<std::uint16_t>(model::JobBase::running);
constexpr int kHashType = 2;  // HASH_PLUGIN_K12

/// "2:0a3f…", or nothing of nothing.
std::string hash_text(std::string_view bytes) {
  if (bytes.empty()) return {};
  std::string out = fmt::format("{}:", kHashType);
  for (std::uint8_t byte : wire::k12(bytes, "")) out += fmt::format("{:02x}", byte);
  return out;
}

std::string environment_text(const model::JobPayload& payload) {
  std::string out;
  for (const SharedText& each : payload.environment.texts) out += each.str() + "\n";
  return out;
}

/// Script and environment of a batch job; null: not known any more. Only the first report of a run has them with it.
const model::JobPayload* payload_of(const Report& report, const state::ClusterState& state) {
  if (report.payload || !report.job->request->batch) return report.payload.get();
  const model::Job* job = state.job(report.job->id);
  return job ? job->payload.get() : nullptr;
}

std::uint64_t unless(std::uint64_t value, std::uint64_t none) { return value == none ? 0 : value; }

/// "0,3-5": positions among the cluster's nodes.
std::string positions(const HostSet& all, std::string_view hostlist) {
  const auto named = HostSet::parse(hostlist);
  if (!named || all.names().empty()) return {};
  Bitmap at(all.names().size());
  for (const std::string& name : named->names())
    if (const auto position = all.index(name)) at.set(*position);
  return at.list();
}

std::uint32_t reservation_id(const state::ClusterState& state, const Job& job) {
  const model::Reservation* reservation =
      state.reservation(job.reservation.empty() ? job.request->reservation : job.reservation);
  return reservation ? reservation->id : 0;
}

/// The account that it runs under, which may be its user's usual one.
std::string account_of(const state::ClusterState& state, const Job& job) {
  if (!job.request->account.empty()) return job.request->account;
  const acct::Assoc* assoc = state.books->assocs().find(job.assoc);
  return assoc ? assoc->account : "";
}

std::uint64_t record_number(const Job& job, const RecordContext& c) {
  if (!c.own_numbers) return c.db_index;
  return job.db_index != 0 ? job.db_index : job.sluid;
}

/// The daemon may be of a later release than the slurmctld that left the message.
std::string in_version(const Report& unsent, std::uint16_t version) {
  const std::string head = unsent.message.substr(0, sizeof(wire::MsgType));
  const auto type = codec::unpack<wire::MsgType>(head, version);
  const wire::MessageInfo* info = type ? wire::find_message(*type) : nullptr;
  if (!info || unsent.version == version) return unsent.message;
  const auto body = info->unpack(std::string_view(unsent.message).substr(head.size()), unsent.version);
  return body ? head + info->pack(body->get(), version) : unsent.message;
}

std::uint32_t killer(std::uint32_t uid) { return uid == kNoVal32 ? kInfinite32 : uid; }

/// A job that changed its size goes on in a record that begins then.
TimeS began(const Job& job) { return std::max(job.start_time, job.resize_time); }

std::size_t node_count(const Job& job) { return job.allocation ? job.allocation->shares.size() : 0; }

/// Of energy nobody knows anything until a step other than the batch step has ended.
std::string job_tres(const Job& job, const RecordContext& c, bool steps_ended) {
  TresAmounts amounts = allocated_amounts(c.state, job);
  if (!amounts.empty()) amounts.push_back({"energy", steps_ended ? used_energy_j(job) : kNoVal64});
  return c.tres.text(amounts);
}
std::string job_tres(const Job& job, const RecordContext& c) {
  return job_tres(job, c, job.next_step != 0 || job.extern_usage);
}

/// A requeued task keeps its time, as in Slurm: without one, sacct would omit its record if it is then cancelled.
TimeS recorded_eligible_time(const state::ClusterState& state, const Job& job) {
  if (job.resize_time) return job.resize_time;
  if (job.restart_count != 0) return job.eligible_time;
  if (job.reason == model::JobReason::array_task_limit) return TimeS{kInfinite32};
  return state::is_deferred(state, job) ? TimeS{} : job.eligible_time;
}

/// What the run of a job that a report says to have ended came to. Losing a node is worse than starting over.
std::uint32_t end_state(const Job& job) {
  if (job.state.has(model::job_flag::revoked)) return model::job_flag::revoked;
  if (job.state.has(model::job_flag::resizing)) return model::job_flag::resizing;
  if (!job.state.has(model::job_flag::requeue)) return static_cast<std::uint32_t>(job.state.base);
  if (lost_a_node(job)) return static_cast<std::uint32_t>(model::JobBase::node_fail);
  return job.preempt_time ? static_cast<std::uint32_t>(model::JobBase::preempted) : model::job_flag::requeue;
}

std::string system_comment_at_end(const state::ClusterState& state, const Job& job) {
  const model::Outcome cause = recovery::named_cause(job);
  if (cause == model::Outcome::none) return job.request->system_comment;
  return acct::with_cause(job.request->system_comment.str(), model::outcome_name(cause),
                          recovery::granted_run(state::attempt_of_run(state, job, job.restart_count)));
}

/// How its tasks were spread: where srun did not say, block by block.
std::uint32_t distribution(const model::Step& step) {
  namespace dist = model::task_dist;
  const std::uint32_t asked = step.request->task_dist;
  return (asked & dist::base_mask) == dist::unknown ? (asked & ~dist::base_mask) | dist::block : asked;
}

/// Batch, extern and interactive steps: nobody laid out their tasks.
std::string own_step_tres(const Job& job, const model::Step& step, const RecordContext& c) {
  if (step.slot == kExternStep || !job.allocation) return job_tres(job, c);
  const model::Node* host = c.state.node(job.batch_host);
  const model::NodeShare* share = host ? job.allocation->share_on(host->id) : nullptr;
  model::NodeShare counted = share ? *share : job.allocation->shares.front();
  if (c.state.settings.cr_type & cr_bit::cpu) counted.cpus = usable_cpus(job, counted);
  return c.tres.text(allocated_amounts(counted, c.state.settings));
}

bool laid_out(const model::Step& step) { return step.placement && step.placement->num_tasks != 0; }

std::uint32_t task_count(const Job& job, const model::Step& step) {
  if (step.slot == kBatchStep) return 1;
  if (step.slot == kExternStep) return static_cast<std::uint32_t>(node_count(job));
  return laid_out(step) ? step.placement->num_tasks : 1;
}

/// slurm 22.05 slurm/slurmdb.h SLURMDB_JOB_FLAG_SUBMIT, SCHED, BACKFILL
std::uint32_t scheduler_flag(model::StartedBy by) {
  switch (by) {
    case model::StartedBy::submission:
      return 2;
    case model::StartedBy::backfill:
      return 8;
    case model::StartedBy::unknown:
    case model::StartedBy::main:
      break;
  }
  return 4;
}

model::StepUsage with_database_ids(model::StepUsage usage, const TresIds& ids) {
  for (model::TresUsage& used : usage.tres)
    for (const GpuTres& tres : kGpuTres)
      if (used.id == tres.id_on_nodes) used.id = ids.id_of(tres.name);
  std::erase_if(usage.tres, [](const model::TresUsage& used) { return used.id == 0; });
  return usage;
}

}  // namespace

TresIds::TresIds()
    : ids_{{"cpu", 1},     {"mem", 2},     {"energy", 3}, {"node", 4},
           {"billing", 5}, {"fs/disk", 6}, {"vmem", 7},   {"pages", 8}} {}

void TresIds::add(const wire::TresRec& tres) {
  ids_[tres.name.empty() ? tres.type : tres.type + "/" + tres.name] = tres.id;
}

std::map<std::uint32_t, std::uint64_t> TresIds::by_id(const TresAmounts& amounts) const {
  std::map<std::uint32_t, std::uint64_t> out;
  for (const auto& [name, count] : amounts)
    if (const auto id = ids_.find(name); id != ids_.end() && (count != 0 || name == "mem" || name == "cpu"))
      out[id->second] = count;
  return out;
}

std::string TresIds::text(const TresAmounts& amounts) const { return acct::format_tres(by_id(amounts)); }

std::string TresIds::text_of_all(const TresAmounts& amounts) const {
  auto counts = by_id(amounts);
  for (const auto& [name, id] : ids_) counts.try_emplace(id, 0);
  return acct::format_tres(counts);
}

wire::DbdJobStart job_start_record(const Report& report, const RecordContext& c) {
  const Job& job = *report.job;
  const model::JobRequest& r = *job.request;
  const model::Settings& settings = c.state.settings;
  wire::DbdJobStart m;
  model::for_each_job_attribute([&](auto attribute, auto member) {
    if constexpr (attribute.has(model::job_rule::recorded)) member(m) = member(r);
  });
  m.account = account_of(c.state, job);
  m.alloc_nodes = static_cast<std::uint32_t>(node_count(job));
  m.assoc_id = job.assoc;
  if (job.array) {
    m.array_job_id = job.array->array_job.v;
    m.array_task_id = job.array->task;
    if (job.array->task == kNoVal32) {
      m.array_task_str = job.array->pending.hex_mask();
      m.array_max_tasks = job.array->max_running;
      m.array_task_pending = job.array->pending.count();
    }
  }
  m.constraints = r.features;
  m.std_out = job.std_out_pattern();
  if (r.batch && r.std_out.empty() && model::follows(r, model::ClientRule::records_absolute_output))
    m.std_out = r.work_dir.str() + "/" + m.std_out;
  if (c.no_stdio) m.std_in = m.std_out = m.std_err = "";
  m.db_index = record_number(job, c);
  m.sluid = job.sluid;
  const bool waits = job.state.base == model::JobBase::pending;
  m.db_flags = waits ? 0 : scheduler_flag(job.started_by);
  constexpr std::uint32_t kHasRecord = 16;  // SLURMDB_JOB_FLAG_START_R
  if (c.own_numbers && c.db_index != 0) m.db_flags |= kHasRecord;
  m.eligible_time = recorded_eligible_time(c.state, job);
  const Sharing sharing = sharing_of(c.state, job);
  m.exclusive = static_cast<std::uint8_t>(sharing.exclusive);
  m.oversubscribe = static_cast<std::uint8_t>(sharing.oversubscribe);
  m.gid = r.group_id;
  m.job_id = job.id.v;
  m.job_state = static_cast<std::uint32_t>(job.state.base);
  m.state_reason_prev = static_cast<std::uint32_t>(job.waited_for);
  if (job.allocation) m.nodes = job.allocation->nodes;
  m.node_inx = positions(c.nodes, m.nodes);
  m.het_job_id = job.het ? job.het->leader().v : 0;
  m.het_job_offset = job.het ? job.het->offset : kNoVal32;
  m.partition = job.partition;
  const model::Partition* partition = partition_of(c.state, job);
  m.priority = state::shown_priority(c.scale, job, partition);
  m.qos_id = job.qos;
  constexpr std::uint64_t kUsesDefaultQos = 1U << 27;  // USE_DEFAULT_QOS
  if (!(r.bitflags & kUsesDefaultQos)) m.qos_req = r.qos;
  m.req_cpus = effective_size(c.state, job).min_cpus;
  m.req_mem = unless(r.pn_min_memory, kNoVal64);
  m.restart_cnt = static_cast<std::uint16_t>(job.restart_count);
  m.resv_id = reservation_id(c.state, job);
  m.resv_req = r.reservation;
  if (!waits) m.start_time = began(job);  // of one that waits it is a guess
  m.submit_time = job.recorded_since();
  m.timelimit = job.time_limit;
  m.tres_alloc_str = job_tres(job, c);
  m.tres_req_str = c.tres.text(requested_amounts(c.state, job));
  m.uid = r.user_id;
  // Until the daemon has said which record is the job's, each of our words replaces the last whole.
  const model::JobPayload* payload = c.db_index == 0 ? payload_of(report, c.state) : nullptr;
  if (payload && settings.store_script) m.script_hash = hash_text(payload->script);
  if (payload && settings.store_environment) m.env_hash = hash_text(environment_text(*payload));
  return m;
}

wire::DbdJobComplete job_end_record(const Report& report, const RecordContext& c) {
  const Job& job = *report.job;
  wire::DbdJobComplete m;
  m.admin_comment = job.request->admin_comment;
  m.assoc_id = job.assoc;
  if (c.store_comment) m.comment = job.request->comment;
  m.db_index = record_number(job, c);
  m.derived_ec = job.derived_exit_code;
  m.end_time = std::max(job.end_time, job.resize_time);
  const bool lost_run = job.state.has(model::job_flag::requeue) && lost_a_node(job);
  m.exit_code =
      lost_run && model::follows(*job.request, model::ClientRule::node_failure_sets_exit_code) ? 1 : job.exit_code;
  if (c.store_extra) m.extra = job.request->extra;
  m.failed_node = job.failed_node;
  m.job_id = job.id.v;
  m.job_state = end_state(job);
  if (job.allocation) m.nodes = job.allocation->nodes;
  m.req_uid = killer(job.cancelled_by);
  m.start_time = began(job);
  m.submit_time = job.recorded_since();
  m.system_comment = system_comment_at_end(c.state, job);
  m.tres_alloc_str = job_tres(job, c);
  return m;
}

wire::DbdJobSuspend job_suspend_record(const Report& report, const RecordContext& c) {
  const Job& job = *report.job;
  wire::DbdJobSuspend m;
  m.assoc_id = job.assoc;
  m.db_index = record_number(job, c);
  m.job_id = job.id.v;
  m.job_state = static_cast<std::uint32_t>(job.state.base);
  m.submit_time = job.recorded_since();
  m.suspend_time = std::max(report.time, job.resize_time);  // A job can change its size while it is suspended.
  return m;
}

wire::DbdStepStart step_start_record(const Report& report, const RecordContext& c) {
  const Job& job = *report.job;
  const model::Step& step = *report.step;
  const model::StepRequest& r = *step.request;
  wire::DbdStepStart m;
  m.assoc_id = job.assoc;
  m.db_index = record_number(job, c);
  m.container = step.slot == kBatchStep ? job.request->container : r.container;
  m.name = step.slot == kBatchStep ? "batch" : step.slot == kExternStep ? "extern" : r.name;
  m.nodes = step.nodes;
  m.node_inx = positions(c.nodes, step.nodes);
  m.node_cnt = step.slot == kBatchStep    ? 1
               : step.slot == kExternStep ? static_cast<std::uint32_t>(node_count(job))
                                          : static_cast<std::uint32_t>(step.placement->shares.size());
  m.start_time = std::max(step.start_time, job.resize_time);
  m.job_submit_time = job.recorded_since();
  m.req_cpufreq_min = step.placement ? r.cpu_freq_min : 0;
  m.req_cpufreq_max = step.placement ? r.cpu_freq_max : 0;
  m.req_cpufreq_gov = step.placement ? r.cpu_freq_gov : 0;
  m.step_id = step_id(job.id, step.slot);
  m.state = kRunning;
  m.submit_line = r.submit_line;
  m.cwd = r.cwd;
  if (!c.no_stdio) {
    m.std_in = r.std_in;
    m.std_out = r.std_out;
    m.std_err = r.std_err;
  }
  m.task_dist = laid_out(step) ? distribution(step) : 0;
  m.time_limit = step.time_limit;
  m.total_tasks = task_count(job, step);
  const bool own = !step.placement || step.slot == kInteractiveStep;
  m.tres_alloc_str = own ? own_step_tres(job, step, c) : c.tres.text(allocated_amounts(step, c.state.settings));
  return m;
}

wire::DbdStepComplete step_end_record(const Report& report, const RecordContext& c) {
  const Job& job = *report.job;
  const model::Step& step = *report.step;
  wire::DbdStepComplete m;
  m.assoc_id = job.assoc;
  m.db_index = record_number(job, c);
  m.end_time = report.time;
  m.exit_code = step.exit_code;
  if (step.usage) m.jobacct = accounting_info(with_database_ids(*step.usage, c.tres));
  m.job_submit_time = job.recorded_since();
  m.req_uid = killer(step.killed_by);
  // The job may have ended before this step, with whose energy its record is whole.
  const bool late = job.state.ended() && job.steps_energy_j != 0;
  if (step.slot == kExternStep || late) m.job_tres_alloc_str = job_tres(job, c, true);
  m.start_time = std::max(step.start_time, job.resize_time);
  // What else became of it the exit code tells.
  m.state =
      step.state == model::Step::State::timed_out ? static_cast<std::uint16_t>(model::JobBase::timeout) : kRunning;
  m.step_id = step_id(job.id, step.slot);
  m.total_tasks = task_count(job, step);
  if (m.jobacct && m.total_tasks != 0) m.jobacct->act_cpufreq /= m.total_tasks;  // until here the sum of the tasks'
  return m;
}

wire::DbdNodeState node_record(const Report& report, const RecordContext& c) {
  const model::Node& node = *report.node;
  wire::DbdNodeState m;
  m.hostlist = node.config.name;
  m.event_time = report.time;
  m.new_state = wire::DbdNodeState::up;
  if (report.kind == Report::Kind::node_up) return m;
  if (report.kind == Report::Kind::node_instance) {
    m.new_state = wire::DbdNodeState::update;  // before 23.11 it counts as "up", which the node is
    m.extra = node.extra;
    m.instance_id = node.instance_id;
    m.instance_type = node.instance_type;
    return m;
  }
  m.new_state = wire::DbdNodeState::down;
  m.reason = node.reason.empty() && node.asleep() ? "Powered down" : node.reason;
  m.reason_uid = node.reason_uid == kNoVal32 ? c.state.settings.slurm_user : node.reason_uid;
  m.state = node.state_number();
  m.tres_str = c.tres.text(configured_amounts(c.state, node));
  return m;
}

namespace {

/// The associations that share a reservation's unused time: those of its users, or else those of its accounts.
std::string assoc_list(const RecordContext& c, const model::Reservation& r) {
  std::set<std::string> users, accounts;
  for (const std::string_view name : model::reservation_names(r.users)) users.emplace(name);
  const bool is_for_users = !r.users_denied && (!r.user_ids.empty() || !users.empty());
  if (is_for_users && c.user_name)
    for (const std::uint32_t uid : r.user_ids) users.insert(c.user_name(uid));
  for (const std::string& name : r.account_names) accounts.insert(conf::lower(name));
  std::string out;
  for (const auto& [id, assoc] : c.state.books->assocs().rows()) {
    const bool is_listed = accounts.contains(assoc->account);
    const bool meant = assoc->user.empty() ? !is_for_users && is_listed && !r.accounts_denied
                                           : is_for_users && users.contains(assoc->user) &&
                                                 (accounts.empty() || is_listed != r.accounts_denied);
    if (meant) out += fmt::format("{}{}", out.empty() ? "" : ",", id);
  }
  return out;
}

}  // namespace

wire::ReservationRec reservation_record(const Report& report, const RecordContext& c) {
  const model::Reservation& r = *report.reservation;
  wire::ReservationRec m;
  m.cluster = c.state.settings.cluster_name;
  m.id = r.id;
  m.time_start = r.record_start();
  m.time_start_prev = report.start_before;
  m.time_end = r.end;
  std::vector<std::string> names;
  std::uint64_t cpus = 0;
  for (const model::ReservedNode& reserved : r.nodes) {
    const model::Node* node = c.state.node(reserved.node);
    if (!node) continue;
    names.push_back(node->config.name);
    std::uint64_t cores = 0;
    for (std::uint64_t mask : reserved.cores) cores += static_cast<std::uint64_t>(__builtin_popcountll(mask));
    const bool is_whole = r.whole_nodes || reserved.cores.empty();
    cpus += is_whole ? node->config.cpus : cores * node->config.cpus / node->core_count();
  }
  TresAmounts amounts{{"cpu", cpus}};
  std::ranges::copy(reserved_gres(r), std::back_inserter(amounts));
  for (const auto& [name, count] : model::licenses_of(r.licenses)) amounts.emplace_back("license/" + name, count);
  m.tres_str = c.tres.text(amounts);
  if (report.kind == Report::Kind::reservation_gone) {
    m.time_start_prev = report.time;
    m.time_end = std::min(r.end, report.time);  // an outage does not prolong it
    return m;
  }
  const bool just_created = report.kind == Report::Kind::reservation_new && report.sequence == r.version;
  if (just_created && r.has(model::resv_flag::force_start) && r.start < report.time) m.time_force = report.time;
  m.name = r.name;
  m.assocs = assoc_list(c, r);
  m.comment = r.comment;
  m.flags = r.flags;
  m.nodes = compress_hosts_sorted(names);
  m.node_inx = positions(c.nodes, m.nodes);
  return m;
}

std::string report_message(const Report& report, const RecordContext& c, std::uint16_t version) {
  using wire::MsgType;
  const auto packed = [&](MsgType type, const auto& body) {
    return codec::pack(type, version) + codec::pack(body, version);
  };
  switch (report.kind) {
    case Report::Kind::job_start: {
      wire::DbdJobStart start = job_start_record(report, c);
      // flurmdbd numbers the records itself, but needs the new SLUID of a resized job.
      if (version >= wire::v25_11 && start.db_index == 0 && report.job->resize_time)
        start.db_index = report.job->db_index;
      return packed(MsgType::DBD_JOB_START, start);
    }
    case Report::Kind::job_end:
      return packed(MsgType::DBD_JOB_COMPLETE, job_end_record(report, c));
    case Report::Kind::job_suspend:
      return packed(MsgType::DBD_JOB_SUSPEND, job_suspend_record(report, c));
    case Report::Kind::step_start:
      return packed(MsgType::DBD_STEP_START, step_start_record(report, c));
    case Report::Kind::step_end:
      return packed(MsgType::DBD_STEP_COMPLETE, step_end_record(report, c));
    case Report::Kind::node_down:
    case Report::Kind::node_up:
    case Report::Kind::node_instance:
      return packed(MsgType::DBD_NODE_STATE, node_record(report, c));
    case Report::Kind::reservation_new:
      return packed(MsgType::DBD_ADD_RESV, reservation_record(report, c));
    case Report::Kind::reservation_changed:
      return packed(MsgType::DBD_MODIFY_RESV, reservation_record(report, c));
    case Report::Kind::reservation_gone:
      return packed(MsgType::DBD_REMOVE_RESV, reservation_record(report, c));
    case Report::Kind::unsent:
      return in_version(report, version);
    case Report::Kind::flush_jobs: {
      wire::DbdClusterTres flush;
      flush.event_time = report.time;
      return packed(MsgType::DBD_FLUSH_JOBS, flush);
    }
  }
  return {};
}

wire::DbdJobHeavy job_heavy_record(const model::JobPayload& payload, std::uint64_t wanted) {
  wire::DbdJobHeavy m;
  if (wanted & wire::DbdIdRc::send_environment) {
    m.env = environment_text(payload);
    m.env_hash = hash_text(m.env);
  }
  if (wanted & wire::DbdIdRc::send_script) {
    m.script = payload.script;
    m.script_hash = hash_text(m.script);
  }
  return m;
}

HostSet cluster_nodes(const state::ClusterState& state) {
  std::vector<std::string> names;
  state.nodes.for_each([&](std::uint64_t, const auto& node) {
    if (!node->removed) names.push_back(node->config.name);
    return true;
  });
  return HostSet(std::move(names));
}

wire::DbdClusterTres cluster_record(const state::ClusterState& state, const TresIds& tres, const HostSet& nodes) {
  std::map<std::string, std::uint64_t> sums;
  state.nodes.for_each([&](std::uint64_t, const auto& node) {
    if (node->removed) return true;
    for (const auto& [name, count] : configured_amounts(state, *node)) sums[name] += count;
    ++sums["node"];
    return true;
  });
  for (const model::BufferPool& pool : state.buffer_pools) sums["bb/lua"] += pool.total >> 20;
  wire::DbdClusterTres m;
  m.cluster_nodes = nodes.str();
  m.tres_str = tres.text_of_all({sums.begin(), sums.end()});
  return m;
}

}  // namespace flurm::ctld
