// state/accounting/recent_use.cpp — see recent_use.hpp.
#include "state/accounting/recent_use.hpp"

#include <algorithm>

#include "base/crc32c.hpp"
#include "codec/archive.hpp"
#include "fmt/format.h"
#include "model/tres.hpp"
#include "state/command.hpp"

namespace flurm::state {
namespace {

/// Advice on a resource needs so many successful runs.
constexpr std::uint32_t kAdviceRunsMin = 3;

std::int64_t weeks_between(TimeS earlier, TimeS later) {
  constexpr std::int64_t kWeekS = 7 * Goodput::kDayS;
  return later.v / kWeekS - earlier.v / kWeekS;
}

bool has_own_name(const model::JobRequest& request) {
  return request.batch && !is_default_job_name(request.name.str());
}

/// A job that has another size needs other times and memory, so it counts as another job.
std::uint32_t name_and_size_checksum(const model::JobRequest& request) {
  return crc32c(fmt::format("{} {} {} {} {} {}", request.min_cpus, request.min_nodes, request.tres_per_job.str(),
                            request.tres_per_node.str(), request.tres_per_task.str(), request.name.str()));
}

void forget_least_recent_user(PersistentMap<RecentUse>& all) {
  const RecentUse* oldest = nullptr;
  const auto last_end = [](const RecentUse& user) { return user.jobs.empty() ? TimeS{} : user.jobs.front().last_end; };
  all.for_each([&](std::uint64_t, const auto& user) {
    if (!oldest || last_end(*user) < last_end(*oldest)) oldest = user.get();
    return true;
  });
  if (oldest) all.erase(oldest->user_id);
}

/// Moves the entry to the front, or makes it there.
RecentUse::Runs& latest_runs(std::vector<RecentUse::Runs>& jobs, std::uint32_t checksum, TimeS now) {
  auto found = std::ranges::find(jobs, checksum, &RecentUse::Runs::checksum);
  if (found == jobs.end()) {
    if (jobs.size() >= RecentUse::kJobsMax) jobs.pop_back();
    found = jobs.insert(jobs.end(), {.checksum = checksum, .last_end = now});
  }
  std::rotate(jobs.begin(), found, found + 1);
  RecentUse::Runs& runs = jobs.front();
  if (const std::int64_t weeks = weeks_between(std::exchange(runs.last_end, now), now); weeks > 0) {
    runs.in_week_before = weeks == 1 ? runs.in_week : PeakUse();
    runs.in_week = {};
  }
  return runs;
}

std::optional<std::uint32_t> finite_minutes(std::uint32_t time_limit, const model::Partition* partition) {
  model::Job job;
  job.time_limit = time_limit;
  const std::uint32_t minutes = partition ? model::time_limit_in(job, *partition) : time_limit;
  return minutes < kNoVal32 ? std::optional(minutes) : std::nullopt;
}

std::string advice_line(const PeakUse& use, std::optional<std::uint64_t> mib, std::optional<std::uint64_t> minutes) {
  const std::string memory = fmt::format("{} MiB per node", use.mib.of_successes);
  const std::string time = fmt::format("{} min", (use.seconds.of_successes + 59) / 60);
  const bool has_both = mib && minutes;
  return fmt::format("{} recent runs of this job used at most {}{}{}; consider {}{}{}", use.successes,
                     mib ? memory : "", has_both ? " and " : "", minutes ? time : "", mib ? memory_option(*mib) : "",
                     has_both ? " " : "", minutes ? time_option(*minutes) : "");
}

}  // namespace

PeakUse RecentUse::Runs::recent(TimeS now) const {
  const std::int64_t weeks = weeks_between(last_end, now);
  PeakUse use = weeks <= 1 ? in_week : PeakUse();
  if (weeks <= 0) use.add(in_week_before);
  return use;
}

void note_recent_use(ClusterState& state, const model::Job& job) {
  const model::JobRequest& request = *job.request;
  if (!state.settings.records_recent_use || !has_own_name(request) || job.het || !job.allocation) return;
  const RecentUse* known = state.recent_use.find(request.user_id);
  auto user = std::make_shared<RecentUse>(known ? *known : RecentUse{request.user_id, {}});
  if (!known && state.recent_use.size() >= RecentUse::kUsersMax) forget_least_recent_user(state.recent_use);

  PeakUse& use = latest_runs(user->jobs, name_and_size_checksum(request), state.now).in_week;
  use.add(job, RunUse(job, finite_minutes(job.time_limit, state.partition(job.partition))), end_of_run(job));
  use.mib.forbids_less |= job.allocation->shares.size() > request.min_nodes;  // the next run may have fewer nodes
  state.recent_use.set(request.user_id, std::move(user));
}

std::string request_advice(const ClusterState& state, const SubmitJob& job, std::string_view gather_type, TimeS now) {
  const model::JobRequest& request = job.request;
  const RecentUse* user = state.recent_use.find(request.user_id);
  if (!user || !has_own_name(request)) return "";
  const auto runs = std::ranges::find(user->jobs, name_and_size_checksum(request), &RecentUse::Runs::checksum);
  if (runs == user->jobs.end()) return "";
  const PeakUse use = runs->recent(now);
  if (use.successes < kAdviceRunsMin) return "";

  const model::Partition* partition = state.partition(job.partitions.substr(0, job.partitions.find(',')));
  const model::Amounts asked =
      model::asked_amounts(request, state.settings.gres_types, model::memory_of_a_node(partition, state.nodes));
  const auto mib = use.telling_successes < kAdviceRunsMin || !measures_memory(gather_type)
                       ? std::nullopt
                       : use.mib_for(asked.memory_mib / std::max<std::uint64_t>(asked.nodes, 1));
  const auto minutes = use.minutes_for(std::uint64_t{finite_minutes(job.time_limit, partition).value_or(0)} * 60);
  return mib || minutes ? advice_line(use, mib, minutes) : "";
}

void fields(codec::Archive& ar, RecentUse::Runs& runs) {
  ar("checksum", runs.checksum);
  ar("last_end", runs.last_end);
  ar("in_week", runs.in_week);
  ar("in_week_before", runs.in_week_before);
}

void fields(codec::Archive& ar, RecentUse& use) {
  ar("user_id", use.user_id);
  ar("jobs", use.jobs);
}

}  // namespace flurm::state
