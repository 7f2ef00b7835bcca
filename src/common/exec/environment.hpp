// exec/environment.hpp — a process environment as an ordered list of NAME=VALUE.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace flurm::exec {

/// The last value of that name in a list of NAME=VALUE.
std::optional<std::string_view> value_in(const std::vector<std::string>& entries, std::string_view name);

/// Keeps the order in which names first appeared; a name occurs once. Look-up is linear, and users
/// choose how many variables there are: a list of theirs goes to merge() or unset_if(), never to set() or unset() in a loop.
class Environment {
 public:
  Environment() = default;
  /// Entries without '=' are dropped; of a repeated name the last value stays.
  explicit Environment(std::vector<std::string> entries);

  void set(std::string_view name, std::string_view value);
  /// Sets `name` only where it is not there yet.
  void set_default(std::string_view name, std::string_view value);
  void unset(std::string_view name);
  /// Those for whose name `is_meant` is true.
  void unset_if(const std::function<bool(std::string_view)>& is_meant);
  void merge(std::vector<std::string> entries);
  /// What users chose, for programs that run as root: every name begins with SPANK_, or is made to.
  void merge_harmless(const std::vector<std::string>& entries);
  std::optional<std::string_view> get(std::string_view name) const { return value_in(entries_, name); }

  const std::vector<std::string>& entries() const { return entries_; }
  std::vector<std::string> take_entries() && { return std::move(entries_); }
  /// Null-terminated view for execve; valid until the next change.
  std::vector<char*> pointers();

 private:
  std::vector<std::string>::iterator find(std::string_view name);
  void drop_repeats();

  std::vector<std::string> entries_;
};

}  // namespace flurm::exec
