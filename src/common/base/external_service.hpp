// base/external_service.hpp — threads for calls that may never return, such as those to LDAP or DNS.
#pragma once
#include <functional>
#include <memory>
#include <string>

namespace flurm {

/// Thread-safe. Its threads are detached, so a hung call does not delay the exit of the process.
class ExternalService {
 public:
  /// The health report lists "`name` is not responding" while a call is overdue.
  explicit ExternalService(const std::string& name);

  /// Returns at once. `call` must own all that it uses, and the caller must limit the number of unfinished calls.
  void start(std::move_only_function<void()> call) const;
  /// That text of the health report.
  const std::string& timeout_text() const;

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace flurm
