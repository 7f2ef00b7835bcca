// io/workers_test.cpp — workers that wait for a hung name service.
#include "io/workers.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <latch>

#include "base/lookup_cache.hpp"

namespace flurm::io {
namespace {

TEST(Workers, hung_lookups_delay_no_other_job_or_lookup) {
  constexpr int kKeys = 20, kJobs = 2 * kKeys;
  LookupCache<int, int> cache(ExternalService("the service"));
  cache.configure({.ttl = std::chrono::hours(1)});
  std::promise<void> repaired;
  std::atomic<int> lookups = 0;
  std::latch finished(kJobs);
  const auto hung_lookup = [&, repair = repaired.get_future().share()] {
    ++lookups;
    repair.wait();
    return 1;
  };
  Workers workers(1, [] {});
  for (int job = 0; job < kJobs; ++job)
    workers.queue([&, job] { finished.count_down(cache.get(job % kKeys, hung_lookup).value()); }, [] {});
  workers.queue(
      [&] {
        EXPECT_EQ(cache.get(kKeys, [] { return 7; }), 7);
        repaired.set_value();
      },
      [] {});
  finished.wait();
  EXPECT_EQ(lookups, kKeys);
}

}  // namespace
}  // namespace flurm::io
