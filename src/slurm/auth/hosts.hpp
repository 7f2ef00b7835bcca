// auth/hosts.hpp — names of the machines that connect to us, remembered.
#pragma once
#include <cstdint>
#include <memory>
#include <string>

namespace flurm::auth {

/// look_up() may block on the name service: call it from worker threads. All members may be called from any thread.
class Hosts {
 public:
  Hosts();
  /// Sets how long names are cached and how long a lookup is waited for, and expires all that is cached.
  void configure(std::uint32_t ttl_s, std::uint32_t timeout_ms);

  /// The name of the machine behind "127.0.0.1:40112" or "[::1]:40112", without the domain; the address itself when it
  /// has no name, or the lookup times out.
  std::string look_up(const std::string& peer);
  /// What look_up() found before; empty when no lookup has finished.
  std::string cached(const std::string& peer) const;

 private:
  struct Cache;
  std::shared_ptr<Cache> cache_;
};

}  // namespace flurm::auth
