// http_api/waits.cpp — see waits.hpp.
#include "http_api/waits.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/words.hpp"
#include "http_api/wait_result.hpp"
#include "io/clock.hpp"
#include "io/event.hpp"
#include "leader/accounting/accounting_link.hpp"
#include "replica/leader_proxy.hpp"

namespace flurm::api {
namespace {

constexpr std::uint64_t kCompareMs = 200, kKeepAliveMs = 5000;
/// A change of a job's dependencies can block the jobs behind it, which do not change.
constexpr std::uint64_t kRecheckMs = 60'000;

struct ChangedJobs {
  std::set<JobId> ids;  ///< also of their arrays and heterogeneous jobs
  bool has_failed_dependency = false;
};

ChangedJobs changed_jobs(const State& from, const State& to) {
  const auto is_blocked = [](const auto& job) {
    return job &&
           std::ranges::count(job->dependencies, model::Dependency::State::failed, &model::Dependency::state) != 0;
  };
  ChangedJobs changed;
  PersistentMap<model::Job>::diff(from.jobs, to.jobs, [&](std::uint64_t, const auto& before, const auto& after) {
    if (before && after && before->state == after->state && before->dependencies == after->dependencies) return;
    const model::Job& job = after ? *after : *before;
    changed.ids.insert({job.id, whole_id(job)});
    changed.has_failed_dependency |= is_blocked(after) && !is_blocked(before);
  });
  return changed;
}

Result<std::vector<JobName>> awaited_jobs(const Asked& asked) {
  constexpr std::size_t kJobsMax = 1000, kListedTasksMax = 100'000;
  const std::string list = asked.parameter("jobs");
  const std::vector<std::string_view> words = split_names(list, ' ');
  if (words.empty() || words.size() > kJobsMax)
    return fail(Errc::einval, "'jobs' must have 1 to {} job IDs, separated by spaces", kJobsMax);
  std::vector<JobName> names;
  std::size_t listed = 0;
  for (const std::string_view word : words) {
    FLURM_TRY(JobName name, parse_job_name(*asked.state, word));
    // Only a list with commas is expanded.
    if (listed += word.contains(',') ? name.tasks.count() : 0; listed > kListedTasksMax)
      return fail(Errc::einval, "the lists of tasks name more than {}; name whole arrays or ranges", kListedTasksMax);
    names.push_back(std::move(name));
  }
  return names;
}

std::string result_event(const JobName& name, const WaitResult& result) {
  Json data = Json::object().set("job", name.text).set("text", result.text);
  if (!result.state.empty())
    data.set("state", result.state).set("cause", result.cause).set("exit_code", result.exit_code);
  return fmt::format("event: {}\ndata: {}\n\n", result.state.empty() ? "unknown" : "result", data.text());
}

}  // namespace

class Waits::Stream {
 public:
  Stream(Waits& waits, const Asked& request, std::vector<JobName> names)
      : asked(request), queued(std::move(names)), waits_(waits) {
    for (const JobName& each : queued) ids_.insert(each.id);
    for (const JobId id : ids_) waits_.streams_[id].insert(this);
  }
  ~Stream() {
    for (const JobId id : ids_) {
      waits_.streams_[id].erase(this);
      if (waits_.streams_[id].empty()) waits_.streams_.erase(id);
    }
  }
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  void wake() {
    check_at_ms = 0;
    if (woken) woken->set({});
  }

  /// Moves the jobs that have left the queue to `purged`. Any thread.
  std::string events_of_queue() {
    std::string events;
    std::erase_if(queued, [&](const JobName& name) {
      if (!is_in_queue(*asked.state, asked.viewer, name)) {
        purged.push_back(name);
        return true;
      }
      const std::optional<WaitResult> result = result_in_queue(*asked.state, asked.viewer, name);
      if (result) events += result_event(name, *result);
      return result.has_value();
    });
    return events;
  }

  /// Of a few purged jobs, so that other users get their turns. Blocks.
  std::string events_of_past() {
    constexpr std::size_t kJobsEachTurn = 20;
    AccountingReader reader(waits_.accounting_, asked);
    std::string events;
    for (std::size_t i = 0; i < kJobsEachTurn && !purged.empty(); ++i) {
      const std::optional<WaitResult> result = past_result(reader, purged.front());
      if (!result) break;
      events += result_event(purged.front(), *result);
      purged.erase(purged.begin());
    }
    return events;
  }

  Asked asked;  ///< has a state only during a check, because a stream can last for weeks
  std::vector<JobName> queued, purged;
  std::uint64_t check_at_ms = 0, ask_accounting_at_ms = 0;
  std::optional<io::Event> woken;

 private:
  /// A failure is out of date if the job was submitted again.
  WaitResult accounted_result(AccountingReader& reader, const JobName& name, const JobRecords& records) const {
    WaitResult result = result_of_records(name, records);
    if (result.exit_code == 0) return result;
    const JobId newest = newest_replacement(reader, *asked.state, asked.viewer, *records.front()).value_or(JobId{0});
    return newest.v == 0 ? result : WaitResult{.text = replacement_text(name, newest, "wait")};
  }

