// io/network_options.hpp — how this process makes TCP connections (CommunicationParameters). Any thread.
#pragma once
#include <cstdint>

namespace flurm::io {

struct NetworkOptions {
  /// Of Stream::keep_alive(). With the defaults, a dead host is detected within two minutes.
  std::uint32_t keepalive_time_s = 60, keepalive_interval_s = 10, keepalive_probes = 6;
  /// How often connect_tcp() tries again after "no route to host", within its deadline.
  std::uint32_t host_unreachable_retries = 0;
};

NetworkOptions network_options();
void set_network_options(NetworkOptions options);

}  // namespace flurm::io
