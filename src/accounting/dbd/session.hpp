// dbd/session.hpp — one connection's requests, answered. A session serves one request at a time, on a worker unless
// it says that the request is quick.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "dbd/common/ledger.hpp"
#include "dbd/common/statistics.hpp"
#include "dbd/configuration.hpp"
#include "dbd/controllers/registrations.hpp"
#include "dbd/ingest/records.hpp"
#include "dbd/maintenance/rollup.hpp"
#include "dbd/query/answers.hpp"
#include "rpc/message.hpp"
#include "rpc/request_table.hpp"
#include "wire/account_changes.hpp"
#include "wire/accounting_status.hpp"

namespace flurm::dbd {

/// What all sessions share. Its parts must outlive them.
struct Common {
  store::Store& store;
  Ledger& ledger;
  Statistics& statistics;
  Rollup& rollup;
  const Settings& settings;
  const std::string& conf_file;  ///< where it was read
  TimeS boot_time;
  std::uint32_t slurm_uid;  ///< SlurmUser
  std::function<TimeS()> now;
  std::function<void()> shut_down;                  ///< any thread
  std::function<void()> reread;                     ///< the configuration; any thread
  std::function<bool(const std::string&)> is_user;  ///< of this machine; may block
  /// What a cluster's controller is told of its updates and of the daemon's problems; any thread.
  std::function<wire::AccountingStatus(const std::string& cluster, const wire::AccountingStatusRequest&)> status;
  TreePlaces tree_places;
  Registrations registrations;
};

class Session {
 public:
  /// version: that both sides speak. port: where a controller listens; 0: a client.
  Session(Common& common, Actor actor, std::string cluster, std::uint16_t version, std::string host,
          std::uint16_t port);

  struct Answer {
    wire::MsgType type{};
    std::string body;
    bool close = false;  ///< the connection ends after the answer
    bool send = true;    ///< false: it ends without; the peer repeats the request elsewhere or later
  };
  Answer answer(const rpc::Message& request);
  /// Whether the answer to this frame waits for nothing and takes about as long as waking a worker would.
  bool is_quick(std::string_view frame) const;
  /// The connection has ended: uncommitted changes are forgotten, a controller is no longer registered.
  void end();
  std::uint16_t version() const { return version_; }
  bool has_registered() const { return registration_ != 0; }
  /// The controller asks for its status regularly, so silence means that it is gone.
  bool is_polling() const { return is_polling_; }
  /// What the daemon answers, for docs/develop/protocol/flurmdbd.md.
  static std::vector<rpc::RequestFacts> requests();

 private:
  /// Answers from the books as the connection sees them.
  using Ask = Answer (Session::*)(const Question&, const rpc::Message&) const;
  /// Records a controller's report, within one write to the database.
  using Record = Answer (Session::*)(Reporter&, const rpc::Message&);
  using Act = Answer (Session::*)(const rpc::Message&);
  struct Route {
    using Handler = std::variant<Ask, ChangeFunction, Record, Act>;
    Route(Handler its_handler, Action needed, bool does_write, const char* words = kNoRight)
        : handler(its_handler), action(needed), writes(does_write), refusal(words) {}

    Handler handler;
    Action action;  ///< the handler asks the policy again if the rule depends on the target
    bool writes;
    const char* refusal;  ///< for a sender who may not do that to any target; daemons' requests have their own
  };
  static const std::map<wire::MsgType, Route>& routes();
  static constexpr const char* kNoRunawayRight = "You must have an AdminLevel>=Operator to fix runaway jobs";

  struct JobChange {
    wire::JobRec values;
    std::size_t bytes = 0;                                       ///< of `values`
    std::vector<std::pair<std::uint64_t, std::string>> records;  ///< index and cluster
    std::map<std::string, std::set<Charged>> new_wckeys;         ///< by cluster
  };
  Result<JobChange> prepare_job_change(const wire::ModifyJob& message, wire::NameList& names) const;
  Result<void> commit_job_change(const JobChange& pending);

