// state/dependency_watch.cpp — see dependency_watch.hpp.
#include "state/dependency_watch.hpp"

#include <functional>
#include <set>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace flurm::state {
namespace {

constexpr std::size_t kNamesakesMax = 100'000;

std::size_t name_key(const model::Job& job) {
  return std::hash<std::string_view>()(job.request->name.str()) + job.request->user_id;
}

}  // namespace

struct DependencyWatch::Known {
  bool kills_invalid = false;
  std::set<std::uint32_t> due;
  std::set<std::pair<std::uint32_t, std::uint32_t>> waiting;  // for whom, and who
  std::unordered_map<std::size_t, JobId> namesakes;           // only ever looked up
  std::uint64_t tested = 0;

  void wake(JobId other) {
    for (auto at = waiting.lower_bound({other.v, 0}); at != waiting.end() && at->first == other.v;) {
      due.insert(at->second);
      at = waiting.erase(at);
    }
  }
};

DependencyWatch::DependencyWatch() = default;
DependencyWatch::DependencyWatch(const DependencyWatch&) {}
DependencyWatch::DependencyWatch(DependencyWatch&&) noexcept = default;
DependencyWatch& DependencyWatch::operator=(DependencyWatch&&) noexcept = default;
DependencyWatch::~DependencyWatch() = default;

DependencyWatch& DependencyWatch::operator=(const DependencyWatch& other) {
  if (this != &other) forget();
  return *this;
}

void DependencyWatch::forget() { known_.reset(); }

void DependencyWatch::begin(const PersistentMap<model::Job>& dependent, bool kills_invalid) {
  if (known_ && known_->kills_invalid == kills_invalid) return;
  const std::uint64_t before = tested();
  known_ = std::make_unique<Known>();
  known_->tested = before;
  known_->kills_invalid = kills_invalid;
  dependent.for_each([&](std::uint64_t, const auto& job) {
    known_->due.insert(known_->due.end(), job->id.v);
    return true;
  });
}

JobId DependencyWatch::take_due(JobId after) {
  if (!known_) return {};
  const auto next = known_->due.upper_bound(after.v);
  if (next == known_->due.end()) return {};
  ++known_->tested;
  return JobId{known_->due.extract(next).value()};
}

void DependencyWatch::changed(const model::Job& job) {
  if (!known_) return;
  if (job.state.pending() && !job.dependencies.empty()) make_due(job.id);
  known_->wake(job.id);
  if (job.array) known_->wake(job.array->array_job);
}

void DependencyWatch::waits_for(JobId job, JobId other) {
  if (known_) known_->waiting.emplace(other.v, job.v);
}

void DependencyWatch::make_due(JobId job) {
  if (known_) known_->due.insert(job.v);
}

JobId DependencyWatch::namesake(const model::Job& job) const {
  if (!known_) return {};
  const auto found = known_->namesakes.find(name_key(job));
  return found == known_->namesakes.end() ? JobId{} : found->second;
}

void DependencyWatch::found_namesake(const model::Job& job) {
  if (!known_) return;
  if (known_->namesakes.size() == kNamesakesMax) known_->namesakes.clear();
  known_->namesakes[name_key(job)] = job.id;
}

std::uint64_t DependencyWatch::tested() const { return known_ ? known_->tested : 0; }

}  // namespace flurm::state
