// dbd/administration.cpp — connections, controllers, and the daemon itself: what is neither asked nor recorded.
#include <cerrno>
#include <map>

#include "base/log.hpp"
#include "conf/config.hpp"
#include "conf/values.hpp"
#include "dbd/common/periods.hpp"
#include "dbd/session.hpp"
#include "dbd/slurmdbd/sql_text.hpp"
#include "fmt/format.h"

namespace flurm::dbd {

using enum wire::MsgType;

namespace {

/// What is changed in a job, as the transaction log tells it.
std::string changes_of(const wire::JobRec& wish) {
  std::string text;
  const auto add = [&](const char* name, const std::string& value) {
    text += fmt::format("{}{}={}", text.empty() ? "" : ", ", name, value);
  };
  if (wish.derived_ec != kNoVal32) add("derived_ec", std::to_string(wish.derived_ec));
  if (wish.derived_es) add("derived_es", "'" + *wish.derived_es + "'");
  if (wish.admin_comment) add("admin_comment", "'" + *wish.admin_comment + "'");
  if (wish.system_comment) add("system_comment", "'" + *wish.system_comment + "'");
  if (!wish.wckey.empty()) add("wckey", "'" + wish.wckey + "'");
  return text;
}

}  // namespace

Session::Answer Session::fix_runaway_jobs(const rpc::Message& request) {
  const auto books = common_.ledger.books();
  const auto written = common_.store.write([&](store::Writer& writer) -> Result<void> {
    Reporter reporter{writer, *books, cluster_, common_.now()};
    fix_runaway(reporter, request.as<wire::JobList>());
    return {};
  });
  return written ? rc(Errc::success, "", request.type())
                 : rc(written.error().code, written.error().text, request.type());
}

Session::Answer Session::tell_statistics(const rpc::Message&) {
  return reply(DBD_GOT_STATS, common_.statistics.report());
}

Session::Answer Session::clear_statistics(const rpc::Message& request) {
  common_.statistics.clear(common_.now());
  return rc(Errc::success, "", request.type());
}

Session::Answer Session::roll_usage(const rpc::Message& request) {
  const auto& wish = request.as<wire::DbdRollUsage>();
  auto rolled = common_.rollup.run(wish.start, wish.end, common_.now(), Rollup::Turn::waits);
  if (rolled && wish.archive_data)
    rolled = purge(common_.store, live_clusters(*common_.ledger.books()), common_.settings.now()->purge, common_.now());
  return rolled ? rc(Errc::success, "", request.type()) : rc(rolled.error().code, rolled.error().text, request.type());
}

Session::Answer Session::reread_configuration(const rpc::Message& request) {
  common_.reread();
  return rc(Errc::success, "", request.type());
}

Session::Answer Session::shut_down(const rpc::Message& request) {
  log(Level::info, "dbd.shutdown", {{"uid", actor_.uid}});
  common_.shut_down();
  return rc(Errc::success, "", request.type());
}

/// A user may say of his own jobs what became of them; comments of administrators and others' jobs are for operators.
Session::Answer Session::modify_jobs(const rpc::Message& request) {
  const auto& message = request.as<wire::ModifyJob>();
  const wire::JobRec& wish = message.rec;
  Question asked = question();
  asked.own_numbers = true;
  const bool may_all = is_operator(*asked.books, actor_);
  if (!may_all && (wish.admin_comment || wish.system_comment)) return rc(Errc::access_denied, kNoRight, DBD_MODIFY_JOB);
  wire::JobCond cond = message.cond;
  cond.flags |= wire::JobCond::no_steps | wire::JobCond::no_default_period;
  if (cond.cluster_list.empty()) cond.cluster_list = {cluster_};
  constexpr std::size_t kJobsMax = 1'000'000;
  const auto found = dbd::get_jobs(asked, cond, kJobsMax);
  if (!found) return rc(found.error().code, found.error().text, DBD_MODIFY_JOB);
  std::map<std::string, std::set<Charged>> charged;
  for (const wire::JobRec& job : *found) {
    if (!may_all && job.uid != actor_.uid) return rc(Errc::access_denied, kNoRight, DBD_MODIFY_JOB);
    if (!wish.wckey.empty() && !job.user.empty() && !asked.books->find_wckey(job.cluster, job.user, wish.wckey))
      charged[job.cluster].insert({job.user, wish.wckey});
  }
  Result<void> written;
  for (const auto& [cluster, wckeys] : charged)
    if (written) written = add_wckeys(cluster, wckeys);
  const auto books = common_.ledger.books();
  wire::NameList names;
  if (written)
    written = common_.store.write([&](store::Writer& writer) -> Result<void> {
      Reporter reporter{writer, *books, cluster_, common_.now()};
      names.list.clear();
      for (const wire::JobRec& each : *found)
        if (auto job = writer.job(each.db_index)) names.list.push_back(modify_job(reporter, *std::move(job), wish));
      return {};
    });
  if (written && !names.list.empty())
    written = common_.ledger.change([&](acct::Books&, std::vector<acct::Transaction>& log) {
      for (const wire::JobRec& job : *found)
        log.push_back({0, common_.now(), static_cast<std::uint16_t>(DBD_MODIFY_JOB), actor_.name,
                       fmt::format("job_db_inx={}", job.db_index), changes_of(wish), job.cluster});
    });
  if (!written) return rc(written.error().code, written.error().text, DBD_MODIFY_JOB);
  if (names.list.empty())
    return rc(Errc::success,
              "Request didn't affect anything or your user doesn't have privilege to perform this action",
              DBD_MODIFY_JOB);
  return cond.flags & wire::JobCond::no_wait ? rc(Errc::success, "", DBD_MODIFY_JOB) : reply(DBD_GOT_LIST, names);
}

Session::Answer Session::dump_archive(const rpc::Message& request) {
  const auto& cond = request.as<wire::ArchiveCond>();
  auto clusters = cond.job_cond.cluster_list;
  if (clusters.empty()) clusters = live_clusters(*common_.ledger.books());
  const auto purged = purge(common_.store, clusters, common_.settings.now()->purge.changed(cond), common_.now());
  if (purged) return rc(Errc::success, "SUCCESS", DBD_ARCHIVE_DUMP);
  log(Level::error, "dbd.not_purged", {{"error", purged.error().text}});
  return rc(purged.error().code, purged.error().text, DBD_ARCHIVE_DUMP);
}

/// Tried at once, so that who asks hears what is wrong with it; done when he commits.
Session::Answer Session::load_archive(const rpc::Message& request) {
  const auto& wish = request.as<wire::ArchiveRec>();
  if (wish.insert.empty() && wish.archive_file.empty()) return rc(Errc::error, "Error with request.", DBD_ARCHIVE_LOAD);
  if (!wish.insert.empty() && !is_sql(wish.insert))
    return rc(Errc::error, "Insert= must be an SQL statement", DBD_ARCHIVE_LOAD);
  Result<std::string> text = wish.insert.empty() ? read_archive(wish.archive_file) : wish.insert;
  if (!text)
    return rc(text.error().code,
              text.error().code == Errc{ENOENT} ? "No archive file given to recover." : text.error().text,
              DBD_ARCHIVE_LOAD);
  if (auto tried = put_back(common_.store, *common_.ledger.books(), *text, false); !tried) {
    log(Level::error, "dbd.archive_refused", {{"file", wish.archive_file}, {"error", tried.error().text}});
    return rc(Errc::error, tried.error().text, DBD_ARCHIVE_LOAD);
  }
  archives_.push_back(std::move(*text));
  return rc(Errc::success, "SUCCESS", DBD_ARCHIVE_LOAD);
}

/// As numbers, which clients from 26.05 on put into words themselves.
wire::DbdConfig Session::configuration_in_numbers() const {
  const auto settings = common_.settings.now();
  const conf::SlurmdbdConf& conf = settings->conf;
  using enum store::OldRecords;
  const auto age = [&](store::OldRecords kind) { return settings->purge.ages[static_cast<std::size_t>(kind)]; };
  wire::DbdConfig told;
  told.archive_dir = conf.archive_dir;
  told.archive_script = conf.archive_script;
  told.commit_delay = conf.commit_delay;
  told.dbd_addr = conf.dbd_addr;
  told.dbd_backup = conf.dbd_backup_host;
  told.dbd_host = conf.dbd_host;
  told.dbd_port = conf.dbd_port;
  told.debug_level = conf.debug_level;
  told.syslog_debug = conf.syslog_level.value_or(conf::kLogLevelEnd);
  told.default_qos = conf.default_qos;
  if (conf.all_resources_absolute) told.flags |= wire::DbdConfig::all_resources_absolute;
  told.log_file = conf.log_file;
  told.max_purge_limit = static_cast<std::uint32_t>(store::kPurgedAtOnce);
  told.max_time_range = conf.max_query_time_range_s;
  told.parameters = conf.parameters;
  told.persist_conn_rc_flags = connection_flags(conf);
  told.pid_file = conf.pid_file;
  told.purge_event = age(events);
  told.purge_job = age(jobs);
  told.purge_resv = age(reservations);
  told.purge_step = age(steps);
  told.purge_suspend = age(suspensions);
  told.purge_txn = age(transactions);
  told.purge_usage = age(usage);
  told.track_wckey = conf.track_wckey;
  told.track_ctld = conf.track_slurmctld_down;
  return told;
}

/// Under slurmdbd's names, without the keys that have no effect here.
Session::Answer Session::configuration(const rpc::Message&) {
  if (version_ >= wire::v26_05) return reply(DBD_GOT_CONFIG, configuration_in_numbers());
  const auto settings = common_.settings.now();
  const conf::SlurmdbdConf& conf = settings->conf;
  using enum store::OldRecords;
  wire::ConfigList list;
  const auto add = [&](const char* name, std::string value) { list.list.push_back({name, std::move(value)}); };
  const auto add_flag = [&](const char* name, bool value) { add(name, value ? "Yes" : "No"); };
  const auto purged = [&](store::OldRecords kind) { return settings->purge.in_words(kind); };
  add_flag("AllResourcesAbsolute", conf.all_resources_absolute);
  add("ArchiveDir", conf.archive_dir);
  add_flag("ArchiveEvents", conf.archive_events);
  add_flag("ArchiveJobs", conf.archive_jobs);
  add_flag("ArchiveResvs", conf.archive_resvs);
  add("ArchiveScript", conf.archive_script);
  add_flag("ArchiveSteps", conf.archive_steps);
  add_flag("ArchiveSuspend", conf.archive_suspend);
  add_flag("ArchiveTXN", conf.archive_txn);
  add_flag("ArchiveUsage", conf.archive_usage);
  add("AuthAltTypes", conf.auth_alt_types);
  add("AuthAltParameters", conf.auth_alt_parameters);
  add("AuthInfo", conf.auth_info);
  add("AuthType", conf.auth_type);
  add("BOOT_TIME", stamp(common_.boot_time));
  add_flag("CommitDelay", conf.commit_delay);
  add("DbdAddr", conf.dbd_addr);
  add("DbdBackupHost", conf.dbd_backup_host);
  add("DbdHost", conf.dbd_host);
  add("DbdPort", std::to_string(conf.dbd_port));
  add("DebugFlags", conf.debug_flags);
  add("DebugLevel", std::string(conf::log_level_word(conf.debug_level)));
  add("DebugLevelSyslog", conf.syslog_level ? std::string(conf::log_level_word(*conf.syslog_level)) : "");
  add("DefaultQOS", conf.default_qos);
  add("LogFile", conf.log_file);
  add("MaxQueryTimeRange", conf::time_text(conf.max_query_time_range_s));
  add("MessageTimeout", fmt::format("{} secs", conf.message_timeout_s));
  add("Parameters", conf.parameters);
  add("PidFile", conf.pid_file);
  add("PrivateData", conf.private_data.empty() ? "none" : conf.private_data);
  add("PurgeEventAfter", purged(events));
  add("PurgeJobAfter", purged(jobs));
  add("PurgeResvAfter", purged(reservations));
  add("PurgeStepAfter", purged(steps));
  add("PurgeSuspendAfter", purged(suspensions));
  add("PurgeTXNAfter", purged(transactions));
  add("PurgeUsageAfter", purged(usage));
  add("SLURMDBD_CONF", common_.conf_file);
  add("SLURMDBD_VERSION", std::string(wire::slurm_version()));
  add("SlurmUser", fmt::format("{}({})", conf.slurm_user, common_.slurm_uid));
  add("StorageHost", conf.storage_host);
  add("StorageLoc", conf.storage_loc);
  add("StoragePort", std::to_string(conf.storage_port));
  add("StorageType", conf.storage_type);
  add("StorageUser", conf.storage_user);
  add_flag("TrackWCKey", conf.track_wckey);
  add_flag("TrackSlurmctldDown", conf.track_slurmctld_down);
  return reply(DBD_GOT_CONFIG_KEYPAIRS, list);
}

}  // namespace flurm::dbd
