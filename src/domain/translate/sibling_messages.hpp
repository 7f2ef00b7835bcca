// translate/sibling_messages.hpp — fed::Message as Slurm's controllers send it.
//
// Sequence numbers travel in fields that Slurm neither sets nor reads for that kind of message.
#pragma once
#include <optional>
#include <string>

#include "state/cluster_state.hpp"
#include "wire/msg/job_desc.hpp"
#include "wire/msg/sibling.hpp"
#include "wire/msg_type.hpp"

namespace flurm::ctld {

/// Federated::request: what the client asked for, so that each cluster applies its own defaults and plugins.
std::string sibling_request(wire::JobDesc desc);
/// The same after an update.
std::string updated_request(std::string_view request, const wire::JobDesc& update);
/// The reverse of sibling_request().
wire::JobDesc stored_request(std::string_view bytes);
/// The part of an update that concerns copies.
std::string sibling_update(wire::JobDesc update);

struct SiblingFrame {
  wire::MsgType type{};
  std::string body;
};

/// Nothing for a submission that is obsolete.
std::optional<SiblingFrame> encode_for_sibling(const state::ClusterState& state, model::ClusterId to,
                                               const fed::Message& message, std::uint16_t version);

struct FromSibling {
  fed::Message message;
  std::optional<wire::JobDesc> desc;  ///< of a submission or an update
  bool interactive = false;
  std::uint16_t client_version = 0;
};

/// Errors: corrupt, unexpected_msg.
Result<FromSibling> decode_from_sibling(const SiblingFrame& frame, std::uint16_t version);

wire::BatchedMessage batched(const SiblingFrame& frame);
SiblingFrame unbatched(const wire::BatchedMessage& message);

}  // namespace flurm::ctld
