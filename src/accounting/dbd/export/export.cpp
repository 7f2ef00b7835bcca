// dbd/export/export.cpp — see export.hpp.
#include "dbd/export/export.hpp"

#include <algorithm>
#include <array>
#include <span>
#include "daemon/authentication.hpp"
#include "dbd/configuration.hpp"
#include "dbd/export/history.hpp"
#include "dbd/slurmdbd/both_databases.hpp"
#include "fmt/format.h"
#include "io/clock.hpp"
#include "wire/msg/dbd_messages.hpp"

namespace flurm::dbd {
namespace {

/// The last of slurmdbd's transactions that an export made; the maximum while one is under way.
constexpr const char* kExportedMark = "exported_transaction";
/// A change can depend on a later one, as a default QOS does on the list of a parent.
constexpr int kExportPasses = 4;
constexpr std::array kPlans{plan_renames, plan_new_entities, plan_new_assocs,  plan_entity_changes,
                            plan_limits,  plan_resources,    plan_federations, plan_removals};

template <class Table, class Key>
void undelete(Table& table, const Key& key) {
  if (const auto* found = table.find(key)) {
    auto record = *found;
    record.deleted = false;
    table.set(key, std::move(record));
  }
}

/// What was created, used by jobs and deleted since the import has to exist while its jobs are sent.
acct::Books with_deleted_owners(const acct::Books& ours, const acct::Books& theirs, store::Reader& jobs) {
  acct::Books books = ours;
  for (const auto& [id, qos] : ours.qos.rows())
    if (qos->deleted && !theirs.find_qos(qos->name) && jobs.has_jobs_of_qos(id)) undelete(books.qos, id);
  for (const auto& [id, assoc] : ours.assocs().rows()) {
    if (!assoc->deleted || counterpart(theirs, *assoc) || !jobs.has_jobs(assoc->cluster, std::array{assoc->number()}))
      continue;
    undelete(books.clusters, assoc->cluster);
    undelete(books.users, assoc->user);
    for (const acct::Assoc* at = assoc.get(); at && at->deleted; at = ours.assocs().find(at->parent_id)) {
      undelete(books.accounts, at->account);
      acct::Assoc revived = *at;
      revived.deleted = revived.is_default = false;
      books.set_assoc(std::move(revived));
    }
  }
  return books;
}

class Export {
 public:
  Export(store::Store& source, const acct::Books& ours, store::Session& target, SlurmdbdConnection& daemon)
      : source_(source), ours_(ours), target_(target), daemon_(daemon), theirs_(read_books(target).books) {}

  Result<ExportReport> run(bool force) {
    FLURM_TRY_VOID(check_no_controller());
    if (!force) FLURM_TRY_VOID(with_reader(&Export::check_unchanged));
    FLURM_TRY_VOID(set_mark(INT64_MAX));
    const Result<void> sent = with_reader(&Export::send_all);
    FLURM_TRY_VOID(set_mark(SlurmTable(target_, "txn_table").number("MAX(id)")));
    FLURM_TRY_VOID(sent);
    return std::move(report_);
  }

 private:
  Result<void> with_reader(Result<void> (Export::*work)(store::Reader&)) {
    Result<void> result;
    FLURM_TRY_VOID(source_.read([&](store::Reader& reader) { result = (this->*work)(reader); }));
    return result;
  }

  Result<void> set_mark(std::int64_t value) {
    return source_.write([&](store::Writer& writer) -> Result<void> {
      writer.set_mark(kExportedMark, value);
      return {};
    });
  }

  Result<void> check_no_controller() {
    std::vector<rpc::Address> registered;
    SlurmTable(target_, "cluster_table").each("WHERE deleted = 0 AND control_port != 0", {}, [&](const SlurmRow& row) {
      registered.push_back({row.text("control_host"), static_cast<std::uint16_t>(row.number("control_port"))});
    });
    for (const rpc::Address& address : registered)
      if (daemon_.reaches_controller(address))
        return fail(Errc::einval,
                    "nothing was exported: the controller at {} uses slurmdbd; stop it until the export has finished",
                    address.text());
    return {};
  }

  Result<void> check_unchanged(store::Reader& reader) {
    std::set<std::pair<TimeS, std::uint32_t>> known;
    for (const acct::Transaction& each : reader.transactions({}, {})) known.emplace(each.time, each.id);
    const TimeS oldest = known.empty() ? TimeS{} : known.begin()->first;  // earlier ones may have been purged
    std::size_t foreign = 0;
    SlurmTable(target_, "txn_table")
        .each("WHERE id > ? AND timestamp >= ?", {reader.mark(kExportedMark), oldest.v}, [&](const SlurmRow& row) {
          const acct::Transaction each = transaction_of(row);
          const bool is_registration = static_cast<wire::MsgType>(each.action) == wire::MsgType::DBD_MODIFY_CLUSTERS;
          if (!is_registration && !known.contains({each.time, each.id})) ++foreign;
        });
    // A database that was never imported would be emptied.
    const acct::User *our_root = ours_.users.find("root"), *their_root = theirs_.users.find("root");
    const bool is_related = theirs_.clusters.size() == 0 || reader.mark(kExportedMark) != 0 ||
                            (our_root && their_root && our_root->created == their_root->created);
    if (foreign == 0 && is_related) return {};
    return fail(Errc::einval,
                "nothing was exported: slurmdbd has changes that flurmdbd does not (see 'sacctmgr list "
                "transactions'), and the export would undo them. To do that, add --force");
  }

