// daemon/communication.cpp — see communication.hpp.
#include "daemon/communication.hpp"

#include "auth/null_hash.hpp"
#include "io/host_address.hpp"
#include "io/network_options.hpp"

namespace flurm::daemon {

void configure_communication(const conf::CommunicationOptions& options) {
  const io::NetworkOptions defaults;
  io::set_network_options({.keepalive_time_s = options.keepalive_time.value_or(defaults.keepalive_time_s),
                           .keepalive_interval_s = options.keepalive_interval.value_or(defaults.keepalive_interval_s),
                           .keepalive_probes = options.keepalive_probes.value_or(defaults.keepalive_probes),
                           .host_unreachable_retries = options.host_unreach_retry_count});
  io::prefer_ipv6(options.disable_ipv4);
  io::use_last_addresses(!options.no_addr_cache);
  auth::block_null_hash(options.block_null_hash);
}

void configure_communication(const conf::Config& config) {
  conf::CommunicationOptions options = config.comm_params;
  if (config.keepalive_time != kNoVal32) options.keepalive_time = config.keepalive_time;
  configure_communication(options);
}

}  // namespace flurm::daemon
