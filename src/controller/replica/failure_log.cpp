// replica/failure_log.cpp — see failure_log.hpp.
#include "replica/failure_log.hpp"

#include <utility>

#include "base/log.hpp"

namespace flurm::ctld {
namespace {

/// restart_count only grows once the nodes have cleaned up, which an unresponsive node delays.
std::uint32_t requeue_count(const model::Job& job) {
  return job.restart_count + (job.state.base == model::JobBase::pending && job.state.completing() ? 1 : 0);
}

bool has_rebooted(const model::Node& old, const model::Node& node) {
  // The boot time is computed from the uptime, so it varies by a second.
  return old.boot_time && !old.asleep() && node.boot_time > old.boot_time + 1 && node.boot_time > old.last_response;
}

void log_node_reboot(const model::Node& old, const model::Node& node) {
  if (!has_rebooted(old, node)) return;
  log(Level::info, "node.rebooted",
      {{"node", node.config.name},
       {"boot_time", node.boot_time.v},
       {"reason", node.reason},
       {"cause", old.has(model::node_flag::reboot_issued) ? "requested" : "unexpected"}});
}

void log_job_start(const model::Job& old, const model::Job& job) {
  if (!job.allocation || (old.allocation && old.restart_count == job.restart_count)) return;
  log(Level::info, "job.started",
      {{"job_id", job.id.v},
       {"uid", job.request->user_id},
       {"partition", job.partition},
       {"nodes", job.allocation->nodes},
       {"cpus", job.allocation->total_cpus()},
       {"restarts", job.restart_count}});
}

std::string node_failure(const model::Node* old, const model::Node* node) {
  if (!node) return "the node was removed";
  if (old && has_rebooted(*old, *node)) return "the node rebooted";
  if (node->base == model::NodeBase::down) return "the node is down: " + node->reason;
  return "the job is no longer on the node";
}

}  // namespace

FailureLog::FailureLog(io::Loop& loop, Replica& replica) : replica_(replica), timer_(loop, [this] { flush(); }) {
  replica.on_command([this](const state::Command& command) {
    if (logged_) note_cause(command);
  });
}

void FailureLog::note_cause(const state::Command& command) {
  if (const auto* requeue = std::get_if<state::RequeueJobs>(&command)) {
    for (const state::Target& target : requeue->targets)
      causes_.try_emplace(
          target.job, requeue->launch_failed ? "the launch failed" : fmt::format("requested by uid {}", requeue->uid));
  } else if (const auto* preempt = std::get_if<state::PreemptJobs>(&command)) {
    for (const auto& pair : preempt->pairs)
      causes_.try_emplace(pair.job, fmt::format("preempted by job {}", pair.preemptor.v));
  } else if (const auto* script = std::get_if<state::ControllerScriptEnded>(&command);
             script && script->failed && !script->epilog) {
    causes_.try_emplace(script->job, "PrologSlurmctld failed");
  } else if (const auto* launch = std::get_if<state::LaunchAnswered>(&command); launch && launch->rc != Errc::success) {
    causes_.try_emplace(launch->job, errc_text(launch->rc));
  } else if (const auto* end = std::get_if<state::EndBatch>(&command); end && end->slurm_rc != Errc::success) {
    causes_.try_emplace(end->job, errc_text(end->slurm_rc));
  }
}

std::string FailureLog::cause_of(const state::ClusterState& before, const model::Job& job) const {
  for (const JobId id : {job.id, job.array ? job.array->array_job : job.id, job.het ? job.het->leader() : job.id})
    if (const auto noted = causes_.find(id); noted != causes_.end()) return noted->second;
  for (const JobId id : job.het ? job.het->components : std::vector{job.id})
    if (const model::Job* part = logged_->job(id); part && !part->failed_node.empty())
      return node_failure(before.node(part->failed_node), logged_->node(part->failed_node));
  if (const model::Job* old = before.job(job.id); old && old->preempt_time) return "preempted";
  if (job.cron) return "its scrontab entry repeats";
  if (job.buffer && !job.state_desc.empty()) return job.state_desc.str();
  return job.fed ? "its exit code, or a sibling cluster" : "its exit code";
}

void FailureLog::enable(bool enabled) {
  timer_.stop();
  if (logged_) flush();
  logged_ = enabled ? replica_.snapshot() : nullptr;
}

void FailureLog::state_changed() {
  // After each comparison, commands have to copy the parts of the state that they change.
  constexpr std::uint64_t kBatchMs = 100;
  if (logged_ && !timer_.running()) timer_.start(kBatchMs);
}

void FailureLog::flush() {
  static const model::Job kNewJob{};
  const auto before = std::exchange(logged_, replica_.snapshot());
  PersistentMap<model::Node>::diff(before->nodes, logged_->nodes, [](std::uint64_t, const auto& old, const auto& node) {
    if (old && node) log_node_reboot(*old, *node);
  });
  PersistentMap<model::Job>::diff(
      before->jobs, logged_->jobs, [&](std::uint64_t id, const auto& known, const auto& job) {
        if (!job) return;
        const model::Job& old = known ? *known : kNewJob;
        log_job_start(old, *job);
        if (requeue_count(*job) > requeue_count(old))
          log(Level::info, "job.requeued",
              {{"job_id", id},
               {"restarts", requeue_count(*job)},
               {"failed_node", job->failed_node.str()},
               {"cause", cause_of(*before, *job)}});
        if (job->state.base == model::JobBase::node_fail && old.state.base != model::JobBase::node_fail)
          log(Level::warn, "job.node_failed",
              {{"job_id", id},
               {"state", "NODE_FAIL"},
               {"node", job->failed_node.str()},
               {"cause", cause_of(*before, *job)}});
      });
  causes_.clear();
}

}  // namespace flurm::ctld
