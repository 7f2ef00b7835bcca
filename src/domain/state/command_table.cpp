// state/command_table.cpp — see command_table.hpp.
#include "state/command_table.hpp"

#include <array>

#include "state/command.hpp"
#include "state/format.hpp"

namespace flurm::state {
namespace {

template <class Kind>
consteval CommandDeclaration declare(std::string_view name, std::uint16_t first_format) {
  return {detail::kPositionOf<Kind> + 1, name, first_format};
}

// A new command's format is the next one that no release has. The rows of released commands never change.
constexpr std::array kCommandTable = {
    declare<Configure>("Configure", kOldestFormat),
    declare<SubmitJob>("SubmitJob", kOldestFormat),
    declare<Schedule>("Schedule", kOldestFormat),
    declare<CancelJobs>("CancelJobs", kOldestFormat),
    declare<UpdateJobs>("UpdateJobs", kOldestFormat),
    declare<RequeueJobs>("RequeueJobs", kOldestFormat),
    declare<SuspendJobs>("SuspendJobs", kOldestFormat),
    declare<EndBatch>("EndBatch", kOldestFormat),
    declare<NodeCleaned>("NodeCleaned", kOldestFormat),
    declare<LaunchAnswered>("LaunchAnswered", kOldestFormat),
    declare<RegisterNode>("RegisterNode", kOldestFormat),
    declare<NodesSeen>("NodesSeen", kOldestFormat),
    declare<UpdateNodes>("UpdateNodes", kOldestFormat),
    declare<PutPartition>("PutPartition", kOldestFormat),
    declare<DeletePartition>("DeletePartition", kOldestFormat),
    declare<EffectsDone>("EffectsDone", kOldestFormat),
    declare<Tick>("Tick", kOldestFormat),
    declare<TopJobs>("TopJobs", kOldestFormat),
    declare<UseFormat>("UseFormat", kOldestFormat),
    declare<SetDrain>("SetDrain", kOldestFormat),
    declare<PutReservation>("PutReservation", kOldestFormat),
    declare<DeleteReservation>("DeleteReservation", kOldestFormat),
    declare<AddNodes>("AddNodes", kOldestFormat),
    declare<RemoveNode>("RemoveNode", kOldestFormat),
    declare<AwaitStart>("AwaitStart", kOldestFormat),
    declare<EndAllocation>("EndAllocation", kOldestFormat),
    declare<CreateStep>("CreateStep", kOldestFormat),
    declare<QueueStep>("QueueStep", kOldestFormat),
    declare<EndStep>("EndStep", kOldestFormat),
    declare<SignalStep>("SignalStep", kOldestFormat),
    declare<UpdateStep>("UpdateStep", kOldestFormat),
    declare<EndInactive>("EndInactive", kOldestFormat),
    declare<SubmitHetJob>("SubmitHetJob", kOldestFormat),
    declare<ControllerScriptEnded>("ControllerScriptEnded", kOldestFormat),
    declare<SetTriggers>("SetTriggers", kOldestFormat),
    declare<ClearTriggers>("ClearTriggers", kOldestFormat),
    declare<NoteEvent>("NoteEvent", kOldestFormat),
    declare<RebootNodes>("RebootNodes", kOldestFormat),
    declare<PutBooks>("PutBooks", kOldestFormat),
    declare<ForgetReports>("ForgetReports", kOldestFormat),
    declare<ReportAll>("ReportAll", kOldestFormat),
    declare<UpdateCrontab>("UpdateCrontab", kOldestFormat),
    declare<SetCronStarts>("SetCronStarts", kOldestFormat),
    declare<PreemptJobs>("PreemptJobs", kOldestFormat),
    declare<SetDampening>("SetDampening", kOldestFormat),
    declare<PowerNodes>("PowerNodes", 12),
    declare<SetPowerExceptions>("SetPowerExceptions", 12),
    declare<SetMigration>("SetMigration", 12),
    declare<Adopt>("Adopt", 12),
    declare<SettleDependencies>("SettleDependencies", 12),
    declare<SetBufferPools>("SetBufferPools", 12),
    declare<StageIn>("StageIn", 12),
    declare<BufferStepEnded>("BufferStepEnded", 12),
    declare<SetFederation>("SetFederation", 15),
    declare<SiblingMessages>("SiblingMessages", 15),
    declare<SiblingEvent>("SiblingEvent", 15),
    declare<FederationTick>("FederationTick", 15),
    declare<RemoveSiblingJob>("RemoveSiblingJob", 15),
    declare<ReleaseJobLock>("ReleaseJobLock", 15),
    declare<SetRouting>("SetRouting", 15),
    declare<StartQueuedStep>("StartQueuedStep", 15),
    declare<AwaitSteps>("AwaitSteps", 15),
    declare<ReconcileRestore>("ReconcileRestore", 15),
    declare<ChangeSignIns>("ChangeSignIns", 15),
    declare<RecordAction>("RecordAction", 17),
    declare<ResetTime>("ResetTime", 17),
    declare<MemoryReduced>("MemoryReduced", 19),
    declare<RetryChecked>("RetryChecked", 20),
    declare<JobStalled>("JobStalled", 20),
    declare<ActOnNodes>("ActOnNodes", 21),
    declare<IdleGpusJudged>("IdleGpusJudged", 21),
    declare<BeginTerm>("BeginTerm", model::kSafeDefaults),
    declare<ContradictState>("ContradictState", model::kSafeDefaults),
    declare<AcceptState>("AcceptState", model::kSafeDefaults),
    declare<SetDatabase>("SetDatabase", model::kSafeDefaults),
    declare<SetBarredUsers>("SetBarredUsers", model::kSafeDefaults),
    declare<ChangeConfigFiles>("ChangeConfigFiles", model::kSafeDefaults),
    declare<SetRetryOptions>("SetRetryOptions", model::kSafeDefaults),
    declare<RerunJobs>("RerunJobs", model::kSafeDefaults),
    declare<UpdateGpus>("UpdateGpus", model::kSafeDefaults),
    declare<RequestNodeCheck>("RequestNodeCheck", model::kSafeDefaults),
    declare<ChangeBudgets>("ChangeBudgets", model::kSafeDefaults),
    declare<PromoteJobs>("PromoteJobs", model::kSafeDefaults),
    declare<CountIdle>("CountIdle", model::kSafeDefaults),
};

consteval bool declares_every_command() {
  std::size_t number = 0;
  for (const CommandDeclaration& each : kCommandTable)
    if (each.number != ++number) return false;
  return number == std::variant_size_v<CommandKinds>;
}
static_assert(declares_every_command(), "each type in CommandKinds needs a row with its first format, in that order");

}  // namespace

std::span<const CommandDeclaration> command_table() { return kCommandTable; }

std::string_view command_name(const Command& command) { return kCommandTable.at(command.index()).name; }

}  // namespace flurm::state
