// base/persistent_map.hpp — a map from numbers to shared values whose copies share structure.
//
// A copy costs one pointer and stays as it was for ever, so readers, the scheduler and the snapshot writer each hold
// one while the owner goes on changing its own. A change copies only the path to the entry, and nothing at all when no
// copy of that path exists. Iteration is in key order. Not thread-safe by itself: one thread changes a map; copies may
// be read on any thread.
#pragma once
#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <utility>

namespace flurm {

template <class T>
class PersistentMap {
 public:
  using Key = std::uint64_t;
  using Value = std::shared_ptr<const T>;

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

  /// The value under `key`, or null.
  const T* find(Key key) const {
    const Value* slot = find_slot(key);
    return slot ? slot->get() : nullptr;
  }
  /// The same, sharing ownership.
  Value get(Key key) const {
    const Value* slot = find_slot(key);
    return slot ? *slot : nullptr;
  }

  void set(Key key, Value value) {
    while (!covers(key)) grow();
    Value& slot = slot_for(key);
    if (!slot && value) ++size_;
    if (slot && !value) --size_;
    slot = std::move(value);
  }
  /// Nodes that become empty go too: keys that only ever grow leave nothing behind.
  void erase(Key key) {
    if (!find(key)) return;
    slot_for(key).reset();
    --size_;
    if (size_ == 0)
      *this = {};
    else
      prune(*root_, levels_, key);
  }

  /// Calls `visit(key, const Value&)` in key order; a visit that returns false ends the walk. True when it was not
  /// ended.
  template <class Visit>
  bool for_each(Visit&& visit) const {
    return !root_ || walk(*root_, levels_, 0, 0, visit);
  }
  /// The same, from the first key >= `first` on.
  template <class Visit>
  bool for_each_from(Key first, Visit&& visit) const {
    if (!root_ || !covers(first)) return true;
    return walk(*root_, levels_, 0, first, visit);
  }

  /// Calls `visit(key, before, after)` for each key whose value is not the same shared one in both maps; null where it
  /// has none. In key order; costs what the maps do not share.
  template <class Visit>
  static void diff(const PersistentMap& before, const PersistentMap& after, Visit&& visit) {
    compare(before.root_.get(), before.levels_, after.root_.get(), after.levels_, 0, visit);
  }

 private:
  static constexpr int kBits = 5;
  static constexpr Key kFanOut = Key{1} << kBits;
  /// Its level says which of the two it is: those of the lowest are leaves.
  struct Node {};
  struct Inner : Node {
    std::array<std::shared_ptr<Node>, kFanOut> children;
  };
  struct Leaf : Node {
    std::array<Value, kFanOut> values;
  };
  static const auto& children_of(const Node& node) { return static_cast<const Inner&>(node).children; }
  static const auto& values_of(const Node& node) { return static_cast<const Leaf&>(node).values; }

  bool covers(Key key) const { return levels_ * kBits >= 64 || (key >> (levels_ * kBits)) == 0; }
  void grow() {
    ++levels_;
    if (!root_) return;
    auto root = std::make_shared<Inner>();
    root->children[0] = std::move(root_);
    root_ = std::move(root);
  }
  const Value* find_slot(Key key) const {
    if (!root_ || !covers(key)) return nullptr;
    const Node* node = root_.get();
    for (int level = levels_ - 1; level > 0; --level) {
      node = children_of(*node)[(key >> (level * kBits)) & (kFanOut - 1)].get();
      if (!node) return nullptr;
    }
    return &values_of(*node)[key & (kFanOut - 1)];
  }
  /// The node in that place, which no copy shares from here on.
  template <class Kind>
  static Kind& own(std::shared_ptr<Node>& place) {
    if (!place) {
      place = std::make_shared<Kind>();
    } else if (place.use_count() > 1) {
      place = std::make_shared<Kind>(static_cast<const Kind&>(*place));
    }
    return static_cast<Kind&>(*place);
  }
  Value& slot_for(Key key) {
    std::shared_ptr<Node>* place = &root_;
    for (int level = levels_ - 1; level > 0; --level)
      place = &own<Inner>(*place).children[(key >> (level * kBits)) & (kFanOut - 1)];
    return own<Leaf>(*place).values[key & (kFanOut - 1)];
  }
  /// Frees what is empty below `node` on the way to `key`, which nothing shares; true when that is all of it.
  static bool prune(Node& node, int levels, Key key) {
    const auto is_set = [](const auto& each) { return each != nullptr; };
    if (levels == 1) return std::ranges::none_of(values_of(node), is_set);
    std::shared_ptr<Node>& next = static_cast<Inner&>(node).children[(key >> ((levels - 1) * kBits)) & (kFanOut - 1)];
    if (!prune(*next, levels - 1, key)) return false;
    next.reset();
    return std::ranges::none_of(children_of(node), is_set);
  }
  template <class Visit>
  static void compare(const Node* a, int a_levels, const Node* b, int b_levels, Key prefix, Visit& visit) {
    if (a == b && (!a || a_levels == b_levels)) return;
    const int levels = a_levels > b_levels ? a_levels : b_levels;
    const int shift = (levels - 1) * kBits;
    for (Key i = 0; i < kFanOut; ++i) {
      const Key key = prefix | (i << shift);
      if (levels == 1) {
        const Value none;
        const Value& before = a ? values_of(*a)[i] : none;
        const Value& after = b ? values_of(*b)[i] : none;
        if (before != after) visit(key, before, after);
      } else {
        compare(child(a, a_levels, levels, i), below(a_levels, levels), child(b, b_levels, levels, i),
                below(b_levels, levels), key, visit);
      }
    }
  }
  /// Child `i` of a tree seen as if it had `levels` levels.
  static const Node* child(const Node* node, int node_levels, int levels, Key i) {
    if (!node || node_levels == levels) return node ? children_of(*node)[i].get() : nullptr;
    return i == 0 ? node : nullptr;
  }
  static int below(int node_levels, int levels) { return node_levels == levels ? levels - 1 : node_levels; }
  template <class Visit>
  static bool walk(const Node& node, int levels, Key prefix, Key first, Visit& visit) {
    const int shift = (levels - 1) * kBits;
    for (Key i = 0; i < kFanOut; ++i) {
      const Key key = prefix | (i << shift);
      if (levels == 1) {
        const Value& value = values_of(node)[i];
        if (value && key >= first && !visit(key, value)) return false;
      } else if (const Node* next = children_of(node)[i].get()) {
        const Key last = key | ((Key{1} << shift) - 1);
        if (last >= first && !walk(*next, levels - 1, key, first, visit)) return false;
      }
    }
    return true;
  }

  std::shared_ptr<Node> root_;
  int levels_ = 1;
  std::size_t size_ = 0;
};

}  // namespace flurm
