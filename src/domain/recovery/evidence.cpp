// recovery/evidence.cpp — see evidence.hpp.
#include "recovery/evidence.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "conf/values.hpp"

namespace flurm::recovery {
namespace {

using model::NodeHealth;
using model::UnitHealth;
using model::UserFailures;
using Evidence = NodeHealth::Evidence;
using Streak = UserFailures::Streak;

constexpr double kBadNodeFails = 0.1;  // of the runs on it
constexpr double kPriorOdds = 0.002;   // that a node is bad
constexpr double kSuspectOdds = 4096;
constexpr double kUserOddsMax = 512;  // below kSuspectOdds, which therefore takes two users beside the one left out
constexpr double kRateMin = 0.01, kRateMax = 0.99;
constexpr std::uint32_t kRateRunsMax = 128, kGuessRuns = 4;  // the first guess weighs as much as so many runs
constexpr std::size_t kUsersMax = 32, kStreaksMax = 64, kAvoidedMax = kStreaksMax / 2;
constexpr std::int64_t kEvidenceKeptS = std::int64_t{30} * 24 * 3600, kOneOutageS = 60;

double odds_of(std::uint32_t stored) { return static_cast<double>(stored) / Evidence::kEven; }
std::uint32_t stored_odds(double odds) {
  return static_cast<std::uint32_t>(std::clamp(odds, 1.0, kUserOddsMax) * Evidence::kEven);
}
double user_odds(const Evidence& each) { return std::min(odds_of(each.odds[0]) * odds_of(each.odds[1]), kUserOddsMax); }
double rate_of(std::uint32_t stored) { return static_cast<double>(stored) / UserFailures::kAlways; }

bool has_evidence(const UnitHealth* health, TimeS now) {
  return health && !health->evidence.empty() && now - health->last_failure < kEvidenceKeptS;
}

double odds_of_all_users(const UnitHealth& health) {
  double odds = 1;
  for (const Evidence& each : health.evidence) odds *= user_odds(each);
  return odds;
}

double odds_without_highest(const UnitHealth& health) {
  if (health.evidence.empty()) return 1;
  return odds_of_all_users(health) / user_odds(*std::ranges::max_element(health.evidence, {}, user_odds));
}

double chance_of_being_bad(const UnitHealth* health, TimeS now) {
  const double odds = kPriorOdds * (has_evidence(health, now) ? odds_of_all_users(*health) : 1);
  return odds / (1 + odds);
}

Evidence& evidence_of(UnitHealth& health, std::uint32_t user_id) {
  auto& list = health.evidence;
  if (const auto known = std::ranges::find(list, user_id, &Evidence::user_id); known != list.end()) return *known;
  if (list.size() == kUsersMax) list.erase(std::ranges::min_element(list, {}, user_odds));
  return list.emplace_back(Evidence{.user_id = user_id});
}

void add_failure(UnitHealth& health, TimeS now, std::uint32_t user_id, bool is_wide, double ratio) {
  if (!has_evidence(&health, now)) {
    forget_evidence(health);
    health.first_failure = now;
  }
  Evidence& evidence = evidence_of(health, user_id);
  ++evidence.failures;
  evidence.odds[is_wide] = stored_odds(odds_of(evidence.odds[is_wide]) * ratio);
  health.last_failure = now;
}

bool has_suspect_gpu(const NodeOfRun& node, TimeS now, std::uint32_t gpu) {
  const model::GpuHealth* health = node.health ? node.health->find_gpu(gpu) : nullptr;
  return health && has_failed_jobs(*health, now);
}

bool has_all_gpus(const NodeOfRun& node) { return node.gpus.size() >= node.gpus_in_service; }

/// If the run had suspect GPUs, the other ones are left out of its failure. Returns whether it had.
bool keep_suspect_gpus(NodeOfRun& node, TimeS now) {
  const auto is_sound = [&](std::uint32_t gpu) { return !has_suspect_gpu(node, now, gpu); };
  if (std::ranges::all_of(node.gpus, is_sound)) return false;
  std::erase_if(node.gpus, is_sound);
  return true;
}

/// The failures that have made a GPU a suspect have also counted against its node so far. A user's avoidance of the
/// whole node stays confirmed.
void exonerate(NodeHealth& node, const model::GpuHealth& suspect) {
  std::erase_if(node.evidence, [&](const Evidence& each) {
    return each.odds[0] < stored_odds(kUserOddsMax) &&
           std::ranges::count(suspect.evidence, each.user_id, &Evidence::user_id) != 0;
  });
}

/// A GPU has all failures of its runs and fewer successes than its node, so it becomes a suspect first if it is alone
/// at fault. The node is first if the failures are spread over its GPUs.
void add_failure(NodeOfRun& node, const WeighedRun& run, std::uint32_t user_id, bool is_wide, double ratio) {
  auto health = std::make_shared<NodeHealth>(node.health ? *node.health : NodeHealth());
  bool blames_gpu = false;
  for (const std::uint32_t number : has_all_gpus(node) ? model::GpuNumbers() : node.gpus) {
    model::GpuHealth& gpu = health->edit_gpu(number);
    add_failure(gpu, run.now, user_id, is_wide, ratio);
    if (!has_failed_jobs(gpu, run.now)) continue;
    blames_gpu = true;
    if (!has_suspect_gpu(node, run.now, number) && !has_failed_jobs(*health, run.now)) exonerate(*health, gpu);
  }
  if (!blames_gpu) add_failure(*health, run.now, user_id, is_wide, ratio);
  if (run.is_outage) health->last_outage = run.now;
  node.health = std::move(health);
}

bool can_be_cleared(const UnitHealth* health, TimeS now, bool is_wide) {
  const auto is_raised = [&](const Evidence& each) { return each.odds[is_wide] > Evidence::kEven; };
  return has_evidence(health, now) && std::ranges::any_of(health->evidence, is_raised);
}

/// A run on one node does not test the network, so each kind of run clears only its own kind of evidence. The highest
/// user's ratio falls separately; otherwise that user could absorb successes and keep the others' evidence alive.
void add_success(UnitHealth& health, bool is_wide) {
  ++health.successes;
  const Evidence* highest = &*std::ranges::max_element(health.evidence, {}, user_odds);
  double rest = 1 - kBadNodeFails;
  for (Evidence& each : health.evidence) {
    const double odds = odds_of(each.odds[is_wide]) * (&each == highest ? 1 - kBadNodeFails : rest);
    if (&each != highest) rest = std::min(odds, 1.0);
    each.odds[is_wide] = stored_odds(odds);
  }
  std::erase_if(health.evidence, [](const Evidence& each) { return user_odds(each) <= 1; });
  if (health.check_failure.empty() && odds_without_highest(health) < kSuspectOdds / 16) health.is_reported = false;
}

void add_success(NodeOfRun& node, TimeS now, bool is_wide) {
  if (!node.health) return;
  const auto is_cleared = [&](std::uint32_t gpu) { return can_be_cleared(node.health->find_gpu(gpu), now, is_wide); };
  const bool clears_node = can_be_cleared(node.health.get(), now, is_wide);
  if (!clears_node && std::ranges::none_of(node.gpus, is_cleared)) return;
  auto health = std::make_shared<NodeHealth>(*node.health);
  if (clears_node) add_success(*health, is_wide);
  for (const std::uint32_t gpu : node.gpus)
    if (is_cleared(gpu)) add_success(health->edit_gpu(gpu), is_wide);
  node.health = std::move(health);
}

/// Of the node, or of the worst GPU that the run had there.
double chance_of_being_bad(const NodeOfRun& node, TimeS now) {
  double chance = chance_of_being_bad(node.health.get(), now);
  for (const std::uint32_t gpu : node.gpus)
    if (node.health) chance = std::max(chance, chance_of_being_bad(node.health->find_gpu(gpu), now));
  return chance;
}

/// Returns the chance that the failure was the job's own.
double weigh_failure(const WeighedRun& run, std::span<NodeOfRun> nodes, std::uint32_t user_id, double own_rate,
                     Weighing& result) {
  std::vector<double> passes;  // the chance that each node lets a run succeed
  double succeeds = 1 - own_rate;
  for (const NodeOfRun& node : nodes)
    succeeds *= passes.emplace_back(1 - kBadNodeFails * chance_of_being_bad(node, run.now));
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const double if_sound = succeeds / passes[i];
    const double ratio = (1 - if_sound * (1 - kBadNodeFails)) / (1 - if_sound);
    const bool had_suspect_gpu = keep_suspect_gpus(nodes[i], run.now);
    if (ratio > 1.01 || nodes.size() <= kStreaksMax) add_failure(nodes[i], run, user_id, nodes.size() > 1, ratio);
    if (had_suspect_gpu || (nodes[i].health && has_failed_jobs(*nodes[i].health, run.now)))
      result.blamed_node = nodes[i].name;
  }
  return own_rate / (1 - succeeds);
}

/// The user's own rate makes so many failures in a row unlikely.
bool is_long_streak(std::uint32_t failures, double rate) {
  constexpr double kByChanceMax = 1e-4;
  constexpr std::uint32_t kShortest = 4, kAlwaysLong = 100;
  double chance = 1;
  for (std::uint32_t i = 0; i < std::min(failures, kAlwaysLong); ++i) chance *= rate;
  return failures >= kShortest && chance <= kByChanceMax;
}

std::vector<Streak>::iterator find_streak(std::vector<Streak>& list, const std::string& node, std::uint32_t gpu) {
  return std::ranges::find_if(list, [&](const Streak& each) { return each.gpu == gpu && each.node == node; });
}

Streak& streak_on(UserFailures& user, const std::string& node, std::uint32_t gpu) {
  auto& list = gpu == model::kWholeNode ? user.streaks : user.gpu_streaks;
  if (const auto known = find_streak(list, node, gpu); known != list.end()) return *known;
  const auto worth = [](const Streak& each) { return std::tuple(each.is_avoided, each.last.v, each.failures); };
  if (list.size() == kStreaksMax) list.erase(std::ranges::min_element(list, {}, worth));
  return list.emplace_back(Streak{.node = node, .rate = user.after_success.value, .gpu = gpu});
}

/// Runs that fail together make the pause grow only once.
void extend_pause(const WeighedRun& run, Streak& streak) {
  if (streak.is_avoided && run.now - streak.last >= model::avoidance_pause_s(0)) ++streak.pauses;
  streak.newest_submission = std::max(streak.newest_submission, run.submitted);
  streak.failed_array = run.array;
}

/// `is_alone`: the run had no other unit of this kind. Returns whether the streak is long.
bool extend_streak(const WeighedRun& run, bool is_alone, Streak& streak, Weighing& result) {
  if (streak.is_avoided && is_alone) result.blamed_node = streak.node;
  if (run.keeps_pauses) extend_pause(run, streak);
  streak.last = run.now;
  streak.can_confirm = streak.can_confirm && is_alone;
  return is_long_streak(++streak.failures, rate_of(streak.rate));
}

/// A run that had all GPUs of the node begins no streak of a GPU, but it is a trial of those that have one.
void extend_gpu_streaks(const WeighedRun& run, const NodeOfRun& node, bool is_alone, UserFailures& user,
                        Weighing& result) {
  for (const std::uint32_t gpu : node.gpus) {
    const auto known = find_streak(user.gpu_streaks, node.name, gpu);
    if (has_all_gpus(node) && (known == user.gpu_streaks.end() || !known->is_avoided)) continue;
    Streak& streak = streak_on(user, node.name, gpu);
    if (extend_streak(run, is_alone, streak, result)) streak.is_avoided = true;
  }
}

/// Returns whether some of the node's GPUs explain its streak, because each of its runs had them.
bool narrow_common_gpus(const NodeOfRun& node, Streak& streak) {
  if (streak.failures == 1) streak.common_gpus = node.gpus;
  std::erase_if(streak.common_gpus, [&](std::uint32_t gpu) { return !std::ranges::binary_search(node.gpus, gpu); });
  return !streak.common_gpus.empty() && streak.common_gpus.size() < node.gpus_in_service;
}

bool had_unit(std::span<const NodeOfRun> nodes, const Streak& streak) {
  const auto node = std::ranges::find(nodes, streak.node, &NodeOfRun::name);
  return node != nodes.end() && (streak.gpu == model::kWholeNode || std::ranges::binary_search(node->gpus, streak.gpu));
}

/// A user who would avoid more than half of the nodes has a fault of their own, until a run succeeds. Without pauses,
/// avoidance was a ban, and the share was a quarter.
void extend_streaks(const WeighedRun& run, std::span<const NodeOfRun> nodes, UserFailures& user, Weighing& result) {
  const auto share = [&](std::size_t parts) {
    return std::clamp<std::size_t>(run.cluster_nodes / parts, 1, kAvoidedMax);
  };
  const std::size_t avoided_max = share(run.keeps_pauses ? 2 : 4);
  if (user.fails_everywhere || nodes.empty() || nodes.size() > share(4)) return;
  for (Streak& each : user.streaks)  // a job that is being debugged goes on failing elsewhere
    if (each.is_avoided && each.node != nodes.front().name) each.can_confirm = false;
  for (Streak& each : user.gpu_streaks)
    if (each.is_avoided && !had_unit(nodes, each)) each.can_confirm = false;
  std::size_t gpus = 0;
  for (const NodeOfRun& node : nodes) gpus += node.gpus.size();
  const bool tells_gpus_apart = gpus <= kAvoidedMax / 2;
  for (const NodeOfRun& node : nodes) {
    Streak& streak = streak_on(user, node.name, model::kWholeNode);
    const bool is_long = extend_streak(run, nodes.size() == 1, streak, result);
    const bool is_explained = narrow_common_gpus(node, streak) && tells_gpus_apart;
    if (is_long && !is_explained) streak.is_avoided = true;
    if (tells_gpus_apart) extend_gpu_streaks(run, node, gpus == 1, user, result);
  }
  if (std::cmp_less_equal(std::ranges::count(user.streaks, true, &Streak::is_avoided), avoided_max) &&
      std::cmp_less_equal(std::ranges::count(user.gpu_streaks, true, &Streak::is_avoided), kAvoidedMax))
    return;
  user.streaks.clear();
  user.gpu_streaks.clear();
  user.fails_everywhere = true;
  result.blamed_node.clear();
}

void end_streaks(const WeighedRun& run, std::span<const NodeOfRun> nodes, std::vector<Streak>& streaks,
                 Weighing& result) {
  std::erase_if(streaks, [&](const Streak& each) { return had_unit(nodes, each); });
  for (Streak& each : streaks) {
    if (each.is_avoided && std::exchange(each.can_confirm, false)) result.confirmed.push_back({each.node, each.gpu});
    each.works_elsewhere = run.keeps_pauses;
  }
}

}  // namespace

