// conf/slurmdbd_conf.cpp — slurmdbd.conf(5).
#include "base/build_features.hpp"
#include "conf/key_file.hpp"
#include "conf/other_conf.hpp"
#include "conf/slurm_keys.hpp"

namespace flurm::conf {
namespace {

constexpr Word kSlurmdbdAuth[] = {{"auth/munge", 0}, {"auth/slurm", 0}};
constexpr Word kStorage[] = {
    {"accounting_storage/sqlite", 0}, {"accounting_storage/mysql", 0}, {"accounting_storage/pgsql", 0}};

template <auto member>
Result<void> set_optional(std::string_view value, SlurmdbdConf& out) {
  FLURM_TRY(out.*member, parse_bool(value));
  return {};
}

/// The earlier names of Purge*After, for which 0 means never.
template <auto member>
Result<void> set_months(std::string_view value, SlurmdbdConf& out) {
  FLURM_TRY(const std::uint64_t months, parse_number(value, 0, kInfinite16));
  out.*member = months == 0 ? "" : std::to_string(months);
  return {};
}

std::span<const Key<SlurmdbdConf>> slurmdbd_keys() {
  using C = SlurmdbdConf;
  constexpr Support kUsed = Support::acted;
  static const Key<C> kKeys[] = {
      {.name = "AllowNoDefAcct", .support = kUsed, .field = &C::allow_no_default_account},
      {.name = "AllResourcesAbsolute", .support = kUsed, .field = &C::all_resources_absolute},
      {.name = "ArchiveDir", .support = kUsed, .field = &C::archive_dir},
      {.name = "ArchiveEvents", .support = kUsed, .field = &C::archive_events},
      {.name = "ArchiveJobEnv", .support = kUsed, .custom = set_optional<&C::archive_job_environments>},
      {.name = "ArchiveJobs", .support = kUsed, .field = &C::archive_jobs},
      {.name = "ArchiveJobScript", .support = kUsed, .custom = set_optional<&C::archive_job_scripts>},
      {.name = "ArchiveResvs", .support = kUsed, .field = &C::archive_resvs},
      {.name = "ArchiveScript", .support = kUsed, .field = &C::archive_script},
      {.name = "ArchiveSteps", .support = kUsed, .field = &C::archive_steps},
      {.name = "ArchiveSuspend", .support = kUsed, .field = &C::archive_suspend},
      {.name = "ArchiveTXN", .support = kUsed, .field = &C::archive_txn},
      {.name = "ArchiveUsage", .support = kUsed, .field = &C::archive_usage},
      {.name = "AuthAltParameters", .support = kUsed, .field = &C::auth_alt_parameters},
      {.name = "AuthAltTypes", .support = kUsed, .field = &C::auth_alt_types},
      {.name = "AuthInfo", .support = kUsed, .custom = set_options<&C::auth_info, C>},
      {.name = "AuthType", .support = kUsed, .field = &C::auth_type, .choices = kSlurmdbdAuth},
      {.name = "CommitDelay", .support = kUsed, .field = &C::commit_delay},
      {.name = "DbdAddr", .support = kUsed, .field = &C::dbd_addr},
      {.name = "DbdBackupHost", .support = kUsed, .field = &C::dbd_backup_host},
      {.name = "DbdHost", .support = kUsed, .field = &C::dbd_host},
      {.name = "DbdPort", .support = kUsed, .field = &C::dbd_port},
      {.name = "DebugFlags", .support = kUsed, .field = &C::debug_flags},
      {.name = "DebugLevel", .support = kUsed, .field = &C::debug_level, .kind = Kind::log_level},
      {.name = "DebugLevelSyslog", .support = kUsed, .field = &C::debug_level_syslog},
      {.name = "DefaultQOS", .support = kUsed, .field = &C::default_qos},
      {.name = "DisableArchiveCommands", .support = kUsed, .field = &C::disable_archive_commands},
      {.name = "DisableCoordDBD", .support = kUsed, .field = &C::disable_coordinators},
      {.name = "DisableRollups", .support = kUsed, .field = &C::disable_rollups},
      {.name = "JobPurge", .support = kUsed, .custom = set_months<&C::purge_jobs>},
      {.name = "LogFile", .support = kUsed, .field = &C::log_file},
      {.name = "LogTimeFormat", .support = kUsed, .field = &C::log_time_format},
      {.name = "MaxPurgeLimit", .support = kUsed, .field = &C::max_purge_limit},
      {.name = "MaxQueryTimeRange", .support = kUsed, .field = &C::max_query_time_range_s, .kind = Kind::seconds},
      {.name = "MessageTimeout", .support = kUsed, .field = &C::message_timeout_s},
      {.name = "Parameters", .support = kUsed, .field = &C::parameters},
      {.name = "PidFile", .support = kUsed, .field = &C::pid_file},
      {.name = "PrivateData", .support = kUsed, .field = &C::private_data},
      {.name = "PurgeEventAfter", .support = kUsed, .field = &C::purge_events},
      {.name = "PurgeEventMonths", .support = kUsed, .custom = set_months<&C::purge_events>},
      {.name = "PurgeJobAfter", .support = kUsed, .field = &C::purge_jobs},
      {.name = "PurgeJobEnvAfter", .support = kUsed, .field = &C::purge_job_environments},
      {.name = "PurgeJobMonths", .support = kUsed, .custom = set_months<&C::purge_jobs>},
      {.name = "PurgeJobScriptAfter", .support = kUsed, .field = &C::purge_job_scripts},
      {.name = "PurgeResvAfter", .support = kUsed, .field = &C::purge_resvs},
      {.name = "PurgeStepAfter", .support = kUsed, .field = &C::purge_steps},
      {.name = "PurgeStepMonths", .support = kUsed, .custom = set_months<&C::purge_steps>},
      {.name = "PurgeSuspendAfter", .support = kUsed, .field = &C::purge_suspend},
      {.name = "PurgeSuspendMonths", .support = kUsed, .custom = set_months<&C::purge_suspend>},
      {.name = "PurgeTXNAfter", .support = kUsed, .field = &C::purge_txn},
      {.name = "PurgeTXNMonths", .support = kUsed, .custom = set_months<&C::purge_txn>},
      {.name = "PurgeUsageAfter", .support = kUsed, .field = &C::purge_usage},
      {.name = "PurgeUsageMonths", .support = kUsed, .custom = set_months<&C::purge_usage>},
      {.name = "SlurmUser", .support = kUsed, .field = &C::slurm_user},
      {.name = "StepPurge", .support = kUsed, .custom = set_months<&C::purge_steps>},
      {.name = "StorageHost", .support = kUsed, .field = &C::storage_host},
      {.name = "StorageLoc", .support = kUsed, .field = &C::storage_loc},
      {.name = "StorageParameters", .support = kUsed, .field = &C::storage_parameters},
      {.name = "StoragePass", .support = kUsed, .field = &C::storage_pass},
      {.name = "StoragePassScript", .support = kUsed, .field = &C::storage_pass_script},
      {.name = "StoragePort", .support = kUsed, .field = &C::storage_port},
      {.name = "StorageType", .support = kUsed, .field = &C::storage_type, .choices = kStorage},
      {.name = "StorageUser", .support = kUsed, .field = &C::storage_user},
      {.name = "TrackSlurmctldDown", .support = kUsed, .field = &C::track_slurmctld_down},
      {.name = "TrackWCKey", .support = kUsed, .field = &C::track_wckey},
  };
  return kKeys;
}

/// Keys without a meaning here: FLURM's credentials and connections are what they are.
constexpr std::string_view kSlurmdbdWithoutEffect[] = {
    "CommunicationParameters", "HashPlugin", "PluginDir", "StorageBackupHost", "TCPTimeout",
    "TLSParameters",           "TLSType"};

/// Warnings only, because the first release ran with anything in these keys.
void read_log_keys(SlurmdbdConf& conf, const Report& report) {
  if (const auto level = parse_log_level(conf.debug_level_syslog))
    conf.syslog_level = *level;
  else if (!conf.debug_level_syslog.empty())
    report.warning("DebugLevelSyslog", "is ignored: " + level.error().text);
  if (const auto format = parse_log_time_format(conf.log_time_format))
    conf.log_format = *format;
  else
    report.warning("LogTimeFormat", "is ignored: " + format.error().text);
}

}  // namespace

Result<SlurmdbdConf> parse_slurmdbd_conf(std::string_view text, const std::string& file, const IncludeText& include,
                                         std::vector<Diagnostic>& out) {
  const KeyFile<SlurmdbdConf> kind{.name = "slurmdbd.conf",
                                   .keys = slurmdbd_keys(),
                                   .without_effect = kSlurmdbdWithoutEffect,
                                   .why = "is accepted but has no effect in FLURM"};
  FLURM_TRY(SlurmdbdConf conf, parse_key_file(kind, text, file, include, out));
  read_log_keys(conf, {out, file, 0});
  if (has_option(conf.storage_parameters, "SSL_CERT") && !has_option(conf.storage_parameters, "SSL_CA"))
    Report{out, file, 0}.warning("StorageParameters", "SSL_CERT and SSL_KEY have no effect without SSL_CA");
  if (conf.storage_type != "accounting_storage/sqlite" && !is_built_with(BuildFeature::sql_servers)) {
    Report{out, file, 0}.error("StorageType", missing_feature_message(BuildFeature::sql_servers));
    return fail(Errc::einval, "{}", to_string(out.back()));
  }
  return conf;
}

}  // namespace flurm::conf
