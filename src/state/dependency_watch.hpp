// state/dependency_watch.hpp — which waiting jobs have to have their dependencies tested again.
//
// A test gives what it gave before until the job changes, or one that it waits for. So a job's end costs as many tests
// as jobs wait for it. This only saves time: a watch that knows nothing has every job tested, to the same state. That
// is why it is not stored, and why a copy of the state, which has to be cheap, gets an empty one.
#pragma once
#include <cstdint>
#include <memory>

#include "base/persistent_map.hpp"
#include "model/job.hpp"

namespace flurm::state {

class DependencyWatch {
 public:
  DependencyWatch();
  DependencyWatch(const DependencyWatch&);
  DependencyWatch(DependencyWatch&&) noexcept;
  DependencyWatch& operator=(const DependencyWatch&);
  DependencyWatch& operator=(DependencyWatch&&) noexcept;
  ~DependencyWatch();

  /// Before a round of tests. If nothing is known, or it was found under another rule, all of `dependent` are due.
  void begin(const PersistentMap<model::Job>& dependent, bool kills_invalid);
  /// The first job after `after` that is due, which it then is no longer; 0 when there is none.
  JobId take_due(JobId after);
  void forget();

  /// The record is new, another than before, or gone.
  void changed(const model::Job& job);
  /// `job` is due when `other` changes, or a task of the array that has this number.
  void waits_for(JobId job, JobId other);
  /// It is due in the next round, whatever happens.
  void make_due(JobId job);

  /// The job that was last found in the way of a singleton with this one's user and name. A guess, to be checked.
  JobId namesake(const model::Job& job) const;
  void found_namesake(const model::Job& job);

  /// How often take_due() gave a job since everything was forgotten.
  std::uint64_t tested() const;

 private:
  struct Known;
  std::unique_ptr<Known> known_;  // null: nothing
};

}  // namespace flurm::state
