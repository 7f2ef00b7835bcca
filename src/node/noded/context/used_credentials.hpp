// noded/context/used_credentials.hpp — the step credentials that this node has accepted and that have not expired, so
// that a restarted daemon accepts none of them again.
#pragma once
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "base/types.hpp"
#include "exec/fd.hpp"
#include "exec/step_key.hpp"

namespace flurm::noded {

/// Kept in a file of the spool, which grows by a line for each step, and is not synced. Loop thread only.
class UsedCredentials {
 public:
  static constexpr const char* kFile = "used_credentials";
  /// With more unexpired credentials than this, the oldest are forgotten.
  static constexpr std::size_t kEntriesMax = 200'000;

  /// Reads the file. With an empty `spool`, there is none.
  explicit UsedCredentials(std::string spool);

  /// Records a credential; false if it has been used. Those made before `expired_before` can be forgotten.
  bool use(const exec::StepKey& step, TimeS made_at, TimeS expired_before);

 private:
  using Entry = std::tuple<std::int64_t, std::uint32_t, std::uint32_t, std::uint32_t>;  ///< made at, job, run, step
  static std::string line_of(const Entry& entry);
  void rewrite(TimeS expired_before);

  std::string spool_;
  std::set<Entry> entries_;
  exec::Fd file_;
  std::size_t rewrite_at_ = 0;  ///< number of entries
};

}  // namespace flurm::noded
