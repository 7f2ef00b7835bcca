// handlers/request_table.cpp — see request_table.hpp.
#include "handlers/request_table.hpp"

#include <map>

#include "auth/users.hpp"
#include "handlers/access/user_lookup.hpp"
#include "handlers/audit/audited_calls.hpp"
#include "handlers/context/handlers.hpp"
#include "handlers/federation/redirect.hpp"
#include "replica/leader_proxy.hpp"
#include "wire/msg/job_requests.hpp"
#include "wire/show_current.hpp"
#include "wire/sluids.hpp"

namespace flurm::ctld {
namespace {

using wire::MsgType;

/// Answers from a snapshot, without waiting.
using Read = Answer (*)(Controller&, const Call&);
/// Waits for something: a change of the state, name services, munged.
using Write = io::Task<Answer> (*)(Controller&, Call);

/// What a request is about beyond its sender.
enum class Of : std::uint8_t {
  cluster,  ///< it sees all that was acknowledged before by any controller, and reaches whoever leads
  process,  ///< this controller itself: answered whoever leads
  node,     ///< a node's report: unanswered while it cannot be recorded, for any answer ends its repetition
};

struct Route {
  Read read = nullptr;
  Write write = nullptr;
  rpc::Sender sender = rpc::Sender::anybody;
  Errc refusal = Errc::success;  ///< what others are told; each as Slurm words it
  Of of = Of::cluster;
  bool changes = false;

