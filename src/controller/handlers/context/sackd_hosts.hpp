// handlers/context/sackd_hosts.hpp — machines whose sackd fetched its configuration here, and is told when that
// changes.
#pragma once
#include <cstdint>
#include <map>
#include <string>

#include "rpc/client.hpp"
#include "wire/msg/daemon_control.hpp"

namespace flurm::ctld {

/// Loop thread only. Kept by this process alone: a sackd is known again when it asks again, as when it starts.
class SackdHosts {
 public:
  static constexpr std::size_t kMax = 10'000;
  static constexpr std::uint32_t kAsks = 2;  ///< in ConfigRequest::flags: a sackd, which listens on `port` for changes

  /// A sackd listens at `to` and speaks `version`. Beyond kMax others are not remembered, and the log says so.
  void add(const rpc::Address& to, std::uint16_t version);
  /// Sends each the files, a few times where it does not answer. slurm_user: who alone may read the credential.
  void tell(rpc::Client& client, const wire::ConfigResponse& files, std::uint32_t slurm_user) const;

 private:
  std::map<std::string, std::pair<rpc::Address, std::uint16_t>> hosts_;  // by address
};

}  // namespace flurm::ctld