  /// None: accounting may have it soon.
  std::optional<WaitResult> past_result(AccountingReader& reader, const JobName& name) {
    constexpr std::uint64_t kAccountingTimeoutMs = 60'000;
    const State& state = *asked.state;
    UserNames names(waits_.controller_.users);
    const Result<JobRecords> records =
        state.settings.accounting ? accounted_records(reader, names, state, name) : JobRecords();
    const bool is_settled =
        records && std::ranges::all_of(*records, [&](const auto& each) { return is_final_record(state, *each); });
    if (is_settled && !records->empty()) return accounted_result(reader, name, *records);
    if (auto result = result_of_attempts(state, asked.viewer, name)) return result;
    const std::uint64_t now_ms = io::monotonic_ms();
    if (!is_settled && give_up_at_ms_ == 0) give_up_at_ms_ = now_ms + kAccountingTimeoutMs;
    if (!is_settled && now_ms < give_up_at_ms_) {
      ask_accounting_at_ms = now_ms + kKeepAliveMs;
      return std::nullopt;
    }
    const std::string why = !records                    ? records.error().text
                            : !is_settled               ? "accounting has no record of its end"
                            : state.settings.accounting ? "accounting does not have it"
                                                        : "without accounting, its result is not on record";
    return WaitResult{.text = fmt::format("job {} is not in the queue, and {}", name.text, why)};
  }

  Waits& waits_;
  std::set<JobId> ids_;
  std::uint64_t give_up_at_ms_ = 0;
};

http::Response Waits::open(const Asked& asked) {
  auto names = awaited_jobs(asked);
  if (!names) return refusal(names.error());
  auto stream = std::make_shared<Stream>(*this, asked, std::move(*names));
  if (!compared_) {
    compared_ = asked.state;
    timer_.start(kCompareMs);
  }
  http::Response response{.type = "text/event-stream", .body = ":\n\n", .headers = "X-Accel-Buffering: no\r\n"};
  response.more = [this, stream] { return next(stream); };
  return response;
}

void Waits::stop() {
  is_stopped_ = true;
  timer_.stop();
  workers_.stop();
  for (const auto& [id, streams] : streams_)
    for (Stream* each : streams) each->wake();
}

io::Task<> Waits::wake_streams() {
  const ctld::Replica::Snapshot state = controller_.whole_cluster();
  ChangedJobs changed;
  if (state != compared_) {
    // The worker frees the old state, which may be the last to hold many jobs.
    auto comparing = workers_.run("", [&, before = std::exchange(compared_, state)]() mutable {
      changed = changed_jobs(*std::exchange(before, nullptr), *state);
    });
    co_await comparing;
  }
  if (changed.has_failed_dependency)
    for (const auto& each : streams_) changed.ids.insert(each.first);
  for (const JobId id : changed.ids)
    if (const auto found = streams_.find(id); found != streams_.end())
      for (Stream* each : found->second) each->wake();
  if (streams_.empty())
    compared_.reset();
  else if (!is_stopped_)
    timer_.start(kCompareMs);
}

io::Task<bool> Waits::has_same_viewer(const Stream& stream) {
  const Viewer& viewer = stream.asked.viewer;
  auto identifying = identify(controller_, stream.asked.request,
                              viewer.proof == Proof::signature ? std::optional(viewer.uid) : std::nullopt);
  Result<Viewer> again = co_await identifying;
  if (!again || again->uid != viewer.uid || again->name != viewer.name) co_return false;
  if (!viewer.is_operator() && !ctld::accounting_hosts(*controller_.config).empty())
    again->actor = again->actor.with_accounting_privacy(accounting_.private_data);
  co_return again->actor.decides_like(viewer.actor);
}

io::Task<Waits::Piece> Waits::next(std::shared_ptr<Stream> stream) {
  if (stream->queued.empty() && stream->purged.empty()) co_return nullptr;
  const auto is_queue_due = [&] { return !stream->queued.empty() && io::monotonic_ms() >= stream->check_at_ms; };
  const auto is_past_due = [&] {
    return !stream->purged.empty() && io::monotonic_ms() >= stream->ask_accounting_at_ms;
  };
  if (!is_queue_due() && !is_past_due()) {
    const io::Event woken = stream->woken.emplace(controller_.loop);
    std::ignore = co_await woken.wait(io::Deadline::in_ms(kKeepAliveMs));
  }
  const auto& proxy = controller_.leader_proxy();
  if (is_stopped_ || proxy.is_withdrawn() || proxy.has_no_quorum()) co_return nullptr;
  std::string events;
  stream->asked.state = controller_.whole_cluster();
  stream->asked.config = controller_.config;
  if (is_queue_due()) {
    stream->check_at_ms = io::monotonic_ms() + kRecheckMs;
    auto checking = workers_.run(stream->asked.viewer.name, [&] { events = stream->events_of_queue(); });
    co_await checking;
  }
  if (events.empty() && is_past_due()) {
    auto reading = past_jobs_.run(stream->asked.viewer.name, [&] { events = stream->events_of_past(); });
    co_await reading;
  }
  stream->asked.state.reset();
  if (!events.empty()) {
    const bool may_see = co_await has_same_viewer(*stream);
    if (!may_see) co_return nullptr;  // the client connects again, and is then judged anew
  }
  co_return std::make_shared<const std::string>(events.empty() ? ":\n\n" : std::move(events));
}

}  // namespace flurm::api
