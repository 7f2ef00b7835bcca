// stepd/pmi_outbox.hpp — messages of a step's PMIx server that have not yet reached their nodes. The server is the
// user's process, and root holds these messages twice, here and in the node daemon.
#pragma once
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "exec/step_messages.hpp"

namespace flurm::stepd {

class PmixOutbox {
 public:
  PmixOutbox() = default;
  explicit PmixOutbox(const std::vector<exec::StepNode>& nodes);

  bool has_node(std::uint32_t rank) const { return rank < nodes_.size(); }
  /// False if it is not addressed to a node of the step.
  bool add(const exec::StepParcel& parcel);
  /// Removes that message, and earlier ones to the same node.
  void remove(const exec::StepParcelSent& sent);
  /// The server must wait until some have arrived.
  bool is_full() const { return bytes_ >= exec::kLinkFrameMax; }
  const std::deque<exec::StepParcel>& parcels() const { return parcels_; }

 private:
  std::vector<std::string> nodes_;
  std::deque<exec::StepParcel> parcels_;
  std::size_t bytes_ = 0;
};

}  // namespace flurm::stepd
