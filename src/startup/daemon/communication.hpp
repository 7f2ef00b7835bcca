// daemon/communication.hpp — applies CommunicationParameters to this process.
#pragma once
#include <cstdint>
#include "conf/config.hpp"

namespace flurm::daemon {

/// All but the addresses to listen on. Existing connections keep their settings.
void configure_communication(const conf::CommunicationOptions& options);
/// The same, with KeepAliveTime.
void configure_communication(const conf::Config& config);

/// How long a request waits for a name service. It may need three lookups before its client gives up.
constexpr std::uint32_t lookup_timeout_ms(std::uint16_t message_timeout_s) { return message_timeout_s * 1000U / 4; }

}  // namespace flurm::daemon
