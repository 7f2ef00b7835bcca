// acct/table.hpp — records under a key, shared between copies; those that belong to a user are found by the user too.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "base/shared_map.hpp"

namespace flurm::acct {

template <class T>
concept OfUser = requires(T row) { row.user; };

/// A record stays where it is until it is set anew or erased.
template <class Key, class T>
class Table {
 public:
  using Map = SharedMap<Key, std::shared_ptr<const T>>;

  const T* find(const Key& key) const { return plain(rows_.find(key)); }
  /// The same, unless it is marked as deleted.
  const T* find_live(const Key& key) const {
    const T* row = find(key);
    return row && !row->deleted ? row : nullptr;
  }
  /// By key, deleted ones too. Associations of accounts are those of "".
  std::vector<const T*> of_user(const std::string& user) const
    requires OfUser<T>
  {
    std::vector<const T*> found;
    const Key first{};
    for (auto at = by_user_.lower_bound(std::tie(user, first)); at != by_user_.end(); ++at) {
      if (std::get<0>(at->first) != user) break;
      found.push_back(at->second);
    }
    return found;
  }
  void set(const Key& key, T row) { share(key, std::make_shared<const T>(std::move(row))); }
  /// The same with a record of another table.
  void share(const Key& key, std::shared_ptr<const T> row) {
    if constexpr (OfUser<T>) {
      if (const T* old = find(key); old && old->user != row->user) by_user_.erase(std::tie(old->user, key));
      by_user_.set({row->user, key}, row.get());
    }
    rows_.set(key, std::move(row));
  }
  void erase(const Key& key) {
    if constexpr (OfUser<T>)
      if (const T* row = find(key)) by_user_.erase(std::tie(row->user, key));
    rows_.erase(key);
  }
  std::size_t size() const { return rows_.size(); }
  const Map& rows() const { return rows_; }
  /// To go through while the table changes.
  Map copy() const { return rows_; }
  std::uint32_t last_id() const
    requires std::is_same_v<Key, std::uint32_t>
  {
    return rows_.empty() ? 0 : rows_.back().first;
  }
  /// Calls `visit(key, const T* old, const T* now)` by key for each record that is not the very one of `before`; null
  /// where there is none. Costs what was changed, if one table was copied from the other.
  template <class Visit>
  void changes_since(const Table& before, Visit&& visit) const {
    Map::diff(before.rows_, rows_,
              [&](const Key& key, const auto* old, const auto* now) { visit(key, plain(old), plain(now)); });
  }

 private:
  static const T* plain(const std::shared_ptr<const T>* row) { return row ? row->get() : nullptr; }

  Map rows_;
  SharedMap<std::tuple<std::string, Key>, const T*> by_user_;  // where T is OfUser
};

}  // namespace flurm::acct
