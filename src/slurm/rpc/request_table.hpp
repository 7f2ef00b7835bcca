// rpc/request_table.hpp — what a daemon says of each request that it takes. Its table of requests has these facts
// beside the handlers; docs/reference/protocol/<daemon>.md is printed from them.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "wire/msg_type.hpp"

namespace flurm::rpc {

/// Who may send a request. Whoever takes requests checks this before a handler sees one.
enum class Sender : std::uint8_t {
  anybody,
  concerned,       ///< anybody; what becomes of it hangs on whose things it is about, and the handler looks at that
  operators,       ///< users with an AdminLevel in accounting, SlurmUser and root
  administrators,  ///< those with AdminLevel=Administrator, SlurmUser and root
  daemons,         ///< SlurmUser and root
};

struct RequestFacts {
  wire::MsgType type{};
  Sender sender = Sender::anybody;
  bool writes = false;  ///< it changes something, so it is not answered from what is known at the moment
};

/// The page about the daemon's requests, as Markdown, by their numbers.
std::string describe_requests(std::string_view daemon, std::vector<RequestFacts> requests);

}  // namespace flurm::rpc
