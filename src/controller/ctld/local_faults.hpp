// ctld/local_faults.hpp — checks the resources of this host without which a controller cannot take requests.
#pragma once
#include <cstdint>
#include <string>

#include "auth/authenticator.hpp"
#include "io/loop.hpp"
#include "io/task.hpp"

namespace flurm::ctld {

/// Loop thread only; lives as long as the loop runs.
class LocalFaults {
 public:
  LocalFaults(io::Loop& loop, const auth::Authenticator& authenticator) : loop_(loop), authenticator_(authenticator) {}

  /// Call every `interval_ms`. Returns what is wrong, or nothing. With peers to take over, it checks more often.
  std::string check(std::uint64_t interval_ms, bool has_peers);

 private:
  io::Task<> probe_munged();

  io::Loop& loop_;
  const auth::Authenticator& authenticator_;
  // Intervals are counted, because time also passes while this process is stopped.
  std::uint64_t since_probe_ms_ = 0;
  bool is_probing_ = false, munged_failed_ = false;
};

}  // namespace flurm::ctld
