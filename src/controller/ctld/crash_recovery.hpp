// ctld/crash_recovery.hpp — gets a controller out of a crash loop. See docs/reference/daemons.md.
#pragma once
#include <string>
#include "base/health.hpp"
#include "ctld/control.hpp"
#include "ctld/core.hpp"
#include "ctld/crash_loop.hpp"

namespace flurm::ctld {

/// Loop thread only; lives as long as the loop runs.
class CrashRecovery {
 public:
  /// Call between Core::open() and Core::start().
  CrashRecovery(Core& core, Control& control, const std::string& data_dir);

 private:
  io::Task<> hold_job(JobId id);
  io::Task<> watch_halt();
  std::string describe_halt(std::uint64_t entry) const;
  io::Task<http::Response> skip_entry(std::uint32_t uid, Arguments arguments);
  Result<std::vector<std::string>> job_entries(std::uint32_t uid, const Arguments& arguments);

  Core& core_;
  const CrashDiagnosis diagnosis_;
  health::Condition halted_, scheduler_suspended_;
};

}  // namespace flurm::ctld
