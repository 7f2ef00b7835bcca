// base/health.cpp — see health.hpp.
#include "base/health.hpp"

#include <map>
#include <mutex>
#include <set>

namespace flurm::health {
namespace {

using Clock = std::chrono::steady_clock;

struct Registry {
  struct Entry {
    Problem problem;
    Clock::time_point set_at = Clock::now();
    std::chrono::milliseconds delay{};
  };
  std::mutex mutex;
  std::map<const Condition*, Entry> entries;
};

/// Never destroyed, since a hung call can return while the process exits.
Registry& registry() {
  static auto* const instance = new Registry;
  return *instance;
}

}  // namespace

void Condition::set(Problem problem, std::chrono::milliseconds delay) {
  const std::lock_guard lock(registry().mutex);
  Registry::Entry& entry = registry().entries[this];
  entry.problem = std::move(problem);
  entry.delay = delay;
}

void Condition::clear() {
  const std::lock_guard lock(registry().mutex);
  registry().entries.erase(this);
}

std::vector<Problem> problems() {
  const std::lock_guard lock(registry().mutex);
  std::set<Problem> due;
  for (const auto& [condition, entry] : registry().entries)
    if (Clock::now() - entry.set_at >= entry.delay) due.insert(entry.problem);
  return {due.begin(), due.end()};
}

}  // namespace flurm::health
