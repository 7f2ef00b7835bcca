// conf/slurm_keys.cpp — every key of slurm.conf, one row each: name, where it goes, what is
// allowed. Facts: the option tables of read_config.c, Slurm 22.05 to 26.05.
#include "conf/slurm_keys.hpp"

#include "conf/words.hpp"

namespace flurm::conf {
namespace {

template <class T, class M>
Key<T> plain(std::string_view name, M T::* member) {
  return {.name = name, .field = member};
}
template <class T, class M>
Key<T> bounded(std::string_view name, M T::* member, std::uint64_t low,
               std::uint64_t high = std::numeric_limits<std::uint64_t>::max()) {
  return {.name = name, .field = member, .low = low, .high = high};
}
template <class T, class M>
Key<T> timed(std::string_view name, M T::* member, Kind kind) {
  return {.name = name, .field = member, .kind = kind};
}
template <class T, class M>
Key<T> word(std::string_view name, M T::* member, std::span<const Word> words) {
  return {.name = name, .field = member, .kind = Kind::word, .words = words};
}
template <class T, class M>
Key<T> flags(std::string_view name, M T::* member, std::span<const Word> words) {
  return {.name = name, .field = member, .kind = Kind::flags, .words = words};
}
template <class T>
Key<T> choice(std::string_view name, std::string T::* member, std::span<const Word> choices) {
  return {.name = name, .field = member, .choices = choices};
}
template <class T>
Key<T> own(std::string_view name, Result<void> (*read)(std::string_view, T&)) {
  return {.name = name, .custom = read};
}
/// Each of several lines counts; '\n' stands between them.
template <std::string Config::* member>
Result<void> one_more(std::string_view value, Config& out) {
  if (!(out.*member).empty()) out.*member += '\n';
  out.*member += value;
  return {};
}
template <auto member>
Key<Config> options(std::string_view name) {
  return {.name = name, .custom = set_options<member, Config>};
}
/// The types of plugins, with commas between alternatives.
constexpr char kEnergyType[] = "acct_gather_energy", kFilesystemType[] = "acct_gather_filesystem",
               kInterconnectType[] = "acct_gather_interconnect", kProfileType[] = "acct_gather_profile", kAuthType[] = "auth",
               kBurstBufferType[] = "burst_buffer", kJobSubmitType[] = "job_submit", kMetricsType[] = "metrics",
               kNamespaceType[] = "namespace,job_container", kNodeFeaturesType[] = "node_features", kPrepType[] = "prep";
template <std::string Config::* member, const char* type>
Key<Config> plugins(std::string_view name) {
  return own<Config>(name, [](std::string_view value, Config& out) -> Result<void> {
    FLURM_TRY(out.*member, parse_plugins(value, type));
    return {};
  });
}
Key<Config> gone(std::string_view name, std::string_view why) { return {.name = name, .removed = why}; }

/// Accepted for Slurm's sake; nothing is kept.
Result<void> unused(std::string_view, Config&) { return {}; }

/// Memory per CPU and per node share a member, so that only one of the two can be given.
Result<void> set_memory(std::string_view value, std::uint64_t mode, std::uint64_t& out) {
  FLURM_TRY(const std::uint64_t mib, parse_number(value, 0, kMemoryPerCpu - 1, kInfinite64, true));
  if (out != 0 && (out & kMemoryPerCpu) != mode)
    return fail(Errc::einval, "memory per CPU and memory per node are mutually exclusive; set only one");
  out = mib | mode;
  return {};
}
template <class T>
Result<void> def_mem_per_cpu(std::string_view value, T& out) {
  return set_memory(value, kMemoryPerCpu, out.def_mem_per_cpu);
}
template <class T>
Result<void> def_mem_per_node(std::string_view value, T& out) {
  return set_memory(value, 0, out.def_mem_per_cpu);
}
template <class T>
Result<void> max_mem_per_cpu(std::string_view value, T& out) {
  return set_memory(value, kMemoryPerCpu, out.max_mem_per_cpu);
}
template <class T>
Result<void> max_mem_per_node(std::string_view value, T& out) {
  return set_memory(value, 0, out.max_mem_per_cpu);
}

}  // namespace

std::span<const Key<Config>> slurm_keys() {
  using C = Config;
  static const Key<C> kKeys[] = {
      plain("AccountingStorageBackupHost", &C::accounting_storage_backup_host),
      own<C>("AccountingStorageEnforce", special::accounting_enforce),
      plain("AccountingStorageExternalHost", &C::accounting_storage_ext_host),
      plain("AccountingStorageHost", &C::accounting_storage_host),
      plain("AccountingStorageParameters", &C::accounting_storage_params),
      plain("AccountingStoragePass", &C::accounting_storage_pass),
      plain("AccountingStoragePort", &C::accounting_storage_port),
      own<C>("AccountingStorageTRES", special::accounting_tres),
      choice("AccountingStorageType", &C::accounting_storage_type, kAccountingStorageTypes),
      plain("AccountingStorageUser", &C::accounting_storage_user),
      own<C>("AccountingStoreFlags", special::accounting_store_flags),
      plugins<&C::acct_gather_energy_type, kEnergyType>("AcctGatherEnergyType"),
      plugins<&C::acct_gather_filesystem_type, kFilesystemType>("AcctGatherFilesystemType"),
      own<C>("AcctGatherInfinibandType", special::infiniband_type),
      plugins<&C::acct_gather_interconnect_type, kInterconnectType>("AcctGatherInterconnectType"),
      plain("AcctGatherNodeFreq", &C::acct_gather_node_freq),
      plugins<&C::acct_gather_profile_type, kProfileType>("AcctGatherProfileType"),
      plain("AllowSpecResourcesUsage", &C::allow_spec_resources_usage),
      plain("AuthAltParameters", &C::authalt_params),
      plugins<&C::authalttypes, kAuthType>("AuthAltTypes"),
      options<&C::authinfo>("AuthInfo"),
      choice("AuthType", &C::authtype, kAuthTypes),
      plain("BatchStartTimeout", &C::batch_start_timeout),
      own<C>("BcastExclude", special::bcast_exclude),
      plain("BcastParameters", &C::bcast_parameters),
      own<C>("BurstBufferParameters", unused),
      plugins<&C::bb_type, kBurstBufferType>("BurstBufferType"),
      plain("CertgenParameters", &C::certgen_params),
      plain("CertgenType", &C::certgen_type),
      plain("CertmgrParameters", &C::certmgr_params),
      plain("CertmgrType", &C::certmgr_type),
      plain("CliFilterParameters", &C::cli_filter_params),
      plain("CliFilterPlugins", &C::cli_filter_plugins),
      plain("ClusterName", &C::cluster_name),
      options<&C::comm_params>("CommunicationParameters"),
      plain("CompleteWait", &C::complete_wait),
      plain("CoreSpecPlugin", &C::core_spec_plugin),
      own<C>("CpuFreqDef", special::cpu_freq_def),
      own<C>("CpuFreqGovernors", special::cpu_freq_governors),
      choice("CredType", &C::cred_type, kCredTypes),
      own<C>("CryptoType", special::crypto_type),
      plain("DataParserParameters", &C::data_parser_params),
      flags("DebugFlags", &C::debug_flags, kDebugFlagWords),
      plain("DefCPUPerGPU", &C::def_cpu_per_gpu),
      own<C>("DefMemPerCPU", def_mem_per_cpu<C>),
      plain("DefMemPerGPU", &C::def_mem_per_gpu),
      own<C>("DefMemPerNode", def_mem_per_node<C>),
      options<&C::dependency_params>("DependencyParameters"),
      plain("DisableRootJobs", &C::disable_root_jobs),
      plain("EioTimeout", &C::eio_timeout),
      word("EnforcePartLimits", &C::enforce_part_limits, kEnforcePartLimitsWords),
      own<C>("Epilog", one_more<&C::epilog>),
      plain("EpilogMsgTime", &C::epilog_msg_time),
      own<C>("EpilogSlurmctld", one_more<&C::epilog_slurmctld>),
      plain("EpilogTimeout", &C::epilog_timeout),
      plain("ExtSensorsFreq", &C::ext_sensors_freq),
      plain("ExtSensorsType", &C::ext_sensors_type),
      plain("FairShareDampeningFactor", &C::fs_dampening_factor),
      plain("FederationParameters", &C::fed_params),
      bounded("FirstJobId", &C::first_job_id, 1),
      plain("GetEnvTimeout", &C::get_env_timeout),
      own<C>("GpuFreqDef", special::gpu_freq_def),
      plain("GresTypes", &C::gres_plugins),
      plain("GroupUpdateForce", &C::group_force),
      plain("GroupUpdateTime", &C::group_time),
      plain("HashPlugin", &C::hash_plugin),
      plain("HealthCheckInterval", &C::health_check_interval),
      own<C>("HealthCheckNodeState", special::health_check_node_state),
      plain("HealthCheckProgram", &C::health_check_program),
      plain("HealthCheckTimeout", &C::health_check_timeout),
      plain("HttpParserType", &C::http_parser_type),
      plain("InactiveLimit", &C::inactive_limit),
      plain("InteractiveStepOptions", &C::interactive_step_opts),
      plain("JobAcctGatherFrequency", &C::job_acct_gather_freq),
      options<&C::job_acct_gather_params>("JobAcctGatherParams"),
      choice("JobAcctGatherType", &C::job_acct_gather_type, kJobAcctGatherTypes),
      plain("JobCompHost", &C::job_comp_host),
      plain("JobCompLoc", &C::job_comp_loc),
      options<&C::job_comp_params>("JobCompParams"),
      plain("JobCompPass", &C::job_comp_pass),
      plain("JobCompPassScript", &C::job_comp_pass_script),
      plain("JobCompPort", &C::job_comp_port),
      choice("JobCompType", &C::job_comp_type, kJobCompTypes),
      plain("JobCompUser", &C::job_comp_user),
      plugins<&C::job_container_plugin, kNamespaceType>("JobContainerType"),
      plain("JobCredentialPrivateKey", &C::job_credential_private_key),
      plain("JobCredentialPublicCertificate", &C::job_credential_public_certificate),
      bounded("JobFileAppend", &C::job_file_append, 0, 1),
      own<C>("JobRequeue", special::job_requeue),
      plugins<&C::job_submit_plugins, kJobSubmitType>("JobSubmitPlugins"),
      bounded("KeepAliveTime", &C::keepalive_time, 0, 0x7fffffff),
      plain("KillOnBadExit", &C::kill_on_bad_exit),
      plain("KillWait", &C::kill_wait),
      options<&C::launch_params>("LaunchParameters"),
      plain("LaunchType", &C::launch_type),
      plain("LicenseParameters", &C::license_params),
      own<C>("Licenses", special::licenses),
      own<C>("LogTimeFormat", special::log_time_format),
      plain("MailDomain", &C::mail_domain),
      plain("MailProg", &C::mail_prog),
      bounded("MaxArraySize", &C::max_array_sz, 0, 4000001),
      plain("MaxBatchRequeue", &C::max_batch_requeue),
      bounded("MaxDBDMsgs", &C::max_dbd_msgs, 10000),
      bounded("MaxJobCount", &C::max_job_cnt, 1),
      bounded("MaxJobId", &C::max_job_id, 1, 0x03ffffff),
      own<C>("MaxMemPerCPU", max_mem_per_cpu<C>),
      own<C>("MaxMemPerNode", max_mem_per_node<C>),
      plain("MaxNodeCount", &C::max_node_cnt),
      bounded("MaxStepCount", &C::max_step_cnt, 1),
      bounded("MaxTasksPerNode", &C::max_tasks_per_node, 1),
      options<&C::mcs_plugin_params>("MCSParameters"),
      choice("MCSPlugin", &C::mcs_plugin, kMcsPlugins),
      plain("MessageTimeout", &C::msg_timeout),
      plain("MetricsAuthUsers", &C::metrics_auth_users),
      plain("MetricsParameters", &C::metrics_params),
      plugins<&C::metrics_type, kMetricsType>("MetricsType"),
      bounded("MinJobAge", &C::min_job_age, 2),
      own<C>("MpiDefault", special::mpi_default),
      plain("MpiParams", &C::mpi_params),
      plugins<&C::namespace_type, kNamespaceType>("NamespaceType"),
      plugins<&C::node_features_plugins, kNodeFeaturesType>("NodeFeaturesPlugins"),
      plain("OverTimeLimit", &C::over_time_limit),
      plain("PluginDir", &C::plugindir),
      plain("PlugStackConfig", &C::plugstack),
      plain("PowerParameters", &C::power_parameters),
      plain("PowerPlugin", &C::power_plugin),
      timed("PreemptExemptTime", &C::preempt_exempt_time, Kind::seconds),
      own<C>("PreemptMode", special::preempt_mode),
      options<&C::preempt_params>("PreemptParameters"),
      choice("PreemptType", &C::preempt_type, kPreemptTypes),
      plain("PrEpParameters", &C::prep_params),
      plugins<&C::prep_plugins, kPrepType>("PrEpPlugins"),
      timed("PriorityCalcPeriod", &C::priority_calc_period, Kind::minutes_as_seconds),
      timed("PriorityDecayHalfLife", &C::priority_decay_hl, Kind::minutes_as_seconds),
      plain("PriorityFavorSmall", &C::priority_favor_small),
      own<C>("PriorityFlags", special::priority_flags),
      timed("PriorityMaxAge", &C::priority_max_age, Kind::minutes_as_seconds),
      plain("PriorityParameters", &C::priority_params),
      plain("PrioritySiteFactorParameters", &C::site_factor_params),
      plain("PrioritySiteFactorPlugin", &C::site_factor_plugin),
      choice("PriorityType", &C::priority_type, kPriorityTypes),
      word("PriorityUsageResetPeriod", &C::priority_reset_period, kPriorityResetWords),
      plain("PriorityWeightAge", &C::priority_weight_age),
      plain("PriorityWeightAssoc", &C::priority_weight_assoc),
      plain("PriorityWeightFairshare", &C::priority_weight_fs),
      plain("PriorityWeightJobSize", &C::priority_weight_js),
      plain("PriorityWeightPartition", &C::priority_weight_part),
      plain("PriorityWeightQOS", &C::priority_weight_qos),
      plain("PriorityWeightTRES", &C::priority_weight_tres),
      flags("PrivateData", &C::private_data, kPrivateDataWords),
      choice("ProctrackType", &C::proctrack_type, kProctrackTypes),
      own<C>("Prolog", one_more<&C::prolog>),
      plain("PrologEpilogTimeout", &C::prolog_epilog_timeout),
      flags("PrologFlags", &C::prolog_flags, kPrologFlagWords),
      own<C>("PrologSlurmctld", one_more<&C::prolog_slurmctld>),
      plain("PrologTimeout", &C::prolog_timeout),
      word("PropagatePrioProcess", &C::propagate_prio_process, kPropagatePrioWords),
      own<C>("PropagateResourceLimits", special::rlimits),
      own<C>("PropagateResourceLimitsExcept", special::rlimits_except),
      plain("RebootProgram", &C::reboot_program),
      flags("ReconfigFlags", &C::reconfig_flags, kReconfigFlagWords),
      plain("RequeueExit", &C::requeue_exit),
      plain("RequeueExitHold", &C::requeue_exit_hold),
      plain("ResumeFailProgram", &C::resume_fail_program),
      plain("ResumeProgram", &C::resume_program),
      plain("ResumeRate", &C::resume_rate),
      plain("ResumeTimeout", &C::resume_timeout),
      plain("ResvEpilog", &C::resv_epilog),
      plain("ResvOverRun", &C::resv_over_run),
      plain("ResvProlog", &C::resv_prolog),
      bounded("ReturnToService", &C::ret2service, 0, 2),
      plain("RoutePlugin", &C::route_plugin),
      plain("SbcastParameters", &C::bcast_parameters),
      options<&C::sched_params>("SchedulerParameters"),
      bounded("SchedulerTimeSlice", &C::sched_time_slice, 5),
      choice("SchedulerType", &C::schedtype, kSchedulerTypes),
      options<&C::scron_params>("ScronParameters"),
      choice("SelectType", &C::select_type, kSelectTypes),
      own<C>("SelectTypeParameters", special::select_type_param),
      plain("SlurmctldAddr", &C::slurmctld_addr),
      timed("SlurmctldDebug", &C::slurmctld_debug, Kind::log_level),
      plain("SlurmctldHttpAuthParameters", &C::slurmctld_http_auth_params),
      plain("SlurmctldLogFile", &C::slurmctld_logfile),
      options<&C::slurmctld_params>("SlurmctldParameters"),
      plain("SlurmctldPidFile", &C::slurmctld_pidfile),
      plain("SlurmctldPlugstack", &C::slurmctld_plugstack),
      own<C>("SlurmctldPort", special::slurmctld_port),
      plain("SlurmctldPrimaryOffProg", &C::slurmctld_primary_off_prog),
      plain("SlurmctldPrimaryOnProg", &C::slurmctld_primary_on_prog),
      timed("SlurmctldSyslogDebug", &C::slurmctld_syslog_debug, Kind::log_level),
      plain("SlurmctldTimeout", &C::slurmctld_timeout),
      timed("SlurmdDebug", &C::slurmd_debug, Kind::log_level),
      plain("SlurmdHttpAuthParameters", &C::slurmd_http_auth_params),
      plain("SlurmdLogFile", &C::slurmd_logfile),
      options<&C::slurmd_params>("SlurmdParameters"),
      plain("SlurmdPidFile", &C::slurmd_pidfile),
      bounded("SlurmdPort", &C::slurmd_port, 1, 65535),
      plain("SlurmdSpoolDir", &C::slurmd_spooldir),
      timed("SlurmdSyslogDebug", &C::slurmd_syslog_debug, Kind::log_level),
      plain("SlurmdTimeout", &C::slurmd_timeout),
      plain("SlurmdUser", &C::slurmd_user_name),
      plain("SlurmSchedLogFile", &C::sched_logfile),
      bounded("SlurmSchedLogLevel", &C::sched_log_level, 0, 1),
      plain("SlurmUser", &C::slurm_user_name),
      plain("SrunEpilog", &C::srun_epilog),
      own<C>("SrunPortRange", special::srun_port_range),
      plain("SrunProlog", &C::srun_prolog),
      plain("StateSaveLocation", &C::state_save_location),
      plain("SuspendExcNodes", &C::suspend_exc_nodes),
      plain("SuspendExcParts", &C::suspend_exc_parts),
      plain("SuspendExcStates", &C::suspend_exc_states),
      plain("SuspendProgram", &C::suspend_program),
      plain("SuspendRate", &C::suspend_rate),
      own<C>("SuspendTime", special::suspend_time),
      plain("SuspendTimeout", &C::suspend_timeout),
      options<&C::switch_param>("SwitchParameters"),
      choice("SwitchType", &C::switch_type, kSwitchTypes),
      plain("TaskEpilog", &C::task_epilog),
      own<C>("TaskPlugin", special::task_plugin),
      own<C>("TaskPluginParam", special::task_plugin_param),
      plain("TaskProlog", &C::task_prolog),
      plain("TCPTimeout", &C::tcp_timeout),
      plain("TLSParameters", &C::tls_params),
      plain("TLSType", &C::tls_type),
      plain("TmpFS", &C::tmp_fs),
      options<&C::topology_param>("TopologyParam"),
      choice("TopologyPlugin", &C::topology_plugin, kTopologyPlugins),
      plain("TrackWCKey", &C::track_wckey),
      bounded("TreeWidth", &C::tree_width, 1, 65533),
      plain("UnkillableStepProgram", &C::unkillable_program),
      plain("UnkillableStepTimeout", &C::unkillable_timeout),
      plain("UrlParserType", &C::url_parser_type),
      plain("UsePAM", &C::use_pam),
      plain("VSizeFactor", &C::vsize_factor),
      plain("WaitTime", &C::wait_time),
      options<&C::x11_params>("X11Parameters"),
      gone("AccountingStorageLoc", "was removed in 22.05; delete the line"),
      gone("AccountingStoreJobComment", "was removed in 22.05; use AccountingStoreFlags=job_comment"),
      gone("FastSchedule", "was removed in 20.02; use SlurmdParameters=config_overrides instead of FastSchedule=2"),
      gone("SallocDefaultCommand", "was removed in 21.08; use LaunchParameters=use_interactive_step"),
      gone("SchedulerAuth", "has no effect; delete the line"),
      gone("FrontendName", "needs Slurm's front-end mode, which FLURM does not support"),
  };
  return kKeys;
}

std::span<const Key<NodeDef>> node_keys() {
  using N = NodeDef;
  static const Key<N> kKeys[] = {
      bounded("Boards", &N::boards, 1, 65533),
      bounded("CoresPerSocket", &N::cores_per_socket, 1, 65533),
      plain("CoreSpecCount", &N::core_spec_count),
      bounded("CPUs", &N::cpus, 1, 65533),
      bounded("Procs", &N::cpus, 1, 65533),
      plain("CPUSpecList", &N::cpu_spec_list),
      own<N>("CpuBind", special::node_cpu_bind),
      plain("Feature", &N::features),
      plain("Features", &N::features),
      plain("Gres", &N::gres),
      plain("GresConf", &N::gres_conf),
      bounded("MemSpecLimit", &N::mem_spec_limit, 0, kMemoryPerCpu - 1),
      plain("Parameters", &N::parameters),
      bounded("RealMemory", &N::real_memory, 1, kMemoryPerCpu - 1),
      plain("Reason", &N::reason),
      plain("RestrictedCoresPerGPU", &N::restricted_cores_per_gpu),
      bounded("Sockets", &N::sockets, 1, 65533),
      own<N>("State", special::node_state),
      own<N>("SuspendTime", special::node_suspend_time),
      plain("Topology", &N::topology),
      bounded("ThreadsPerCore", &N::threads_per_core, 1, 65533),
      bounded("TmpDisk", &N::tmp_disk, 0, kNoVal32 - 1),
      plain("TRESWeights", &N::tres_weights),
      bounded("Weight", &N::weight, 0, kNoVal32),
  };
  return kKeys;
}

std::span<const Key<PartitionDef>> partition_keys() {
  using P = PartitionDef;
  static const Key<P> kKeys[] = {
      plain("AllocNodes", &P::allow_alloc_nodes),
      plain("AllowAccounts", &P::allow_accounts),
      plain("AllowGroups", &P::allow_groups),
      plain("AllowQos", &P::allow_qos),
      plain("Alternate", &P::alternate),
      own<P>("CpuBind", special::partition_cpu_bind),
      plain("DefCPUPerGPU", &P::def_cpu_per_gpu),
      own<P>("DefMemPerCPU", def_mem_per_cpu<P>),
      plain("DefMemPerGPU", &P::def_mem_per_gpu),
      own<P>("DefMemPerNode", def_mem_per_node<P>),
      plain("Default", &P::is_default),
      timed("DefaultTime", &P::default_time_min, Kind::minutes),
      plain("DenyAccounts", &P::deny_accounts),
      plain("DenyQos", &P::deny_qos),
      own<P>("DisableRootJobs", special::partition_disable_root),
      own<P>("Exclusive", special::partition_exclusive),
      plain("ExclusiveTopo", &P::exclusive_topo),
      plain("ExclusiveUser", &P::exclusive_user),
      plain("GraceTime", &P::grace_time),
      plain("Hidden", &P::hidden),
      plain("LLN", &P::lln),
      plain("MaxCPUsPerNode", &P::max_cpus_per_node),
      plain("MaxCPUsPerSocket", &P::max_cpus_per_socket),
      own<P>("MaxMemPerCPU", max_mem_per_cpu<P>),
      own<P>("MaxMemPerNode", max_mem_per_node<P>),
      plain("MaxNodes", &P::max_nodes),
      timed("MaxTime", &P::max_time_min, Kind::minutes),
      plain("MinNodes", &P::min_nodes),
      plain("Nodes", &P::nodes),
      own<P>("OverSubscribe", special::partition_over_subscribe),
      own<P>("OverTimeLimit", special::partition_over_time_limit),
      plain("PowerDownOnIdle", &P::power_down_on_idle),
      own<P>("PreemptMode", special::partition_preempt_mode),
      own<P>("Priority", special::partition_priority),
      plain("PriorityJobFactor", &P::priority_job_factor),
      plain("PriorityTier", &P::priority_tier),
      plain("QOS", &P::qos),
      plain("ReqResv", &P::req_resv),
      plain("ResumeTimeout", &P::resume_timeout),
      plain("RootOnly", &P::root_only),
      own<P>("SelectTypeParameters", special::partition_select_param),
      own<P>("Shared", special::partition_over_subscribe),
      own<P>("State", special::partition_state),
      own<P>("SuspendTime", special::partition_suspend_time),
      plain("SuspendTimeout", &P::suspend_timeout),
      plain("Topology", &P::topology),
      own<P>("TRESBillingWeights", special::partition_billing_weights),
  };
  return kKeys;
}

}  // namespace flurm::conf
