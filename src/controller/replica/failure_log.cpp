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

void log_job_failure(const model::Job& old, const model::Job& job) {
  if (requeue_count(job) > requeue_count(old))
    log(Level::info, "job.requeued",
        {{"job_id", job.id.v}, {"restarts", requeue_count(job)}, {"failed_node", job.failed_node.str()}});
  if (job.state.base == model::JobBase::node_fail && old.state.base != model::JobBase::node_fail)
    log(Level::warn, "job.node_failed",
        {{"job_id", job.id.v}, {"state", "NODE_FAIL"}, {"node", job.failed_node.str()}});
}

void log_node_reboot(const model::Node& old, const model::Node& node) {
  // The boot time is computed from the uptime, so it varies by a second.
  if (!old.boot_time || old.asleep() || node.boot_time <= old.boot_time + 1 || node.boot_time <= old.last_response)
    return;
  log(Level::info, "node.rebooted",
      {{"node", node.config.name}, {"boot_time", node.boot_time.v}, {"reason", node.reason}});
}

}  // namespace

FailureLog::FailureLog(io::Loop& loop, Replica& replica) : replica_(replica), timer_(loop, [this] { flush(); }) {}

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
  PersistentMap<model::Job>::diff(before->jobs, logged_->jobs, [](std::uint64_t, const auto& old, const auto& job) {
    if (job) log_job_failure(old ? *old : kNewJob, *job);
  });
}

}  // namespace flurm::ctld
