// base/health.hpp — the current problems of this process, which any component can report and `flurm health` lists.
// Everything here is thread-safe. Anyone can read the texts, so they must not name users or jobs' contents.
#pragma once
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace flurm::health {

enum class Severity : std::uint8_t {
  degraded,   ///< some requests fail or wait, or failover would not work
  unhealthy,  ///< clients cannot submit jobs
};

struct Problem {
  std::string text;
  Severity severity = Severity::degraded;
  auto operator<=>(const Problem&) const = default;
};

/// A slot for one problem, which is listed from set() until clear() or destruction.
class Condition {
 public:
  Condition() = default;
  Condition(const Condition&) = delete;
  Condition& operator=(const Condition&) = delete;
  ~Condition() { clear(); }

  /// With a `delay`, it is listed only if it is still set by then. Setting it again does not restart the delay.
  void set(Problem problem, std::chrono::milliseconds delay = {});
  void clear();
};

/// Put one on the stack around a call that can hang. The problem is listed while the call is overdue.
class BlockingCall {
 public:
  static constexpr std::chrono::seconds kOverdue{3};
  explicit BlockingCall(Problem problem) { condition_.set(std::move(problem), kOverdue); }

 private:
  Condition condition_;
};

/// Sorted, without duplicates.
std::vector<Problem> problems();

}  // namespace flurm::health
