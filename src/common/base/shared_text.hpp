// base/shared_text.hpp — text for records of which there are a million.
//
// It is as large as a pointer, costs nothing more while it is empty, and its copies share their bytes, which never
// change. Copies may be used on different threads; one object is for one thread, as a std::string is.
#pragma once
#include <atomic>
#include <cstddef>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace flurm {

class SharedText {
 public:
  SharedText() = default;
  // Explicit, so that `condition ? text : "other"` cannot make one that is gone before its bytes are read.
  explicit SharedText(std::string text);
  SharedText(const SharedText& other) noexcept : held_(other.held_) {
    if (held_) held_->users.fetch_add(1, std::memory_order_relaxed);
  }
  SharedText(SharedText&& other) noexcept : held_(std::exchange(other.held_, nullptr)) {}
  ~SharedText() {
    if (held_) release();
  }
  SharedText& operator=(SharedText other) noexcept {
    std::swap(held_, other.held_);
    return *this;
  }
  SharedText& operator=(std::string text) { return *this = SharedText(std::move(text)); }
  SharedText& operator=(std::string_view text) { return *this = std::string(text); }
  SharedText& operator=(const char* text) { return *this = std::string(text); }
  void clear() { *this = SharedText(); }

  const std::string& str() const { return held_ ? held_->text : kEmpty; }
  operator const std::string&() const { return str(); }
  operator std::string_view() const { return str(); }
  bool empty() const { return held_ == nullptr; }
  std::size_t size() const { return str().size(); }

  /// Gives up its own bytes for those of `other`, if they are the same.
  void share_with(const SharedText& other) {
    if (held_ != other.held_ && *this == other) *this = other;
  }

  friend bool operator==(const SharedText& a, const SharedText& b) { return a.held_ == b.held_ || a.str() == b.str(); }
  friend bool operator==(const SharedText& a, std::string_view b) { return a.str() == b; }
  /// For {fmt} from 10 on; earlier ones take what becomes a string_view.
  friend std::string_view format_as(const SharedText& text) { return text; }

 private:
  struct Held {
    const std::string text;  // never empty
    std::atomic<std::size_t> users = 1;
  };
  static const std::string kEmpty;
  void release() noexcept;

  Held* held_ = nullptr;
};

/// A list of them, made of and given as plain strings.
struct SharedTexts {
  SharedTexts() = default;
  SharedTexts(std::vector<std::string> strings);
  SharedTexts(std::initializer_list<std::string> strings) : SharedTexts(std::vector(strings)) {}
  std::vector<std::string> strings() const;
  bool operator==(const SharedTexts&) const = default;

  std::vector<SharedText> texts;
};

}  // namespace flurm
