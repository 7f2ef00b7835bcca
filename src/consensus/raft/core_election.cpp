// raft/core_election.cpp — who leads: when a member stands, and whom it votes for.
//
// A member asks first whether it would be elected (a pre-vote), so that one that was cut off disturbs nobody. Members
// that miss their leader stand one after another, by their ids, so that the first one is mostly elected before the next
// asks.
#include <algorithm>
#include <utility>

#include "raft/core.hpp"
#include "raft/skipped_terms.hpp"

namespace flurm::raft {

/// Among those that may be elected when the last leader is not, nor `without`.
Core::Standing Core::standing(MemberId without) const {
  Standing out{0, 0};
  for (const Member& member : members_.now().list) {
    if (!member.votes || member.id == without || (member.id == last_leader_ && member.id != options_.self)) continue;
    ++out.all;
    if (member.id < options_.self) ++out.before;
  }
  out.all = std::max(out.all, 1U);
  return out;
}

/// How long a follower waits for a leader: from one election timeout to two, in the part that is its own.
unsigned Core::patience() {
  constexpr unsigned kPartLeast = 4;  // ticks; with less, chance keeps members better apart
  const Standing own = standing();
  const unsigned least = options_.election_ticks, part = least / own.all;
  if (part < kPartLeast) return least + static_cast<unsigned>(chance(least));
  return least + own.before * part + static_cast<unsigned>(chance(part / 2));
}

void Core::set_election_ticks(unsigned ticks) {
  if (std::exchange(options_.election_ticks, ticks) != ticks && role_ == Role::follower && hears_leader())
    patience_ = patience();
}

bool Core::may_stand() const {
  if (installs() || options_.joins) return false;
  // The other of two has taken over. This log may still say that it needs no other vote, and would overrule that one.
  if (members_.now().list.size() == 2 && supersedes(vote_.term, entries_.last_term())) return false;
  if (votes(members_.now())) return true;
  // Whom the last change removes may still be needed: perhaps nobody else has that entry, and all who lack it cannot be
  // elected (dissertation, 4.2.2).
  return !has_settled() && votes(members_.at(members_.now().since - 1));
}

bool Core::votes(const Members& members) const {
  const Member* self = find_member(members.list, options_.self);
  return self && self->votes;
}

void Core::ask_around() {
  role_ = Role::candidate;
  trial_ = true;
  leader_ = 0;
  patient_ = false;
  votes_.clear();
  // Who refuses because it still hears the leader is soon asked again, and then less and less often.
  silent_ticks_ = 0;
  const unsigned apart = options_.apart_ticks << std::min(asked_++, 8U);
  patience_ = std::min(apart * (1 + standing().before), options_.election_ticks) +
              static_cast<unsigned>(chance(options_.apart_ticks + 1));
  for (const Member& member : members_.now().list)
    if (member.votes && member.id != options_.self) send(member.id, VoteRequest{true, last(), entries_.last_term()});
  count_votes();
}

void Core::stand() {
  set_vote({vote_.term + 1, options_.self});
  role_ = Role::candidate;
  trial_ = false;
  leader_ = 0;
  patient_ = true;
  votes_.clear();
  silent_ticks_ = 0;
  patience_ = options_.election_ticks + static_cast<unsigned>(chance(options_.election_ticks));
  // Questions promise nothing, so they need not wait for the disk. The own vote does: see count_votes().
  for (const Member& member : members_.now().list)
    if (member.votes && member.id != options_.self) send(member.id, VoteRequest{false, last(), entries_.last_term()});
}

void Core::count_votes() {
  // Without its own vote on disk a leader that crashed could be elected again in the same term, with another log.
  if (!trial_ && !vote_is_stored()) return;
  const std::vector<Member>& list = members_.now().list;
  const std::size_t majority = majority_of(list);
  std::size_t yes = 0, open = 0;
  for (const Member& member : list) {
    if (!member.votes) continue;
    const auto vote = votes_.find(member.id);
    if (member.id == options_.self || (vote != votes_.end() && vote->second)) {
      ++yes;
    } else if (vote == votes_.end()) {
      ++open;
    }
  }
  if (yes >= majority || goes_alone_) return trial_ ? stand() : lead();
  // Votes were split: the next try soon, and not all at once.
  if (!trial_ && yes + open < majority) {
    patient_ = false;
    const auto apart = static_cast<unsigned>(chance(options_.apart_ticks * 2 + 1));
    patience_ = std::min(patience_, silent_ticks_ + options_.apart_ticks * (1 + standing().before) + apart);
  }
}

void Core::lead() {
  role_ = Role::leader;
  leader_ = last_leader_ = options_.self;
  votes_.clear();
  incoming_.reset();
  number_ = 0;
  uncommitted_bytes_ = 0;
  heir_ = 0;
  heartbeat_in_ = options_.heartbeat_ticks;
  first_of_term_ = last() + 1;
  meet_members();
  // Entries of former terms count as committed only with one of its own (dissertation, 3.6.2).
  append({first_of_term_, vote_.term, EntryKind::none, nullptr});
  uncommitted_bytes_ += size_of(entries_.at(first_of_term_));
  if (std::exchange(goes_alone_, false)) take_others_vote();
}

Result<void> Core::on(MemberId from, Term term, const VoteRequest& request) {
  // One that knows nothing, perhaps because its disk was lost, cannot vouch for anything.
  if (members_.now().list.empty()) return {};
  const std::pair asked(request.last_term, request.last_index), own(entries_.last_term(), last());
  if (request.trial) {
    const bool granted = term >= vote_.term && asked >= own && role_ != Role::leader && !hears_leader();
    send(from, VoteReply{true, granted});
    // Who is refused has had its turn, and asks ever less often: this member does not wait behind it. Two may take
    // the same turn for theirs; without chance they would split the votes again each time that they are asked.
    const unsigned turn = standing(from).before * options_.apart_ticks;
    if (role_ == Role::follower && hears_leader())
      patience_ = std::min(patience_, options_.election_ticks + turn);
    else if (asked < own && (role_ == Role::follower || (role_ == Role::candidate && trial_)))
      patience_ =
          std::min(patience_, silent_ticks_ + 1 + turn + static_cast<unsigned>(chance(options_.apart_ticks + 1)));
    return {};
  }
  if (term > vote_.term) follow(term, 0);
  if (term < vote_.term || asked < own || (vote_.voted_for != 0 && vote_.voted_for != from)) {
    send(from, VoteReply{false, false});
    return {};
  }
  if (vote_.voted_for == 0) set_vote({term, from});
  silent_ticks_ = 0;
  patient_ = true;
  if (vote_is_stored()) send(from, VoteReply{false, true});  // otherwise stored() says so
  return {};
}

Result<void> Core::on(MemberId from, Term term, const VoteReply& reply) {
  if (term > vote_.term) {
    follow(term, 0);
    return {};
  }
  if (role_ != Role::candidate || reply.trial != trial_ || (!trial_ && term < vote_.term)) return {};
  votes_[from] = reply.granted;
  count_votes();
  return {};
}

Result<void> Core::on(MemberId from, Term term, const LeadNow&) {
  if (term == vote_.term && from == leader_ && role_ == Role::follower && may_stand()) stand();
  return {};
}

void Core::gone(MemberId member) {
  if (role_ == Role::leader) {
    // What was on its way is lost.
    if (const auto peer = peers_.find(member); peer != peers_.end()) {
      if (peer->second.state == Peer::State::stream) peer->second.probe_from(peer->second.match + 1);
      peer->second.sent = peer->second.have;
    }
    return;
  }
  const bool was_elected = leader_ == 0 && patient_ && vote_.voted_for == member;
  if (role_ != Role::follower || member == options_.self || (member != leader_ && !was_elected)) return;
  last_leader_ = member;
  leader_ = 0;
  patient_ = false;
  if (!may_stand()) return;
  const unsigned before = standing().before;
  if (before == 0) return ask_around();
  patience_ = std::min(patience_, silent_ticks_ + before * options_.apart_ticks);
}

}  // namespace flurm::raft
