// dbd/requests.cpp — the table of the requests: what answers each, who may send it, and whether it changes something.
#include "dbd/modify/changes.hpp"
#include "dbd/session.hpp"

namespace flurm::dbd {

namespace {

/// The function behind a message that carries an M.
template <class M, Outcome (*function)(const Change&, const M&)>
Outcome changed_by(const Change& change, const void* message) {
  return function(change, *static_cast<const M*>(message));
}

void record_flush(Reporter& reporter, const wire::DbdClusterTres& message) { flush_jobs(reporter, message.event_time); }

template <wire::MsgType type>
void record_reservation_as(Reporter& reporter, const wire::ReservationRec& message) {
  record_reservation(reporter, type, message);
}

}  // namespace

const std::map<wire::MsgType, Session::Route>& Session::routes() {
  using enum wire::MsgType;
  using enum rpc::Sender;
  using namespace wire;
  using S = Session;
  constexpr bool reads = false, writes = true;
  constexpr const char* kNoAccess = "Access/permission denied";
  static const std::map<MsgType, Route> kRoutes = {
      // What is in the books and the database.
      {DBD_GET_TRES, {&S::tell<TresCond, get_tres, DBD_GOT_TRES>, anybody, reads}},
      {DBD_GET_QOS, {&S::tell<QosCond, get_qos, DBD_GOT_QOS>, anybody, reads}},
      {DBD_GET_CLUSTERS, {&S::tell<ClusterCond, get_clusters, DBD_GOT_CLUSTERS>, anybody, reads}},
      {DBD_GET_ACCOUNTS, {&S::tell<AccountCond, get_accounts, DBD_GOT_ACCOUNTS>, concerned, reads}},
      {DBD_GET_USERS, {&S::tell<UserCond, get_users, DBD_GOT_USERS>, concerned, reads}},
      {DBD_GET_ASSOCS, {&S::tell<AssocCond, get_assocs, DBD_GOT_ASSOCS>, concerned, reads}},
      {DBD_GET_PROBS, {&S::tell<AssocCond, get_problems, DBD_GOT_PROBS>, operators, reads, kNoAccess}},
      {DBD_GET_WCKEYS, {&S::tell<WckeyCond, get_wckeys, DBD_GOT_WCKEYS>, operators, reads}},
      {DBD_GET_TXN, {&S::tell<TxnCond, get_transactions, DBD_GOT_TXN>, anybody, reads}},
      {DBD_GET_EVENTS, {&S::tell<EventCond, get_events, DBD_GOT_EVENTS>, concerned, reads}},
      {DBD_GET_INSTANCES, {&S::tell<InstanceCond, get_instances, DBD_GOT_INSTANCES>, concerned, reads}},
      {DBD_GET_RESVS, {&S::tell<ReservationCond, get_reservations, DBD_GOT_RESVS>, concerned, reads}},
      {DBD_GET_RES, {&S::tell<ResCond, get_resources, DBD_GOT_RES>, anybody, reads}},
      {DBD_GET_FEDERATIONS, {&S::tell<FederationCond, get_federations, DBD_GOT_FEDERATIONS>, anybody, reads}},
      {DBD_GET_JOBS_COND, {&S::tell_jobs, concerned, reads}},
      {DBD_GET_ASSOC_USAGE, {&S::tell_assoc_usage, concerned, reads}},
      {DBD_GET_QOS_USAGE, {&S::tell_assoc_usage, concerned, reads}},
      {DBD_GET_CLUSTER_USAGE, {&S::tell_cluster_usage, anybody, reads}},
      {DBD_GET_WCKEY_USAGE, {&S::tell_wckey_usage, concerned, reads}},

      // Changes of the books, which the connection commits.
      {DBD_ADD_CLUSTERS, {changed_by<ClusterList, add_clusters>, administrators, writes}},
      {DBD_MODIFY_CLUSTERS, {changed_by<ModifyClusters, modify_clusters>, administrators, writes}},
      {DBD_REMOVE_CLUSTERS, {changed_by<ClusterCond, remove_clusters>, administrators, writes}},
      {DBD_ADD_ACCOUNTS, {changed_by<AccountList, add_accounts>, concerned, writes}},
      {DBD_MODIFY_ACCOUNTS, {changed_by<ModifyAccounts, modify_accounts>, operators, writes}},
      {DBD_REMOVE_ACCOUNTS, {changed_by<AccountCond, remove_accounts>, operators, writes}},
      {DBD_ADD_ACCOUNTS_COND, {changed_by<AddAccountsCond, add_accounts_cond>, concerned, writes}},
      {DBD_ADD_USERS_COND, {changed_by<AddUsersCond, add_users_cond>, concerned, writes}},
      {DBD_ADD_USERS, {changed_by<UserList, add_users>, concerned, writes}},
      {DBD_MODIFY_USERS, {changed_by<ModifyUsers, modify_users>, concerned, writes}},
      {DBD_REMOVE_USERS, {changed_by<UserCond, remove_users>, concerned, writes}},
      {DBD_ADD_ACCOUNT_COORDS, {changed_by<AcctCoord, add_coordinators>, concerned, writes}},
      {DBD_REMOVE_ACCOUNT_COORDS, {changed_by<AcctCoord, remove_coordinators>, concerned, writes}},
      {DBD_ADD_ASSOCS, {changed_by<AssocList, add_assocs>, concerned, writes}},
      {DBD_MODIFY_ASSOCS, {changed_by<ModifyAssocs, modify_assocs>, concerned, writes}},
      {DBD_REMOVE_ASSOCS, {changed_by<AssocCond, remove_assocs>, concerned, writes}},
      {DBD_ADD_QOS, {changed_by<QosList, add_qos>, administrators, writes}},
      {DBD_MODIFY_QOS, {changed_by<ModifyQos, modify_qos>, administrators, writes}},
      {DBD_REMOVE_QOS, {changed_by<QosCond, remove_qos>, administrators, writes}},
      {DBD_ADD_TRES, {changed_by<TresList, add_tres>, operators, writes}},
      {DBD_ADD_WCKEYS, {changed_by<WckeyList, dbd::add_wckeys>, operators, writes}},
      {DBD_REMOVE_WCKEYS, {changed_by<WckeyCond, remove_wckeys>, operators, writes}},
      {DBD_ADD_RES, {changed_by<ResList, add_resources>, administrators, writes}},
      {DBD_MODIFY_RES, {changed_by<ModifyRes, modify_resources>, operators, writes}},
      {DBD_REMOVE_RES, {changed_by<ResCond, remove_resources>, administrators, writes}},
      {DBD_ADD_FEDERATIONS, {changed_by<FederationList, add_federations>, administrators, writes}},
      {DBD_MODIFY_FEDERATIONS, {changed_by<ModifyFederations, modify_federations>, administrators, writes}},
      {DBD_REMOVE_FEDERATIONS, {changed_by<FederationCond, remove_federations>, administrators, writes}},

      // What a controller reports.
      {DBD_JOB_START, {&S::record_start, daemons, writes}},
      {DBD_SEND_MULT_JOB_START, {&S::record_starts, daemons, writes}},
      {DBD_SEND_MULT_MSG, {&S::record_bundle, daemons, writes}},
      {DBD_JOB_COMPLETE, {&S::record<DbdJobComplete, record_job_complete>, daemons, writes}},
      {DBD_JOB_SUSPEND, {&S::record<DbdJobSuspend, record_job_suspend>, daemons, writes}},
      {DBD_JOB_HEAVY, {&S::record<DbdJobHeavy, record_job_heavy>, daemons, writes}},
      {DBD_STEP_START, {&S::record<DbdStepStart, record_step_start>, daemons, writes}},
      {DBD_STEP_COMPLETE, {&S::record<DbdStepComplete, record_step_complete>, daemons, writes}},
      {DBD_NODE_STATE, {&S::record<DbdNodeState, record_node_state>, daemons, writes}},
      {DBD_FLUSH_JOBS, {&S::record<DbdClusterTres, record_flush>, daemons, writes}},
      {DBD_ADD_RESV, {&S::record<ReservationRec, record_reservation_as<DBD_ADD_RESV>>, daemons, writes}},
      {DBD_MODIFY_RESV, {&S::record<ReservationRec, record_reservation_as<DBD_MODIFY_RESV>>, daemons, writes}},
      {DBD_REMOVE_RESV, {&S::record<ReservationRec, record_reservation_as<DBD_REMOVE_RESV>>, daemons, writes}},

      // Connections, controllers, and the daemon itself.
      {DBD_FINI, {&S::finish, anybody, writes}},
      {DBD_REGISTER_CTLD, {&S::register_from, daemons, writes}},
      {DBD_CLUSTER_TRES, {&S::cluster_tres, daemons, writes}},
      {DBD_FIX_RUNAWAY_JOB, {&S::fix_runaway_jobs, operators, writes, kNoRunawayRight}},
      {DBD_MODIFY_JOB, {&S::modify_jobs, concerned, writes}},
      {DBD_GET_CONFIG, {&S::configuration, anybody, reads}},
      {DBD_GET_STATS, {&S::tell_statistics, administrators, reads}},
      {DBD_CLEAR_STATS, {&S::clear_statistics, administrators, writes}},
      {DBD_ARCHIVE_DUMP, {&S::dump_archive, administrators, writes}},
      {DBD_ARCHIVE_LOAD, {&S::load_archive, administrators, writes}},
      {DBD_ROLL_USAGE, {&S::roll_usage, operators, writes}},
      {DBD_RECONFIG, {&S::reread_configuration, administrators, writes}},
      {DBD_SHUTDOWN, {&S::shut_down, administrators, writes}},
  };
  return kRoutes;
}

std::vector<rpc::RequestFacts> Session::requests() {
  std::vector<rpc::RequestFacts> all;
  for (const auto& [type, route] : routes()) all.push_back({type, route.sender, route.writes});
  return all;
}

}  // namespace flurm::dbd
