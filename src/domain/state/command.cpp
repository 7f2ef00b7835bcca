// state/command.cpp — the stored form of the log's entries. Field order is the format: new fields go last, with
// since(<format>). Where kOldestFormat stands, see model/format.hpp.
#include "state/command.hpp"

#include "acct/fields.hpp"
#include "codec/archive.hpp"
#include "codec/dump.hpp"
#include "state/format.hpp"

namespace flurm::state {
namespace {

/// optional<T> of any T, as a byte and the value.
template <class T>
void maybe(codec::Archive& ar, const char* name, std::optional<T>& value) {
  ar(name, codec::present_bool(value));
}

}  // namespace

void fields(codec::Archive& ar, Configure& c) {
  ar("settings", c.settings);
  ar("nodes", c.nodes);
  ar("partitions", c.partitions);
  ar("keep_updates", c.keep_updates);
  ar("audit_limits", codec::present_bool(c.audit_limits), codec::since(17));
  ar("files", codec::present_bool(c.files), codec::since(model::kSafeDefaults));
}

void fields(codec::Archive& ar, SubmitJob& c) {
  ar("request", c.request);
  ar("payload", c.payload);
  ar("partitions", c.partitions);
  ar("time_limit", c.time_limit);
  ar("dependencies", c.dependencies);
  maybe(ar, "array", c.array);
  ar("operator_priority", c.operator_priority);
  if (ar.version() < kOldestFormat) return;
  maybe(ar, "cron", c.cron);
  if (ar.version() >= 12) maybe(ar, "buffer", c.buffer);
  ar("clusters", c.clusters, codec::since(15));
  ar("sibling_request", codec::bytes(c.sibling_request), codec::since(15));
}

void fields(codec::Archive& ar, Schedule::Start& s) {
  ar("job", s.job);
  ar("task", s.task);
  ar("partition", s.partition);
  ar("shares", s.shares);
  ar("whole_node", s.whole_node);
  ar("preferred", s.preferred);
  if (ar.version() < kOldestFormat) return;
  ar("reservation", s.reservation);
  ar("backfilled", s.backfilled);
  ar("time_limit", s.time_limit);
  ar("boot_features", s.boot_features, codec::since(12));
  ar("license_choice", s.license_choice, codec::since(15));
  ar("layer_licenses", s.layer_licenses, codec::since(19));
  ar("qos", s.qos, codec::since(19));
}

void fields(codec::Archive& ar, Schedule::Wait& w) {
  ar("job", w.job);
  ar("reason", w.reason);
  ar("desc", w.desc);
  ar("expected_start", w.expected_start);
  ar("sched_nodes", w.sched_nodes);
}

void fields(codec::Archive& ar, Schedule& c) {
  ar("starts", c.starts);
  ar("waits", c.waits);
}

void fields(codec::Archive& ar, Target& t) {
  ar("job", t.job);
  ar("tasks", t.tasks);
  ar("whole_array", t.whole_array);
}

void fields(codec::Archive& ar, CancelJobs& c) {
  ar("targets", c.targets);
  ar("signal", c.signal);
  ar("flags", c.flags);
  ar("uid", c.uid);
  ar("admin_comment", c.admin_comment, codec::since(15));
}

void fields(codec::Archive& ar, UpdateJobs& c) {
  ar("targets", c.targets);
  ar("uid", c.uid);
  ar("by_operator", c.by_operator);
  maybe(ar, "priority", c.priority);
  maybe(ar, "hold_by_user", c.hold_by_user);
  maybe(ar, "nice", c.nice);
  maybe(ar, "time_limit", c.time_limit);
  maybe(ar, "time_min", c.time_min);
  ar("partitions", c.partitions);
  ar("name", c.name);
  ar("comment", c.comment);
  ar("admin_comment", c.admin_comment);
  ar("system_comment", c.system_comment);
  ar("extra", c.extra);
  ar("account", c.account);
  ar("qos", c.qos);
  ar("wckey", c.wckey);
  ar("features", c.features);
  ar("prefer", c.prefer);
  ar("req_nodes", c.req_nodes);
  ar("exc_nodes", c.exc_nodes);
  ar("licenses", c.licenses);
  ar("reservation", c.reservation);
  ar("std_out", c.std_out);
  ar("std_err", c.std_err);
  ar("std_in", c.std_in);
  ar("work_dir", c.work_dir);
  ar("mail_user", c.mail_user);
  ar("network", c.network);
  ar("burst_buffer", c.burst_buffer);
  ar("batch_features", c.batch_features);
  ar("cluster_features", c.cluster_features);
  ar("dependency_text", c.dependency_text);
  ar("dependencies", c.dependencies);
  maybe(ar, "begin_time", c.begin_time);
  maybe(ar, "deadline", c.deadline);
  maybe(ar, "end_time", c.end_time);
  maybe(ar, "min_nodes", c.min_nodes);
  maybe(ar, "max_nodes", c.max_nodes);
  maybe(ar, "num_tasks", c.num_tasks);
  maybe(ar, "min_cpus", c.min_cpus);
  maybe(ar, "max_cpus", c.max_cpus);
  maybe(ar, "min_tmp_disk", c.pn_min_tmp_disk);
  maybe(ar, "delay_boot", c.delay_boot);
  maybe(ar, "array_throttle", c.array_throttle);
  maybe(ar, "pn_min_cpus", c.pn_min_cpus);
  maybe(ar, "cpus_per_task", c.cpus_per_task);
  maybe(ar, "requeue", c.requeue);
  maybe(ar, "contiguous", c.contiguous);
  maybe(ar, "shared", c.shared);
  maybe(ar, "core_spec", c.core_spec);
  maybe(ar, "ntasks_per_node", c.ntasks_per_node);
  maybe(ar, "sockets_per_node", c.sockets_per_node);
  maybe(ar, "cores_per_socket", c.cores_per_socket);
  maybe(ar, "threads_per_core", c.threads_per_core);
  maybe(ar, "mail_type", c.mail_type);
  maybe(ar, "pn_min_memory", c.pn_min_memory);
  if (ar.version() < kOldestFormat) return;
  ar("cpus_per_tres", c.cpus_per_tres);
  ar("mem_per_tres", c.mem_per_tres);
  ar("tres_per_job", c.tres_per_job);
  ar("tres_per_node", c.tres_per_node);
  ar("tres_per_socket", c.tres_per_socket);
  ar("tres_per_task", c.tres_per_task);
  ar("tres_bind", c.tres_bind);
  ar("tres_freq", c.tres_freq);
  maybe(ar, "req_switch", c.req_switch);
  maybe(ar, "wait4switch", c.wait4switch);
  maybe(ar, "site_factor", c.site_factor);
  maybe(ar, "reboot", c.reboot);
  ar("reset_accrue_time", c.reset_accrue_time);
  model::for_each_job_attribute([&](auto attribute, auto member) {  // those that came later
    if constexpr (attribute.has(model::job_rule::changes) && attribute.since > kOldestFormat)
      ar(attribute.name, codec::present_bool(member(c)), codec::since(attribute.since));
  });
  if (ar.version() < 15) return;
  maybe(ar, "clusters", c.clusters);
  ar("sibling_request", codec::bytes(c.sibling_request));
  ar("sibling_update", codec::bytes(c.sibling_update));
  ar("sibling_request_before", codec::bytes(c.sibling_request_before));
  ar("origin_message", c.origin_message);
  ar("mcs_label", codec::present_bool(c.mcs_label), codec::since(19));
}

void fields(codec::Archive& ar, RequeueJobs& c) {
  ar("targets", c.targets);
  ar("uid", c.uid);
  ar("hold", c.hold);
  ar("special_exit", c.special_exit);
  ar("launch_failed", c.launch_failed);
  if (ar.version() < kOldestFormat) return;
  ar("running_only", c.running_only);
  ar("keeps_end", c.keeps_end, codec::since(12));
  ar("forced", c.forced, codec::since(15));
  ar("environment_failed", c.environment_failed, codec::since(15));
}

void fields(codec::Archive& ar, SuspendJobs& c) {
  ar("targets", c.targets);
  ar("uid", c.uid);
  ar("resume", c.resume);
}

void fields(codec::Archive& ar, TopJobs& c) {
  ar("jobs", c.jobs);
  ar("uid", c.uid);
  ar("by_operator", c.by_operator);
}

void fields(codec::Archive& ar, EndBatch& c) {
  ar("job", c.job);
  ar("restart_count", c.restart_count);
  ar("node", c.node);
  ar("wait_status", c.wait_status);
  ar("slurm_rc", c.slurm_rc);
  if (ar.version() < kOldestFormat) return;
  ar("usage", codec::present_bool(c.usage));
  ar("ended_at", c.ended_at, codec::since(model::kSafeDefaults));
}

void fields(codec::Archive& ar, NodeCleaned& c) {
  ar("job", c.job);
  ar("node", c.node);
  ar("epilog_rc", c.epilog_rc);
}

void fields(codec::Archive& ar, LaunchAnswered& c) {
  ar("job", c.job);
  ar("restart_count", c.restart_count);
  ar("effect", c.effect);
  ar("rc", c.rc);
}

void fields(codec::Archive& ar, RegisterNode::RunningStep& s) {
  ar("job", s.job);
  ar("slot", s.slot);
}

void fields(codec::Archive& ar, RegisterNode& c) {
  ar("name", c.name);
  ar("protocol_version", c.protocol_version);
  ar("version", c.version);
  ar("arch", c.arch);
  ar("os", c.os);
  ar("features_active", c.features_active);
  ar("cpus", c.cpus);
  ar("boards", c.boards);
  ar("sockets", c.sockets);
  ar("cores", c.cores);
  ar("threads", c.threads);
  ar("real_memory", c.real_memory);
  ar("tmp_disk", c.tmp_disk);
  ar("cpu_load", c.cpu_load);
  ar("free_memory", c.free_memory);
  ar("boot_time", c.boot_time);
  ar("daemon_start_time", c.daemon_start_time);
  ar("running_jobs", c.running_jobs);
  ar("config_overrides", c.config_overrides);
  ar("invalid_reason", c.invalid_reason);
  if (ar.version() < kOldestFormat) return;
  ar("gres", c.gres);
  ar("running_steps", c.running_steps);
  ar("energy", c.energy);
  ar("features_offered", c.features_offered, codec::since(12));
  ar("cpu_spec_list", c.cpu_spec_list, codec::since(15));
  ar("mem_spec_limit", c.mem_spec_limit, codec::since(15));
  ar("may_have_epilog", c.may_have_epilog, codec::since(model::kSafeDefaults));
  ar("config_hash", c.config_hash, codec::since(model::kSafeDefaults));
}

void fields(codec::Archive& ar, NodesSeen::Load& l) {
  ar("node", l.node);
  ar("cpu_load", l.cpu_load);
  ar("free_memory", l.free_memory);
}

void fields(codec::Archive& ar, NodesSeen::Energy& e) {
  ar("node", e.node);
  ar("energy", e.energy);
}

void fields(codec::Archive& ar, NodesSeen& c) {
  ar("answered", c.answered);
  ar("silent", c.silent);
  ar("down", c.down);
  if (ar.version() < kOldestFormat) return;
  ar("measured", c.measured);
}

void fields(codec::Archive& ar, UpdateNodes& c) {
  ar("nodes", c.nodes);
  ar("uid", c.uid);
  maybe(ar, "state", c.state);
  ar("reason", c.reason);
  ar("comment", c.comment);
  ar("extra", c.extra);
  ar("features", c.features);
  ar("features_active", c.features_active);
  ar("gres", c.gres);
  ar("address", c.address);
  ar("hostname", c.hostname);
  maybe(ar, "weight", c.weight);
  maybe(ar, "cpu_bind", c.cpu_bind);
  ar("instance_id", c.instance_id, codec::since(11));
  ar("instance_type", c.instance_type, codec::since(11));
  ar("power_action", c.power_action, codec::since(12));
  ar("resume_after_s", codec::present_bool(c.resume_after_s), codec::since(15));
  ar("topology", codec::present_bool(c.topology), codec::since(15));
}

void fields(codec::Archive& ar, PutPartition& c) {
  ar("partition", c.partition);
  ar("create", c.create);
}

void fields(codec::Archive& ar, DeletePartition& c) { ar("name", c.name); }
void fields(codec::Archive& ar, EffectsDone& c) {
  ar("effects", c.effects);
  ar("node", c.node, codec::since(15));
}
void fields(codec::Archive& ar, Tick& c) {
  if (ar.version() < kOldestFormat) return;
  ar("resv_over_run_s", c.resv_over_run_s);
  ar("usage_reset_due", c.usage_reset_due);
  ar("unheard_until", c.unheard_until, codec::since(13));
  ar("clock_leap_s", c.clock_leap_s, codec::since(model::kSafeDefaults));
}
void fields(codec::Archive& ar, UseFormat& c) { ar("format", c.format); }

void fields(codec::Archive& ar, ResetTime& c) { ar("to", c.to); }

void fields(codec::Archive& ar, MemoryReduced& c) {
  ar("effect", c.effect);
  ar("mib", c.mib);
  ar("failed_node", c.failed_node);
}

void fields(codec::Archive& ar, RetryChecked& c) {
  ar("effect", c.effect);
  ar("refusal", c.refusal);
  maybe(ar, "update", c.update);
  ar("options", c.options);
  ar("avoided_nodes", c.avoided_nodes);
  ar("pause_s", c.pause_s, codec::since(model::kSafeDefaults));
  ar("holds", c.holds, codec::since(model::kSafeDefaults));
  ar("continues", c.continues, codec::since(model::kSafeDefaults));
  ar("keep_nodes_s", c.keep_nodes_s, codec::since(model::kSafeDefaults));
}

void fields(codec::Archive& ar, SetRetryOptions& c) {
  ar("targets", c.targets);
  maybe(ar, "retry", c.options.count);
  maybe(ar, "retry_on", c.options.on);
  maybe(ar, "memory_percent", c.options.memory_percent);
  maybe(ar, "time_percent", c.options.time_percent);
  maybe(ar, "stall_timeout_s", c.options.stall_timeout_s);
  maybe(ar, "stall_file", c.options.stall_file);
  maybe(ar, "exit_codes", c.options.exit_codes);
  maybe(ar, "delay_s", c.options.delay_s);
  maybe(ar, "continuations", c.options.continuations);
}

void fields(codec::Archive& ar, RerunJobs::Group& c) {
  ar("jobs", c.jobs);
  ar("tasks", c.tasks);
  ar("update", c.update);
}

void fields(codec::Archive& ar, RerunJobs::Replaced& c) {
  ar("job", c.job);
  ar("succeeded", c.succeeded);
  ar("failed", c.failed);
  ar("failures", c.failures);
}

void fields(codec::Archive& ar, RerunJobs& c) {
  ar("job", c.job);
  ar("groups", c.groups);
  maybe(ar, "replaced", c.replaced);
  ar("dependents", c.dependents);
}

void fields(codec::Archive& ar, JobStalled& c) {
  ar("job", c.job);
  ar("restart_count", c.restart_count);
  ar("suspend_time", c.suspend_time);
  ar("evidence", c.evidence);
}

void fields(codec::Archive& ar, ActOnNodes& c) {
  ar("actions", c.actions);
  ar("quarantine_max", c.quarantine_max);
  ar("program", c.check.program);
  ar("directory", c.check.directory);
  ar("user", c.check.user);
  ar("uid", c.check.uid);
  ar("gid", c.check.gid);
  ar("minutes", c.check.minutes);
  ar("quarantines", c.check.quarantines);
}

void fields(codec::Archive& ar, IdleGpusJudged& c) {
  ar("job", c.job);
  ar("restart_count", c.restart_count);
  ar("suspend_time", c.suspend_time);
  ar("record", c.record);
  ar("ends_job", c.ends_job);
}

void fields(codec::Archive& ar, SetDrain& c) {
  ar("on", c.on);
  ar("reason", c.reason);
}

void fields(codec::Archive& ar, PutReservation& c) {
  ar("reservation", c.reservation);
  ar("replaces", c.replaces);
  ar("moved_only", c.moved_only);
  ar("next_occurrence", c.next_occurrence);
}

void fields(codec::Archive& ar, DeleteReservation& c) { ar("name", c.name); }
void fields(codec::Archive& ar, AddNodes& c) { ar("nodes", c.nodes); }
void fields(codec::Archive& ar, RemoveNode& c) { ar("name", c.name); }

void fields(codec::Archive& ar, AwaitStart& c) {
  ar("job", c.job);
  ar("or_never", c.or_never);
}

void fields(codec::Archive& ar, EndAllocation& c) {
  ar("job", c.job);
  ar("uid", c.uid);
  ar("wait_status", c.wait_status);
}

void fields(codec::Archive& ar, CreateStep& c) {
  ar("job", c.job);
  ar("restart_count", c.restart_count);
  ar("number", c.slot);
  ar("request", c.request);
  ar("placement", c.placement);
  ar("nodes", c.nodes);
  ar("protocol_version", c.protocol_version);
}

void fields(codec::Archive& ar, QueueStep& c) {
  ar("job", c.job);
  ar("restart_count", c.restart_count);
  ar("request", c.request);
}

void fields(codec::Archive& ar, EndStep& c) {
  ar("job", c.job);
  ar("step", c.step);
  ar("range_first", c.range_first);
  ar("range_last", c.range_last);
  ar("wait_status", c.wait_status);
  ar("usage", codec::present_bool(c.usage));
  ar("ended_at", c.ended_at, codec::since(model::kSafeDefaults));
}

void fields(codec::Archive& ar, SignalStep& c) {
  ar("job", c.job);
  ar("step", c.step);
  ar("signal", c.signal);
  ar("flags", c.flags);
  ar("uid", c.uid);
}

void fields(codec::Archive& ar, EndInactive& c) {
  ar("job", c.job);
  ar("restart_count", c.restart_count);
}

void fields(codec::Archive& ar, UpdateStep& c) {
  ar("job", c.job);
  ar("step", c.step);
  ar("time_limit", c.time_limit);
}

void fields(codec::Archive& ar, SubmitHetJob& c) { ar("components", c.components); }

void fields(codec::Archive& ar, ControllerScriptEnded& c) {
  ar("job", c.job);
  ar("restart_count", c.restart_count);
  ar("effect", c.effect);
  ar("epilog", c.epilog);
  ar("failed", c.failed);
}

void fields(codec::Archive& ar, SetTriggers& c) { ar("triggers", c.triggers); }

void fields(codec::Archive& ar, ClearTriggers& c) {
  ar("uid", c.uid);
  ar("id", c.id);
  ar("job", c.job);
  ar("user_id", c.user_id);
}

void fields(codec::Archive& ar, ForgetReports& c) {
  ar("up_to", c.up_to);
  ar("database_position", c.database_position, codec::since(model::kSafeDefaults));
}
void fields(codec::Archive& ar, SetDatabase& c) { ar("database", c.database); }
void fields(codec::Archive& ar, SetBarredUsers& c) { ar("barred", c.barred); }
void fields(codec::Archive& ar, ReportAll& c) { ar("nodes_only", c.nodes_only); }
void fields(codec::Archive& ar, NoteEvent& c) { ar("event", c.event); }

void fields(codec::Archive& ar, PutBooks::RawUsage& c) {
  ar("qos", c.qos);
  ar("raw", c.raw);
}

void fields(codec::Archive& ar, PutBooks& c) {
  ar("made_for", c.made_for);
  ar("whole", c.whole);
  ar("records", c.records);
  ar("assocs_gone", c.assocs_gone);
  ar("qos_gone", c.qos_gone);
  ar("wckeys_gone", c.wckeys_gone);
  ar("tres_gone", c.tres_gone);
  ar("users_gone", c.users_gone);
  ar("accounts_gone", c.accounts_gone);
  ar("assocs_unused", c.assocs_unused);
  ar("qos_unused", c.qos_unused);
  ar("resources_gone", c.resources_gone);
  ar("qos_raw_usage", c.qos_raw_usage, codec::since(17));
}

void fields(codec::Archive& ar, RebootNodes& c) {
  ar("nodes", c.nodes);
  ar("asap", c.asap);
  ar("next_state", c.next_state);
  ar("reason", c.reason);
  ar("uid", c.uid);
  ar("power_action", c.power_action, codec::since(12));
  ar("force", c.force, codec::since(15));
}

void fields(codec::Archive& ar, UpdateCrontab& c) {
  ar("uid", c.uid);
  ar("text", c.text);
  ar("jobs", c.jobs);
}

void fields(codec::Archive& ar, SetDampening& c) { ar("factor", c.factor); }

void fields(codec::Archive& ar, SetCronStarts::Start& s) {
  ar("job", s.job);
  ar("at", s.at);
}
void fields(codec::Archive& ar, SetCronStarts& c) { ar("starts", c.starts); }

void fields(codec::Archive& ar, PreemptJobs::Pair& p) {
  ar("job", p.job);
  ar("preemptor", p.preemptor);
  ar("partition", p.partition);
}
void fields(codec::Archive& ar, PreemptJobs& c) { ar("pairs", c.pairs); }

void fields(codec::Archive& ar, PowerNodes& c) {
  ar("resume", c.resume);
  ar("suspend", c.suspend);
  ar("off", c.off);
  ar("late", c.late);
  ar("retry", c.retry);
}

void fields(codec::Archive& ar, SetMigration& c) { ar("to", c.to); }

void fields(codec::Archive& ar, SettleDependencies& c) {
  ar("job", c.job);
  ar("dependencies", c.dependencies);
}

void fields(codec::Archive& ar, SetBufferPools& c) { ar("pools", c.pools); }

void fields(codec::Archive& ar, SetFederation& c) {
  ar("name", c.name);
  ar("self", c.self);
  ar("members", c.members);
  maybe(ar, "made_for", c.made_for);
}

void fields(codec::Archive& ar, SiblingMessages& c) {
  ar("from", c.from);
  ar("messages", c.messages);
  ar("copies", c.copies);
}

void fields(codec::Archive& ar, SiblingEvent& c) {
  ar("kind", c.kind);
  ar("cluster", c.cluster);
  ar("host", c.host);
  ar("port", c.port);
  ar("up_to", c.up_to);
  ar("granted", c.granted);
}

void fields(codec::Archive& ar, FederationTick& c) {
  ar("new_leader", c.new_leader);
  ar("resolved", c.resolved);
}

void fields(codec::Archive& ar, RemoveSiblingJob& c) {
  ar("job", c.job);
  ar("cluster", c.cluster);
}

void fields(codec::Archive& ar, ReleaseJobLock& c) { ar("job", c.job); }

void fields(codec::Archive& ar, SetRouting& c) {
  ar("policy", codec::present_bool(c.policy));
  ar("disable", c.disable);
  ar("enable", c.enable);
  ar("loads", codec::present_bool(c.loads));
}

void fields(codec::Archive& ar, StartQueuedStep& c) { ar("step", c.step); }

void fields(codec::Archive& ar, AwaitSteps& c) {
  ar("job", c.job);
  ar("host", c.host);
  ar("port", c.port);
  ar("uid", c.uid);
}

void fields(codec::Archive& ar, RecordAction& c) {
  ar("accounts_commit", c.accounts_commit, codec::since(model::kSafeDefaults));
}

void fields(codec::Archive& ar, StageIn& c) { ar("jobs", c.jobs); }

void fields(codec::Archive& ar, BufferStepEnded& c) {
  ar("job", c.job);
  ar("turn", c.turn);
  maybe(ar, "failure", c.failure);
  ar("tear_down", c.tear_down);
  ar("size", c.size);
  ar("environment", c.environment);
}

void fields(codec::Archive& ar, SetPowerExceptions& c) {
  ar("before", c.before);
  ar("after", c.after);
}

namespace {

// The numbers of the stored form are the positions in CommandKinds, counted from 1: append, never insert.
template <std::size_t... I>
void code_alternative(codec::Archive& ar, Command& command, std::size_t wanted, std::index_sequence<I...>) {
  const auto one = [&]<std::size_t N>() {
    if (N != wanted) return;
    if (ar.fills()) command = std::variant_alternative_t<N, CommandKinds>();
    ar("command", std::get<N>(command));
  };
  (one.template operator()<I>(), ...);
}

void code_audit_request(codec::Archive& ar, std::shared_ptr<const audit::Request>& shared) {
  std::optional<audit::Request> request;
  if (shared) request = *shared;
  maybe(ar, "audit", request);
  if (ar.fills() && request) shared = std::make_shared<const audit::Request>(std::move(*request));
}

template <std::size_t I>
CommandKinds taken(void* kind) {
  return CommandKinds(std::in_place_index<I>, std::move(*static_cast<std::variant_alternative_t<I, CommandKinds>*>(kind)));
}

template <std::size_t... I>
CommandKinds taken_at(std::size_t position, void* kind, std::index_sequence<I...>) {
  constexpr CommandKinds (*kTake[])(void*) = {taken<I>...};
  return kTake[position](kind);
}

}  // namespace

Command::Command(std::size_t position, void* moved_from)
    : CommandKinds(taken_at(position, moved_from, std::make_index_sequence<std::variant_size_v<CommandKinds>>{})) {}
Command::Command() = default;
Command::Command(const Command&) = default;
Command::Command(Command&&) noexcept = default;
Command& Command::operator=(const Command& other) { return *this = Command(other); }
// The variant's own assignment is thousands of functions to compile.
Command& Command::operator=(Command&& other) noexcept {
  if (this == &other) return *this;
  std::destroy_at(this);
  return *std::construct_at(this, std::move(other));
}
Command::~Command() = default;

void fields(codec::Archive& ar, RequestId& id);  // session.cpp

void fields(codec::Archive& ar, Entry& e) {
  ar("now", e.now);
  ar("id", e.id);
  auto number = static_cast<std::uint16_t>(e.command.index() + 1);
  ar("number", number);
  constexpr std::size_t kCount = std::variant_size_v<CommandKinds>;
  if (number == 0 || number > kCount) {
    ar.reject("a command of a later release");
    return;
  }
  code_alternative(ar, e.command, number - 1u, std::make_index_sequence<kCount>{});
  if (ar.version() >= 17) code_audit_request(ar, e.command.audit_request);
}

bool changes_tres(const UpdateJobs& c) {
  return c.cpus_per_tres || c.mem_per_tres || c.tres_per_job || c.tres_per_node || c.tres_per_socket || c.tres_per_task;
}

std::string describe(const Entry& entry) { return codec::dump(entry, kFormat); }

std::string encode(const Entry& entry, std::uint16_t format) {
  FLURM_CHECK(exists_in(format, entry.command), "{} in format {}", command_name(entry.command), format);
  return pack_with_format(entry, format);
}

Result<Entry> decode(std::string_view bytes) {
  return unpack_with_format<Entry>(bytes, "log entry", model::kFormatOfFirstEntries);
}

}  // namespace flurm::state
