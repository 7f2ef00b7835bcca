// migrate/whose.cpp — see whose.hpp.
#include "migrate/whose.hpp"

#include <algorithm>
#include <span>

#include "base/hostlist.hpp"
#include "conf/lines.hpp"
#include "model/dependency.hpp"
#include "wire/msg/job_desc.hpp"
#include "wire/msg/job_requests.hpp"
#include "wire/msg/node_info.hpp"
#include "wire/msg/node_registration.hpp"
#include "wire/msg/update_node.hpp"
#include "wire/sluids.hpp"

namespace flurm::migrate {
namespace {

/// How many of the things that a request names are on each side.
struct Sides {
  std::size_t ours = 0, slurms = 0;
};

Sides named_jobs(ctld::Controller& c, const state::ClusterState& ours, const ctld::Call& call) {
  Sides sides;
  wire::for_named_jobs(
      *wire::find_message(call.type), call.request.message.get(), call.version, [&](JobId job, std::uint64_t sluid) {
        ++((job.v != 0 ? !state::is_slurms(ours, job) : c.sluids.find(ours, sluid) != nullptr) ? sides.ours
                                                                                               : sides.slurms);
      });
  return sides;
}

bool holds(const state::ClusterState& ours, std::string_view name) {
  const model::Node* node = ours.node(name);
  return node && !node->slurms;
}

bool takes_all_jobs(const state::Migration& migration) {
  return migration.mode == state::Migration::Mode::primary || !migration.closed_partitions.empty();
}

bool is_for_given_partitions(const state::ClusterState& ours, const wire::JobDesc& job) {
  if (ours.migration.mode != state::Migration::Mode::active || !job.reservation.value_or("").empty()) return false;
  std::string names = job.partition.value_or("");
  if (names.empty() && ours.default_partition()) names = ours.default_partition()->name;
  return !names.empty() && std::ranges::all_of(conf::split_list(names), [&](std::string_view name) {
    return std::ranges::count(ours.migration.partitions, name) != 0;
  });
}

/// slurmctld takes a job that it does not know for one that is over, and would start this one too early.
Result<void> check_dependencies(const state::ClusterState& ours, const wire::JobDesc& job) {
  constexpr std::size_t kTextMax = 128 << 10;  // slurmctld refuses more
  if (!job.dependency || job.dependency->size() > kTextMax) return {};
  for (const model::Dependency& each :
       model::parse_dependencies(*job.dependency).value_or(std::vector<model::Dependency>{}))
    if (each.job.v != 0 && !state::is_slurms(ours, each.job))
      return fail(Errc::dependency,
                  "a Slurm job cannot depend on job {}, which belongs to FLURM; submit it to the partition of job {}",
                  each.job.v, each.job.v);
  return {};
}

Result<Whose> of_submission(const state::ClusterState& ours, std::span<const wire::JobDesc> components) {
  if (takes_all_jobs(ours.migration) ||
      std::ranges::all_of(components, [&](const auto& each) { return is_for_given_partitions(ours, each); }))
    return Whose::ours;
  for (const wire::JobDesc& each : components) FLURM_TRY_VOID(check_dependencies(ours, each));
  return Whose::slurms_change;
}

Result<Whose> of_nodes(const state::ClusterState& ours, const std::string& hostlist, Whose slurms) {
  Sides sides;
  for (const std::string& name : expand_hosts(hostlist).value_or(std::vector<std::string>{}))
    ++(holds(ours, name) ? sides.ours : sides.slurms);
  if (sides.ours != 0 && sides.slurms != 0)
    return fail(Errc::invalid_node_name,
                "some of these nodes are managed by FLURM and some by Slurm (see 'flurm migrate status'); run a "
                "separate command for each group");
  return sides.ours != 0 ? Whose::ours : slurms;
}

}  // namespace

bool is_node_report(wire::MsgType type) {
  using enum wire::MsgType;
  return type == MESSAGE_NODE_REGISTRATION_STATUS || type == REQUEST_COMPLETE_BATCH_SCRIPT ||
         type == REQUEST_COMPLETE_PROLOG || type == MESSAGE_EPILOG_COMPLETE || type == REQUEST_STEP_COMPLETE;
}

Result<Whose> whose(ctld::Controller& controller, const state::ClusterState& ours, const ctld::Call& call) {
  using enum wire::MsgType;
  const rpc::Request& request = call.request;
  if (!request.message) return Whose::slurms;
  const Whose reported = controller.is_slurm_user(call.uid) ? Whose::slurms_report : Whose::slurms_change;
  const Sides jobs = named_jobs(controller, ours, call);
  switch (call.type) {
    case REQUEST_JOB_WILL_RUN:
      if (jobs.ours + jobs.slurms != 0) break;
      [[fallthrough]];
    case REQUEST_SUBMIT_BATCH_JOB:
    case REQUEST_RESOURCE_ALLOCATION:
      return of_submission(ours, {&request.as<wire::JobDesc>(), 1});
    case REQUEST_SUBMIT_BATCH_HET_JOB:
    case REQUEST_HET_JOB_ALLOCATION:
      return of_submission(ours, request.as<wire::JobDescList>().jobs);
    case REQUEST_JOB_STEP_INFO:
      if (jobs.ours + jobs.slurms != 0) break;
      [[fallthrough]];
    case REQUEST_JOB_INFO:
    case REQUEST_JOB_USER_INFO:
    case REQUEST_JOB_STATE:
    case REQUEST_NODE_INFO:
    case REQUEST_PARTITION_INFO:
      return Whose::list;
    case REQUEST_KILL_JOBS:
      return jobs.ours != 0 && jobs.slurms == 0 ? Whose::ours : Whose::both_jobs;
    case REQUEST_UPDATE_JOB:
      if (jobs.slurms != 0) FLURM_TRY_VOID(check_dependencies(ours, request.as<wire::JobDesc>()));
      [[fallthrough]];
    case REQUEST_KILL_JOB:
    case REQUEST_SUSPEND:
    case REQUEST_TOP_JOB:
    case REQUEST_JOB_STEP_CREATE:
      return jobs.ours != 0 ? Whose::ours : Whose::slurms_change;
    case REQUEST_COMPLETE_BATCH_SCRIPT:
    case REQUEST_COMPLETE_PROLOG:
    case MESSAGE_EPILOG_COMPLETE:
    case REQUEST_STEP_COMPLETE:
    case REQUEST_COMPLETE_JOB_ALLOCATION:
    case REQUEST_JOB_NOTIFY:
    case REQUEST_CANCEL_JOB_STEP:
    case REQUEST_JOB_REQUEUE:
      return jobs.ours != 0 ? Whose::ours : reported;
    case MESSAGE_NODE_REGISTRATION_STATUS:
      return holds(ours, request.as<wire::NodeRegistrationStatus>().node_name) ? Whose::ours : reported;
    case REQUEST_NODE_INFO_SINGLE:
      return holds(ours, request.as<wire::NodeInfoSingle>().node_name) ? Whose::ours : Whose::slurms;
    case REQUEST_UPDATE_NODE:
      return of_nodes(ours, request.as<wire::UpdateNode>().node_names.value_or(""), reported);
    case REQUEST_REBOOT_NODES:
      if (ours.migration.held_nodes.empty()) return Whose::slurms_change;
      return fail(Errc::not_supported,
                  "cannot reboot nodes while FLURM manages some of them: Slurm considers those idle and would reboot "
                  "them with jobs running. Reboot in mode shadow or standalone");
    case REQUEST_RECONFIGURE:
    case REQUEST_CREATE_PARTITION:
    case REQUEST_UPDATE_PARTITION:
    case REQUEST_DELETE_PARTITION:
    case ACCOUNTING_UPDATE_MSG:
      return Whose::both_settings;
    case REQUEST_CREATE_RESERVATION:
    case REQUEST_UPDATE_RESERVATION:
    case REQUEST_DELETE_RESERVATION:
      return takes_all_jobs(ours.migration) ? Whose::both_settings : Whose::slurms_change;
    case REQUEST_RESERVATION_INFO:
    case REQUEST_PRIORITY_FACTORS:
    case REQUEST_SHARE_INFO:
      return takes_all_jobs(ours.migration) ? Whose::ours : Whose::slurms;
    case REQUEST_FED_INFO:
      return controller.with_slurms && controller.with_slurms->federation.self != 0 ? Whose::slurms : Whose::ours;
    case REQUEST_PING:
    case REQUEST_CONFIG:
    case REQUEST_BUILD_INFO:
    case REQUEST_STATS_INFO:
    case REQUEST_AUTH_TOKEN:
    case REQUEST_CONTROL_STATUS:
    case REQUEST_SET_DEBUG_LEVEL:
    case REQUEST_SET_DEBUG_FLAGS:
    case REQUEST_SHUTDOWN:
      return Whose::ours;
    default:
      break;
  }
  return jobs.ours != 0 ? Whose::ours : Whose::slurms;
}

}  // namespace flurm::migrate
