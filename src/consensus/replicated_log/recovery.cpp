// replicated_log/recovery.cpp — see recovery.hpp.
#include "raft/skipped_terms.hpp"
#include "replicated_log/recovery.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "raft/members.hpp"
#include "replicated_log/directory.hpp"
#include "replicated_log/envelope.hpp"
#include "replicated_log/founding.hpp"
#include "replicated_log/storage.hpp"
#include "wal/history.hpp"

namespace flurm::replog {
namespace {

bool belongs_to_log(const std::string& name) { return name != "lock" && !name.starts_with(kAside); }

/// Does `what` with the directory of a controller that does not run.
template <class What>
auto with_directory(const std::string& directory, What what) -> decltype(what(std::declval<wal::Folder&>())) {
  const auto folder = open_folder(directory, wal::Access::read);
  if (!folder) return fail(Errc::einval, "{}; no Raft log found", folder.error().text);
  FLURM_TRY(const auto names, (*folder)->list());
  if (std::ranges::none_of(names, belongs_to_log)) return fail(Errc::einval, "{}: no Raft log found", directory);
  FLURM_TRY(const auto lock, (*folder)->lock());
  return what(**folder);
}

Result<Survivor> survivor_in(wal::Folder& folder) {
  FLURM_TRY(const auto mark, read_mark(folder));
  if (!mark) return fail(Errc::einval, "{}: no Raft log found", folder.path());
  const auto knows_too_little = fail(
      Errc::einval, "{}: cannot recover from this controller: it had not finished joining the cluster", folder.path());
  if (mark->joining) return knows_too_little;
  FLURM_TRY(const wal::WholeLog whole, read_log(folder, 1));
  FLURM_TRY(const Link end, end_of_chain(folder, whole));
  Survivor survivor{.self = mark->member, .members = {}, .last = end.index};
  FLURM_TRY(survivor.members, members_in(whole));
  const Member* own = raft::find_member(survivor.members, survivor.self);
  // One of two has lost its vote whenever the other went on alone.
  if (own && !own->votes && survivor.members.size() != 2) return knows_too_little;
  return survivor;
}

Result<void> keep_members(wal::Folder& folder, const std::vector<std::uint64_t>& others) {
  FLURM_TRY(const Survivor survivor, survivor_in(folder));
  FLURM_TRY(const std::vector<Member> left, members_after_recovery(folder.path(), survivor, others));
  const wal::Options options = wal_options({.self = survivor.self});
  FLURM_TRY_VOID(use_own_form(folder, options, {.member = survivor.self}));
  // Other survivors may have seen elections that this one has not. The new list of members gets a term beyond all of
  // them, so that this log wins the next election and nothing else has its place.
  FLURM_TRY(const auto history, wal::History::open(folder));
  return append_members(folder, survivor.self, left, history->vote().term + raft::kTermsPerRecovery);
}

Result<std::string> set_aside(wal::Folder& folder) {
  FLURM_TRY(const auto names, folder.list());
  std::string below;
  for (unsigned number = 1; below.empty() || std::ranges::count(names, below) != 0; ++number)
    below = fmt::format("{}{}", kAside, number);
  FLURM_TRY(const auto aside, open_folder(folder.path() + "/" + below, wal::Access::create));
  FLURM_TRY_VOID(move_log(folder, below, belongs_to_log));
  return aside->path();
}

bool contains_place(const wal::WholeLog& whole, raft::Place place) {
  return std::ranges::any_of(whole.entries, [&](const raft::Entry& entry) {
    return entry.index == place.index && entry.term == place.term;
  });
}

}  // namespace

Result<Survivor> look_at_survivor(const std::string& directory) {
  if (!directory_owner(directory)) return fail(Errc::einval, "{}: no Raft log found", directory);
  return with_directory(directory, survivor_in);
}

Result<std::vector<Member>> members_after_recovery(const std::string& directory, const Survivor& survivor,
                                                   const std::vector<std::uint64_t>& others) {
  if (!raft::find_member(survivor.members, survivor.self))
    return fail(Errc::einval, "{}: cannot recover from this controller: it was removed from the cluster", directory);
  std::vector<Member> left = survivor.members;
  std::erase_if(
      left, [&](const Member& each) { return each.id != survivor.self && std::ranges::count(others, each.id) == 0; });
  if (std::cmp_greater_equal(std::ranges::count(left, true, &Member::votes), raft::majority_of(survivor.members)))
    return fail(Errc::einval, "{}: {}", directory,
                left.size() == 1 ? "no recovery is needed: this controller is the only voting member; start it"
                                 : "no recovery is needed: these controllers form a quorum; start them");
  std::ranges::find(left, survivor.self, &Member::id)->votes = true;
  return left;
}

Result<void> recover(const std::string& directory, const std::vector<std::uint64_t>& others) {
  if (!directory_owner(directory)) return fail(Errc::einval, "{}: no Raft log found", directory);
  return with_directory(directory, [&](wal::Folder& folder) { return keep_members(folder, others); });
}

Result<std::string> begin_anew(const std::string& directory) { return with_directory(directory, set_aside); }

Result<std::vector<Member>> members_in(const wal::WholeLog& whole) {
  const auto is_members = [](const raft::Entry& entry) { return entry.kind == raft::EntryKind::members; };
  const auto last = std::find_if(whole.entries.rbegin(), whole.entries.rend(), is_members);
  if (last != whole.entries.rend()) return raft::unpack_members(*last->bytes);
  return whole.snapshots.empty() ? std::vector<Member>() : whole.snapshots.back().id.members.list;
}

raft::Place last_place_of(const wal::WholeLog& whole) {
  if (!whole.entries.empty()) return {whole.entries.back().index, whole.entries.back().term};
  if (!whole.snapshots.empty()) return {whole.snapshots.back().id.index, whole.snapshots.back().id.term};
  return {};
}

Result<raft::Place> last_place_in(wal::Folder& folder) {
  FLURM_TRY(const auto history, wal::History::open(folder));
  return raft::Place{history->last(), history->last_term()};
}

bool is_more_recent(raft::Place first, raft::Place second) {
  return std::pair(first.term, first.index) > std::pair(second.term, second.index);
}

Result<void> move_log(wal::Folder& folder, const std::string& below, bool (*meant)(const std::string& name)) {
  // The marker goes first: a rest without it is refused, should this end here.
  FLURM_TRY(auto names, folder.list());
  std::ranges::partition(names, [](const std::string& name) { return name == kMarker; });
  for (const std::string& name : names)
    if (meant(name)) FLURM_TRY_VOID(folder.rename(name, fmt::format("{}/{}", below, name)));
  return folder.sync();
}

Result<void> replace_log(wal::Folder& folder, const Mark& mark, wal::WholeLog whole) {
  FLURM_TRY(const auto names, folder.list());
  if (std::ranges::any_of(names, wal::is_log_file)) {
    const auto own = wal::History::open(folder);
    if (own && (*own)->vote().term > whole.vote.term) whole.vote = (*own)->vote();
    if (!own || !contains_place(whole, {(*own)->last(), (*own)->last_term()})) FLURM_TRY_VOID(set_aside(folder));
  }
  FLURM_TRY_VOID(wal::remove_files(folder, [](const std::string& name) { return name == kMarker; }));
  FLURM_TRY_VOID(wal::write_whole(folder, wal_options({.self = mark.member}), whole));
  return write_mark(folder, mark);
}

Result<void> append_members(wal::Folder& folder, std::uint64_t self, const std::vector<Member>& members,
                            raft::Term term) {
  FLURM_TRY(const auto stored, wal::Log::open(folder, wal_options({.self = self})));
  const raft::Entry entry{stored->last() + 1, term, raft::EntryKind::members,
                          std::make_shared<const std::string>(raft::pack_members(members))};
  return stored->write({.vote = raft::Vote{term, self}, .entries = {entry}});
}

}  // namespace flurm::replog
