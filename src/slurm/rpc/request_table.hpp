// rpc/request_table.hpp — what a daemon says of each request that it takes. Its table of requests has these facts
// beside the handlers; docs/develop/protocol/<daemon>.md is printed from them.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "wire/msg_type.hpp"

namespace flurm::rpc {

struct RequestFacts {
  wire::MsgType type{};
  std::string senders;  ///< who may send it, in words
  bool writes = false;  ///< it changes something, so it is not answered from what is known at the moment
};

/// The page about the daemon's requests, as Markdown, by their numbers.
std::string describe_requests(std::string_view daemon, std::vector<RequestFacts> requests);

}  // namespace flurm::rpc