  Route(Read handler, rpc::Sender from, Errc others = Errc::success, Of about = Of::cluster)
      : read(handler), sender(from), refusal(others), of(about), changes(from == rpc::Sender::administrators) {}
  Route(Write handler, rpc::Sender from, Errc others = Errc::success, Of about = Of::cluster, bool does_change = true)
      : write(handler), sender(from), refusal(others), of(about), changes(does_change) {}
};

const std::map<MsgType, Route>& routes() {
  using enum MsgType;
  using enum rpc::Sender;
  constexpr Errc kNotRoot = Errc::user_id_missing, kDenied = Errc::access_denied, kEaccess = Errc::eacces;
  static const std::map<MsgType, Route> kRoutes = {
      // jobs
      {REQUEST_SUBMIT_BATCH_JOB, {submit_batch_job, anybody}},
      {REQUEST_SUBMIT_BATCH_HET_JOB, {submit_het_job, anybody}},
      {REQUEST_RESOURCE_ALLOCATION, {allocate_resources, anybody}},
      {REQUEST_HET_JOB_ALLOCATION, {allocate_het_job, anybody}},
      {REQUEST_JOB_WILL_RUN, {job_will_run, anybody, Errc::success, Of::cluster, false}},
      {REQUEST_COMPLETE_JOB_ALLOCATION, {complete_allocation, concerned}},
      {REQUEST_JOB_ALLOCATION_INFO, {allocation_info, concerned}},
      {REQUEST_HET_JOB_ALLOC_INFO, {component_allocation_info, concerned}},
      {REQUEST_JOB_INFO, {job_info_all, concerned}},
      {REQUEST_JOB_INFO_SINGLE, {job_info_single, concerned}},
      {REQUEST_JOB_USER_INFO, {job_info_user, concerned}},
      {REQUEST_JOB_STATE, {job_states, concerned}},
      {REQUEST_BATCH_SCRIPT, {batch_script, concerned}},
      {REQUEST_RESOURCE_LAYOUT, {resource_layout, concerned}},
      {REQUEST_JOB_READY, {job_ready, anybody}},
      {REQUEST_JOB_END_TIME, {job_end_time, anybody}},
      {REQUEST_JOB_NOTIFY, {notify_job, concerned}},
      {REQUEST_KILL_JOB, {kill_job, concerned}},
      {REQUEST_KILL_JOBS, {kill_jobs, concerned}},
      {REQUEST_JOB_REQUEUE, {requeue_job, concerned}},
      {REQUEST_SUSPEND, {suspend_job, concerned}},
      {REQUEST_TOP_JOB, {top_job, concerned}},
      {REQUEST_UPDATE_JOB, {update_job, concerned}},
      {REQUEST_CRONTAB, {crontab, concerned}},
      {REQUEST_UPDATE_CRONTAB, {update_crontab, concerned}},
      // steps
      {REQUEST_JOB_STEP_CREATE, {create_step, concerned}},
      {REQUEST_STEP_COMPLETE, {complete_step, concerned, Errc::success, Of::node}},
      {REQUEST_STEPS_DRAINED_SUBSCRIBE, {await_steps, daemons, kDenied, Of::node}},
      {REQUEST_CANCEL_JOB_STEP, {cancel_step, concerned}},
      {REQUEST_UPDATE_JOB_STEP, {update_step, concerned}},
      {REQUEST_JOB_STEP_INFO, {step_info, concerned}},
      {REQUEST_STEP_BY_CONTAINER_ID, {steps_by_container_id, concerned}},
      {REQUEST_STEP_LAYOUT, {step_layout_reply, concerned}},
      {REQUEST_JOB_SBCAST_CRED, {sbcast_credential, concerned, Errc::success, Of::cluster, false}},
      // nodes' reports
      {MESSAGE_NODE_REGISTRATION_STATUS, {register_node, daemons, kDenied, Of::node}},
      {REQUEST_COMPLETE_BATCH_SCRIPT, {batch_complete, daemons, kDenied, Of::node}},
      {REQUEST_COMPLETE_PROLOG, {prolog_complete, daemons, kNotRoot, Of::node}},
      {MESSAGE_EPILOG_COMPLETE, {epilog_complete, daemons, kDenied, Of::node}},
      // nodes, partitions, reservations
      {REQUEST_NODE_INFO, {node_info_all, concerned}},
      {REQUEST_NODE_INFO_SINGLE, {node_info_single, concerned}},
      {REQUEST_HOSTLIST_EXPANSION, {expand_hostlist, concerned, Errc::success, Of::cluster, false}},
      {REQUEST_SBCAST_CRED_NO_JOB, {sbcast_without_job, daemons, kNotRoot, Of::cluster, false}},
      {REQUEST_UPDATE_NODE, {update_node, administrators, kNotRoot}},
      {REQUEST_REBOOT_NODES, {reboot_nodes, administrators, kEaccess}},
      {REQUEST_CREATE_NODE, {create_nodes, administrators, kNotRoot}},
      {REQUEST_DELETE_NODE, {delete_nodes, administrators, kNotRoot}},
      {REQUEST_PARTITION_INFO, {partition_info_all, concerned}},
      {REQUEST_CREATE_PARTITION, {update_partition, administrators, kNotRoot}},
      {REQUEST_UPDATE_PARTITION, {update_partition, administrators, kNotRoot}},
      {REQUEST_DELETE_PARTITION, {delete_partition, administrators, kNotRoot}},
      {REQUEST_RESERVATION_INFO, {reservation_info_all, concerned}},
      {REQUEST_CREATE_RESERVATION, {create_reservation, operators, kNotRoot}},
      {REQUEST_UPDATE_RESERVATION, {update_reservation, concerned}},
      {REQUEST_DELETE_RESERVATION, {delete_reservation, concerned}},
      {REQUEST_TOPO_INFO, {topology_info, anybody}},
      {REQUEST_NODE_ALIAS_ADDRS, {node_addresses, anybody, Errc::success, Of::cluster, false}},
      {REQUEST_TOPO_CONFIG, {topology_config, anybody}},
      {REQUEST_LICENSE_INFO, {license_info, anybody}},
      {REQUEST_FRONT_END_INFO, {front_end_info, anybody}},
      {REQUEST_UPDATE_FRONT_END, {update_front_end, administrators, kNotRoot}},
      {REQUEST_BURST_BUFFER_INFO, {burst_buffer_info, anybody}},
      {REQUEST_BURST_BUFFER_STATUS, {burst_buffer_status, anybody, Errc::success, Of::cluster, false}},
      // triggers
      {REQUEST_TRIGGER_GET, {trigger_list, anybody}},
      {REQUEST_TRIGGER_SET, {set_triggers, concerned}},
      {REQUEST_TRIGGER_CLEAR, {clear_triggers, concerned}},
      {REQUEST_TRIGGER_PULL, {pull_trigger, daemons, kNotRoot}},
      // accounting and priorities
      {REQUEST_PRIORITY_FACTORS, {priority_factors, concerned}},
      {REQUEST_SHARE_INFO, {share_info, concerned}},
      {REQUEST_ASSOC_MGR_INFO, {assoc_mgr_info, concerned, Errc::success, Of::cluster, false}},
      {REQUEST_SET_FS_DAMPENING_FACTOR, {set_dampening, administrators, kEaccess}},
      {REQUEST_SET_SUSPEND_EXC_NODES, {set_power_exceptions, administrators, kEaccess}},
      {REQUEST_SET_SUSPEND_EXC_PARTS, {set_power_exceptions, administrators, kEaccess}},
      {REQUEST_SET_SUSPEND_EXC_STATES, {set_power_exceptions, administrators, kEaccess}},
      {ACCOUNTING_UPDATE_MSG, {accounting_update, daemons, kDenied}},
      // federation
      {REQUEST_PERSIST_INIT, {sibling_connected, daemons, kNotRoot}},
      {REQUEST_CTLD_MULT_MSG, {sibling_messages, daemons, kDenied}},
      {REQUEST_SIB_JOB_LOCK, {sibling_messages, daemons, kDenied}},
      {REQUEST_SIB_JOB_UNLOCK, {sibling_messages, daemons, kDenied}},
      {REQUEST_FED_INFO, {federation_info, anybody}},
      // the controller
      {REQUEST_PING, {ping, anybody}},
      {REQUEST_RECONFIGURE, {reconfigure, administrators, kNotRoot}},
      {REQUEST_TAKEOVER, {take_over, administrators, kNotRoot}},
      {REQUEST_AUTH_TOKEN, {token, anybody, Errc::success, Of::process, false}},
      {REQUEST_SET_SCHEDLOG_LEVEL, {set_schedlog_level, administrators, kEaccess}},
      {REQUEST_CONFIG, {config_files, concerned, Errc::success, Of::process}},
      {REQUEST_BUILD_INFO, {build_info_reply, anybody, Errc::success, Of::process}},
      {REQUEST_STATS_INFO, {statistics_info, concerned, Errc::success, Of::process}},
      {REQUEST_CONTROL_STATUS, {control_status, anybody, Errc::success, Of::process}},
      {REQUEST_SET_DEBUG_LEVEL, {set_debug_level, administrators, kEaccess, Of::process}},
      {REQUEST_SET_DEBUG_FLAGS, {set_debug_flags, administrators, kEaccess, Of::process}},
      {REQUEST_SHUTDOWN, {shut_down, administrators, kNotRoot, Of::process}},
      {REQUEST_CONTROL, {shut_down, administrators, kNotRoot, Of::process}},
  };
  return kRoutes;
}

bool may_send(const Controller& c, std::uint32_t uid, rpc::Sender sender) {
  switch (sender) {
    case rpc::Sender::operators:
      return c.is_operator(uid);
    case rpc::Sender::administrators:
      return c.is_administrator(uid);
    case rpc::Sender::daemons:
      return c.is_slurm_user(uid);
    default:
      return true;
  }
}

/// Since 25.11 clients can name jobs by their SLUIDs. Handlers see the numbers.
void replace_sluids(Controller& c, Call& call) {
  const wire::MessageInfo* info = call.request.message ? wire::find_message(call.type) : nullptr;
  if (!info || call.version < wire::v25_11) return;
  const auto state = c.replica.snapshot();
  c.sluids.keep_up(*state);
  wire::replace_sluids(*info, call.request.message.get(), call.version,
                       [&](std::uint64_t sluid) -> std::optional<wire::NamedJob> {
                         const model::Job* job = c.sluids.find(*state, sluid);
                         if (!job) return {};
                         return wire::NamedJob{job->id, name_of_record(*job)};
                       });
}

/// Without a quorum, only what describes the cluster is read from the local state. Clients take a job that is missing
/// from a list for one that has ended, and act on its state.
bool allows_stale_state(const Call& call) {
  switch (call.type) {
    case MsgType::REQUEST_NODE_INFO:
    case MsgType::REQUEST_PARTITION_INFO:
    case MsgType::REQUEST_RESERVATION_INFO:
    case MsgType::REQUEST_TOPO_INFO:
    case MsgType::REQUEST_TOPO_CONFIG:
    case MsgType::REQUEST_FRONT_END_INFO:
    case MsgType::REQUEST_FED_INFO:
      return true;
    case MsgType::REQUEST_NODE_INFO_SINGLE:
      return call.request.is<wire::NodeInfoSingle>() &&
             !(call.request.as<wire::NodeInfoSingle>().show_flags & wire::kShowCurrent);
    default:
      return false;
  }
}

/// A contradicted state is a stale one. Submissions go on, because their rejection gives the cause.
bool needs_other_state(Controller& c, const Call& call) {
  using enum MsgType;
  if (!c.replica.lineage().is_contradicted())
    return call.type == REQUEST_COMPLETE_BATCH_SCRIPT && state::is_unused(*c.replica.snapshot());
  constexpr std::array kServed{REQUEST_SUBMIT_BATCH_JOB,
                               REQUEST_SUBMIT_BATCH_HET_JOB,
                               REQUEST_RESOURCE_ALLOCATION,
                               REQUEST_HET_JOB_ALLOCATION,
                               REQUEST_PING,
                               REQUEST_RECONFIGURE};
  return !allows_stale_state(call) && std::ranges::count(kServed, call.type) == 0;
}

}  // namespace

std::vector<rpc::RequestFacts> request_facts() {
  std::vector<rpc::RequestFacts> out;
  for (const auto& [type, route] : routes())
    out.push_back({.type = type, .sender = route.sender, .writes = route.changes});
  return out;
}

io::Task<Answer> dispatch(Controller& controller, Call call) {
  const auto found = routes().find(call.type);
  if (found == routes().end()) {
    log(Level::warn, "rpc.unknown",
        {{"type", wire::msg_type_name(call.type)},
         {"number", static_cast<std::uint16_t>(call.type)},
         {"peer", call.peer},
         {"uid", call.uid}});
    co_return rc_answer(call, Errc::einval);
  }
  const Route& route = found->second;
  if (route.of != Of::process) {
    // Everything that was acknowledged, by whichever controller, is seen by what comes after.
    using enum LeaderProxy::Barrier;
    auto admitting =
        controller.leader_proxy().admit(route.read ? LeaderProxy::Access::read : LeaderProxy::Access::write);
    const LeaderProxy::Barrier barrier = co_await admitting;
    const bool may_go_on = barrier == current || (barrier == stale && allows_stale_state(call)) ||
                           (barrier == failed && call.type == MsgType::REQUEST_COMPLETE_JOB_ALLOCATION);  // it retries
    if (!may_go_on && route.of == Of::node) co_return Answer::none();
    // Nothing has been done yet. After the first of these codes, Slurm's clients try the next controller.
    if (!may_go_on)
      co_return rc_answer(call, barrier == withdrawn && call.request.sibling.empty() ? Errc::in_standby_use_backup
                                                                                     : Errc::controller_unreachable);
  }
  auto lookup = look_up_sender(controller, call);
  co_await lookup;
  if (!may_send(controller, call.uid, route.sender)) {
    log(Level::warn, "rpc.not_allowed",
        {{"type", wire::msg_type_name(call.type)}, {"uid", call.uid}, {"peer", call.peer}});
    co_return rc_answer(call, route.refusal);
  }
  // A node's registration shows whether the state is the right one.
  if (route.of != Of::process && call.type != MsgType::MESSAGE_NODE_REGISTRATION_STATUS) {
    if (NodeStamps& stamps = controller.leader.delivery().stamps(); stamps.needs_survey()) {
      auto surveying = stamps.survey();
      co_await surveying;
    }
    // A node forgets what was answered, and the right state may need it.
    if (needs_other_state(controller, call))
      co_return route.of == Of::node ? Answer::none() : rc_answer(call, Errc::controller_unreachable);
  }
  if (route.of != Of::process) replace_sluids(controller, call);
  if (auto elsewhere = redirect(controller, call)) co_return std::move(*elsewhere);
  if (const AuditRule rule = audit_rule(call.type, route.changes); rule != AuditRule::never) {
    auto audited = handle_audited(controller, std::move(call), rule, route.read, route.write);
    co_return co_await audited;
  }
  if (route.read) co_return route.read(controller, call);
  auto task = route.write(controller, std::move(call));
  co_return co_await task;
}

}  // namespace flurm::ctld
