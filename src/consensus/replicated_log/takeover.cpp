// replicated_log/takeover.cpp — see takeover.hpp.
#include "replicated_log/takeover.hpp"
#include "raft/skipped_terms.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

#include "base/log.hpp"
#include "io/clock.hpp"
#include "replicated_log/directory.hpp"
#include "replicated_log/recovery.hpp"
#include "replicated_log/shared_directory.hpp"

namespace flurm::replog {
namespace {

constexpr std::uint64_t kHeartbeatMs = 1000, kUncheckedMs = 4000, kStandstillMs = 5000;

/// Each file is named after its controller. The shared directory itself must not change all the time, because a
/// migration takes that for a sign that slurmctld is writing.
const std::string kHeartbeats = "flurm-heartbeats";

std::string heartbeat_file(const std::string& copy) { return copy.substr(kCopyName.size() + 1); }

Result<void> write_heartbeat(const SharedOptions& shared, const Identity& identity, raft::Term term,
                             std::uint64_t now_us) {
  FLURM_TRY(const auto folder, open_folder(shared.path + "/" + kHeartbeats, wal::Access::create));
  return wal::replace_file(*folder, heartbeat_file(shared.own_copy),
                           fmt::format("{} {} {}\n", identity.text(), term, now_us));
}

Result<wal::WholeLog> read_others_copy(const SharedOptions& shared, const Identity& identity) {
  FLURM_TRY(const auto copy, find_directory(shared.path, shared.other_copy));
  FLURM_TRY(const std::optional<Mark> mark, copy ? read_mark(*copy) : std::optional<Mark>());
  if (!mark || mark->identity != identity || mark->member != shared.other)
    return fail(Errc::einval, "{}/{} is no copy of this cluster's state", shared.path, shared.other_copy);
  FLURM_TRY(wal::WholeLog whole, read_log(*copy, 1));
  if (read_mark(*copy).value_or(std::nullopt)) return whole;
  return fail(Errc::eagain, "{} was replaced while it was being read", copy->path());
}

/// The other member's. Empty if it has written none for this cluster.
Result<Heartbeat> read_heartbeat(const SharedOptions& shared, const Identity& identity) {
  if (shared.other_copy.empty()) return Heartbeat{};
  const std::string name = heartbeat_file(shared.other_copy);
  FLURM_TRY(const auto folder, find_directory(shared.path, kHeartbeats));
  if (!folder) return Heartbeat{};
  // Listing a directory also makes an NFS client forget that a name did not exist.
  FLURM_TRY(const auto names, folder->list());
  if (std::ranges::count(names, name) == 0) return Heartbeat{};
  Heartbeat heartbeat;
  FLURM_TRY(heartbeat.text, wal::read_file(*folder, name));
  std::istringstream words(heartbeat.text);
  std::string cluster;
  words >> cluster >> heartbeat.term;
  return cluster == identity.text() ? heartbeat : Heartbeat{};
}

}  // namespace

Result<void> check_not_superseded(const SharedOptions& shared, const Identity& identity, raft::Term term) {
  FLURM_TRY(const Heartbeat other, read_heartbeat(shared, identity));
  if (!raft::supersedes(other.term, term)) return {};
  return fail(Errc::not_leader,
              "the other controller has taken over; only if it and its copy are lost for good, remove {}/{}/{}",
              shared.path, kHeartbeats, heartbeat_file(shared.other_copy));
}

bool continues_alone(const raft::Core& core, raft::MemberId self) {
  const std::vector<raft::Member>& members = core.members().list;
  return members.size() > 1 &&
         std::ranges::all_of(members, [&](const raft::Member& each) { return each.votes == (each.id == self); });
}

bool follows_other(const raft::Core& core, const RaftOptions& options) {
  return core.leader() == options.shared.other && options.shared.reaches_other();
}

Result<void> take_over_log(wal::Folder& local, raft::MemberId self, wal::WholeLog others, raft::Term term) {
  FLURM_TRY(const std::optional<Mark> mark, read_mark(local));
  if (!mark) return fail(Errc::corrupt, "{}: {} is missing", local.path(), kMarker);
  FLURM_TRY(const wal::WholeLog own, read_log(local, 1));
  const bool is_behind = is_more_recent(last_place_of(others), last_place_of(own));
  FLURM_TRY(std::vector<raft::Member> members, members_in(is_behind ? others : own));
  if (members.size() != 2 || !raft::find_member(members, self))
    return fail(Errc::einval, "the cluster no longer consists of these two controllers");
  if (!raft::supersedes(term, std::max(own.vote.term, others.vote.term)))
    return fail(Errc::einval, "the other controller has a later term");
  for (raft::Member& member : members) member.votes = member.id == self;
  if (is_behind) {
    others.vote = {std::max(own.vote.term, others.vote.term), self};
    FLURM_TRY_VOID(replace_log(local, *mark, std::move(others)));
  }
  return append_members(local, self, members, term);
}

Takeover::Takeover(io::Loop& loop, const RaftOptions& options, OnReady on_ready)
    : options_(options), on_ready_(std::move(on_ready)), thread_(loop), checked_at_ms_(io::monotonic_ms()) {}

bool Takeover::may_be_superseded(const raft::Core& core) const {
  if (!continues_alone(core, options_.self)) return false;
  return raft::supersedes(other_.term, core.entries().last_term()) ||
         (io::monotonic_ms() - checked_at_ms_ > kUncheckedMs && !options_.shared.reaches_other());
}

void Takeover::look(const raft::Core& core, const Identity& identity, bool leads) {
  const std::uint64_t now_ms = io::monotonic_ms();
  if (is_busy_ || now_ms < beat_at_ms_) return;
  beat_at_ms_ = now_ms + kHeartbeatMs;
  term_ = std::max(term_, core.term());  // which withdraws an announcement that led to no takeover
  const bool can_lead =
      continues_alone(core, options_.self) && !raft::supersedes(other_.term, core.entries().last_term());
  const bool was_stuck = is_stuck_;
  is_stuck_ = !leads && !can_lead && core.members().list.size() == 2 && core.role() != raft::Role::failed &&
              !follows_other(core, options_);
  if (!was_stuck || !is_stuck_) unchanged_since_ms_ = now_ms;
  is_busy_ = true;
  // Only what was read counts, not the time for which the directory did not respond.
  if (is_stuck_ && checked_at_ms_ >= unchanged_since_ms_ + kStandstillMs)
    announce_and_read(identity);
  else
    beat(identity);
}

void Takeover::beat(const Identity& identity) {
  const auto other = std::make_shared<Result<Heartbeat>>();
  thread_.run(
      [other, shared = options_.shared, identity, term = term_, now_us = io::now_us()] {
        const Result<void> written = write_heartbeat(shared, identity, term, now_us);
        *other = written ? read_heartbeat(shared, identity) : fail(written.error());
      },
      [this, other, begun_ms = io::monotonic_ms()] {
        is_busy_ = false;
        if (!*other) return;  // LogCopy reports that the directory is unavailable
        checked_at_ms_ = begun_ms;
        if ((*other)->text != other_.text) unchanged_since_ms_ = io::monotonic_ms();
        other_ = std::move(**other);
      });
}

void Takeover::announce_and_read(const Identity& identity) {
  // The two never choose the same term.
  const raft::Term highest = std::max(term_, other_.term);
  const bool wants_odd = options_.self < options_.shared.other;
  const raft::Term term =
      highest + ((highest / raft::kTermsPerTakeover % 2 == 1) == wants_odd ? 2 : 1) * raft::kTermsPerTakeover;
  const auto others = std::make_shared<Result<wal::WholeLog>>();
  thread_.run(
      [=, shared = options_.shared, self = options_.self, now_us = io::now_us()] {
        *others = [&]() -> Result<wal::WholeLog> {
          // An announcement stops the other, so it is made only if a takeover is possible.
          FLURM_TRY(const wal::WholeLog before, read_others_copy(shared, identity));
          FLURM_TRY(const std::vector<raft::Member> members, members_in(before));
          if (members.size() != 2 || !raft::find_member(members, self))
            return fail(Errc::einval, "the other controller's copy has other members");
          FLURM_TRY_VOID(write_heartbeat(shared, identity, term, now_us));
          return read_others_copy(shared, identity);
        }();
      },
      [this, others, term] {
        is_busy_ = is_stuck_ = false;
        if (*others) {
          on_ready_(std::move(**others), term);
        } else if (std::exchange(last_error_, others->error().text) != others->error().text) {
          log(Level::error, "cluster.takeover_failed", {{"error", others->error().text}});
        }
      });
}

}  // namespace flurm::replog
