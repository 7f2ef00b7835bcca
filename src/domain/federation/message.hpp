// federation/message.hpp — what clusters send each other, independent of Slurm's protocol versions.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "model/job.hpp"

namespace flurm::fed {

using model::cluster_bit;
using model::ClusterId;
using model::ClusterSet;
using model::origin_of;

/// The numbers are stored.
enum class Kind : std::uint8_t {
  submit,    // origin to sibling: queue a copy
  rejected,  // sibling to origin: `code`
  lock,
  unlock,
  start,     // holder to origin: `time`
  complete,  // to a sibling: remove the copy. To the origin: it ended with `state` and the wait status `code`
  cancel,    // `signal`, `flags` and `uid`
  requeue,   // holder to origin: `flags` are job state flags
  update,    // origin to sibling: `uid`, and the request in `text`
  updated,   // `code`
  sync,      // `jobs` as of `time`
  watch,     // test `dependencies` for the job named `text` of user `uid`
  resolved,  // the results, in `dependencies`
};

constexpr std::string_view kind_name(Kind kind) {
  constexpr std::string_view kNames[] = {"submit",  "rejected", "lock",    "unlock", "start", "complete", "cancel",
                                         "requeue", "update",   "updated", "sync",   "watch", "resolved"};
  return kNames[static_cast<std::size_t>(kind)];
}

/// The layouts of the others have no spare field for a number, and their duplicates do no harm.
constexpr bool is_numbered(Kind kind) { return kind != Kind::watch && kind != Kind::resolved; }

struct JobSummary {
  JobId id;
  std::uint32_t state = 0, exit_code = 0;
  TimeS start_time;
};

/// The number of a sync that may have overtaken queued messages. It shows only that the sender is FLURM.
inline constexpr std::uint64_t kUnorderedSync = 1;

struct Message {
  Kind kind = Kind::submit;
  JobId job;
  /// Increases with each message, so that a receiver can drop duplicates. 0 from Slurm.
  std::uint64_t number = 0;
  std::uint32_t state = 0, code = 0, uid = 0, flags = 0;
  std::uint16_t signal = 0;
  TimeS time;
  ClusterSet viable = 0;  ///< of submit and update
  std::uint32_t run = 0;  ///< of submit: the restart count
  std::string text;
  std::vector<model::Dependency> dependencies;
  std::vector<JobSummary> jobs;  ///< sorted by ID
  std::uint64_t received = 0;    ///< of sync: the last of our messages that its sender had applied
};

void fields(codec::Archive& ar, JobSummary& summary);
void fields(codec::Archive& ar, Message& message);

}  // namespace flurm::fed
