// state/audit/groups.hpp — reduces any number of changed objects of one kind to a bounded number of items.
#pragma once
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "state/audit/trail.hpp"

namespace flurm::state::audit {

/// Stands for the value of a field in which the objects of an item differ.
inline constexpr const char* kVarious = "(various)";

/// Objects with the same owner and the same changes share an item. Beyond kExactMax items, those of one owner are
/// merged, and beyond kOwnersMax owners, all the others.
class Groups {
 public:
  static constexpr std::size_t kExactMax = 32, kOwnersMax = 64;

  explicit Groups(Kind kind) : kind_(kind) {}
  /// `count`: how many objects the name stands for.
  void add(std::string name, std::vector<Change> changes, Owner owner = {}, std::uint64_t count = 1);
  /// Appends the items, in the order of their first objects.
  void finish(std::vector<Item>& out);

 private:
  struct Group {
    Item item;
    std::vector<std::string> names;
  };
  Group& group_for(Owner owner, std::vector<Change> changes);

  Kind kind_;
  std::vector<Group> groups_;
  std::map<std::pair<Owner, std::vector<Change>>, std::size_t> exact_;  ///< positions in groups_
  std::map<Owner, std::size_t> merged_;
};

}  // namespace flurm::state::audit
