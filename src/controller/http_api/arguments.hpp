// http_api/arguments.hpp — the body of a POST: a flat JSON object, or nothing.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace flurm::api {

/// The members of a request's object; numbers and booleans as their text.
class Arguments {
 public:
  Arguments() = default;
  explicit Arguments(std::map<std::string, std::string> values) : values_(std::move(values)) {}
  /// Errors: einval, the text is not an object of texts, numbers and booleans.
  static Result<Arguments> parse(std::string_view json);

  bool has(const std::string& name) const { return values_.contains(name); }
  /// Empty when it is not there.
  std::string text(const std::string& name) const;
  /// Errors: einval, missing or outside 0 … max.
  Result<std::uint64_t> number(const std::string& name, std::uint64_t max) const;
  const std::map<std::string, std::string>& all() const { return values_; }
  bool flag(const std::string& name) const { return text(name) == "true"; }

 private:
  std::map<std::string, std::string> values_;
};

}  // namespace flurm::api