  Result<void> send_all(store::Reader& reader) {
    FLURM_TRY_VOID(roll_up());  // waits for the one that slurmdbd began when it started
    const acct::Books owners = with_deleted_owners(ours_, theirs_, reader);
    FLURM_TRY_VOID(converge(owners, plan_new_entities));
    FLURM_TRY_VOID(check_tres());
    FLURM_TRY_VOID(converge(owners, plan_federations));  // jobs that it takes for running would prevent removals
    const Comparison books{owners, theirs_, daemon_.version()};
    for (const auto& [name, cluster] : owners.clusters.rows())
      if (is_live(theirs_.clusters.find(name)))
        FLURM_TRY_VOID((HistoryExport{name, reader, target_, daemon_, books, report_}.run()));
    FLURM_TRY_VOID(converge(ours_, plan_removals));
    report_differences();
    report_renumbered_jobs(reader);
    return roll_up();
  }

  Result<void> roll_up() {
    FLURM_TRY_VOID(daemon_.send(wire::MsgType::DBD_ROLL_USAGE, wire::DbdRollUsage{}));
    return daemon_.commit();
  }

  /// Applies kPlans up to `last` until they have nothing left to request.
  Result<void> converge(const acct::Books& wanted, void (*last)(Comparison&)) {
    bool has_sent = true;
    for (int pass = 0; pass < kExportPasses && std::exchange(has_sent, false); ++pass)
      for (const auto plan : std::span(kPlans.begin(), std::ranges::find(kPlans, last) + 1)) {
        Comparison comparison{wanted, theirs_, daemon_.version()};
        plan(comparison);
        if (comparison.requests.empty()) continue;
        for (const ExportRequest& request : comparison.requests) FLURM_TRY_VOID(send(request));
        theirs_ = read_books(target_).books;
        has_sent = true;
      }
    return {};
  }

  Result<void> send(const ExportRequest& request) {
    // An addition that is rolled back uses up an ID.
    const std::int64_t next_id = request.id != 0 ? SlurmTable(target_, request.table).last_given() + 1 : 0;
    for (std::int64_t id = next_id; id < request.id; ++id) {
      std::ignore = daemon_.call(request.type, request.body);
      FLURM_TRY_VOID(daemon_.roll_back());
    }
    const Result<rpc::Response> response = daemon_.call(request.type, request.body);
    if (response) {
      ++report_.counts["entity changes"];
      return daemon_.commit();
    }
    if (response.error().code != Errc::error)
      return fail(response.error().code, "{}: {}", request.what, response.error().text);
    rejections_[request.what] = response.error().text;
    return daemon_.roll_back();
  }

  /// Jobs and limits name TRES by their IDs.
  Result<void> check_tres() const {
    for (const auto& [id, tres] : ours_.tres.rows())
      if (const acct::Tres* other = theirs_.find_tres(tres->type, tres->name); !other || other->id != id)
        return fail(Errc::einval, "TRES {}/{} cannot get ID {} in slurmdbd; export to a new, empty database",
                    tres->type, tres->name, id);
    return {};
  }

  void report_differences() {
    Comparison comparison{ours_, theirs_, daemon_.version()};
    for (const auto plan : kPlans) plan(comparison);
    for (const ExportRequest& request : comparison.requests) {
      const std::string& reason = rejections_[request.what];
      report_.failures.push_back(
          fmt::format("cannot {}: {}", request.what, reason.empty() ? "slurmdbd stores other values" : reason));
    }
  }

  void report_renumbered_jobs(store::Reader& reader) {
    const Comparison books{ours_, theirs_, daemon_.version()};
    for (const auto& [name, cluster] : ours_.clusters.rows())
      for (const acct::Job& job : reader.jobs({.clusters = {name}, .unfinished_only = true}))
        if (books.their_assoc(name, job.assoc_id) != job.assoc_id || books.their_qos(job.qos_id) != job.qos_id)
          report_.failures.push_back(
              fmt::format("job {} of cluster {} is unfinished, and its association or QOS has another ID in "
                          "slurmdbd: check its account and QOS once the controller runs",
                          job.job_id, name));
  }

  store::Store& source_;
  const acct::Books& ours_;
  store::Session& target_;
  SlurmdbdConnection& daemon_;
  acct::Books theirs_;
  std::map<std::string, std::string> rejections_;
  ExportReport report_{.counts = {{"entity changes", 0}, {"events", 0}, {"jobs", 0}, {"reservations", 0}}};
};

}  // namespace

Result<ExportReport> export_to_slurmdbd(const ExportOptions& options) {
  FLURM_TRY(const conf::SlurmdbdConf theirs, load_configuration(options.to));
  FLURM_TRY(const conf::SlurmdbdConf ours, load_configuration(options.config_file));
  if (theirs.commit_delay)
    return fail(Errc::einval, "{}: remove CommitDelay for the export, and restart slurmdbd", options.to);
  FLURM_TRY(const std::unique_ptr<store::Store> source, open_beside_slurmdbd(ours, theirs));
  FLURM_TRY(const store::Loaded loaded, source->load(acct::founding_books(io::now())));
  if (loaded.books->clusters.size() == 0)
    return fail(Errc::einval, "the database of {} has no clusters", options.config_file);
  const auto authenticator = daemon::make_authenticator(
      {.type = theirs.auth_type, .info = theirs.auth_info, .conf_file = options.to}, nullptr);
  SlurmdbdConnection daemon(theirs, *authenticator);
  FLURM_TRY_VOID(daemon.open());
  try {
    store::Session target(place_of(theirs));
    target.execute("SET autocommit = 1 /*!80000 , information_schema_stats_expiry = 0 */");  // MySQL caches next IDs
    return Export(*source, *loaded.books, target, daemon).run(options.force);
  } catch (const store::DatabaseError& error) {
    return fail(Errc::db_connection, "slurmdbd's database {} on {}: {}", theirs.storage_loc, theirs.storage_host,
                error.what());
  }
}

}  // namespace flurm::dbd
