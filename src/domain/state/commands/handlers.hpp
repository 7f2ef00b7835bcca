// state/commands/handlers.hpp — one function per command. Internal to the room; apply() calls them.
#pragma once
#include "state/apply.hpp"

namespace flurm::state {

/// After nodes came or went: partitions of all nodes have others now, and reservations too.
void resolve_anew(ClusterState& state);
Reply apply_to(ClusterState& state, const Configure& command);
Reply apply_to(ClusterState& state, const ChangeConfigFiles& command);
Reply apply_to(ClusterState& state, const SubmitJob& command);
Reply apply_to(ClusterState& state, const Schedule& command);
Reply apply_to(ClusterState& state, const CancelJobs& command);
Reply apply_to(ClusterState& state, const UpdateJobs& command);
Reply apply_to(ClusterState& state, const RequeueJobs& command);
Reply apply_to(ClusterState& state, const SuspendJobs& command);
Reply apply_to(ClusterState& state, const EndBatch& command);
Reply apply_to(ClusterState& state, const NodeCleaned& command);
Reply apply_to(ClusterState& state, const LaunchAnswered& command);
Reply apply_to(ClusterState& state, const RegisterNode& command);
Reply apply_to(ClusterState& state, const NodesSeen& command);
Reply apply_to(ClusterState& state, const UpdateNodes& command);
Reply apply_to(ClusterState& state, const PutPartition& command);
Reply apply_to(ClusterState& state, const DeletePartition& command);
Reply apply_to(ClusterState& state, const EffectsDone& command);
Reply apply_to(ClusterState& state, const Tick& command);
Reply apply_to(ClusterState& state, const TopJobs& command);
Reply apply_to(ClusterState& state, const UseFormat& command);
Reply apply_to(ClusterState& state, const SetDrain& command);
Reply apply_to(ClusterState& state, const ResetTime& command);
Reply apply_to(ClusterState& state, const BeginTerm& command);
Reply apply_to(ClusterState& state, const ContradictState& command);
Reply apply_to(ClusterState& state, const AcceptState& command);
Reply apply_to(ClusterState& state, const MemoryReduced& command);
Reply apply_to(ClusterState& state, const RetryChecked& command);
Reply apply_to(ClusterState& state, const JobStalled& command);
Reply apply_to(ClusterState& state, const SetRetryOptions& command);
Reply apply_to(ClusterState& state, const RerunJobs& command);
Reply apply_to(ClusterState& state, const UpdateGpus& command);
Reply apply_to(ClusterState& state, const RequestNodeCheck& command);
Reply apply_to(ClusterState& state, const ChangeBudgets& command);
Reply apply_to(ClusterState& state, const PromoteJobs& command);
Reply apply_to(ClusterState& state, const CountIdle& command);
Reply apply_to(ClusterState& state, const ActOnNodes& command);
Reply apply_to(ClusterState& state, const IdleGpusJudged& command);
/// For the job of a node check, to which neither limits nor the node's drain apply.
Reply submit_check(ClusterState& state, const SubmitJob& command);
bool start_check_job(ClusterState& state, const Schedule::Start& start);
Reply apply_to(ClusterState& state, const PutReservation& command);
Reply apply_to(ClusterState& state, const DeleteReservation& command);
Reply apply_to(ClusterState& state, const AddNodes& command);
Reply apply_to(ClusterState& state, const RemoveNode& command);
Reply apply_to(ClusterState& state, const AwaitStart& command);
Reply apply_to(ClusterState& state, const EndAllocation& command);
Reply apply_to(ClusterState& state, const CreateStep& command);
Reply apply_to(ClusterState& state, const QueueStep& command);
Reply apply_to(ClusterState& state, const EndStep& command);
Reply apply_to(ClusterState& state, const SignalStep& command);
Reply apply_to(ClusterState& state, const UpdateStep& command);
Reply apply_to(ClusterState& state, const EndInactive& command);
Reply apply_to(ClusterState& state, const SubmitHetJob& command);
Reply apply_to(ClusterState& state, const ControllerScriptEnded& command);
Reply apply_to(ClusterState& state, const SetTriggers& command);
Reply apply_to(ClusterState& state, const ClearTriggers& command);
Reply apply_to(ClusterState& state, const NoteEvent& command);
Reply apply_to(ClusterState& state, const RebootNodes& command);
Reply apply_to(ClusterState& state, const PutBooks& command);
Reply apply_to(ClusterState& state, const ForgetReports& command);
Reply apply_to(ClusterState& state, const ReportAll& command);
Reply apply_to(ClusterState& state, const SetDatabase& command);
Reply apply_to(ClusterState& state, const SetBarredUsers& command);
Reply apply_to(ClusterState& state, const UpdateCrontab& command);
Reply apply_to(ClusterState& state, const SetCronStarts& command);
Reply apply_to(ClusterState& state, const SetDampening& command);
Reply apply_to(ClusterState& state, const PreemptJobs& command);
Reply apply_to(ClusterState& state, const PowerNodes& command);
Reply apply_to(ClusterState& state, const SetPowerExceptions& command);
Reply apply_to(ClusterState& state, const SetMigration& command);
Reply apply_to(ClusterState& state, const Adopt& command);
Reply apply_to(ClusterState& state, const ReconcileRestore& command);
Reply apply_to(ClusterState& state, const ChangeSignIns& command);
Reply apply_to(ClusterState& state, const RecordAction& command);
Reply apply_to(ClusterState& state, const SettleDependencies& command);
Reply apply_to(ClusterState& state, const SetBufferPools& command);
Reply apply_to(ClusterState& state, const StageIn& command);
Reply apply_to(ClusterState& state, const BufferStepEnded& command);
Reply apply_to(ClusterState& state, const SetFederation& command);
Reply apply_to(ClusterState& state, const SiblingMessages& command);
Reply apply_to(ClusterState& state, const SiblingEvent& command);
Reply apply_to(ClusterState& state, const FederationTick& command);
Reply apply_to(ClusterState& state, const RemoveSiblingJob& command);
Reply apply_to(ClusterState& state, const ReleaseJobLock& command);
Reply apply_to(ClusterState& state, const SetRouting& command);
Reply apply_to(ClusterState& state, const StartQueuedStep& command);
Reply apply_to(ClusterState& state, const AwaitSteps& command);

/// Sets Node::slurms as ClusterState::migration says.
void mark_slurms_nodes(ClusterState& state);

/// What a partition's configured text means now: its nodes, and the sums shown for it.
Result<void> resolve_partition(const ClusterState& state, model::Partition& partition);

/// The node stops: its jobs are requeued or failed with NODE_FAIL.
void take_node_down(ClusterState& state, model::NodeId id, const std::string& reason, std::uint32_t uid);
/// The same for its jobs alone.
void fail_jobs_on(ClusterState& state, model::NodeId id);

}  // namespace flurm::state
