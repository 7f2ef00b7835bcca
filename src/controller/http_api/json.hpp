// http_api/json.hpp — JSON written straight into its text: a list of 100 000 jobs is too long to be built as a tree
// first.
#pragma once
#include <cmath>
#include <concepts>
#include <optional>
#include <string>
#include <string_view>

#include "base/json_text.hpp"
#include "base/types.hpp"

namespace flurm::api {

/// `Json::object().set("a", 1).set("b", Json::list().add("x")).text()`
class Json {
 public:
  static Json object() { return {'{', '}'}; }
  static Json list() { return {'[', ']'}; }

  /// `name` needs no escapes.
  template <class T>
  Json& set(std::string_view name, const T& value) {
    text_.append(empty() ? "\"" : ",\"").append(name).append("\":");
    put(value);
    return *this;
  }
  template <class T>
  Json& add(const T& value) {
    if (!empty()) text_ += ',';
    put(value);
    return *this;
  }
  bool empty() const { return text_.size() == 1; }
  std::string text() const { return text_ + end_; }
  bool operator==(const Json&) const = default;

 private:
  Json(char begin, char end) : text_(1, begin), end_(end) {}

  void put(const Json& value) { text_.append(value.text_) += value.end_; }
  void put(std::string_view value) { text_ += json_text(value); }
  void put(double value) { text_ += std::isfinite(value) ? fmt::to_string(value) : "null"; }
  /// Unix seconds; null where it is not set.
  void put(TimeS value) { put(value ? std::optional(value.v) : std::nullopt); }
  template <std::integral T>
  void put(T value) {
    text_ += std::same_as<T, bool> ? (value ? "true" : "false") : std::to_string(value);
  }
  template <class T>
  void put(const std::optional<T>& value) {
    if (value)
      put(*value);
    else
      text_ += "null";
  }

  std::string text_;
  char end_;
};

/// One answer for programs and for people.
struct Report {
  Json json = Json::object();
  std::string text;
  int status = 200;
};

}  // namespace flurm::api
