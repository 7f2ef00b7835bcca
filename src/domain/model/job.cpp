// model/job.cpp — the stored form of jobs, and what follows from it.
// Field order is the stored format: new fields go last, with since(<format of the state>); see model/format.hpp.
#include "model/job.hpp"

#include <algorithm>

#include "codec/archive.hpp"
#include "model/format.hpp"
#include "model/job_attributes.hpp"

namespace flurm::model {
namespace {

/// A shared, immutable value stored in place.
template <class T>
void shared(codec::Archive& ar, const char* name, std::shared_ptr<const T>& value) {
  if (ar.fills()) {
    auto filled = std::make_shared<T>();
    ar(name, *filled);
    value = std::move(filled);
  } else if (value) {
    ar(name, const_cast<T&>(*value));  // an archive that does not fill only reads
  } else {
    T empty;
    ar(name, empty);
  }
}

/// The same, which may be absent.
template <class T>
void shared_optional(codec::Archive& ar, const char* name, std::shared_ptr<const T>& value) {
  bool present = value != nullptr;
  if (ar.kind() == codec::Kind::dump) {
    std::optional<T> shown = present ? std::optional(*value) : std::nullopt;
    return ar(name, codec::present_bool(shown));
  }
  ar("present", present);
  if (present) {
    shared(ar, name, value);
  } else if (ar.fills()) {
    value.reset();
  }
}

}  // namespace

std::uint64_t Allocation::most_memory_mib() const {
  std::uint64_t most = 0;
  for (const NodeShare& share : shares) most = std::max(most, share.memory_mib);
  return most;
}

std::uint32_t Allocation::total_cpus() const {
  std::uint32_t total = 0;
  for (const NodeShare& share : shares) total += share.cpus;
  return total;
}

const NodeShare* Allocation::share_on(NodeId node) const {
  const auto at = std::ranges::lower_bound(shares, node, {}, &NodeShare::node);  // there may be thousands
  return at != shares.end() && at->node == node ? &*at : nullptr;
}

bool Job::misses_deadline(TimeS now) const {
  if (runs_elsewhere()) return false;
  if (!request->deadline) return false;
  const bool could_start = priority != 0 && dependencies.empty() && request->begin_time <= now;
  std::int64_t minutes = 0;
  if (could_start && request->time_min != kNoVal32 && request->time_min != 0)
    minutes = request->time_min;
  else if (could_start && time_limit != kNoVal32 && time_limit != kInfinite32)
    minutes = time_limit;
  return request->deadline < std::max(now + minutes * 60, now + 1);
}

std::uint64_t gpu_count(const NodeShare& share) {
  std::uint64_t count = 0;
  for (const GresShare& each : share.gres) count += each.name == "gpu" ? each.used_up() : 0;
  return count;
}

std::int64_t Job::run_time(TimeS now) const {
  if (!start_time || state.pending()) return 0;
  if (state.suspended()) return ran_before_suspend_s;
  const TimeS until = state.ended() || (end_time && end_time < now && !state.running()) ? end_time : now;
  if (suspend_time) return until - suspend_time + ran_before_suspend_s;
  return std::max<std::int64_t>(until - start_time, 0);
}

void fields(codec::Archive& ar, JobPayload& p) {
  ar("script", codec::bytes(p.script));
  ar("argv", p.argv);
  ar("environment", p.environment);
  ar("spank_environment", p.spank_environment);
  if (ar.version() < kOldestFormat) return;
  ar("x11_cookie", codec::secret(p.x11_cookie));
  ar("x11_target", p.x11_target);
  ar("x11_target_port", p.x11_target_port);
}

void fields(codec::Archive& ar, JobRequest& r) {
  for_each_job_attribute(
      [&](auto attribute, auto member) { ar(attribute.name, member(r), codec::since(attribute.since)); });
}

void fields(codec::Archive& ar, Dependency& d) {
  ar("type", d.type);
  ar("job", d.job);
  ar("task", d.task);
  ar("after_minutes", d.after_minutes);
  ar("or_next", d.or_next);
  ar("state", d.state);
}

void fields(codec::Archive& ar, ArrayPart& a) {
  ar("array_job", a.array_job);
  ar("task", a.task);
  ar("pending", a.pending);
  ar("max_running", a.max_running);
  ar("task_count", a.task_count);
  ar("task_min", a.task_min);
  ar("task_max", a.task_max);
  ar("task_step", a.task_step);
  ar("tasks_ended", a.tasks_ended);
  ar("least_status", a.least_status);
  ar("worst_status", a.worst_status);
  ar("task_begun", a.task_begun);
  ar("task_requeued", a.task_requeued);
}

void fields(codec::Archive& ar, HetPart& h) {
  ar("offset", h.offset);
  ar("components", h.components);
  if (ar.fills() && h.offset >= h.components.size()) ar.reject("heterogeneous job offset is out of range");
}

void fields(codec::Archive& ar, NodeShare& s) {
  ar("node", s.node);
  ar("cpus", s.cpus);
  ar("memory_mib", s.memory_mib);
  ar("cores", s.cores);
  if (ar.version() < kOldestFormat) return;
  ar("gres", s.gres);
}

void fields(codec::Archive& ar, SegmentChannel& s) {
  ar("channel", s.channel);
  ar("nodes", s.nodes);
}

void fields(codec::Archive& ar, Allocation& a) {
  ar("shares", a.shares);
  ar("nodes", a.nodes);
  ar("whole_node", a.whole_node);
  ar("resv_ports", a.resv_ports, codec::since(15));
  ar("license_choice", a.license_choice, codec::since(15));
  ar("imex_channel", a.imex_channel, codec::since(15));
  ar("layer_licenses", a.layer_licenses, codec::since(19));
  ar("segment_channels", a.segment_channels, codec::since(19));
  ar("reduced_memory_mib", a.reduced_memory_mib, codec::since(19));
}

void fields(codec::Archive& ar, JobState& s) {
  ar("base", s.base);
  ar("flags", s.flags);
}

void fields(codec::Archive& ar, PriorityReached& r) {
  ar("partition", r.partition);
  ar("sum", r.sum);
}

void fields(codec::Archive& ar, Job& j) {
  ar("id", j.id);
  shared(ar, "request", j.request);
  shared(ar, "payload", j.payload);
  progress_fields(ar, j);
}

void progress_fields(codec::Archive& ar, Job& j) {
  ar("array", codec::present_bool(j.array));
  ar("state", j.state);
  ar("reason", j.reason);
  ar("state_desc", j.state_desc);
  ar("dependencies", j.dependencies);
  ar("priority", j.priority);
  ar("direct_set_priority", j.direct_set_priority);
  ar("time_limit", j.time_limit);
  ar("partition", j.partition);
  ar("submit_time", j.submit_time);
  ar("eligible_time", j.eligible_time);
  ar("accrue_time", j.accrue_time);
  ar("start_time", j.start_time);
  ar("end_time", j.end_time);
  ar("suspend_time", j.suspend_time);
  ar("resize_time", j.resize_time);
  ar("last_sched_eval", j.last_sched_eval);
  ar("preempt_time", j.preempt_time);
  ar("suspended_s", j.suspended_s);
  ar("ran_before_suspend_s", j.ran_before_suspend_s);
  ar("time_limit_signaled", j.time_limit_signaled);
  ar("restart_count", j.restart_count);
  ar("exit_code", j.exit_code);
  ar("derived_exit_code", j.derived_exit_code);
  ar("cancelled_by", j.cancelled_by);
  ar("batch_host", j.batch_host);
  ar("failed_node", j.failed_node);
  ar("sched_nodes", j.sched_nodes);
  ar("requeue_allowed", j.requeue_allowed);
  shared_optional(ar, "allocation", j.allocation);
  ar("completing_nodes", j.completing_nodes);
  ar("launched", j.launched);
  ar("launch_failures", j.launch_failures);
  ar("preferred", j.preferred);
  ar("reservation", j.reservation);
  ar("next_step", j.next_step);
  ar("start_awaited", j.start_awaited);
  ar("het", codec::present_bool(j.het));
  ar("controller_epilog", j.controller_epilog);
  ar("assoc", j.assoc);
  ar("qos", j.qos);
  ar("waited_for", j.waited_for);
  ar("batch_step", j.batch_step);
  ar("extern_step", j.extern_step);
  usage_field(ar, j.extern_usage);
  shared_optional(ar, "cron", j.cron);
  ar("waits_turn", j.waits_turn);
  ar("turn", j.turn);
  ar("started_by", j.started_by);
  ar("steps_energy_j", j.steps_energy_j);
  ar("qos_by_operator", j.qos_by_operator);
  ar("time_limit_implied", j.time_limit_implied, codec::since(15));
  ar("limits_overridden", j.limits_overridden, codec::since(15));
  ar("other_partitions", j.other_partitions);
  ar("next_step_node", j.next_step_node, codec::since(11));
  ar("sluid", j.sluid, codec::since(11));
  ar("epilog_failed", j.epilog_failed, codec::since(11));
  ar("priority_reached", j.priority_reached, codec::since(12));
  ar("db_index", j.db_index, codec::since(12));
  ar("script_cpu_us", j.used.script_cpu_us, codec::since(12));
  ar("steps_cpu_us", j.used.steps_cpu_us, codec::since(12));
  ar("node_memory_bytes", j.used.node_memory_bytes, codec::since(12));
  if (ar.version() >= 12) shared_optional(ar, "buffer", j.buffer);
  ar("fed", codec::present_bool(j.fed), codec::since(15));
  ar("outcome", j.outcome, codec::since(20));
  ar("recovery", codec::present_bool(j.recovery), codec::since(20));
  ar("predicted_s", j.predicted_s, codec::since(21));
  ar("gpu_percent", j.used.gpu_percent, codec::since(21));
  ar("gpu_memory_bytes", j.used.gpu_memory_bytes, codec::since(21));
  ar("is_only_promoted", j.is_only_promoted, codec::since(kSafeDefaults));
}

std::string record_name(const Job& job) {
  if (!job.array) return std::to_string(job.id.v);
  if (job.array->task != kNoVal32) return fmt::format("{}_{}", job.array->array_job.v, job.array->task);
  return fmt::format("{}_[{}]", job.array->array_job.v, job.array->pending.text());
}

std::string job_label(const Job& job) {
  return job.het ? fmt::format("{}+{}", job.het->leader().v, job.het->offset) : record_name(job);
}

}  // namespace flurm::model
