// tests/interop/libslurm/consistent.cpp — see the header; one function per structure.
#include "consistent.hpp"

#include "codec/fuzz.hpp"
#include "codec/pack.hpp"
#include "mock_munge.hpp"
#include "wire/msg/allocation.hpp"
#include "wire/msg/assoc_mgr.hpp"
#include "wire/msg/batch_job_launch.hpp"
#include "wire/msg/cluster.hpp"
#include "wire/msg/crontab.hpp"
#include "wire/msg/dbd_messages.hpp"
#include "wire/msg/file_bcast.hpp"
#include "wire/msg/job_complete.hpp"
#include "wire/msg/job_desc.hpp"
#include "wire/msg/job_info.hpp"
#include "wire/msg/kill_job.hpp"
#include "wire/msg/launch_tasks.hpp"
#include "wire/msg/node_addrs.hpp"
#include "wire/msg/node_registration.hpp"
#include "wire/msg/persist.hpp"
#include "wire/msg/priority.hpp"
#include "wire/msg/prolog_launch.hpp"
#include "wire/msg/reservation.hpp"
#include "wire/msg/sibling.hpp"
#include "wire/msg/slurm_conf.hpp"
#include "wire/msg/stats.hpp"
#include "wire/msg/step_create.hpp"
#include "wire/msg/step_layout.hpp"
#include "wire/registry.hpp"

namespace flurm::interop {
namespace {

using namespace wire;

/// Debian's 24.11 and 26.05 refuse accounting's lists of IDs unless they hold numbers. Those occur at every depth.
class NumericIds final : public codec::Archive {
 public:
  explicit NumericIds(std::uint16_t version) : Archive(codec::Kind::dump, version) {}

  void str_item(std::string& item) override {
    const std::string_view name = name_ ? name_ : "";
    if (!name.ends_with("id_list") && name != "qos_list" && name != "preempt_list" && name != "state_list") return;
    const std::size_t number = item.size();
    item = std::to_string(number);
    if (types_.back() != "AssocRec" && types_.back() != "QosRec") return;
    const std::string forms[] = {item, "+" + item, "-" + item, "=" + item, ""};  // all that flurmdbd sends
    item = forms[number % std::size(forms)];
  }
  void begin_struct(std::string_view type) override { types_.push_back(type); }
  void end_struct() override { types_.pop_back(); }

  void u8(std::uint8_t&) override {}
  void u16(std::uint16_t&) override {}
  void u32(std::uint32_t&) override {}
  void u64(std::uint64_t&) override {}
  void boolean(bool&) override {}
  void f64(double&) override {}
  void f32(float&) override {}
  void f64_text(double&) override {}
  void time(TimeS&) override {}
  void str(std::string&) override {}
  void opt_str(std::optional<std::string>&) override {}
  void bytes(std::string&) override {}
  void raw(std::string&) override {}
  void count(std::uint32_t&) override {}
  void begin_list(codec::ListForm, std::uint32_t&) override {}
  void begin_optional(bool&, std::uint8_t) override {}

