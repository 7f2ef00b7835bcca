// state/audit/trail.hpp — the audit trail: who changed what (docs/reference/audit.md).
//
// Records are part of the replicated state, and apply() writes their text. A change to that text therefore needs a new
// state format, like any other change to apply().
#pragma once
#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "base/persistent_map.hpp"
#include "base/types.hpp"
#include "model/format.hpp"

namespace flurm::codec {
class Archive;
}

namespace flurm::state::audit {

/// AuditRetention and AuditMaxSize.
struct Limits {
  std::uint32_t retention_s = 365 * 24 * 3600;
  std::uint32_t size_mib = 32;
  bool operator==(const Limits&) const = default;
};

/// Who sent a request, and from where.
struct Origin {
  std::uint32_t uid = kNoVal32;  ///< kNoVal32: a signal, or the start of a controller
  std::string user;              ///< empty: unknown
  std::string address;
  std::string via;          ///< rpc, daemon, flurm, api, web, signal, start or restore
  std::string request;      ///< the RPC's name, or the HTTP path
  bool privileged = false;  ///< an operator's: other users' records cannot evict it
};

struct Change {
  std::string field, before, after;
  auto operator<=>(const Change&) const = default;
};

/// The numbers are stored.
enum class Kind : std::uint8_t {
  cluster,
  controller,
  partition,
  reservation,
  node,
  trigger,
  crontab,
  user,
  step,
  job,
  // From Rule::audits_accounts on.
  account,
  association,
  qos,
  wckey,
  resource,
};

/// What PrivateData needs to know about an object, also after it is gone.
struct Owner {
  std::uint32_t uid = kNoVal32;  ///< kNoVal32: none, or several
  std::string account, mcs_label;
  auto operator<=>(const Owner&) const = default;
};

/// Objects of one kind that changed in the same way.
struct Item {
  Kind kind = Kind::cluster;
  std::string names;  ///< in hostlist notation
  std::vector<Change> changes;
  Owner owner;
  std::uint64_t count = 1;
  bool truncated = false;  ///< names or changes are missing
};

/// What a command carries into the log. apply() adds the changes that it finds in the state.
struct Request {
  Origin origin;
  std::string action;       ///< empty: it follows from the command
  std::vector<Item> items;  ///< changes outside the state
  std::string result;       ///< empty: it follows from the reply
};

struct Record : Request {
  std::uint64_t id = 0;
  TimeS time;
  bool is_about_own = false;  ///< all of its objects belong to the user who sent the request
};

/// One user's records of one class, oldest first: about jobs or not, and about their own objects or not.
struct Queue {
  PersistentMap<Record> records;
  std::uint64_t first = 0;  ///< the key of the oldest; keys have no gaps
  std::uint64_t bytes = 0;
};

/// Operators have one half of Limits::size_mib, and all other users share the other.
struct Share {
  PersistentMap<Queue> queues;  ///< none is empty
  std::uint64_t bytes = 0;
  std::uint64_t evicted = 0;  ///< records that were removed because of the size limit
  TimeS evicted_until;        ///< the time of the newest of them
};

struct Trail {
  Limits limits;
  std::uint64_t next_id = 1;
  Share operators, users;
  std::uint64_t last_accounts_commit = 0;  ///< the newest wire::AccountsCommit that was recorded
};

/// Assigns the ID, cuts and escapes the text, and evicts records if the size limit requires it.
void append(Trail& trail, Request request, TimeS now, std::uint16_t format = model::kSafeDefaults);
/// Removes what the limits do not allow.
void enforce_limits(Trail& trail, TimeS now);
/// Whether a record has been expired for long enough to justify a Tick.
bool expiry_due(const Trail& trail, TimeS now);

/// In no particular order.
std::vector<const Record*> all_records(const Trail& trail);
/// Those that `after` has in addition to `before`, oldest first. Costs what the two do not share.
std::vector<const Record*> new_records(const Trail& before, const Trail& after);

void fields(codec::Archive& ar, Limits& m);
void fields(codec::Archive& ar, Origin& m);
void fields(codec::Archive& ar, Change& m);
void fields(codec::Archive& ar, Item& m);
void fields(codec::Archive& ar, Request& m);
void fields(codec::Archive& ar, Record& m);
void fields(codec::Archive& ar, Trail& m);

}  // namespace flurm::state::audit
