// base/crash_context.hpp — what this thread is working on. Only the crash handler reads it, so pure code may set it.
#pragma once
#include <cstdint>
#include <string_view>
#include <utility>

namespace flurm::crash {

inline constexpr std::string_view kApply = "apply", kScheduler = "scheduler";

/// All texts are literals.
struct Context {
  std::string_view activity{};
  std::uint64_t entry = 0;  ///< of the Raft log
  std::string_view command{};
  std::uint32_t job = 0;
  std::string_view failed_check{};  ///< the condition of a FLURM_CHECK
};

inline constinit thread_local Context context;

class JobScope {
 public:
  explicit JobScope(std::uint32_t job) : outer_(std::exchange(context.job, job)) {}
  JobScope(const JobScope&) = delete;
  JobScope& operator=(const JobScope&) = delete;
  ~JobScope() { context.job = outer_; }

 private:
  std::uint32_t outer_;
};

}  // namespace flurm::crash