  Answer dispatch(const rpc::Message& request);
  Answer change(const rpc::Message& request, const Route& route);
  Answer record_all(const rpc::Message& request);
  /// For reports of which the database refuses at least one for good: the others are recorded.
  Answer record_singly(const rpc::Message& request, const Error& refusal);
  Answer put_aside(const rpc::Message& report, const Error& refusal) const;
  std::optional<Answer> record_one(const rpc::Message& request, store::Writer& writer);
  /// With TrackWCKey the wckeys that jobs name come to be by being named.
  Result<void> add_named_wckeys(const rpc::Message& request);
  Result<void> add_wckeys(const std::string& cluster, const std::set<Charged>& missing);
  /// slurmctld does not register when it reconnects.
  void register_implicitly();
  /// The position that a wire::kDatabaseQuery asks for; none for any other request.
  static std::optional<std::int64_t> database_query(const rpc::Message& request);
  Answer identify_database(std::int64_t least, const wire::ClusterCond& query);
  /// Returns the cluster's new position. Errors: outdated, it is behind what this connection has seen.
  Result<std::int64_t> raise_position(store::Writer& writer, std::int64_t least, std::int64_t step) const;
  /// One transaction, in which a batch also raises the position.
  Result<void> write_records(bool is_batch, const std::function<void(store::Writer&)>& work);
  Answer tell_status(const rpc::Message& request);
  Answer tell_commits(const rpc::Message& request);
  Result<wire::AccountsPlan> follow_accounts_file(const rpc::Message& request);
  Answer register_controller(std::uint16_t dimensions, std::uint32_t flags, std::uint32_t plugin_id_select);

  // The handlers of the table in requests.cpp.
  /// What `find` finds for the message, sent as `got`.
  template <class M, auto find, wire::MsgType got>
  Answer tell(const Question& asked, const rpc::Message& request) const {
    return reply_or_refuse(got, find(asked, request.as<M>()), request.type());
  }
  Answer tell_assoc_usage(const Question& asked, const rpc::Message& request) const;
  Answer tell_cluster_usage(const Question& asked, const rpc::Message& request) const;
  Answer tell_wckey_usage(const Question& asked, const rpc::Message& request) const;
  Answer tell_jobs(const Question& asked, const rpc::Message& request) const;
  template <class M, void (*function)(Reporter&, const M&)>
  Answer record(Reporter& reporter, const rpc::Message& request) {
    function(reporter, request.as<M>());
    return rc(Errc::success, "", request.type());
  }
  Answer record_start(Reporter& reporter, const rpc::Message& request);
  Answer record_starts(Reporter& reporter, const rpc::Message& request);
  Answer record_bundle(Reporter& reporter, const rpc::Message& request);
  void keep_early_coordinators(const rpc::Message& request);
  Answer finish(const rpc::Message& request);
  Answer register_from(const rpc::Message& request);
  Answer cluster_tres(const rpc::Message& request);
  Answer fix_runaway_jobs(const rpc::Message& request);
  Answer modify_jobs(const rpc::Message& request);
  wire::DbdConfig configuration_in_numbers() const;
  Answer configuration(const rpc::Message& request);
  Answer tell_statistics(const rpc::Message& request);
  Answer clear_statistics(const rpc::Message& request);
  Answer refuse_archive_path(const Error& error, wire::MsgType type);
  Answer dump_archive(const rpc::Message& request);
  Answer load_archive(const rpc::Message& request);
  Answer roll_usage(const rpc::Message& request);
  Answer reread_configuration(const rpc::Message& request);
  Answer shut_down(const rpc::Message& request);

  Answer rc(Errc code, std::string comment, wire::MsgType request) const;
  Answer rc(std::uint32_t code, std::string comment, wire::MsgType request) const;
  template <class M>
  Answer reply(wire::MsgType type, const M& message) const {
    return {type, codec::pack(message, version_)};
  }
  /// The list, or why there is none.
  template <class List>
  Answer reply_or_refuse(wire::MsgType type, const List& list, wire::MsgType request) const {
    // Clients ignore the code in a list, and would print an empty table.
    if (list.return_code == static_cast<std::uint32_t>(Errc::db_connection)) return unreadable(request);
    return reply(type, list);
  }
  template <class M>
  Answer reply_if_read(wire::MsgType type, const Result<M>& message, wire::MsgType request) const {
    return message ? reply(type, *message) : unreadable(request);
  }
  Answer unreadable(wire::MsgType request) const;
  /// In place of an answer that no client would take.
  Answer too_large(wire::MsgType request) const;
  Question question() const;

  Common& common_;
  Actor actor_;
  std::string cluster_;
  std::uint16_t version_;
  std::string host_;
  std::uint16_t port_;
  Registrations::Id registration_ = 0;
  std::int64_t position_ = 0;  ///< of the cluster in the database, as last seen
  bool is_polling_ = false;
  /// A revision of the books, and a commit after which it has none for this cluster.
  std::optional<std::pair<std::uint64_t, std::uint64_t>> commits_told_;
  std::optional<Draft> draft_;
  std::vector<JobChange> job_changes_;           ///< not committed yet
  std::vector<std::string> early_coordinators_;  ///< requests of the draft whose accounts are not there yet
  std::vector<std::string> archives_;  // texts that are put back when the connection commits
};

}  // namespace flurm::dbd
