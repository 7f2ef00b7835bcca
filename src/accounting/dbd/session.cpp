// dbd/session.cpp — what stands around the handlers, and those of questions and records; see session.hpp.
#include "dbd/session.hpp"

#include <set>

#include "base/debug_flags.hpp"
#include "base/log.hpp"
#include "codec/unpack.hpp"
#include "dbd/common/periods.hpp"
#include "dbd/common/select.hpp"
#include "dbd/ingest/records.hpp"
#include "dbd/modify/changes.hpp"
#include "fmt/format.h"
#include "fmt/ranges.h"
#include "io/clock.hpp"
#include "rpc/frames.hpp"
#include "wire/msg/persist.hpp"
#include "wire/unsafe_settings.hpp"

namespace flurm::dbd {

using enum wire::MsgType;
using wire::MsgType;

namespace {

/// sacct fills in the period itself; slurmrestd leaves that to us. (slurm 22.05 slurmdb_job_cond_def_start_end)
wire::JobCond with_default_period(wire::JobCond cond, TimeS now) {
  if (cond.flags & (wire::JobCond::runaway | wire::JobCond::no_default_period)) return cond;
  const bool by_state = !cond.state_list.empty();
  if (!cond.usage_start && cond.step_list.empty()) cond.usage_start = by_state ? now : begin_of(acct::Period::day, now);
  if (!cond.usage_end) cond.usage_end = (by_state && cond.usage_start ? cond.usage_start : now) + 1;
  return cond;
}

/// Which job a report is about; 0 for what is about none.
std::uint32_t job_reported(const rpc::Message& report) {
  switch (report.type()) {
    case DBD_JOB_START:
      return report.as<wire::DbdJobStart>().job_id;
    case DBD_JOB_COMPLETE:
      return report.as<wire::DbdJobComplete>().job_id;
    case DBD_JOB_SUSPEND:
      return report.as<wire::DbdJobSuspend>().job_id;
    case DBD_STEP_START:
      return report.as<wire::DbdStepStart>().step_id.job_id.v;
    case DBD_STEP_COMPLETE:
      return report.as<wire::DbdStepComplete>().step_id.job_id.v;
    default:
      return 0;
  }
}

/// Lowers the entry of the report's job to the step that it is about, if srun has started that.
void note_first_step(const rpc::Message& report, std::map<std::uint32_t, std::uint32_t>& first_steps) {
  if (report.type() != DBD_STEP_START && report.type() != DBD_STEP_COMPLETE) return;
  const wire::StepId& id = report.type() == DBD_STEP_START ? report.as<wire::DbdStepStart>().step_id
                                                           : report.as<wire::DbdStepComplete>().step_id;
  if (id.step_id == kBatchStep || id.step_id == kExternStep || id.step_id == kInteractiveStep) return;
  std::uint32_t& first = first_steps.try_emplace(id.job_id.v, id.step_id).first->second;
  first = std::min(first, id.step_id);
}

/// For the flags DB_*. What a request is about its name says; the first word that fits counts.
void trace_topic(const rpc::Message& request, std::uint32_t uid, const std::string& cluster) {
  if (debug_flags() == 0) return;
  static constexpr std::pair<std::string_view, std::string_view> kTopics[] = {
      {"_USAGE", "db.usage"},  {"_ARCHIVE", "db.archive"}, {"_ASSOC", "db.assoc"}, {"_ACCOUNT", "db.assoc"},
      {"_USER", "db.assoc"},   {"_EVENT", "db.event"},     {"_NODE", "db.event"},  {"_JOB", "db.job"},
      {"_STEP", "db.step"},    {"_QOS", "db.qos"},         {"_TRES", "db.tres"},   {"_RESV", "db.reservation"},
      {"_RES", "db.resource"}, {"_WCKEY", "db.wckey"}};
  const std::string_view name = wire::msg_type_name(request.type());
  for (const auto& [word, event] : kTopics) {
    if (!name.contains(word)) continue;
    FLURM_TRACE(event, {"type", name}, {"uid", uid}, {"cluster", cluster},
                {"job_id", request.message ? job_reported(request) : 0});
    return;
  }
}

}  // namespace

Session::Session(Common& common, Actor actor, std::string cluster, std::uint16_t version, std::string host,
                 std::uint16_t port)
    : common_(common),
      actor_(std::move(actor)),
      cluster_(std::move(cluster)),
      version_(version),
      host_(std::move(host)),
      port_(port) {
  actor_.address = host_;
}

Session::Answer Session::rc(std::uint32_t code, std::string comment, MsgType request) const {
  wire::PersistRc message;
  message.rc = code;
  message.comment = std::move(comment);
  message.ret_info = static_cast<std::uint16_t>(request);
  return reply(PERSIST_RC, message);
}

Session::Answer Session::rc(Errc code, std::string comment, MsgType request) const {
  return rc(static_cast<std::uint32_t>(code), std::move(comment), request);
}

Session::Answer Session::too_large(MsgType request) const {
  log(Level::warn, "dbd.answer_too_large", {{"uid", actor_.uid}, {"type", rpc::type_text(request)}});
  return rc(Errc::result_too_large,
            "Query result exceeds size limit: clients accept at most 1 GiB. Query a shorter period or fewer users",
            request);
}

Session::Answer Session::unreadable(MsgType request) const {
  return rc(Errc::db_connection, "the accounting database cannot be read", request);
}

Question Session::question() const {
  // What it has not committed, the connection itself sees.
  auto books = draft_ ? std::make_shared<const acct::Books>(draft_->books) : common_.ledger.books();
  policy::Actor rights = rights_of(*books, actor_, policy::private_bits(common_.settings.now()->conf.private_data));
  return {std::move(books), common_.store,     common_.tree_places, cluster_,  common_.now(),
          common_.is_user,  std::move(rights), version_,            port_ != 0};
}

Session::Answer Session::answer(const rpc::Message& request) {
  // Not counted in the statistics, since clients have no name for it.
  if (request.type() == wire::kUnsafeSettings && actor_.super)
    return rc(Errc::success, fmt::format("{}", fmt::join(common_.settings.unsafe_keys(), ",")), request.type());
  if (request.type() == wire::kAccountingStatus && actor_.super)
    return tell_status(request);
  if (request.type() == wire::kAccountsCommits && actor_.super) return tell_commits(request);
  if (request.type() == wire::kAccountsFile) {
    const Result<wire::AccountsPlan> plan = follow_accounts_file(request);
    return reply(request.type(), plan ? *plan : wire::AccountsPlan{.error = plan.error().text});
  }
  if (const auto least = database_query(request); least && actor_.super)
    return identify_database(*least, request.as<wire::ClusterCond>());
  // What a former leader sent into a broken link can arrive after its successor's newer records. Only flurmctld polls;
  // slurmctld has several connections at a time.
  if (is_polling_ && request.type() != DBD_REGISTER_CTLD &&
      common_.registrations.is_superseded(cluster_, registration_)) {
    Answer refusal;
    refusal.send = false;
    refusal.close = true;
    return refusal;
  }
  const std::uint64_t begin = io::monotonic_us();
  rpc::trace_request(request, actor_.uid, host_);
  trace_topic(request, actor_.uid, cluster_);
  actor_.may_coordinate = !common_.settings.now()->conf.disable_coordinators;
  Answer result = dispatch(request);
  if (sizeof result.type + result.body.size() > wire::kFrameBytesMax) result = too_large(request.type());
  FLURM_TRACE("rpc.handled", {"type", rpc::type_text(request.type())},
              {"answer", result.send ? rpc::type_text(result.type) : "none"}, {"took_us", io::monotonic_us() - begin});
  common_.statistics.count(request.type(), actor_.uid, io::monotonic_us() - begin);
  return result;
}

bool Session::is_quick(std::string_view frame) const {
  constexpr std::size_t kBytesMax = 128, kRowsMax = 64;
  if (frame.size() > kBytesMax || draft_ || !archives_.empty() || !job_changes_.empty()) return false;
  switch (rpc::bare_frame_type(frame)) {
    case DBD_GET_TRES:
      return common_.ledger.books()->tres.rows().size() <= kRowsMax;
    case DBD_GET_QOS:
      return common_.ledger.books()->qos.rows().size() <= kRowsMax;
    case DBD_FINI:
      return true;  // there is nothing to commit
    default:
      return false;
  }
}

Session::Answer Session::dispatch(const rpc::Message& request) {
  const MsgType type = request.type();
  const wire::MessageInfo* info = wire::find_message(type);
  if (!info || !info->in(version_)) return rc(Errc::einval, "Invalid RPC", type);
  const auto found = routes().find(type);
  if (found == routes().end()) return rc(Errc::not_supported, "flurmdbd does not support this request", type);
  const Route& route = found->second;
  if (std::holds_alternative<ChangeFunction>(route.handler)) return change(request, route);
  if (const Ask* ask = std::get_if<Ask>(&route.handler)) {
    const Question asked = question();
    return asked.rights.may_some(route.action) ? (this->**ask)(asked, request)
                                               : rc(Errc::access_denied, route.refusal, type);
  }
  if (const auto books = common_.ledger.books(); !rights_of(*books, actor_).may_some(route.action)) {
    const bool for_daemons = route.action == Action::act_as_daemon;
    return rc(Errc::access_denied,
              for_daemons ? fmt::format("{} message from invalid uid", rpc::type_text(type)) : route.refusal, type);
  }
  if (const Act* act = std::get_if<Act>(&route.handler)) return (this->**act)(request);
  return record_all(request);
}

Session::Answer Session::change(const rpc::Message& request, const Route& route) {
  if (!draft_) {
    if (auto fresh = common_.ledger.refresh(); !fresh)
      return rc(fresh.error().code, fresh.error().text, request.type());
    draft_ = common_.ledger.draft();
  }
  const acct::Books before = draft_->books;
  const std::size_t notes = draft_->log.size();
  const Change change{draft_->books, draft_->log,    common_.store,          actor_,
                      common_.now(), request.type(), common_.ledger.policy()};
  const auto make = [&route, message = request.message](const Change& on) {
    if (!on.rights().may_some(route.action)) return Outcome::refused(Errc::access_denied, route.refusal);
    return std::get<ChangeFunction>(route.handler)(on, message.get());
  };
  Outcome outcome = make(change);
  // sacctmgr does not report a failed commit, so a full disk has to fail the request itself.
  if (outcome.changed() && draft_->steps.empty() && port_ == 0)
    if (auto written = common_.store.try_write(); !written)
      outcome = Outcome::refused(written.error().code, written.error().text);
  if (outcome.changed()) {
    draft_->steps.push_back({request.type(), make, actor_});
    keep_early_coordinators(request);
  } else {
    draft_->books = before;
    draft_->log.resize(notes);
    log(Level::info, "dbd.refused",
        {{"request", rpc::type_text(request.type())}, {"uid", actor_.uid}, {"why", outcome.comment}});
  }
  // A controller says nothing of commits, and new TRES are needed at once by whoever brings them.
  if (port_ != 0 || request.type() == DBD_ADD_TRES) {
    const Draft done = *std::exchange(draft_, std::nullopt);
    if (auto committed = common_.ledger.commit(done, common_.now()); !committed)
      return rc(committed.error().code, committed.error().text, request.type());
  }
  if (!outcome.listed) return rc(outcome.code, outcome.comment, request.type());
  return reply(DBD_GOT_LIST, wire::NameList{{std::move(outcome.names), static_cast<std::uint32_t>(outcome.code)}});
}

/// `sacctmgr load` names coordinators as it reads its file, and adds the accounts at the end.
void Session::keep_early_coordinators(const rpc::Message& request) {
  if (request.type() == DBD_ADD_ACCOUNT_COORDS) {
    wire::AcctCoord early = request.as<wire::AcctCoord>();
    std::erase_if(early.acct_list, [&](const std::string& name) { return draft_->books.accounts.find_live(name) != nullptr; });
    if (!early.acct_list.empty() && port_ == 0)  // a controller's changes are committed one by one
      early_coordinators_.push_back(rpc::bare_frame(request.type(), codec::pack(early, version_)).substr(4));
  } else if (request.type() == DBD_ADD_ACCOUNTS && port_ == 0) {
    for (std::string& frame : std::exchange(early_coordinators_, {}))
      if (const auto again = rpc::open_bare_frame(std::move(frame), version_)) (void)dispatch(*again);
  }
}

Session::Answer Session::finish(const rpc::Message& request) {
  const auto& message = request.as<wire::DbdFini>();
  std::optional<Draft> draft = std::exchange(draft_, std::nullopt);
  const std::vector<std::string> archives = std::exchange(archives_, {});
  const std::vector<JobChange> job_changes = std::exchange(job_changes_, {});
  early_coordinators_.clear();
  Answer answer = rc(Errc::success, "", DBD_FINI);
  const auto check = [&](const Result<void>& done) {
    if (done) return;
    log(Level::error, "dbd.commit_failed", {{"uid", actor_.uid}, {"error", done.error().text}});
    // sacctmgr ignores the code, but prints an error if there is no response.
    const bool sends = answer.send && done.error().code != Errc::db_connection;
    answer = rc(done.error().code, done.error().text, DBD_FINI);
    answer.send = sends;
  };
  if (message.commit && !message.close_conn) {
    for (const std::string& text : archives) check(put_back(common_.store, *common_.ledger.books(), text, true));
    if (draft) {
      check(common_.ledger.commit(*draft, common_.now()));
      std::ignore = common_.registrations.restore(common_.ledger);  // SelfCheck repeats it
    }
    for (const JobChange& each : job_changes) check(commit_job_change(each));
  }
  answer.close = message.close_conn == 1;
  return answer;
}

/// The usage is read by the ID, so the names in the request do not count.
Session::Answer Session::tell_assoc_usage(const Question& asked, const rpc::Message& request) const {
  const auto& wish = request.as<wire::AssocUsage>();
  const acct::Assoc* assoc = asked.books->find_assoc(wish.rec.cluster, wish.rec.id);
  if (!asked.rights.may(Action::view_usage, assoc ? policy::target_of(*assoc) : policy::Target()))
    return rc(Errc::access_denied, kNoRight, request.type());
  const bool by_qos = request.type() == DBD_GET_QOS_USAGE;
  return reply_if_read(by_qos ? DBD_GOT_QOS_USAGE : DBD_GOT_ASSOC_USAGE, get_usage(asked, wish), request.type());
}

Session::Answer Session::tell_wckey_usage(const Question& asked, const rpc::Message& request) const {
  const auto& wish = request.as<wire::WckeyUsage>();
  const auto is_named = [&](const acct::Wckey* each) {
    return each->cluster == wish.rec.cluster && each->number() == wish.rec.id;
  };
  const bool is_own = std::ranges::any_of(asked.books->wckeys.of_user(actor_.name), is_named);
  if (!asked.rights.may(Action::view_usage, {.uid = is_own ? actor_.uid : kNoVal32}))
    return rc(Errc::access_denied, kNoRight, request.type());
  return reply_if_read(DBD_GOT_WCKEY_USAGE, get_usage(asked, wish), request.type());
}

Session::Answer Session::tell_cluster_usage(const Question& asked, const rpc::Message& request) const {
  return reply_if_read(DBD_GOT_CLUSTER_USAGE, get_usage(asked, request.as<wire::ClusterUsage>()), request.type());
}

Session::Answer Session::tell_jobs(const Question& asked, const rpc::Message& request) const {
  const auto& cond = request.as<wire::JobCond>();
  const bool is_op = asked.rights.may(Action::operate_accounting);
  if (cond.flags & wire::JobCond::runaway && !is_op) return rc(Errc::access_denied, kNoRunawayRight, DBD_GET_JOBS_COND);
  const std::uint32_t range = common_.settings.now()->conf.max_query_time_range_s;
  const TimeS end = cond.usage_end ? cond.usage_end : asked.now;
  if (!is_op && cond.step_list.empty() && range != kInfinite32 && end - cond.usage_start > std::int64_t{range})
    return rc(Errc::db_query_too_wide, "Too wide of a date range in query", DBD_GET_JOBS_COND);
  Result<std::string> jobs = packed_jobs(asked, with_default_period(cond, asked.now));
  if (jobs) return {DBD_GOT_JOBS, std::move(*jobs)};
  if (jobs.error().code == Errc::result_too_large) return too_large(DBD_GET_JOBS_COND);
  return rc(jobs.error().code, "the accounting database cannot be read", DBD_GET_JOBS_COND);
}

Session::Answer Session::record_all(const rpc::Message& request) {
  register_implicitly();
  std::optional<Answer> answered;
  auto written = common_.settings.now()->conf.track_wckey ? add_named_wckeys(request) : Result<void>();
  if (written)
    written = write_records(request.type() == DBD_SEND_MULT_MSG,
                            [&](store::Writer& writer) { answered = record_one(request, writer); });
  if (!written && written.error().code == Errc::einval) return record_singly(request, written.error());
  if (!written) {
    // Unanswered, the controller keeps it and sends it again.
    log(Level::error, "dbd.not_recorded",
        {{"request", rpc::type_text(request.type())}, {"cluster", cluster_}, {"error", written.error().text}});
    Answer none;
    none.send = false;
    none.close = true;
    return none;
  }
  return answered ? std::move(*answered) : rc(Errc::einval, "Invalid RPC", request.type());
}

Session::Answer Session::record_singly(const rpc::Message& request, const Error& refusal) {
  const auto record_alone = [&](std::string frame) {
    const auto report = rpc::open_bare_frame(std::move(frame), version_);
    const bool is_report = report && report->message && report->type() != DBD_SEND_MULT_MSG;
    return is_report ? record_all(*report) : rc(Errc::einval, "Invalid RPC", request.type());
  };
  if (request.type() == DBD_SEND_MULT_MSG) {
    if (!write_records(true, [](store::Writer&) {})) return {.close = true, .send = false};
    wire::PackedMessageList answers;
    for (const wire::PackedMessage& each : request.as<wire::PackedMessageList>().list) {
      Answer answered = record_alone(each.bytes);
      if (!answered.send) return answered;
      answers.list.push_back({rpc::bare_frame(answered.type, answered.body).substr(4)});
    }
    return reply(DBD_GOT_MULT_MSG, answers);
  }
  if (request.type() == DBD_SEND_MULT_JOB_START) {
    wire::IdRcList answers;
    for (const wire::DbdJobStart& each : request.as<wire::JobStartList>().list) {
      Answer answered = record_alone(rpc::bare_frame(DBD_JOB_START, codec::pack(each, version_)).substr(4));
      if (!answered.send) return answered;
      if (auto id = codec::unpack<wire::DbdIdRc>(answered.body, version_)) answers.list.push_back(std::move(*id));
    }
    return reply(DBD_GOT_MULT_JOB_START, answers);
  }
  return put_aside(request, refusal);
}

/// The report goes into the log, and the controller is told that it was taken: after any other answer it sends the same
/// report again, and none of those behind it. Ours reads the comment, or sees that a new job got no number.
Session::Answer Session::put_aside(const rpc::Message& report, const Error& refusal) const {
  constexpr std::size_t kLoggedMax = 16 * 1024;
  const bool may_hold_secrets = report.type() == DBD_JOB_HEAVY;  // a script and its environment
  const std::string text =
      may_hold_secrets ? "" : wire::find_message(report.type())->dump(report.message.get(), version_);
  log(Level::error, "dbd.put_aside",
      {{"request", rpc::type_text(report.type())},
       {"cluster", cluster_},
       {"job_id", job_reported(report)},
       {"error", refusal.text.substr(0, kLoggedMax)},
       {"record", text.substr(0, kLoggedMax)}});
  if (report.type() != DBD_JOB_START) return rc(Errc::success, "put aside: " + refusal.text.substr(0, 500), report.type());
  wire::DbdIdRc answer;
  answer.job_id = job_reported(report);
  answer.db_index = report.as<wire::DbdJobStart>().db_index;
  return reply(DBD_ID_RC, answer);
}

Result<void> Session::add_named_wckeys(const rpc::Message& request) {
  std::set<Charged> missing;
  const auto books = common_.ledger.books();
  const auto look = [&](const wire::DbdJobStart& start) {
    Charged to = charged(*books, cluster_, start);
    if (!to.user.empty() && !books->find_wckey(cluster_, to.user, to.wckey)) missing.insert(std::move(to));
  };
  if (request.type() == DBD_JOB_START) look(request.as<wire::DbdJobStart>());
  if (request.type() == DBD_SEND_MULT_JOB_START)
    for (const wire::DbdJobStart& each : request.as<wire::JobStartList>().list) look(each);
  if (request.type() == DBD_SEND_MULT_MSG)
    for (const wire::PackedMessage& each : request.as<wire::PackedMessageList>().list)
      if (auto inner = rpc::open_bare_frame(each.bytes, version_); inner && inner->message)
        if (inner->type() == DBD_JOB_START) look(inner->as<wire::DbdJobStart>());
  return add_wckeys(cluster_, missing);
}

Result<void> Session::add_wckeys(const std::string& cluster, const std::set<Charged>& missing) {
  if (missing.empty()) return {};
  const TimeS now = common_.now();
  return common_.ledger.change([&](acct::Books& changed, std::vector<acct::Transaction>&) {
    for (const Charged& each : missing) {
      if (changed.find_wckey(cluster, each.user, each.wckey)) continue;
      acct::Wckey wckey;
      wckey.cluster = cluster;
      changed.give_number(wckey);
      wckey.user = each.user;
      wckey.name = each.wckey;
      wckey.created = wckey.modified = now;
      changed.wckeys.set(wckey.id, std::move(wckey));
    }
  });
}

std::optional<Session::Answer> Session::record_one(const rpc::Message& request, store::Writer& writer) {
  const auto route = routes().find(request.type());
  const Record* record = route == routes().end() ? nullptr : std::get_if<Record>(&route->second.handler);
  if (!record) return std::nullopt;
  const auto books = common_.ledger.books();
  Reporter reporter{writer, *books, cluster_, common_.now(), common_.settings.now()->conf.track_wckey};
  return (this->**record)(reporter, request);
}

Session::Answer Session::record_start(Reporter& reporter, const rpc::Message& request) {
  return reply(DBD_ID_RC, record_job_start(reporter, request.as<wire::DbdJobStart>()));
}

Session::Answer Session::record_starts(Reporter& reporter, const rpc::Message& request) {
  wire::IdRcList answers;
  for (const wire::DbdJobStart& each : request.as<wire::JobStartList>().list)
    answers.list.push_back(record_job_start(reporter, each));
  return reply(DBD_GOT_MULT_JOB_START, answers);
}

Session::Answer Session::record_bundle(Reporter& reporter, const rpc::Message& request) {
  std::vector<Result<rpc::Message>> opened;
  std::vector<std::uint32_t> job_ids;
  std::map<std::uint32_t, std::uint32_t> first_steps;
  for (const wire::PackedMessage& each : request.as<wire::PackedMessageList>().list) {
    opened.push_back(rpc::open_bare_frame(each.bytes, version_));
    if (!opened.back() || !opened.back()->message) continue;
    if (const std::uint32_t id = job_reported(*opened.back())) job_ids.push_back(id);
    note_first_step(*opened.back(), first_steps);
  }
  reporter.writer.expect(cluster_, std::move(job_ids), first_steps);
  wire::PackedMessageList answers;
  for (const auto& inner : opened) {
    if (inner) trace_topic(*inner, actor_.uid, cluster_);
    Answer answered = rc(Errc::einval, "Invalid RPC", request.type());
    if (inner && inner->message && inner->type() != DBD_SEND_MULT_MSG)
      if (auto recorded = record_one(*inner, reporter.writer)) answered = std::move(*recorded);
    answers.list.push_back({rpc::bare_frame(answered.type, answered.body).substr(4)});
  }
  return reply(DBD_GOT_MULT_MSG, answers);
}

Session::Answer Session::register_from(const rpc::Message& request) {
  const auto& message = request.as<wire::DbdRegisterCtld>();
  const auto books = common_.ledger.books();
  const acct::Cluster* known = books->clusters.find_live(cluster_);
  if (known != nullptr && is_external(message.flags) && !is_external(known->flags))
    return rc(Errc::access_denied, "a cluster of this name exists and is not external", DBD_REGISTER_CTLD);
  if (message.port != 0) port_ = message.port;
  return register_controller(message.dimensions, message.flags, message.plugin_id_select);
}

void Session::register_implicitly() {
  if (port_ != 0 && (registration_ == 0 || common_.registrations.current(cluster_) == 0))
    (void)register_controller(0, kNoVal32, 0);
}

Session::Answer Session::tell_status(const rpc::Message& request) {
  const auto asked = codec::unpack<wire::AccountingStatusRequest>(request.body(), version_);
  if (!asked || registration_ == 0) return rc(Errc::einval, "Invalid RPC", request.type());
  is_polling_ = true;
  const bool is_current = common_.registrations.current(cluster_) == registration_;
  // Another controller's updates must not be dropped.
  wire::AccountingStatus status =
      common_.status(cluster_, {.loaded_update = is_current ? asked->loaded_update : 0, .now = asked->now});
  status.cluster_exists = common_.ledger.books()->clusters.find_live(cluster_) != nullptr;
  status.is_registered = is_current;
  return reply(wire::kAccountingStatus, status);
}

Session::Answer Session::register_controller(std::uint16_t dimensions, std::uint32_t flags,
                                             std::uint32_t plugin_id_select) {
  if (cluster_.empty()) return rc(Errc::error, "Must have a cluster name to register it", DBD_REGISTER_CTLD);
  const TimeS now = common_.now();
  const auto store_address = [&](acct::Books& books, std::vector<acct::Transaction>& notes) {
    const Change change{books, notes, common_.store, actor_, now, DBD_ADD_CLUSTERS, common_.ledger.policy()};
    wire::ClusterList fresh;
    fresh.list.emplace_back().name = cluster_;
    add_clusters(change, fresh);  // where it is known already nothing happens
    acct::Cluster cluster = *books.clusters.find(cluster_);
    cluster.control_host = host_;
    cluster.control_port = cluster.last_port = port_;
    cluster.rpc_version = version_;
    if (dimensions != 0) cluster.dimensions = dimensions;
    if (flags != kNoVal32) cluster.flags = flags;
    if (plugin_id_select != 0) cluster.plugin_id_select = plugin_id_select;
    cluster.modified = now;
    books.clusters.set(cluster_, std::move(cluster));
    change.as(DBD_MODIFY_CLUSTERS)
        .note(fmt::format("name='{}'", cluster_),
              fmt::format("control_host='{}', control_port={}, rpc_version={}", host_, port_, version_));
  };
  const Result<Registrations::Id> added = common_.registrations.add(common_.ledger, cluster_, store_address);
  if (!added) return rc(added.error().code, added.error().text, DBD_REGISTER_CTLD);
  registration_ = *added;
  log(Level::info, "dbd.registered", {{"cluster", cluster_}, {"host", host_}, {"port", port_}});
  return rc(Errc::success, std::string(wire::kKnowsUnsafeSettings), DBD_REGISTER_CTLD);
}

Session::Answer Session::cluster_tres(const rpc::Message& request) {
  const auto& message = request.as<wire::DbdClusterTres>();
  if (!common_.ledger.books()->clusters.find_live(cluster_))
    return rc(Errc::error, "This cluster hasn't been added to accounting yet", DBD_CLUSTER_TRES);
  register_implicitly();
  bool first = false, nodes_changed = false, news = false;
  const auto written = common_.store.write([&](store::Writer& writer) -> Result<void> {
    const auto books = common_.ledger.books();
    Reporter reporter{writer, *books, cluster_, common_.now()};
    news = record_cluster_tres(reporter, message, first, nodes_changed);
    return {};
  });
  if (!written) return rc(written.error().code, written.error().text, DBD_CLUSTER_TRES);
  const auto changed = common_.ledger.change([&](acct::Books& books, std::vector<acct::Transaction>&) {
    const acct::Cluster* old = books.clusters.find_live(cluster_);
    if (!old) return;
    acct::Cluster cluster = *old;
    cluster.tres = acct::parse_tres(message.tres_str);
    cluster.nodes = message.cluster_nodes;
    books.clusters.set(cluster_, std::move(cluster));
  });
  if (!changed) return rc(changed.error().code, changed.error().text, DBD_CLUSTER_TRES);
  std::ignore = common_.registrations.restore(common_.ledger);
  using Tres = wire::DbdClusterTres;
  const std::uint32_t code = first           ? Tres::first_registration
                             : nodes_changed ? Tres::nodes_changed
                             : news          ? Tres::tres_changed
                                             : 0;
  return rc(code, "", DBD_CLUSTER_TRES);
}

void Session::end() {
  draft_.reset();
  if (registration_ == 0) return;
  const Result<bool> left = common_.registrations.remove(common_.ledger, cluster_, registration_);
  if (left && *left && common_.settings.now()->conf.track_slurmctld_down) {
    const auto written = common_.store.write([&](store::Writer& writer) -> Result<void> {
      const auto books = common_.ledger.books();
      Reporter reporter{writer, *books, cluster_, common_.now()};
      record_controller_down(reporter);
      return {};
    });
    if (!written) log(Level::error, "dbd.not_recorded", {{"cluster", cluster_}, {"error", written.error().text}});
  }
  if (!left) log(Level::warn, "dbd.still_registered", {{"cluster", cluster_}, {"error", left.error().text}});
}

}  // namespace flurm::dbd