 private:
  std::vector<std::string_view> types_;
};

/// The library keeps only resources whose plugin is configured: "gpu" in the test's slurm.conf.
template <class Gres>
void only_gpus(std::vector<Gres>& list) {
  for (Gres& gres : list) {
    gres.plugin_id = gres_plugin_id("gpu");
    if (gres.gres_cnt_node_alloc) gres.gres_cnt_node_alloc->resize(gres.node_cnt);
    if (gres.node_cnt > 0) continue;
    gres.gres_cnt_node_alloc.reset();
    gres.gres_bit_alloc.reset();
    if constexpr (requires { gres.gres_bit_step_alloc; }) {
      gres.gres_bit_step_alloc.reset();
      gres.gres_cnt_step_alloc.reset();
    }
  }
}

/// The library's packer notes what the user left to the defaults (slurm/slurm.h USE_DEFAULT_*).
void fix(JobDesc& m) {
  if (!m.account) m.bitflags |= 1 << 25;
  if (!m.partition) m.bitflags |= 1 << 26;
  if (!m.qos) m.bitflags |= 1 << 27;
  if (!m.wckey) m.bitflags |= 1 << 28;
}

void fix(JobDescList& m) {
  for (JobDesc& job : m.jobs) fix(job);
}

/// The library refuses the ID that it uses for "nobody".
void fix(Identity& id) {
  if (id.uid == 99) ++id.uid;
  if (id.gid == 99) ++id.gid;
}

void fix(Cred& cred, std::uint16_t version) {
  fix(cred.id);
  only_gpus(cred.job_gres_list);
  only_gpus(cred.step_gres_list);
  cred.signed_bytes = pack_cred_body(cred, version);
}

void fix(BatchJobLaunch& m, std::uint16_t version) {
  m.cred_version = 0;
  fix(m.cred, version);
}

void fix(LaunchTasks& m, std::uint16_t version) {
  m.step_id = m.cred.step_id;                                                   // Debian's 26.05 takes it from there
  if (version == v23_02 && m.mpi_plugin_id == kNoVal32) m.mpi_plugin_id = 101;  // mpi/none still has a number
  if (version >= v25_05) m.het_job_step_cnt = static_cast<std::uint32_t>(m.het_job_step_task_cnts.size());
  m.cpt_compact_reps.resize(m.cpt_compact_array.size());
  m.cred_version = 0;
  fix(m.cred, version);
}

/// The unpacker looks up a user without a name, and verifies the expiration and the signature.
void fix(SbcastCred& cred, std::uint16_t version) {
  fix(cred.id);
  cred.id.pw_name += "x";
  cred.expiration.v |= std::int64_t{1} << 34;
  cred.signed_bytes = pack_cred_body(cred, version);
  cred.signature = mock_credential(cred.signed_bytes);
}

/// Replaces random text with a credential for random addresses.
void fix_net_cred(std::string& text, std::uint16_t version) {
  text = mock_credential(codec::pack(codec::fuzz<NodeAddrs>(text.size(), version), version));
}

void fix(std::optional<StepLayout>& m, std::uint16_t version) {
  if (!m) return;
  m->cpt_compact_reps.resize(m->cpt_compact_array.size());
  if (!m->network_alias.empty()) fix_net_cred(m->network_alias, version);
}

void fix(JobStepCreateRequest& m) {
  if (m.launch_params) m.launch_params->cpt_compact_reps.resize(m.launch_params->cpt_compact_array.size());
}

void fix(JobStepCreateResponse& m, std::uint16_t version) {
  fix(m.step_layout, version);
  if (m.cred) fix(*m.cred, version);
}

void fix(PrologLaunch& m, std::uint16_t version) {
  only_gpus(m.job_gres_prep);
  fix(m.cred, version);
}

void fix(KillJob& m, std::uint16_t version) {
  only_gpus(m.job_gres_prep);
  if (m.cred) fix(*m.cred, version);
}

void fix(JobAcctInfo& m) {
  std::size_t n = m.tres_ids.size();
  for (auto* each :
       {&m.tres_usage_in_max, &m.tres_usage_in_max_nodeid, &m.tres_usage_in_max_taskid, &m.tres_usage_in_min,
        &m.tres_usage_in_min_nodeid, &m.tres_usage_in_min_taskid, &m.tres_usage_in_tot, &m.tres_usage_out_max,
        &m.tres_usage_out_max_nodeid, &m.tres_usage_out_max_taskid, &m.tres_usage_out_min, &m.tres_usage_out_min_nodeid,
        &m.tres_usage_out_min_taskid, &m.tres_usage_out_tot}) {
    each->resize(n);
  }
}

template <class WithJobAcct>
void fix_jobacct(WithJobAcct& m) {
  if (m.jobacct) fix(*m.jobacct);
}

void fix(SlurmConf& m) {
  m.control_machine.resize(m.control_addr.size());
  if (!m.acct_gather_conf) m.acct_gather_conf.emplace();  // the packer looks for names in it unasked
}

/// Lists of counts end with their only 0.
void fix(UpdateReservation& m) {
  if (m.core_cnt == 0) m.core_cnt = kNoVal32;  // the same to the unpacker
  for (auto* counts : {&m.node_cnts, &m.core_cnts}) {
    for (std::uint32_t& each : *counts) each |= 1;
    if (!counts->empty()) counts->back() = 0;
  }
}

void fix(SharesResponse& m) {
  for (AssocSharesObject& assoc : m.assoc_shares_list) {
    assoc.tres_run_secs.resize(m.tres_names.size());
    assoc.tres_grp_mins.resize(m.tres_names.size());
    assoc.usage_tres_raw.resize(m.tres_names.size());
  }
}

/// One number per TRES of the list; nothing where there is none.
void fix(AssocMgrInfo& m) {
  const std::size_t n = m.tres_names.size();
  for (AssocWithUsage& each : m.assoc_list) {
    for (auto* row : {&each.grp_tres_mins_ctld, &each.grp_tres_run_mins_ctld, &each.grp_tres_ctld,
                      &each.max_tres_mins_ctld, &each.max_tres_run_mins_ctld, &each.max_tres_ctld,
                      &each.max_tres_pn_ctld, &each.usage.grp_used_tres, &each.usage.grp_used_tres_run_secs})
      row->resize(n);
    each.usage.usage_tres_raw.resize(n);
  }
  for (QosWithUsage& each : m.qos_list) {
    for (auto* row : {&each.grp_tres_mins_ctld, &each.grp_tres_run_mins_ctld, &each.grp_tres_ctld,
                      &each.max_tres_mins_pj_ctld, &each.max_tres_run_mins_pa_ctld, &each.max_tres_run_mins_pu_ctld,
                      &each.max_tres_pa_ctld, &each.max_tres_pj_ctld, &each.max_tres_pn_ctld, &each.max_tres_pu_ctld,
                      &each.min_tres_pj_ctld, &each.usage.grp_used_tres, &each.usage.grp_used_tres_run_secs})
      row->resize(n);
    each.usage.usage_tres_raw.resize(n);
    for (auto* list : {&each.usage.user_limit_list, &each.usage.acct_limit_list})
      for (UsedLimits& used : *list) {
        used.tres.resize(n);
        used.tres_run_secs.resize(n);
      }
  }
}

void fix(StatsResponse& m) {
  m.parts_packed = 1;  // as flurmctld always sends; 26.05 assumes it
  m.rpc_queue_count.resize(m.rpc_queue_type_id.size());
  m.rpc_dump_hostlist.resize(m.rpc_dump_types.size());
}

void fix(PriorityFactorsResponse& m) {
  if (!m.priority_factors_list) return;
  for (PriorityFactorsObject& job : *m.priority_factors_list) {
    std::size_t n = job.prio_factors.priority_tres.size();
    job.prio_factors.assoc_mgr_tres_name_array.resize(n);
    job.prio_factors.tres_weights.resize(n);
  }
}

/// Whether connections are open is the sender's own knowledge.
void fix(ClusterRec& m) {
  m.fed_recv_open = m.fed_send_open = false;
  m.rpc_version = v22_05;  // larger ones are lowered
}

void fix(FederationInfo& m) {
  if (!m.federation || !m.federation->cluster_list) return;
  for (ClusterRec& cluster : *m.federation->cluster_list) fix(cluster);
}

void fix(OptionalFederation& m) {
  if (!m.federation) m.federation.emplace();  // a list ends with what is not there
  if (!m.federation->cluster_list) return;
  for (ClusterRec& cluster : *m.federation->cluster_list) fix(cluster);
}

/// Indexes of nodes are the controller's own to make.
void fix(DbdJobStart& m) { m.node_inx.clear(); }

/// For protocols before 24.05, the packer of 24.11 omits those of these fields that are false.
void fix(AccountCond& m, std::uint16_t version) {
  if (version == v23_02 || version == v23_11) m.with_assocs = m.with_coords = m.with_deleted = true;
}

/// Steps of the same job are merged, and those of job 0 dropped.
void fix(JobCond& m) {
  if (m.step_list.size() > 1) m.step_list.resize(1);
  for (SelectedStep& each : m.step_list) each.step_id.job_id.v |= 1;
}

/// Hourly, daily, monthly.
void fix(DbdStats& m) {
  m.dbd_rollup_stats.kinds.resize(3);
  for (RollupStats& each : m.rollup_stats) each.kinds.resize(3);
}

template <class Record>
void fix_each(Listed<Record>& m) {
  for (Record& each : m.list) fix(each);
}

void fix(Reroute& m) {
  if (m.working_cluster_rec) fix(*m.working_cluster_rec);
}

void fix(ResourceAllocationResponse& m) {
  if (m.node_addr && m.node_addr->empty()) m.node_addr.reset();
  if (m.node_addr) m.node_cnt = static_cast<std::uint32_t>(m.node_addr->size());
  if (m.working_cluster_rec) fix(*m.working_cluster_rec);
}

void fix(HetJobAllocation& m) {
  for (ResourceAllocationResponse& component : m.components) fix(component);
}

void fix(JobInfoArray& m) {
  for (JobInfo& job : m.job_array) {
    if (!job.job_resrcs) continue;
    JobResources& res = *job.job_resrcs;
    res.nhosts = static_cast<std::uint32_t>(res.cpus.size());
    if (!res.node_ranks.empty()) res.node_ranks.resize(res.nhosts);
    res.cpu_array_value.resize(res.cpu_array_reps.size());
  }
}

}  // namespace

void make_consistent(MsgType type, void* message, std::uint16_t version) {
  NumericIds ids(version);
  find_message(type)->describe(ids, message);
  switch (type) {
    case MsgType::REQUEST_SUBMIT_BATCH_JOB:
    case MsgType::REQUEST_RESOURCE_ALLOCATION:
    case MsgType::REQUEST_JOB_WILL_RUN:
    case MsgType::REQUEST_UPDATE_JOB:
      return fix(*static_cast<JobDesc*>(message));
    case MsgType::REQUEST_HET_JOB_ALLOCATION:
    case MsgType::REQUEST_SUBMIT_BATCH_HET_JOB:
      return fix(*static_cast<JobDescList*>(message));
    case MsgType::REQUEST_UPDATE_CRONTAB:
      return fix(static_cast<CrontabUpdateRequest*>(message)->jobs);
    case MsgType::RESPONSE_BUILD_INFO:
      return fix(*static_cast<SlurmConf*>(message));
    case MsgType::REQUEST_CREATE_RESERVATION:
    case MsgType::REQUEST_UPDATE_RESERVATION:
      return fix(*static_cast<UpdateReservation*>(message));
    case MsgType::RESPONSE_STATS_INFO:
      return fix(*static_cast<StatsResponse*>(message));
    case MsgType::RESPONSE_SHARE_INFO:
      return fix(*static_cast<SharesResponse*>(message));
    case MsgType::RESPONSE_PRIORITY_FACTORS:
      return fix(*static_cast<PriorityFactorsResponse*>(message));
    case MsgType::RESPONSE_FED_INFO:
      return fix(*static_cast<FederationInfo*>(message));
    case MsgType::RESPONSE_SLURM_REROUTE_MSG:
      return fix(*static_cast<Reroute*>(message));
    case MsgType::RESPONSE_RESOURCE_ALLOCATION:
    case MsgType::RESPONSE_JOB_ALLOCATION_INFO:
      return fix(*static_cast<ResourceAllocationResponse*>(message));
    case MsgType::RESPONSE_HET_JOB_ALLOCATION:
      return fix(*static_cast<HetJobAllocation*>(message));
    case MsgType::REQUEST_BATCH_JOB_LAUNCH:
      return fix(*static_cast<BatchJobLaunch*>(message), version);
    case MsgType::REQUEST_LAUNCH_TASKS:
      return fix(*static_cast<LaunchTasks*>(message), version);
    case MsgType::REQUEST_REATTACH_TASKS:
      return fix(static_cast<ReattachTasks*>(message)->cred, version);
    case MsgType::REQUEST_FILE_BCAST:
      return fix(static_cast<FileBcast*>(message)->cred, version);
    case MsgType::REQUEST_JOB_STEP_CREATE:
      return fix(*static_cast<JobStepCreateRequest*>(message));
    case MsgType::RESPONSE_JOB_STEP_CREATE:
      return fix(*static_cast<JobStepCreateResponse*>(message), version);
    case MsgType::RESPONSE_STEP_LAYOUT:
      return fix(static_cast<StepLayoutResponse*>(message)->step_layout, version);
    case MsgType::RESPONSE_NODE_ALIAS_ADDRS:
      return fix_net_cred(static_cast<NodeAddrsCred*>(message)->net_cred, version);
    case MsgType::REQUEST_FORWARD_DATA:  // the address is required
      return static_cast<ForwardData*>(message)->address.push_back('x');
    case MsgType::RESPONSE_JOB_STEP_STAT:
      return fix_jobacct(*static_cast<JobStepStat*>(message));
    case MsgType::REQUEST_LAUNCH_PROLOG:
      return fix(*static_cast<PrologLaunch*>(message), version);
    case MsgType::REQUEST_TERMINATE_JOB:
    case MsgType::REQUEST_ABORT_JOB:
    case MsgType::REQUEST_KILL_TIMELIMIT:
    case MsgType::REQUEST_KILL_PREEMPTED:
      return fix(*static_cast<KillJob*>(message), version);
    case MsgType::REQUEST_STEP_COMPLETE:
      return fix_jobacct(*static_cast<StepComplete*>(message));
    case MsgType::REQUEST_COMPLETE_BATCH_SCRIPT:
      return fix_jobacct(*static_cast<CompleteBatchScript*>(message));
    case MsgType::RESPONSE_JOB_SBCAST_CRED:
      return fix(static_cast<JobSbcastCred*>(message)->sbcast_cred, version);
    case MsgType::RESPONSE_JOB_INFO:
      return fix(*static_cast<JobInfoArray*>(message));
    case MsgType::MESSAGE_NODE_REGISTRATION_STATUS:  // the library's packer takes its length from a write position
      static_cast<NodeRegistrationStatus*>(message)->gres_info.clear();
      return;
    case MsgType::RESPONSE_ASSOC_MGR_INFO:
      return fix(*static_cast<AssocMgrInfo*>(message));
    case MsgType::DBD_GET_ACCOUNTS:
    case MsgType::DBD_REMOVE_ACCOUNTS:
      return fix(*static_cast<AccountCond*>(message), version);
    case MsgType::DBD_MODIFY_ACCOUNTS:
      return fix(static_cast<ModifyAccounts*>(message)->cond, version);
    case MsgType::DBD_ADD_CLUSTERS:
    case MsgType::DBD_GOT_CLUSTERS:
      return fix_each(*static_cast<ClusterList*>(message));
    case MsgType::DBD_MODIFY_CLUSTERS:
      return fix(static_cast<ModifyClusters*>(message)->rec);
    case MsgType::DBD_GET_CLUSTER_USAGE:
    case MsgType::DBD_GOT_CLUSTER_USAGE:
      return fix(static_cast<ClusterUsage*>(message)->rec);
    case MsgType::DBD_ADD_FEDERATIONS:
    case MsgType::DBD_GOT_FEDERATIONS:
      return fix_each(*static_cast<FederationList*>(message));
    case MsgType::DBD_MODIFY_FEDERATIONS:
      return fix(static_cast<ModifyFederations*>(message)->rec);
    case MsgType::DBD_JOB_START:
      return fix(*static_cast<DbdJobStart*>(message));
    case MsgType::DBD_SEND_MULT_JOB_START:
      return fix_each(*static_cast<JobStartList*>(message));
    case MsgType::DBD_STEP_START:
      static_cast<DbdStepStart*>(message)->node_inx.clear();
      return;
    case MsgType::DBD_STEP_COMPLETE:
      return fix_jobacct(*static_cast<DbdStepComplete*>(message));
    case MsgType::DBD_GET_JOBS_COND:
      return fix(*static_cast<JobCond*>(message));
    case MsgType::DBD_MODIFY_JOB:
      return fix(static_cast<ModifyJob*>(message)->cond);
    case MsgType::DBD_ARCHIVE_DUMP:
      return fix(static_cast<ArchiveCond*>(message)->job_cond);
    case MsgType::DBD_GOT_STATS:
      return fix(*static_cast<DbdStats*>(message));
    case MsgType::REQUEST_UPDATE_ORIGIN_DEP:  // the unpacker reverses the list
      return static_cast<DependencyResults*>(message)->depend_list.resize(1);
    case MsgType::REQUEST_PERSIST_INIT:  // the version is checked
    case MsgType::REQUEST_PERSIST_INIT_TLS:
      static_cast<PersistInit*>(message)->version = version;
      return;
    default:
      return;
  }
}

}  // namespace flurm::interop
