// raft/core_members.cpp — changes of the members, one at a time (dissertation, 4), and handing over leadership.
#include <algorithm>
#include <utility>

#include "raft/core.hpp"

namespace flurm::raft {

Result<void> Core::may_change() const {
  if (role_ != Role::leader) return fail(Errc::not_leader, "not the leader (leader ID: {})", leader_);
  if (heir_ != 0) return fail(Errc::eagain, "leadership is being transferred to member {}", heir_);
  // Two leaders that each changed what the other has not seen could have majorities without a common member.
  if (committed_ < first_of_term_)
    return fail(Errc::eagain, "the new leader has not committed an entry yet; try again");
  if (!has_settled())
    return fail(Errc::eagain, "the membership change in entry {} is still in progress", members_.now().since);
  return {};
}

Result<Place> Core::change_members(const std::vector<Member>& members) {
  FLURM_TRY_VOID(raft::check(members));
  auto bytes = std::make_shared<const std::string>(pack_members(members));
  append({last() + 1, vote_.term, EntryKind::members, std::move(bytes)});
  uncommitted_bytes_ += size_of(entries_.at(last()));
  return Place{last(), vote_.term};
}

Result<Place> Core::add_member(Member member) {
  FLURM_TRY_VOID(may_change());
  std::vector<Member> list = members_.now().list;
  if (find_member(list, member.id)) return fail(Errc::einval, "member {} already exists", member.id);
  member.votes = false;
  list.insert(std::ranges::upper_bound(list, member.id, {}, &Member::id), std::move(member));
  return change_members(list);
}

Result<Place> Core::promote_member(MemberId id) {
  FLURM_TRY_VOID(may_change());
  std::vector<Member> list = members_.now().list;
  const auto member = std::ranges::find(list, id, &Member::id);
  if (member == list.end()) return fail(Errc::einval, "{} is not a member", id);
  if (member->votes) return fail(Errc::einval, "member {} is already a voting member", id);
  // Its vote may be needed at once, and one that has nothing does not vote.
  if (const Index match = peers_.at(id).match; match < first_of_term_)
    return fail(Errc::eagain, "member {} has not caught up: it has stored {} of {} entries", id, match, last());
  member->votes = true;
  return change_members(list);
}

Result<Place> Core::remove_member(MemberId id) {
  FLURM_TRY_VOID(may_change());
  std::vector<Member> list = members_.now().list;
  if (std::erase_if(list, [&](const Member& member) { return member.id == id; }) == 0)
    return fail(Errc::einval, "{} is not a member", id);
  return change_members(list);
}

Index Core::pair() const {
  const Members& now = members_.now();
  const bool two_vote = now.list.size() == 2 && std::ranges::all_of(now.list, &Member::votes) && votes(now);
  return two_vote && role_ != Role::failed && may_stand() && stored_ >= now.since ? now.since : 0;
}

Result<void> Core::go_alone(Index since) {
  if (since == 0 || since != pair()) return fail(Errc::eagain, "the membership has changed since entry {}", since);
  if (goes_alone_) return {};
  follow(vote_.term, 0);
  stand();
  goes_alone_ = true;
  return {};
}

void Core::take_others_vote() {
  std::vector<Member> list = members_.now().list;
  for (Member& member : list) member.votes = member.id == options_.self;
  const Result<Place> changed = change_members(list);
  FLURM_CHECK(changed, "{}", changed.error().text);
}

/// Has a peer for each of the others.
void Core::meet_members() {
  const std::vector<Member>& list = members_.now().list;
  for (auto& [id, peer] : peers_) peer.leaves = !find_member(list, id);
  for (const Member& member : list) {
    if (member.id == options_.self || peers_.contains(member.id)) continue;
    Peer& peer = peers_[member.id];
    peer.id = member.id;
    peer.next = last() + 1;
  }
}

/// The change that removed them is committed. They are told so, that they do not wait for a leader for ever.
void Core::part_with_removed() {
  const bool stays = votes(members_.now());
  for (auto peer = peers_.begin(); peer != peers_.end();) {
    const bool leaves = peer->second.leaves;
    if (leaves || !stays) send_to(peer->second, true);
    peer = leaves ? peers_.erase(peer) : std::next(peer);
  }
  if (!stays) resign();
}

/// Who could take over: the one of those that vote that has most, and was heard last.
MemberId Core::furthest() const {
  const Peer* best = nullptr;
  for (const auto& [id, peer] : peers_) {
    const Member* member = find_member(members_.now().list, id);
    if (!member || !member->votes) continue;
    if (!best || std::pair(peer.match, best->silent_ticks) > std::pair(best->match, peer.silent_ticks)) best = &peer;
  }
  return best ? best->id : 0;
}

void Core::resign() {
  if (const MemberId heir = furthest(); heir != 0) send(heir, LeadNow{});
  follow(vote_.term, 0);
}

Result<void> Core::hand_over(MemberId to) {
  if (role_ != Role::leader) return fail(Errc::not_leader, "not the leader (leader ID: {})", leader_);
  if (to == 0) to = furthest();
  const Member* member = find_member(members_.now().list, to);
  if (!member || !member->votes || to == options_.self)
    return fail(Errc::einval, "cannot transfer leadership to {}: not a voting follower", to);
  heir_ = to;
  heir_ticks_ = options_.election_ticks;
  heir_told_ = false;
  return {};
}

}  // namespace flurm::raft
