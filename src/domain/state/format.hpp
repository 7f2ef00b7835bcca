// state/format.hpp — the number of the stored form, in front of everything that is stored or sent to other controllers.
//
// A release reads kOldestFormat to kFormat, and refuses others by name instead of misreading them. Controllers of two
// releases may work side by side, so what they store and tell each other is written in the format *in use*,
// ClusterState::format, which the command UseFormat raises when all members know a newer one. Until then nothing that is
// newer may get into the state.
//
// A format is frozen once it is on the published main branch, because ./quickstart reopens the cluster of an earlier
// checkout. The first change after that
//   - raises kNewest in format.cpp by one, and names there what users get (Feature).
// Every such change
//   - stores a new field last in its fields(), with since(<format>); it keeps the value that a reader of an older format
//     gives it for as long as that is in use;
//   - declares the first format of a new command in command_table.cpp, and that of an old command with a new field in
//     format_of_fields() (format.cpp): until then it is refused;
//   - asks for state.format in apply(), where an old command comes to do something else; a constant here gives that format
//     a name.
#pragma once
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "codec/pack.hpp"
#include "codec/unpack.hpp"
#include "model/format.hpp"

namespace flurm::state {

/// The newest format that this build knows. Defined in format.cpp alone, so that a build of the next release, for tests,
/// differs in one file (src/programs/programs.cmake).
extern const std::uint16_t kFormat;
/// What is in use in a new cluster: the first release's, the oldest that is read and written.
using model::kOldestFormat;

/// From which on each run of a job has a SLUID.
inline constexpr std::uint16_t kHasSluids = 11;
/// From which on --requeue=expedite means something.
inline constexpr std::uint16_t kExpeditesRequeues = 11;
/// The first format with the instance IDs and types of nodes.
inline constexpr std::uint16_t kHasCloudInstances = 11;
/// The first format in which an EXTERNAL node does not wait for a registration.
inline constexpr std::uint16_t kHasExternalNodes = 11;
/// From which on mails tell of time limits and of dependencies that can never be fulfilled.
inline constexpr std::uint16_t kMailsWarnings = 12;
/// From which on JobCompType acts.
inline constexpr std::uint16_t kLogsCompletions = 12;

/// From which on jobs are counted, and each remembers what it used.
inline constexpr std::uint16_t kCountsJobs = 12;

/// From which on a job that got SIGSTOP is STOPPED until SIGCONT.
inline constexpr std::uint16_t kShowsStopped = 12;

/// From which on other jobs can have the cores of one that a person suspended.
inline constexpr std::uint16_t kSuspendedLeaveCores = 12;

/// From which on nodes are switched off and on.
inline constexpr std::uint16_t kSavesPower = 12;
/// From which on --batch chooses the node of the script.
inline constexpr std::uint16_t kChoosesBatchHost = 12;
/// From which on PriorityFlags=INCR_ONLY acts.
inline constexpr std::uint16_t kKeepsPriorities = 12;
/// From which on a cluster can come from Slurm, and go back.
inline constexpr std::uint16_t kMigrates = 12;
/// From which on nodes are rebooted for the features that a job asks for, and requests can name a PowerAction.
inline constexpr std::uint16_t kChangesFeatures = 12;
/// From which on jobs can have burst buffers.
inline constexpr std::uint16_t kHasBurstBuffers = 12;

/// From which on a user's hold leaves an operator's as it is.
inline constexpr std::uint16_t kKeepsOperatorsHolds = 13;
/// From which on time limits wait for a job to be launched, and for what nodes have to tell after an outage.
inline constexpr std::uint16_t kWaitsForNodes = 13;
/// From which on lists of licenses may have gaps, and those behind a semicolon count for usage and limits.
inline constexpr std::uint16_t kReadsLicensesAsSlurm = 13;

/// From which on the cluster can be a member of a federation.
inline constexpr std::uint16_t kFederates = 15;
/// From this format on, limits follow Slurm 26.05: operators' overrides, relative QOS, sums of heterogeneous jobs,
/// licenses that are in use elsewhere or no longer exist, and reserved GRES.
inline constexpr std::uint16_t kHasCurrentLimits = 15;
/// The first format with srun --async, swait and ports of jobs.
inline constexpr std::uint16_t kManagesSteps = 15;
/// From this format on, a restored state is compared with accounting.
inline constexpr std::uint16_t kReconcilesRestores = 15;
/// From this format on, a controller beside slurmctld adds up both sides' usage and avoids Slurm's reservations.
inline constexpr std::uint16_t kSharesWithSlurm = 15;
/// The first format with each user's recent run times.
inline constexpr std::uint16_t kKeepsRunTimes = 15;
/// The first format in which KILL_FAIL_JOB and KILL_NO_SIG_FAIL have an effect.
inline constexpr std::uint16_t kHonorsKillFlags = 15;
/// The first format with strigger --draining and --resume.
inline constexpr std::uint16_t kTriggersOnDraining = 15;
/// The first format with strigger --burst_buffer.
inline constexpr std::uint16_t kTriggersOnBuffers = 15;
/// The first format with PrologFlags=DeferBatch and ForceRequeueOnFail.
inline constexpr std::uint16_t kHasPrologFlags = 15;
/// The first format in which slurmd -F takes the place of a FUTURE node.
inline constexpr std::uint16_t kMapsFutureNodes = 15;
/// The first format with a node's ResumeAfter= and Topology= in updates, and with scontrol reboot force.
inline constexpr std::uint16_t kUpdatesNodesAsSlurm = 15;
/// The first format with JobRequest::trial_nodes.
inline constexpr std::uint16_t kKeepsTrialNodes = 15;
/// The first format with lists of node counts, such as --nodes=2,4.
inline constexpr std::uint16_t kHasNodeCountLists = 15;
/// From this format on, DefCpuPerGPU and DefMemPerGPU are not copied into a job at its submission.
inline constexpr std::uint16_t kDerivesGpuDefaults = 15;
/// From this format on, only operators release a job with the reason JobHoldMaxRequeue.
inline constexpr std::uint16_t kGuardsMaxRequeueHolds = 15;
/// From this format on, an operator's release also resets a priority that was set directly.
inline constexpr std::uint16_t kReleaseResetsPriority = 15;
/// From this format on, an update of a job's nodes recomputes JobRequest::any_of_nodes and the use of its minimum.
inline constexpr std::uint16_t kUpdatesNodeChoice = 15;
/// From this format on, a running job cannot leave a reservation that its partition or QOS requires.
inline constexpr std::uint16_t kKeepsRequiredReservations = 15;
/// From this format on, accounting gets the pending reason of array tasks that end before they start.
inline constexpr std::uint16_t kReportsTaskReasons = 15;

/// From this format on, users release only their own holds, do not update an expedited job, and give nodes only to
/// their own jobs.
inline constexpr std::uint16_t kRestrictsUserUpdates = 16;

/// The first format with `flurm cluster reset-time`.
inline constexpr std::uint16_t kResetsTime = 17;
/// From this format on, an account that is moved takes its usage along, and a QOS's raw usage can be set.
inline constexpr std::uint16_t kAdjustsUsage = 17;
/// From this format on, powered-down cloud nodes are reported to accounting again when the node list changes.
inline constexpr std::uint16_t kReportsCloudNodesAgain = 17;

/// What a format brought that users can see.
struct Feature {
  std::uint16_t since;
  std::string_view name;
};
std::span<const Feature> features();

/// u16 format (big-endian), then the value in it.
template <class T>
std::string pack_with_format(const T& value, std::uint16_t format) {
  return codec::pack(format, format) + codec::pack(value, format);
}

/// Errors: corrupt, also for formats that this release does not read; the text begins with `what`. `also`: an earlier one
/// that it may be in.
template <class T>
Result<T> unpack_with_format(std::string_view bytes, std::string_view what, std::uint16_t also = kOldestFormat) {
  if (bytes.size() < 2) return fail(Errc::corrupt, "{}: {} bytes", what, bytes.size());
  const auto format = codec::unpack<std::uint16_t>(bytes.substr(0, 2), kFormat);
  if (!format || ((*format < kOldestFormat || *format > kFormat) && *format != also))
    return fail(Errc::corrupt, "{}: format {}, this release reads formats {} to {}", what, format ? *format : 0,
                kOldestFormat, kFormat);
  auto value = codec::unpack<T>(bytes.substr(2), *format);
  if (!value) return fail(Errc::corrupt, "{}: {}", what, value.error().text);
  return value;
}

}  // namespace flurm::state
