// model/attempt.cpp — see attempt.hpp.
#include "model/attempt.hpp"

#include <array>

#include "codec/archive.hpp"
#include "model/format.hpp"

namespace flurm::model {

std::string_view outcome_name(Outcome outcome) {
  constexpr auto kNames =
      std::to_array<std::string_view>({"none", "success", "error", "oom", "timeout", "stall", "preempted", "launch",
                                       "node", "cancelled", "requeued", "idle_gpus"});
  const auto index = static_cast<std::size_t>(outcome);
  return kNames[index < kNames.size() ? index : 0];
}

void fields(codec::Archive& ar, Attempt& a) {
  ar("number", a.number);
  ar("job", a.job);
  ar("array_job", a.array_job);
  ar("task", a.task);
  ar("restart_count", a.restart_count);
  ar("user_id", a.user_id);
  ar("account", a.account);
  ar("mcs_label", a.mcs_label);
  ar("start", a.start);
  ar("end", a.end);
  ar("nodes", a.nodes);
  ar("failed_node", a.failed_node);
  ar("outcome", a.outcome);
  ar("exit_code", a.exit_code);
  ar("evidence", a.evidence);
  ar("decision", a.decision);
  ar("preempted_by", a.preempted_by, codec::since(kSafeDefaults));
  ar("suspended_s", a.suspended_s, codec::since(kSafeDefaults));
  ar("gpus", a.gpus, codec::since(kSafeDefaults));
  ar("sequel", a.sequel, codec::since(kSafeDefaults));
  // Earlier formats have only the text.
  if (ar.fills() && ar.version() < kSafeDefaults && !a.decision.empty())
    a.sequel = a.decision.starts_with("Retry ") ? Sequel::retried : Sequel::not_retried;
}

void fields(codec::Archive& ar, IdleGpus& idle) {
  ar("since", idle.since);
  ar("end_at", idle.end_at);
  ar("count", idle.count);
  ar("only_reports", idle.only_reports);
  ar("requeues", idle.requeues);
  ar("has_ended_job", idle.has_ended_job);
  ar("evidence", idle.evidence);
  ar("earlier_gpu_s", idle.earlier_gpu_s);
  ar("counted_until", idle.counted_until);
}

void fields(codec::Archive& ar, KeptNodes& kept) {
  ar("until", kept.until);
  ar("shares", kept.shares);
  ar("are_whole", kept.are_whole);
}

void fields(codec::Archive& ar, Recovery& r) {
  ar("retries", r.retries);
  ar("avoided_nodes", r.avoided_nodes);
  ar("stalled_at", r.stalled_at);
  ar("evidence", r.evidence);
  ar("is_undecided", r.is_undecided);
  ar("base", r.base);
  ar("reason", r.reason);
  ar("idle_gpus", r.idle_gpus, codec::since(21));
  ar("was_signaled", r.was_signaled, codec::since(kSafeDefaults));
  ar("preempted_by", r.preempted_by, codec::since(kSafeDefaults));
  ar("continuations", r.continuations, codec::since(kSafeDefaults));
  ar("kept", r.kept, codec::since(kSafeDefaults));
}

}  // namespace flurm::model
