// rpc/unclaimed.hpp — resources that a client has requested, and that nobody releases if it misses the response.
#pragma once
#include <optional>
#include <string>

#include "rpc/message.hpp"

namespace flurm::rpc {

bool requests_allocation(wire::MsgType type);
/// Allocations and steps. Such a request is not handled once its sender has closed the connection.
bool needs_waiting_client(wire::MsgType type);

/// A response to a request for an allocation.
struct AllocationReply {
  wire::MsgType type{};
  std::uint16_t version = 0;
  std::string body;
  Identity client;
  std::string peer;
};
/// The request with which the client would release its job; none if the response is a refusal.
std::optional<Request> release_request(const AllocationReply& reply);

}  // namespace flurm::rpc
