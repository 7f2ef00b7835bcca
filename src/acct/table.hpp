// acct/table.hpp — records under a key, shared between copies; those that belong to a user are found by the user too.
#pragma once
#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace flurm::acct {

template <class T>
concept OfUser = requires(T row) { row.user; };

template <class Key, class T>
class Table {
 public:
  using Map = std::map<Key, std::shared_ptr<const T>>;

  const T* find(const Key& key) const {
    auto at = rows_.find(key);
    return at == rows_.end() ? nullptr : at->second.get();
  }
  /// The same, unless it is marked as deleted.
  const T* find_live(const Key& key) const {
    const T* row = find(key);
    return row && !row->deleted ? row : nullptr;
  }
  /// By key, deleted ones too; each lasts until it is set anew or erased. Associations of accounts are those of "".
  std::vector<const T*> of_user(const std::string& user) const
    requires OfUser<T>
  {
    std::vector<const T*> found;
    if (const auto keys = by_user_.find(user); keys != by_user_.end())
      for (const Key& key : keys->second) found.push_back(find(key));
    return found;
  }
  void set(const Key& key, T row) {
    std::shared_ptr<const T>& place = rows_[key];
    if constexpr (OfUser<T>) {
      if (place) unlist(key, *place);
      std::vector<Key>& keys = by_user_[row.user];
      keys.insert(std::ranges::lower_bound(keys, key), key);
    }
    place = std::make_shared<const T>(std::move(row));
  }
  void erase(const Key& key) {
    if constexpr (OfUser<T>)
      if (const T* row = find(key)) unlist(key, *row);
    rows_.erase(key);
  }
  std::size_t size() const { return rows_.size(); }
  const Map& rows() const { return rows_; }
  /// To go through while the table changes.
  Map copy() const { return rows_; }
  std::uint32_t last_id() const
    requires std::is_same_v<Key, std::uint32_t>
  {
    return rows_.empty() ? 0 : rows_.rbegin()->first;
  }

 private:
  void unlist(const Key& key, const T& row) {
    const auto keys = by_user_.find(row.user);
    keys->second.erase(std::ranges::lower_bound(keys->second, key));
    if (keys->second.empty()) by_user_.erase(keys);
  }

  Map rows_;
  std::map<std::string, std::vector<Key>> by_user_;  // sorted keys of rows_, where T is OfUser
};

}  // namespace flurm::acct
