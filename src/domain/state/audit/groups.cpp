// state/audit/groups.cpp — see groups.hpp.
#include "state/audit/groups.hpp"

#include <algorithm>

#include "base/hostlist.hpp"

namespace flurm::state::audit {
namespace {

void merge_changes(std::vector<Change>& merged, const std::vector<Change>& more) {
  for (Change& each : merged) {
    const auto other = std::ranges::find(more, each.field, &Change::field);
    if (other == more.end() || other->before != each.before) each.before = kVarious;
    if (other == more.end() || other->after != each.after) each.after = kVarious;
  }
  for (const Change& each : more)
    if (std::ranges::find(merged, each.field, &Change::field) == merged.end())
      merged.push_back({each.field, kVarious, kVarious});
}

}  // namespace

Groups::Group& Groups::group_for(Owner owner, std::vector<Change> changes) {
  std::pair key{std::move(owner), std::move(changes)};
  if (const auto same = exact_.find(key); same != exact_.end()) return groups_[same->second];
  if (exact_.size() < kExactMax) {
    exact_.emplace(key, groups_.size());
  } else {
    if (merged_.size() >= kOwnersMax && !merged_.contains(key.first)) key.first = {};
    if (const auto [known, is_new] = merged_.try_emplace(key.first, groups_.size()); !is_new) {
      merge_changes(groups_[known->second].item.changes, key.second);
      return groups_[known->second];
    }
  }
  return groups_.emplace_back(
      Group{.item = {.kind = kind_, .changes = std::move(key.second), .owner = std::move(key.first), .count = 0}});
}

void Groups::add(std::string name, std::vector<Change> changes, Owner owner, std::uint64_t count) {
  Group& group = group_for(std::move(owner), std::move(changes));
  group.names.push_back(std::move(name));
  group.item.count += count;
}

void Groups::finish(std::vector<Item>& out) {
  for (Group& group : groups_) {
    group.item.names = compress_hosts(group.names);
    out.push_back(std::move(group.item));
  }
  *this = Groups(kind_);
}

}  // namespace flurm::state::audit
