// http_api/failure_groups.cpp — see failure_groups.hpp.
#include "http_api/failure_groups.hpp"

#include <algorithm>
#include <functional>
#include <optional>

#include "base/hostlist.hpp"
#include "http_api/rerun_plan.hpp"
#include "http_api/resubmission.hpp"
#include "recovery/rerun.hpp"
#include "state/jobs/purged_tasks.hpp"
#include "state/jobs/run_attempt.hpp"

namespace flurm::api {
namespace {

constexpr std::size_t kFailureGroupsMax = 10;
constexpr std::uint16_t kTwice = 200;  // percent

/// The largest first.
template <class Map>
std::vector<const typename Map::value_type*> largest_groups(const Map& groups) {
  std::vector<const typename Map::value_type*> sorted;
  sorted.reserve(groups.size());
  for (const auto& each : groups) sorted.push_back(&each);
  std::ranges::stable_sort(sorted, std::greater(), [](const auto* each) { return each->second.size(); });
  sorted.resize(std::min(sorted.size(), kFailureGroupsMax));
  return sorted;
}

std::size_t unlisted_groups(std::size_t all) { return all - std::min(all, kFailureGroupsMax); }

std::string group_line(const std::string& name, const std::vector<std::uint32_t>& tasks) {
  constexpr std::size_t kListBytesMax = 60;
  std::string list = state::task_list_text(tasks);
  if (list.size() > kListBytesMax) list = list.substr(0, list.rfind(',', kListBytesMax)) + ",...";
  return fmt::format("  {:>6}  {:<22} {}\n", tasks.size(), printable(name), list);
}

/// Not if its continuations are used up, which a rerun gives back, or if it ended long before its limit, as with its
/// reservation.
bool needs_more_time(const State& state, const model::Job& job) {
  constexpr std::int64_t kMinuteS = 60;
  if (recovery::continues_on(*job.request, model::Outcome::time)) return false;
  if (recovery::end_cause(job) != model::Outcome::time) return true;  // another task of its array ran out of time
  // The request of a purged job does not have --continue.
  const model::Attempt* last = state::attempt_of_run(state, job, job.restart_count);
  if (last && last->sequel == model::Sequel::not_continued) return false;
  return job.run_time(job.end_time) + job.request->warn_time + kMinuteS > job.time_limit * kMinuteS;
}

/// Empty, or " --time=" with a value that MaxTime allows.
std::string advised_time(const State& state, const model::Job& job, bool has_timed_out) {
  const std::uint32_t longest = longest_max_time(state, job);
  std::string at_most = fmt::format(" --time={}", longest);
  if (exceeds_max_time(state, job)) return at_most;
  const auto doubled = recovery::more_time(job, kTwice);
  if (!has_timed_out || !doubled || !needs_more_time(state, job)) return "";
  return doubled->time_limit <= longest ? " --time=2x" : job.time_limit < longest ? at_most : "";
}

}  // namespace

void FailureGroups::add(const model::Job& task) {
  const model::Outcome cause = recovery::end_cause(task);
  const std::uint32_t code = cause == model::Outcome::error ? recovery::shell_exit_code(task.exit_code) : 0;
  by_cause_[{cause, code}].push_back(task.array->task);
  if (!task.allocation) return;
  const bool is_known = cause == model::Outcome::node && !task.failed_node.empty();
  for (const std::string& node :
       expand_hosts(is_known ? task.failed_node.str() : task.allocation->nodes).value_or(std::vector<std::string>()))
    by_node_[node].push_back(task.array->task);
}

void FailureGroups::add_to(Json& array) const {
  Json causes = Json::list(), nodes = Json::list();
  for (const auto* each : largest_groups(by_cause_)) {
    const auto [cause, code] = each->first;
    causes.add(Json::object()
                   .set("cause", recovery::cause_name(cause))
                   .set("exit_code", code != 0 ? std::optional(code) : std::nullopt)
                   .set("count", each->second.size())
                   .set("tasks", state::task_list_text(each->second)));
  }
  for (const auto* each : largest_groups(by_node_))
    nodes.add(Json::object()
                  .set("node", each->first)
                  .set("count", each->second.size())
                  .set("tasks", state::task_list_text(each->second)));
  array.set("causes", causes)
      .set("other_causes", unlisted_groups(by_cause_.size()))
      .set("nodes", nodes)
      .set("other_nodes", unlisted_groups(by_node_.size()));
}

std::string FailureGroups::text() const {
  const auto rest = [](std::size_t all, std::string_view noun) {
    return unlisted_groups(all) == 0 ? "" : fmt::format("{:10}{}\n", "", count_text(unlisted_groups(all), noun));
  };
  std::string text = "\nFailures by cause\n";
  for (const auto* each : largest_groups(by_cause_)) {
    const auto [cause, code] = each->first;
    text += group_line(
        fmt::format("{}{}", recovery::cause_name(cause), code != 0 ? fmt::format(", exit code {}", code) : ""),
        each->second);
  }
  text += rest(by_cause_.size(), "other cause");
  if (!by_node_.empty()) text += "\nFailures by node\n";
  for (const auto* each : largest_groups(by_node_)) text += group_line(each->first, each->second);
  return text + rest(by_node_.size(), "other node");
}

std::set<model::Outcome> FailureGroups::causes() const {
  std::set<model::Outcome> all;
  for (const auto& each : by_cause_) all.insert(each.first.first);
  return all;
}

std::string replacement_sentence(JobId replacement) {
  return fmt::format("It was submitted again as job {0}; see 'flurm explain {0}'.", replacement.v);
}

std::string rerun_command(const State& state, const Viewer& viewer, const model::Job& job, const std::string& name,
                          const std::set<model::Outcome>& causes) {
  const bool is_queued = state.first_of_array(whole_id(job)) != nullptr;
  const bool is_allowed = is_queued ? viewer.may(Action::manage_job, job)
                                    : viewer.uid == job.request->user_id && !job.het && why_not_stored(state).empty();
  if (!is_allowed || job.request->deadline || !why_not_rerunnable(state, job).empty()) return "";
  const bool adds_memory = causes.contains(model::Outcome::memory) && recovery::more_memory(*job.request, kTwice);
  return fmt::format("flurm rerun {}{}{}", name, adds_memory && !job.het ? " --mem=2x" : "",
                     job.het ? "" : advised_time(state, job, causes.contains(model::Outcome::time)));
}

}  // namespace flurm::api
