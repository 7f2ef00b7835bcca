// handlers/jobs/command_parts.cpp — see command_parts.hpp.
#include "handlers/jobs/command_parts.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "handlers/access/job_targets.hpp"
#include "handlers/context/controller.hpp"
#include "io/clock.hpp"
#include "state/jobs/queue_room.hpp"

namespace flurm::ctld {
namespace {

using state::Target;

/// A cancellation that a failover interrupts leaves jobs running, so it stays whole while that takes at most about half
/// of the election timeout.
constexpr std::size_t kWholeCancellationMax = 50'000;

/// The record of an array's tasks that have not started, if the target names it.
const model::Job* unstarted_record(const state::ClusterState& state, const Target& target) {
  const model::Job* job = state.job(target.job);
  return job && job->array && !job->array->pending.empty() && !job->state.ended() ? job : nullptr;
}

/// Of a target of by_record(). Follows state::resolve(): tasks stay together if they are all that are left, and if
/// many of them are cancelled.
std::size_t records_changed(const state::ClusterState& state, const Target& target, bool ends_jobs) {
  const model::Job* own = target.tasks.empty() ? nullptr : unstarted_record(state, target);
  const std::size_t tasks = target.tasks.count();
  if (!own || tasks == own->array->pending.count()) return 1;
  return ends_jobs && tasks > kRecordsPerPart ? 1 : tasks;
}

/// Into sets of at most kRecordsPerPart tasks.
std::vector<model::TaskSet> divide_tasks(const model::TaskSet& tasks) {
  std::vector<model::TaskSet> sets;
  std::string text;
  std::uint64_t room = kRecordsPerPart;
  for (const model::TaskSet::Range& range : tasks.ranges())
    for (std::uint64_t done = 0; done < range.count();) {
      const std::uint64_t count = std::min(room, range.count() - done), first = range.first + (done * range.step);
      const std::uint64_t last = first + ((count - 1) * range.step);
      text += fmt::format("{}{}-{}:{}", text.empty() ? "" : ",", first, last, range.step);
      done += count;
      room -= count;
      if (room != 0 && last != tasks.last()) continue;
      sets.push_back(*model::TaskSet::parse(std::exchange(text, {}), tasks.last()));
      room = kRecordsPerPart;
    }
  return sets;
}

/// Pending jobs go first, or they would start on what the running ones leave. The newest of them go first, or their
/// dependencies on the older ones would be satisfied.
void order_for_cancellation(const state::ClusterState& state, std::vector<Target>& records) {
  const auto others = std::ranges::stable_partition(
      records, [&](const Target& each) { return state.pending.find(each.job.v) != nullptr; });
  std::ranges::stable_sort(records.begin(), others.begin(), std::greater(), &Target::job);
}

/// Null for a command that is not divided.
auto targets_in(auto& command) -> decltype(&std::get<state::CancelJobs>(command).targets) {
  if (auto* cancel = std::get_if<state::CancelJobs>(&command)) return &cancel->targets;
  if (auto* update = std::get_if<state::UpdateJobs>(&command)) return &update->targets;
  if (auto* requeue = std::get_if<state::RequeueJobs>(&command)) return &requeue->targets;
  if (auto* suspend = std::get_if<state::SuspendJobs>(&command)) return &suspend->targets;
  return nullptr;
}

bool is_cancellation(const state::Command& command) {
  const auto* cancel = std::get_if<state::CancelJobs>(&command);
  return cancel && cancel->signal == state::kSigKill && !(cancel->flags & kill_flag::steps_only);
}

/// How many more tasks would wait with a record of their own, of a target of by_record().
std::uint64_t tasks_added(const state::ClusterState& state, const Target& record, const state::Command& command) {
  const model::Job& job = *state.job(record.job);
  if (!job.array) return 0;
  if (job.state.ended()) return std::holds_alternative<state::RequeueJobs>(command) ? 1 : 0;
  // The tasks of an array with an aftercorr dependency have been counted already.
  if (job.pending_count() == 1 || state::has_corresponding_tasks(job.dependencies)) return 0;
  const std::uint32_t named = record.tasks.empty() ? job.pending_count() : record.tasks.count();
  const auto* update = std::get_if<state::UpdateJobs>(&command);
  return named != job.pending_count() || (update && state::has_corresponding_tasks(update->dependencies)) ? named : 0;
}

/// `skips_ended`: a signal to a whole array is for the tasks that have not ended, so one that ended meanwhile is no
/// error.
state::Reply reply_of_parts(std::vector<state::TargetResult> results, bool skips_ended) {
  if (skips_ended && std::ranges::count(results, Errc::success, &state::TargetResult::code) != 0)
    std::erase_if(
        results, [](const auto& each) { return each.code == Errc::already_done || each.code == Errc::invalid_job_id; });
  const auto failed = std::ranges::find_if(results, [](const auto& each) { return each.code != Errc::success; });
  const Errc code = failed == results.end() ? Errc::success : failed->code;
  return {.code = code, .results = std::move(results)};
}

}  // namespace

CommandParts divide_targets(const state::ClusterState& state, const std::vector<Target>& targets, bool ends_jobs,
                            std::size_t whole_max) {
  std::vector<Target> records;
  for (const Target& target : targets) {
    const std::size_t before = records.size();
    if (target.whole_array || state.job(target.job))
      std::ranges::move(by_record(state, target), std::back_inserter(records));
    if (records.size() == before) records.push_back(target);  // the reply says that it is unknown
  }
  CommandParts out;
  for (const Target& record : records) out.records += records_changed(state, record, ends_jobs);
  if (out.records <= whole_max) return out;

  if (ends_jobs) order_for_cancellation(state, records);
  std::size_t room = 0;
  const auto add = [&](Target target, std::size_t count) {
    if (count > room) {
      out.parts.emplace_back();
      room = kRecordsPerPart;
    }
    room -= count;
    out.parts.back().push_back(std::move(target));
  };
  for (Target& record : records) {
    const std::size_t count = records_changed(state, record, ends_jobs);
    // A task that starts leaves this record, but keeps its number.
    if (const model::Job* own = unstarted_record(state, record); own && record.tasks.empty())
      record.tasks = own->array->pending;
    if (count <= kRecordsPerPart) {
      add(std::move(record), count);
      continue;
    }
    for (const model::TaskSet& tasks : divide_tasks(record.tasks))
      add({.job = record.job, .tasks = tasks}, tasks.count());
  }
  return out;
}

Result<void> check_room_for_change(const state::ClusterState& state, const state::Command& command) {
  const auto* options = std::get_if<state::SetRetryOptions>(&command);
  const std::vector<Target>* targets = options ? &options->targets : targets_in(command);
  if (!targets || is_cancellation(command)) return {};
  std::map<std::uint32_t, std::uint64_t> by_user;
  for (const Target& target :
       std::holds_alternative<state::RequeueJobs>(command) ? to_requeue(state, *targets) : *targets)
    for (const Target& record :
         target.whole_array || state.job(target.job) ? by_record(state, target) : std::vector<Target>())
      by_user[state.job(record.job)->request->user_id] += tasks_added(state, record, command);
  for (const auto& [uid, count] : by_user)
    if (const Result<void> room = state::check_room_for_tasks(state, uid, count); !room) {
      log(Level::info, "job.no_room_for_tasks", {{"uid", uid}, {"tasks", count}});
      return fail(Errc::disabled, "{}; name fewer tasks, or the whole array", room.error().text);
    }
  return {};
}

io::Task<Result<state::Reply>> propose_in_turn(Controller& c, std::uint32_t uid, std::size_t records,
                                               state::Command command) {
  constexpr std::size_t kFewRecords = 64;
  if (records <= kFewRecords) co_return co_await c.replica.propose(std::move(command));
  const auto patience = io::Deadline::in_ms(std::uint64_t{c.config->msg_timeout} * 1000);
  co_await c.large_changes.enter(uid);
  Result<state::Reply> reply = fail(Errc::timed_out, "timed out behind other changes of many jobs");
  if (patience.left_ms() != 0) {
    reply = co_await c.replica.propose(std::move(command));
  }
  c.large_changes.leave(uid);
  co_return reply;
}

io::Task<Result<state::Reply>> propose_in_parts(Controller& c, Audit audit, std::uint32_t uid, state::Command command) {
  std::vector<Target>* const targets = targets_in(command);
  const auto* cancel = std::get_if<state::CancelJobs>(&command);
  const bool ends_jobs = is_cancellation(command);
  if (const Result<void> room = check_room_for_change(*c.replica.snapshot(), command); !room)
    co_return state::Reply{.code = room.error().code, .text = room.error().text};
  const std::size_t whole_max = ends_jobs ? kWholeCancellationMax : kRecordsPerPart;
  CommandParts divided =
      targets ? divide_targets(*c.replica.snapshot(), *targets, ends_jobs, whole_max) : CommandParts();
  if (!targets || divided.parts.empty())
    co_return co_await propose_in_turn(c, uid, divided.records, attributed(audit, std::move(command)));

  const bool skips_ended = cancel && std::ranges::all_of(*targets, &Target::whole_array);
  std::vector<state::TargetResult> results;
  for (std::size_t i = 0; i < divided.parts.size(); ++i) {
    *targets = std::move(divided.parts[i]);
    // Another command may have taken the room meanwhile.
    if (const Result<void> room = check_room_for_change(*c.replica.snapshot(), command); !room)
      co_return state::Reply{
          .code = room.error().code,
          .text = fmt::format("only {} of {} parts were changed: {}", i, divided.parts.size(), room.error().text)};
    const Result<state::Reply> reply = co_await propose_in_turn(c, uid, kRecordsPerPart, attributed(audit, command));
    if (!reply || reply->results.empty()) {  // the state takes no such command now
      log(Level::warn, "job.change_interrupted",
          {{"uid", uid},
           {"parts", divided.parts.size()},
           {"done", i},
           {"error", reply ? reply->text : reply.error().text}});
      co_return reply;
    }
    results.insert(results.end(), reply->results.begin(), reply->results.end());
  }
  co_return reply_of_parts(std::move(results), skips_ended);
}

}  // namespace flurm::ctld
