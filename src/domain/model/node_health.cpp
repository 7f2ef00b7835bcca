// model/node_health.cpp — see node_health.hpp.
#include "model/node_health.hpp"

#include <algorithm>

#include "codec/archive.hpp"
#include "model/format.hpp"

namespace flurm::model {

std::string_view event_name(NodeHealth::Event::Kind kind) {
  constexpr auto kNames = std::to_array<std::string_view>(
      {"suspect", "quarantine", "reboot", "drain", "check_passed", "check_failed", "no_check", "resume"});
  const auto index = static_cast<std::size_t>(kind);
  return kNames[index < kNames.size() ? index : 0];
}

bool NodeHealth::has_quarantined_gpu() const {
  return std::ranges::count(gpus, Stage::quarantined, &GpuHealth::stage) != 0;
}

const GpuHealth* NodeHealth::find_gpu(std::uint32_t number) const {
  const auto found = std::ranges::find(gpus, number, &GpuHealth::number);
  return found == gpus.end() ? nullptr : &*found;
}

GpuHealth& NodeHealth::edit_gpu(std::uint32_t number) {
  auto place = std::ranges::lower_bound(gpus, number, {}, &GpuHealth::number);
  if (place == gpus.end() || place->number != number) place = gpus.emplace(place);
  place->number = number;
  return *place;
}

JobId array_id_of(const Job& job) { return job.array ? job.array->array_job : JobId{}; }

TimeS retry_paused_until(const Job& job) {
  if (!job.recovery || job.recovery->avoided_nodes.empty()) return {};
  return std::max(job.eligible_time, job.submit_time) +
         avoidance_pause_s(std::max<std::uint32_t>(job.recovery->retries, 1) - 1);
}

void fields(codec::Archive& ar, NodeHealth::Evidence& evidence) {
  ar("user_id", evidence.user_id);
  ar("failures", evidence.failures);
  ar("odds_alone", evidence.odds[0]);
  ar("odds_with_others", evidence.odds[1]);
}

void fields(codec::Archive& ar, NodeHealth::Event& event) {
  ar("time", event.time);
  ar("kind", event.kind);
  ar("text", event.text);
  ar("gpu", event.gpu, codec::since(kSafeDefaults));
}

void fields(codec::Archive& ar, GpuHealth& health) {
  ar("number", health.number);
  ar("evidence", health.evidence);
  ar("successes", health.successes);
  ar("first_failure", health.first_failure);
  ar("last_failure", health.last_failure);
  ar("is_reported", health.is_reported);
  ar("stage", health.stage);
  ar("returns", health.returns);
  ar("returned_at", health.returned_at);
  ar("check_failure", health.check_failure);
  ar("reason", health.reason);
  ar("reason_time", health.reason_time);
}

void fields(codec::Archive& ar, NodeHealth& health) {
  ar("evidence", health.evidence);
  ar("successes", health.successes);
  ar("first_failure", health.first_failure);
  ar("last_failure", health.last_failure);
  ar("last_outage", health.last_outage);
  ar("is_reported", health.is_reported);
  ar("stage", health.stage);
  ar("returns", health.returns);
  ar("returned_at", health.returned_at);
  ar("check_job", health.check_job);
  ar("quarantine_max", health.quarantine_max);
  ar("checked_at", health.checked_at);
  ar("check_postponed_at", health.check_postponed_at);
  ar("check_failure", health.check_failure);
  ar("events", health.events);
  ar("event_count", health.event_count);
  ar("gpus", health.gpus, codec::since(kSafeDefaults));
  ar("is_check_requested", health.is_check_requested, codec::since(kSafeDefaults));
}

void fields(codec::Archive& ar, UserFailures::Streak& streak) {
  ar("node", streak.node);
  ar("failures", streak.failures);
  ar("rate", streak.rate);
  ar("last", streak.last);
  ar("is_avoided", streak.is_avoided);
  ar("can_confirm", streak.can_confirm);
  ar("pauses", streak.pauses, codec::since(kSafeDefaults));
  ar("newest_submission", streak.newest_submission, codec::since(kSafeDefaults));
  ar("failed_array", streak.failed_array, codec::since(kSafeDefaults));
  ar("works_elsewhere", streak.works_elsewhere, codec::since(kSafeDefaults));
  ar("gpu", streak.gpu, codec::since(kSafeDefaults));
  ar("common_gpus", streak.common_gpus, codec::since(kSafeDefaults));
}

void fields(codec::Archive& ar, UserFailures& user) {
  ar("user_id", user.user_id);
  ar("rate_after_success", user.after_success.value);
  ar("runs_after_success", user.after_success.runs);
  ar("rate_after_failure", user.after_failure.value);
  ar("runs_after_failure", user.after_failure.runs);
  ar("last_failed", user.last_failed);
  ar("fails_everywhere", user.fails_everywhere);
  ar("streaks", user.streaks);
  ar("gpu_streaks", user.gpu_streaks, codec::since(kSafeDefaults));
}

void fields(codec::Archive& ar, NodeAction& action) {
  ar("kind", action.kind);
  ar("node", action.node);
  ar("remark", action.remark);
  ar("partition", action.partition);
  ar("share", action.share);
  ar("gpu", action.gpu, codec::since(kSafeDefaults));
  ar("gpu_quarantine_max", action.gpu_quarantine_max, codec::since(kSafeDefaults));
}

}  // namespace flurm::model
