// leader/accounting/accounting_reporter.cpp — see accounting_reporter.hpp.
#include "leader/accounting/accounting_reporter.hpp"

#include <algorithm>
#include <map>

#include "base/log.hpp"
#include "conf/lines.hpp"
#include "conf/values.hpp"
#include "io/await.hpp"
#include "io/clock.hpp"
#include "io/worker.hpp"
#include "rpc/frames.hpp"
#include "state/jobs/priority.hpp"
#include "translate/gpu_tres.hpp"
#include "wire/msg/dbd_messages.hpp"

namespace flurm::ctld {

using state::Report;
using wire::MsgType;

namespace {

/// As many as Slurm's controller puts in one message, and no more than so many bytes.
constexpr std::size_t kBatchMax = 1000, kBatchBytesMax = 16u << 20;
/// How long a report waits for others to go with it: each message is a commit of the database and one of our log. Slurm
/// tells of jobs that began every five seconds.
constexpr std::uint64_t kGatherMs = 1'000;
/// An end does not wait so long, because scripts ask sacct as soon as they see it. A quiet cluster has kBurst messages in
/// hand for ends; a busy one sends one every kPaceMs.
constexpr std::uint64_t kPaceMs = 250, kBurst = 40;
/// How long what was refused waits for another try. The first retry is soon, since it may go to the backup daemon.
constexpr std::uint64_t kFirstRefusedMs = 100, kRefusedMs = 5'000;

std::string text_of(const Report& report) {
  if (report.step) return fmt::format("step {}.{}", report.step->job.v, report.step->slot);
  if (report.job) return fmt::format("job {}", report.job->id.v);
  if (report.kind == Report::Kind::unsent) return "a record inherited from slurmctld";
  if (report.node) return "node " + report.node->config.name;
  return report.reservation ? "reservation " + report.reservation->name : "flush";
}

void count_refusal(Statistics& statistics, const Report& report, std::string_view reason) {
  ++statistics.records_refused;
  statistics.last_refusal = fmt::format("{}: {}", text_of(report), reason);
}

/// Blocks, but only once during an outage of the name service.
auto user_name_lookup(auth::Users& users, bool& is_out) {
  return [&users, &is_out](std::uint32_t uid) {
    if (is_out) return users.cached_by_uid(uid).value_or(auth::User{}).name;
    const Result<auth::User> user = users.by_uid(uid);
    is_out = !user && auth::is_outage(user.error());
    return user ? user->name : std::string();
  };
}

/// Each start of a task changes its array's record, which has a bit for every task. Marks the reports of such a record
/// that the next one replaces.
std::vector<bool> replaced_reports(const std::vector<std::shared_ptr<const Report>>& reports) {
  std::vector<bool> replaced(reports.size());
  std::map<JobId, std::size_t> last;  // of each array's record, unless that report must be sent
  for (std::size_t i = 0; i < reports.size(); ++i) {
    const Report& report = *reports[i];
    if (!report.job) continue;
    const auto earlier = last.extract(report.job->id);
    if (report.kind != Report::Kind::job_start || report.job->pending_count() == 1) continue;
    if (earlier) replaced[earlier.mapped()] = true;
    if (!report.payload) last[report.job->id] = i;
  }
  return replaced;
}

/// Omits those, and the steps beyond AccountingStorageParameters=max_step_records. That limit does not apply to the
/// batch, extern and interactive steps.
template <class Reports>
void omit_needless_reports(Reports& reports, std::vector<std::uint64_t>& db_index, const conf::Config& config) {
  const std::vector<bool> replaced = replaced_reports(reports);
  std::uint64_t most = kNoVal32;
  for (const std::string_view item : conf::split_list(config.accounting_storage_params))
    if (const std::size_t equals = item.find('='); same_word(item.substr(0, equals), "max_step_records"))
      most = conf::parse_number(item.substr(equals + 1), 0, kNoVal32).value_or(kNoVal32);
  std::size_t kept = 0;
  for (std::size_t i = 0; i < reports.size(); ++i) {
    const Report& report = *reports[i];
    if (replaced[i]) continue;
    if (report.about_step() && report.step && !report.step->reserved() && report.step->number() >= most) continue;
    db_index[kept] = db_index[i];
    reports[kept++] = reports[i];
  }
  reports.resize(kept);
  db_index.resize(kept);
}

}  // namespace

struct AccountingReporter::Batch {
  std::vector<std::shared_ptr<const Report>> reports;
  std::vector<std::uint64_t> db_index;  // of each one's job; 0: not known
  bool own_numbers = false;
  std::shared_ptr<const model::PriorityScale> scale;  // null without priority/multifactor
  auth::Users* users = nullptr;
};

/// Worker: the batch as the body of DBD_SEND_MULT_MSG. What does not fit waits for the next one.
std::string AccountingReporter::words_of(const state::ClusterState& state, const Batch& batch, const TresIds& tres,
                                         const HostSet& nodes, const conf::Config& config, std::uint16_t version) {
  wire::PackedMessageList out;
  std::size_t bytes = 0;
  bool is_name_service_out = false;
  for (std::size_t i = 0; i < batch.reports.size() && bytes < kBatchBytesMax; ++i) {
    const RecordContext context{state,
                                tres,
                                nodes,
                                config.store_job_comment,
                                batch.db_index[i],
                                batch.scale.get(),
                                batch.own_numbers,
                                config.store_no_stdio,
                                config.store_job_extra,
                                user_name_lookup(*batch.users, is_name_service_out)};
    out.list.push_back({report_message(*batch.reports[i], context, version)});
    bytes += out.list.back().bytes.size();
  }
  return codec::pack(out, version);
}

AccountingReporter::AccountingReporter(ControllerContext& context, AccountingLink& link, DatabaseGuard& guard)
    : context_(context), link_(link), guard_(guard) {
  link_.on_connected([this] { return greet(); });
  link_.on_ready([this] { look(); });
}

void AccountingReporter::start() {
  ++leadership_epoch_;
  leads_ = true;
  dropped_ = context_.replica.snapshot()->reports_dropped;
}

void AccountingReporter::stop() {
  ++leadership_epoch_;
  leads_ = false;
  db_index_.clear();
  unstored_.clear();
  pauses_.end();
}

void AccountingReporter::look() {
  if (!leads_) return;
  const auto state = context_.replica.snapshot();
  if (state->reports_dropped != dropped_) {
    log(Level::error, "accounting.steps_dropped",
        {{"steps", state->reports_dropped - dropped_}, {"waiting", state->reports.size()}});
    dropped_ = state->reports_dropped;
  }
  if (state->reports.empty()) unstored_.clear();
  if (!link_.connected()) return;
  const bool changed =
      looked_at_ != state->node_ids || looked_config_ != state->config_changed || looked_pools_ != state->buffer_pools;
  if (changed && !telling_) io::spawn(tell_change());
  state->reports.for_each_from(std::exchange(first_unseen_, state->next_report), [&](std::uint64_t, const auto& report) {
    end_waits_ = end_waits_ || report->kind == Report::Kind::job_end || report->kind == Report::Kind::step_end;
    return !end_waits_;
  });
  if (end_waits_ && std::exchange(gathering_, false)) pauses_.end();
  if (!sending_ && !state->reports.empty()) io::spawn(send());
}

io::Task<Result<void>> AccountingReporter::greet() {
  db_index_.clear();
  told_.clear();
  tres_ = {};  // another database has other IDs
  Result<void> learned = co_await learn_tres();
  if (!learned) co_return learned;
  co_return co_await tell_cluster();
}

/// The numbers of all TRES; those of AccountingStorageTRES that have none get one.
io::Task<Result<void>> AccountingReporter::learn_tres() {
  for (int round = 0; round < 2; ++round) {
    FLURM_AWAIT(const rpc::Response answer, link_.ask(MsgType::DBD_GET_TRES, wire::TresCond{}));
    if (!answer.is<wire::TresList>())
      co_return fail(Errc::unexpected_msg, "unexpected response from the accounting daemon: expected a TRES list");
    for (const wire::TresRec& each : answer.as<wire::TresList>().list) tres_.add(each);
    wire::TresList missing;
    const std::string names = with_gpu_tres(context_.config->accounting_storage_tres);
    for (std::string_view name : conf::split_list(names)) {
      if (tres_.knows(name)) continue;
      wire::TresRec tres;
      const std::size_t slash = std::min(name.find('/'), name.size());
      tres.type = name.substr(0, slash);
      if (slash < name.size()) tres.name = name.substr(slash + 1);
      missing.list.push_back(std::move(tres));
    }
    if (missing.list.empty() || round == 1 || link_.guest()) break;
    const Result<rpc::Response> added = co_await link_.ask(MsgType::DBD_ADD_TRES, missing);
    if (!added) co_return fail(added.error());
    const auto rc = accounting_rc(*added);
    if (!rc || rc->rc != 0)
      log(Level::error, "accounting.no_tres", {{"tres", context_.config->accounting_storage_tres}});
  }
  co_return Result<void>{};
}

io::Task<Result<void>> AccountingReporter::tell_cluster() {
  const auto state = context_.replica.snapshot();
  looked_at_ = state->node_ids;
  looked_config_ = state->config_changed;
  looked_pools_ = state->buffer_pools;
  nodes_ = std::make_shared<const HostSet>(cluster_nodes(*state));
  wire::DbdClusterTres words = cluster_record(*state, tres_, *nodes_);
  words.event_time = io::now();
  const std::string now = words.cluster_nodes + " " + words.tres_str;
  if (now == told_ || state->migration.beside_slurm()) co_return Result<void>{};
  const Result<rpc::Response> answer = co_await link_.ask(MsgType::DBD_CLUSTER_TRES, words);
  if (!answer) co_return fail(answer.error());
  const auto rc = accounting_rc(*answer);
  if (!rc) co_return fail(rc.error());
  told_ = now;
  const bool first =
      rc->rc == wire::DbdClusterTres::first_registration || rc->rc == wire::DbdClusterTres::nodes_changed;
  if (!first && rc->rc != wire::DbdClusterTres::tres_changed) co_return Result<void>{};
  log(Level::info, "accounting.cluster_told", {{"nodes", words.cluster_nodes}, {"tres", words.tres_str}});
  FLURM_AWAIT_VOID(context_.replica.propose(state::ReportAll{.nodes_only = !first}));
  co_return Result<void>{};
}

io::Task<> AccountingReporter::tell_change() {
  telling_ = true;
  Result<void> done = co_await learn_tres();
  if (done) {
    done = co_await tell_cluster();
  }
  telling_ = false;
  // A lost connection tells everything when it is back.
  if (!done) log(Level::warn, "accounting.cluster_not_told", {{"error", done.error().text}});
}

/// The reports that go next, without their words.
AccountingReporter::Batch AccountingReporter::next(const state::ClusterState& state) const {
  Batch out;
  out.own_numbers = link_.wants_numbers();
  state.reports.for_each([&](std::uint64_t, const auto& report) {
    // Heard a second time it would end what was reported after it: it goes alone, and before everything else.
    const bool flush = report->kind == Report::Kind::flush_jobs;
    if (flush && !out.reports.empty()) return false;
    // slurmdbd finds the record of a job that changes its size by our knowing its number only.
    const bool resizes = report->kind == Report::Kind::job_end && report->job->state.has(model::job_flag::resizing);
    if (resizes && !out.reports.empty() && !db_index_.contains(run_of(*report->job))) return false;
    const auto known = report->job ? db_index_.find(run_of(*report->job)) : db_index_.end();
    out.reports.push_back(report);
    out.db_index.push_back(known == db_index_.end() ? 0 : known->second);
    return !flush && out.reports.size() < kBatchMax;
  });
  return out;
}

/// Waits until the next message is due.
io::Task<> AccountingReporter::gather() {
  if (!end_waits_) {
    gathering_ = true;
    co_await pauses_.rest(kGatherMs);
    gathering_ = false;
  }
  if (!end_waits_ || !leads_) co_return;
  const std::uint64_t now_ms = io::monotonic_ms();
  paced_until_ms_ = std::max(paced_until_ms_, now_ms) + kPaceMs;
  const std::uint64_t ahead_ms = paced_until_ms_ - now_ms;
  auto pacing = pauses_.rest(ahead_ms > kBurst * kPaceMs ? ahead_ms - kBurst * kPaceMs : 1);
  co_await pacing;
  end_waits_ = false;
}

/// Sends until nothing is left or the connection is lost.
io::Task<> AccountingReporter::send() {
  const std::uint64_t epoch = leadership_epoch_;
  sending_ = true;
  std::string told;  // the error that stands in the log
  while (epoch == leadership_epoch_ && link_.connected() && !context_.replica.snapshot()->reports.empty()) {
    if (context_.replica.snapshot()->reports.size() < kBatchMax) {
      co_await gather();
      if (epoch != leadership_epoch_ || !link_.connected()) break;
    }
    const Result<void> sent = co_await send_batch();
    const bool failed_before = std::exchange(last_batch_failed_, !sent);
    if (sent) {
      told.clear();
      unstored_.clear();
      continue;
    }
    if (epoch != leadership_epoch_) break;
    if (failed_before) unstored_.set({"the accounting database is not accepting records"});
    if (!link_.connected()) break;
    if (told != sent.error().text) {
      told = sent.error().text;
      log(Level::error, "accounting.refused", {{"error", told}});
    }
    auto pause = pauses_.rest(failed_before ? kRefusedMs : kFirstRefusedMs);
    co_await pause;
  }
  sending_ = false;
}

io::Task<Result<void>> AccountingReporter::send_batch() {
  const std::uint64_t epoch = leadership_epoch_, connection = link_.connection_number();
  const auto state = context_.replica.snapshot();
  Batch batch = next(*state);
  const std::uint64_t last_number = batch.reports.empty() ? 0 : batch.reports.back()->number;
  omit_needless_reports(batch.reports, batch.db_index, *context_.config);
  if (batch.reports.empty() && last_number != 0) {
    auto proposal = context_.replica.propose(state::ForgetReports{.up_to = last_number});
    const Result<state::Reply> reply = co_await proposal;
    co_return reply ? Result<void>() : fail(reply.error());
  }
  if (state->settings.multifactor) {
    // Fair shares of all associations take longer than the rest of a batch.
    state::ScaleInputs of = state::scale_inputs(*state, state->now);
    if (!scale_ || of != scale_of_) {
      auto making = io::on_worker(context_.loop, [state] {
        return std::make_shared<const model::PriorityScale>(state::priority_scale(*state, state->now));
      });
      scale_ = co_await making;
    }
    scale_of_ = std::move(of);
    batch.scale = scale_;
  }
  batch.users = &context_.users;
  auto packing = io::on_worker(context_.loop, [state, batch, tres = tres_, nodes = nodes_,
                                                  config = context_.config, version = link_.version()] {
    return words_of(*state, batch, tres, *nodes, *config, version);
  });
  std::string words = co_await packing;
  // A new connection may be to a database that has not been checked yet.
  if (epoch != leadership_epoch_ || !link_.connected() || connection != link_.connection_number())
    co_return fail(Errc::closed);
  const std::uint64_t position = guard_.position_after_batch();
  const Result<rpc::Response> answer = co_await link_.ask_packed(MsgType::DBD_SEND_MULT_MSG, std::move(words));
  if (!answer) co_return fail(answer.error());
  if (epoch != leadership_epoch_) co_return fail(Errc::closed);
  if (!answer->is<wire::PackedMessageList>()) {
    const auto rc = accounting_rc(*answer);
    co_return rc ? fail(Errc::error, "batch of {} accounting records failed: {}", batch.reports.size(), rc->comment)
                 : fail(rc.error());
  }
  guard_.note_position(position);
  const auto& answers = answer->as<wire::PackedMessageList>().list;
  std::uint64_t taken = 0;  // up to this report
  Result<void> done;
  for (std::size_t i = 0; i < batch.reports.size() && done; ++i) {
    const Report& report = *batch.reports[i];
    if (i >= answers.size()) break;  // the others come again
    auto inner = rpc::open_bare_frame(answers[i].bytes, link_.version());
    if (!inner) {
      done = fail(Errc::corrupt, "malformed response for {}: {}", text_of(report), inner.error().text);
    } else if (inner->is<wire::DbdIdRc>()) {
      done = co_await heed(report, inner->as<wire::DbdIdRc>());
    } else if (const auto rc = accounting_rc(*inner); !rc || rc->rc != 0) {
      done = fail(Errc::error, "{}: {} {}", text_of(report), rc ? rc->rc : 0, rc ? rc->comment : rc.error().text);
    } else if (rc->comment.starts_with("put aside")) {
      count_refusal(context_.statistics, report, rc->comment);
    }
    if (epoch != leadership_epoch_) co_return fail(Errc::closed);
    if (!done) break;
    taken = i + 1 == batch.reports.size() ? last_number : report.number;
    if (report.kind == Report::Kind::job_end) db_index_.erase(run_of(*report.job));
  }
  if (taken != 0) {
    FLURM_AWAIT_VOID(context_.replica.propose(state::ForgetReports{.up_to = taken, .database_position = position}));
  }
  co_return done;
}

/// The daemon has given the job a number, and may want its script or environment.
io::Task<Result<void>> AccountingReporter::heed(const Report& report, const wire::DbdIdRc& answer) {
  if (answer.return_code != 0) co_return fail(Errc::error, "{}: {}", text_of(report), answer.return_code);
  if (answer.db_index == 0)
    count_refusal(context_.statistics, report, "see the accounting daemon's log for the reason");
  if (report.job) db_index_[run_of(*report.job)] = answer.db_index;
  // Of a job that was slurmctld's, the daemon has the texts under other hashes than ours.
  const auto job = report.job ? context_.replica.snapshot()->jobs.get(report.job->id.v) : nullptr;
  const auto payload = report.payload || !job ? report.payload : job->payload;
  if (!payload) co_return Result<void>{};
  const wire::DbdJobHeavy heavy = job_heavy_record(*payload, answer.flags);
  if (heavy.env.empty() && heavy.script.empty()) co_return Result<void>{};
  const Result<rpc::Response> sent = co_await link_.ask(MsgType::DBD_JOB_HEAVY, heavy);
  if (!sent) co_return fail(sent.error());
  const auto rc = accounting_rc(*sent);
  if (!rc) co_return fail(rc.error());
  co_return rc->rc == 0
      ? Result<void>{}
      : fail(Errc::error, "cannot store the script or environment of {}: {}", text_of(report), rc->comment);
}

}  // namespace flurm::ctld
