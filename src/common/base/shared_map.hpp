// base/shared_map.hpp — a sorted map with any key whose copies share what neither has changed.
//
// Entries lie in pages. A copy costs one pointer; its first change copies the list of pages, and each change at most
// one page. PersistentMap does the same for keys that are numbers, without iterators. A change invalidates the
// iterators and references of the map that is changed: go through a copy. One thread changes a map; copies may be read
// on any thread.
#pragma once
#include <algorithm>
#include <cstddef>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

namespace flurm {

template <class Key, class Value, std::size_t kPageMax = 128>
class SharedMap {
 public:
  using Entry = std::pair<Key, Value>;

 private:
  using Page = std::vector<Entry>;  // never empty
  using Pages = std::vector<std::shared_ptr<Page>>;

 public:
  class Iterator {
   public:
    using value_type = Entry;
    using difference_type = std::ptrdiff_t;

    Iterator() = default;
    const Entry& operator*() const { return (**page_)[at_]; }
    const Entry* operator->() const { return &**this; }
    Iterator& operator++() {
      if (++at_ == (*page_)->size()) *this = {page_ + 1, 0};
      return *this;
    }
    Iterator operator++(int) { return std::exchange(*this, ++Iterator(*this)); }
    bool operator==(const Iterator&) const = default;

   private:
    friend SharedMap;
    Iterator(const std::shared_ptr<Page>* page, std::size_t at) : page_(page), at_(at) {}
    const std::shared_ptr<Page>* page_ = nullptr;
    std::size_t at_ = 0;
  };

  std::size_t size() const { return body_ ? body_->size : 0; }
  bool empty() const { return size() == 0; }
  Iterator begin() const { return body_ ? Iterator(body_->pages.data(), 0) : Iterator(); }
  Iterator end() const { return body_ ? Iterator(body_->pages.data() + body_->pages.size(), 0) : Iterator(); }
  /// Of a map that is not empty.
  const Entry& back() const { return body_->pages.back()->back(); }

  /// The first entry whose key is not less. `Like` is what compares with a key, as a tuple of references does.
  template <class Like>
  Iterator lower_bound(const Like& key) const {
    if (empty() || back().first < key) return end();
    const Pages& pages = body_->pages;
    const auto page = std::ranges::partition_point(pages, [&](const auto& each) { return each->back().first < key; });
    const auto entry = std::ranges::partition_point(**page, [&](const Entry& each) { return each.first < key; });
    return {&*page, static_cast<std::size_t>(entry - (*page)->begin())};
  }
  /// Null: there is none.
  template <class Like>
  const Value* find(const Like& key) const {
    const Iterator at = lower_bound(key);
    return at == end() || key < at->first ? nullptr : &at->second;
  }

  void set(Key key, Value value) {
    const Iterator at = lower_bound(key);
    if (at == end()) return append({std::move(key), std::move(value)});
    const std::size_t number = page_number(at);
    Pages& pages = own(body_).pages;
    Page& page = own(pages[number]);
    if (!(key < page[at.at_].first)) {
      page[at.at_].second = std::move(value);
      return;
    }
    page.emplace(place(page, at.at_), std::move(key), std::move(value));
    ++body_->size;
    if (page.size() <= kPageMax) return;
    const auto middle = place(page, page.size() / 2);
    pages.insert(place(pages, number + 1),
                 std::make_shared<Page>(std::make_move_iterator(middle), std::make_move_iterator(page.end())));
    page.erase(middle, page.end());
  }
  template <class Like>
  void erase(const Like& key) {
    const Iterator at = lower_bound(key);
    if (at == end() || key < at->first) return;
    const std::size_t number = page_number(at);
    Pages& pages = own(body_).pages;
    Page& page = own(pages[number]);
    page.erase(place(page, at.at_));
    --body_->size;
    if (page.empty()) pages.erase(place(pages, number));
  }

  /// Calls `visit(key, const Value* before, const Value* after)` in key order for each key whose values differ; null
  /// where a map has none. Pages that both share are not looked into.
  template <class Visit>
  static void diff(const SharedMap& before, const SharedMap& after, Visit&& visit) {
    if (before.body_ == after.body_) return;
    const Value* const none = nullptr;
    Iterator old = before.begin(), now = after.begin();
    while (old != before.end() || now != after.end()) {
      if (now == after.end() || (old != before.end() && old->first < now->first)) {
        visit(old->first, &old->second, none);
        ++old;
      } else if (old == before.end() || now->first < old->first) {
        visit(now->first, none, &now->second);
        ++now;
      } else if (*old.page_ == *now.page_) {
        old = {old.page_ + 1, 0};
        now = {now.page_ + 1, 0};
      } else {
        if (!(old->second == now->second)) visit(now->first, &old->second, &now->second);
        ++old;
        ++now;
      }
    }
  }
  bool operator==(const SharedMap& other) const {
    bool same = size() == other.size();
    if (same) diff(*this, other, [&](const auto&...) { same = false; });
    return same;
  }

 private:
  struct Body {
    Pages pages;
    std::size_t size = 0;
  };

  /// What is in that place, which no copy shares from here on.
  template <class T>
  static T& own(std::shared_ptr<T>& held) {
    if (!held) held = std::make_shared<T>();
    if (held.use_count() > 1) held = std::make_shared<T>(*held);
    return *held;
  }
  static auto place(auto& list, std::size_t index) { return list.begin() + static_cast<std::ptrdiff_t>(index); }
  std::size_t page_number(const Iterator& at) const { return static_cast<std::size_t>(at.page_ - body_->pages.data()); }
  void append(Entry entry) {
    Pages& pages = own(body_).pages;
    if (pages.empty() || pages.back()->size() >= kPageMax) pages.emplace_back();
    own(pages.back()).push_back(std::move(entry));
    ++body_->size;
  }

  std::shared_ptr<Body> body_;
};

}  // namespace flurm