bool is_evidence(const model::Job& job, model::Outcome outcome) {
  using enum model::Outcome;
  if (!job.request->req_nodes.empty() || job.cancelled_by != kNoVal32) return false;
  if (job.recovery && job.recovery->was_signaled && (outcome == error || outcome == stall)) return false;
  return outcome == success || outcome == error || outcome == stall || outcome == launch || outcome == node;
}

Weighing weigh_run(const WeighedRun& run, std::span<NodeOfRun> nodes, UserFailures& user) {
  Weighing result;
  const NodeHealth* first = nodes.empty() ? nullptr : nodes.front().health.get();
  if (run.is_outage && first && run.now - first->last_outage < kOneOutageS) return result;
  for (auto* streaks : {&user.streaks, &user.gpu_streaks})
    std::erase_if(*streaks, [&](const Streak& each) { return run.now - each.last >= UserFailures::kAvoidsS; });
  UserFailures::Rate& rate = user.last_failed ? user.after_failure : user.after_success;
  double own_share = 0;
  if (run.has_failed) {
    own_share = weigh_failure(run, nodes, user.user_id, rate_of(rate.value), result);
    extend_streaks(run, nodes, user, result);
  } else {
    for (NodeOfRun& node : nodes) add_success(node, run.now, nodes.size() > 1);
    user.fails_everywhere = false;
    for (auto* streaks : {&user.streaks, &user.gpu_streaks}) end_streaks(run, nodes, *streaks, result);
  }
  rate.runs = std::min(rate.runs + 1, kRateRunsMax);
  const double next = rate_of(rate.value) + (own_share - rate_of(rate.value)) / (rate.runs + kGuessRuns);
  rate.value = static_cast<std::uint32_t>(std::clamp(next, kRateMin, kRateMax) * UserFailures::kAlways);
  user.last_failed = run.has_failed;
  return result;
}

