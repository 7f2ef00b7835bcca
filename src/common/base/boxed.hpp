// base/boxed.hpp — an optional value for records of which there are a million, and most of them without it.
//
// It is used as a std::optional is, and copied with its value, but is as large as a pointer. One that was moved from
// is empty.
#pragma once
#include <memory>
#include <optional>
#include <utility>

#include "base/result.hpp"

namespace flurm {

template <class T>
class Boxed {
 public:
  using value_type = T;

  Boxed() = default;
  Boxed(const Boxed& other) : value_(other ? std::make_unique<T>(*other) : nullptr) {}
  Boxed(Boxed&&) noexcept = default;
  Boxed& operator=(const Boxed& other) { return *this = Boxed(other); }
  Boxed& operator=(Boxed&&) noexcept = default;
  ~Boxed() = default;

  Boxed& operator=(T value) {
    value_ = std::make_unique<T>(std::move(value));
    return *this;
  }
  Boxed& operator=(const std::optional<T>& value) { return value ? *this = *value : *this = Boxed(); }
  T& emplace() { return *(value_ = std::make_unique<T>()); }
  void reset() { value_.reset(); }

  bool has_value() const { return value_ != nullptr; }
  explicit operator bool() const { return has_value(); }
  T& operator*() { return *held(); }
  const T& operator*() const { return *held(); }
  T* operator->() { return held(); }
  const T* operator->() const { return held(); }

  friend bool operator==(const Boxed& a, const Boxed& b) { return a && b ? *a == *b : !a && !b; }

 private:
  T* held() const {
    T* const value = value_.get();
    FLURM_CHECK(value != nullptr, "an optional part is read that is not there");
    return value;
  }

  std::unique_ptr<T> value_;
};

}  // namespace flurm
