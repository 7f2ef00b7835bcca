// model/node_health.hpp — what the outcomes of jobs and deep checks have shown about a node, and what was done about
// it.
#pragma once
#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "model/job.hpp"

namespace flurm::model {

/// In place of a GPU's number: the node as a whole.
inline constexpr std::uint32_t kWholeNode = kNoVal32;

/// Of a node or a GPU. The stored numbers are integers, so that all controllers agree. The enumerations are stored too,
/// so only append.
struct UnitHealth {
  /// What one user's runs say against the unit.
  struct Evidence {
    static constexpr std::uint32_t kEven = 1024;
    std::uint32_t user_id = 0, failures = 0;
    /// Likelihood ratios of "the unit is bad" in units of 1/kEven, from runs on one node and on several.
    std::array<std::uint32_t, 2> odds{kEven, kEven};
  };
  enum class Stage : std::uint8_t {
    in_service,
    draining_for_check,
    quarantined,
    rebooted,  ///< in quarantine
    held,      ///< in quarantine until an administrator resumes it
    drained,   ///< a GPU, by an administrator
  };

  std::vector<Evidence> evidence;
  std::uint32_t successes = 0;  ///< since `first_failure`
  TimeS first_failure, last_failure;
  bool is_reported = false;  ///< as a suspect

  Stage stage = Stage::in_service;
  std::uint8_t returns = 0;  ///< from quarantine, each soon after the one before
  TimeS returned_at;
  std::string check_failure;  ///< empty: the last check passed, or an administrator has resumed the unit
};

struct GpuHealth : UnitHealth {
  std::uint32_t number = 0;  ///< among the devices of the node's pool "gpu"
  std::string reason;        ///< why it is out of service
  TimeS reason_time;

  bool is_in_service() const { return stage == Stage::in_service; }
  bool is_quarantined() const { return stage == Stage::quarantined || stage == Stage::held; }
};

struct NodeHealth : UnitHealth {
  struct Event {
    enum class Kind : std::uint8_t { suspect, quarantine, reboot, drain, check_passed, check_failed, no_check, resume };
    TimeS time;
    Kind kind = Kind::suspect;
    std::string text;
    std::uint32_t gpu = kWholeNode;
  };

  TimeS last_outage;
  std::vector<GpuHealth> gpus;  ///< those of which something is known, by number

  JobId check_job;                   ///< 0: no check is running
  std::uint32_t quarantine_max = 0;  ///< if that check fails and fewer nodes are in quarantine, this one joins them
  TimeS checked_at, check_postponed_at;
  bool is_check_requested = false;  ///< by an administrator, and it has not started yet

  std::vector<Event> events;  ///< the latest, oldest first
  std::uint64_t event_count = 0;

  /// Null if nothing is known of it.
  const GpuHealth* find_gpu(std::uint32_t number) const;
  /// Adds its record if there is none, which moves the others.
  GpuHealth& edit_gpu(std::uint32_t number);
  /// One that the next check can put back into service.
  bool has_quarantined_gpu() const;
};

/// The word of the API and the log.
std::string_view event_name(NodeHealth::Event::Kind kind);

/// For how long jobs rather wait than run on a node that has failed them, after so many earlier pauses.
constexpr std::int64_t avoidance_pause_s(std::uint32_t earlier_pauses) {
  constexpr std::int64_t kFirstS = 45;
  constexpr std::uint32_t kDoublingsMax = 6;
  return kFirstS << (earlier_pauses < kDoublingsMax ? earlier_pauses : kDoublingsMax);
}

/// After a pause, the node gets one run of the user, and further ones when that has lasted so long.
inline constexpr std::int64_t kTrialRunS = 10;

/// The ID of the job's array; 0: it belongs to none.
JobId array_id_of(const Job& job);

/// Until when a pending retry waits for other nodes than those that have failed it; 0: it avoids none.
TimeS retry_paused_until(const Job& job);

/// How often a user's runs fail by themselves, and on which nodes and GPUs they keep failing.
struct UserFailures {
  static constexpr std::uint32_t kAlways = 1U << 16;
  static constexpr std::int64_t kAvoidsS = std::int64_t{24} * 3600;
  /// The mean of the latest runs, which starts from a guess.
  struct Rate {
    std::uint32_t value = 0;  ///< in units of 1/kAlways
    std::uint32_t runs = 0;
    bool operator==(const Rate&) const = default;
  };
  /// Failures on a node or a GPU without a success there in between.
  struct Streak {
    std::string node;
    std::uint32_t failures = 0;
    std::uint32_t rate = 0;  ///< the user's, before the first of them
    TimeS last;
    bool is_avoided = false;
    bool can_confirm = true;   ///< the runs had no other node, and no run has succeeded elsewhere since it is avoided
    std::uint32_t pauses = 0;  ///< that were followed by another failure
    TimeS newest_submission;   ///< of the jobs that have failed
    JobId failed_array;        ///< of the last run that has failed; 0: that was no array task
    bool works_elsewhere = false;  ///< a run has succeeded on another node since the first failure
    std::uint32_t gpu = kWholeNode;
    std::vector<std::uint32_t> common_gpus{};  ///< of a node: those that each of the failed runs had
    /// The user's jobs prefer other nodes, or other GPUs.
    bool avoids_at(TimeS now) const { return is_avoided && now < last + kAvoidsS; }
    /// Until when a job that was submitted at that time waits for other nodes. If nothing suggests that the node is at
    /// fault, a new job may be the corrected one, and its pause has not grown. Nor has that of a job outside the array
    /// that fails.
    TimeS paused_until(TimeS submitted, JobId array = {}) const {
      const bool is_other = submitted > newest_submission || (failed_array.v != 0 && array != failed_array);
      return last + avoidance_pause_s(is_other && !works_elsewhere ? 0 : pauses);
    }
    bool operator==(const Streak&) const = default;
  };

  std::uint32_t user_id = 0;
  Rate after_success{kAlways / 12}, after_failure{kAlways / 2};
  bool last_failed = false, fails_everywhere = false;
  std::vector<Streak> streaks;
  std::vector<Streak> gpu_streaks{};
  bool operator==(const UserFailures&) const = default;
};

/// A decision of recovery/node_policy.hpp.
struct NodeAction {
  enum class Kind : std::uint8_t {
    report,
    quarantine,
    reboot,
    drain_for_check,
    undrain,
    start_check,
    report_gpu,
    quarantine_gpu,
  };
  Kind kind = Kind::report;
  NodeId node = 0;
  std::string remark;     ///< of a report: why the node or GPU stays in service
  std::string partition;  ///< of a check, like the following
  NodeShare share;
  std::uint32_t gpu = kWholeNode;
  std::uint32_t gpu_quarantine_max = 0;
};

void fields(codec::Archive& ar, NodeHealth::Evidence& evidence);
void fields(codec::Archive& ar, NodeHealth::Event& event);
void fields(codec::Archive& ar, GpuHealth& health);
void fields(codec::Archive& ar, NodeHealth& health);
void fields(codec::Archive& ar, UserFailures::Streak& streak);
void fields(codec::Archive& ar, UserFailures& user);
void fields(codec::Archive& ar, NodeAction& action);

}  // namespace flurm::model