void confirm(NodeHealth& health, std::uint32_t gpu, std::uint32_t user_id) {
  std::vector<Evidence>& evidence = gpu == model::kWholeNode ? health.evidence : health.edit_gpu(gpu).evidence;
  const auto known = std::ranges::find(evidence, user_id, &Evidence::user_id);
  if (known != evidence.end()) known->odds[0] = stored_odds(kUserOddsMax);
}

bool has_failed_jobs(const UnitHealth& health, TimeS now) {
  return has_evidence(&health, now) && odds_without_highest(health) >= kSuspectOdds;
}

std::string evidence_text(const UnitHealth& health, TimeS now) {
  if (!has_evidence(&health, now)) return "";
  std::uint64_t failures = 0;
  for (const Evidence& each : health.evidence) failures += each.failures;
  const std::size_t users = health.evidence.size();
  return fmt::format(
      "{} run{} of {} user{} failed and {} succeeded in {}", failures, failures == 1 ? "" : "s", users,
      users == 1 ? "" : "s", health.successes,
      conf::time_text(static_cast<std::uint32_t>(std::max<std::int64_t>(now - health.first_failure, 1))));
}

void forget_evidence(UnitHealth& health) {
  health.evidence.clear();
  health.successes = 0;
  if (health.check_failure.empty()) health.is_reported = false;
}

}  // namespace flurm::recovery
