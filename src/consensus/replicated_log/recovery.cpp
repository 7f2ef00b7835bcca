// replicated_log/recovery.cpp — see recovery.hpp.
#include "replicated_log/recovery.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <memory>
#include <utility>

#include "raft/members.hpp"
#include "replicated_log/directory.hpp"
#include "replicated_log/envelope.hpp"
#include "replicated_log/founding.hpp"
#include "replicated_log/storage.hpp"

namespace flurm::replog {
namespace {

/// Other survivors may have seen elections that this one has not. The new list of members gets a term beyond all of
/// them, so that this log wins the next election and nothing else has its place.
constexpr raft::Term kTermsSkipped = 1'000'000;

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
  if (!whole.snapshots.empty()) survivor.members = whole.snapshots.back().id.members.list;
  for (const raft::Entry& entry : whole.entries) {
    if (entry.kind != raft::EntryKind::members) continue;
    FLURM_TRY(survivor.members, raft::unpack_members(*entry.bytes));
  }
  const Member* own = raft::find_member(survivor.members, survivor.self);
  // One of two has lost its vote whenever the other went on alone.
  if (own && !own->votes && survivor.members.size() != 2) return knows_too_little;
  return survivor;
}

Result<void> keep_members(wal::Folder& folder, const std::vector<std::uint64_t>& others) {
  FLURM_TRY(const Survivor survivor, survivor_in(folder));
  if (!raft::find_member(survivor.members, survivor.self))
    return fail(Errc::einval, "{}: cannot recover from this controller: it was removed from the cluster",
                folder.path());
  std::vector<Member> left = survivor.members;
  std::erase_if(
      left, [&](const Member& each) { return each.id != survivor.self && std::ranges::count(others, each.id) == 0; });
  if (std::cmp_greater_equal(std::ranges::count(left, true, &Member::votes), raft::majority_of(survivor.members)))
    return fail(Errc::einval, "{}: {}", folder.path(),
                left.size() == 1 ? "no recovery is needed: this controller is the only voting member; start it"
                                 : "no recovery is needed: these controllers form a quorum; start them");
  std::ranges::find(left, survivor.self, &Member::id)->votes = true;
  const wal::Options options = wal_options({.self = survivor.self});
  FLURM_TRY_VOID(use_own_form(folder, options, {.member = survivor.self}));
  FLURM_TRY(const auto stored, wal::Log::open(folder, options));
  const raft::Term term = stored->vote().term + kTermsSkipped;
  const raft::Entry entry{stored->last() + 1, term, raft::EntryKind::members,
                          std::make_shared<const std::string>(raft::pack_members(left))};
  return stored->write({.vote = raft::Vote{term, survivor.self}, .entries = {entry}});
}

Result<std::string> set_aside(wal::Folder& folder) {
  std::string below, path;
  for (unsigned number = 1;; ++number) {
    below = fmt::format("{}{}", kAside, number);
    path = folder.path() + "/" + below;
    if (mkdir(path.c_str(), 0700) == 0) break;
    if (errno != EEXIST) return fail(Errc::io, "{}: {}", path, std::strerror(errno));
  }
  // The marker goes first: a rest without it is refused, should this end here.
  FLURM_TRY(auto names, folder.list());
  std::ranges::partition(names, [](const std::string& name) { return name == kMarker; });
  for (const std::string& name : names)
    if (belongs_to_log(name)) FLURM_TRY_VOID(folder.rename(name, fmt::format("{}/{}", below, name)));
  return path;
}

}  // namespace

Result<Survivor> look_at_survivor(const std::string& directory) {
  if (!directory_owner(directory)) return fail(Errc::einval, "{}: no Raft log found", directory);
  return with_directory(directory, survivor_in);
}

Result<void> recover(const std::string& directory, const std::vector<std::uint64_t>& others) {
  if (!directory_owner(directory)) return fail(Errc::einval, "{}: no Raft log found", directory);
  return with_directory(directory, [&](wal::Folder& folder) { return keep_members(folder, others); });
}

Result<std::string> begin_anew(const std::string& directory) { return with_directory(directory, set_aside); }

}  // namespace flurm::replog
