// stepd/announcement.cpp — see announcement.hpp.
#include "stepd/announcement.hpp"

#include <signal.h>

#include "exec/step_key.hpp"
#include "exec/step_messages.hpp"
#include "fmt/format.h"

namespace flurm::stepd {
namespace {

std::string step_text(const AnnouncementContext& context) {
  if (context.step_id == kBatchStep) return fmt::format("JOB {}", context.job_id);
  return "STEP " + exec::step_text({.job_id = context.job_id, .step_id = context.step_id});
}

}  // namespace

std::optional<std::string> announcement(std::uint16_t signal, const AnnouncementContext& context) {
  const std::string step = step_text(context);
  const auto cancelled = [&](std::string_view reason) {
    return fmt::format("*** {} ON {} CANCELLED AT {}{} ***", step, context.node, context.local_time, reason);
  };
  switch (signal) {
    case exec::kSignalTimeLimit:
      return cancelled(" DUE TO TIME LIMIT");
    case exec::kSignalPreempted:
      return cancelled(" DUE TO PREEMPTION");
    case exec::kSignalNodeFail:
      return cancelled(" DUE TO NODE FAILURE, SEE SLURMCTLD LOG FOR DETAILS");
    case exec::kSignalRequeued:
      return cancelled(" DUE TO JOB REQUEUE");
    case exec::kSignalFailure:
      return fmt::format("*** {} ON {} FAILED (non-zero exit code or other failure mode) ***", step, context.node);
    case exec::kSignalUncorrectableMemory:
      return fmt::format("*** {} ON {} UNCORRECTABLE MEMORY ERROR AT {} ***", step, context.node, context.local_time);
    case SIGTERM:
    case SIGKILL:
      return cancelled("");
    case exec::kSignalTermKill:
      return cancelled(" DUE TO TASK FAILURE");
    default:
      return std::nullopt;
  }
}

std::string unkillable_text(const AnnouncementContext& context) {
  return fmt::format("*** {} STEPD TERMINATED ON {} AT {} DUE TO JOB NOT ENDING WITH SIGNALS ***", step_text(context),
                     context.node, context.local_time);
}

}  // namespace flurm::stepd
