// stepd/pmi_outbox.cpp — see pmi_outbox.hpp.
#include "stepd/pmi_outbox.hpp"

namespace flurm::stepd {
namespace {

/// The fixed part bounds their number.
std::size_t parcel_cost(const exec::StepParcel& parcel) { return parcel.data.size() + 4096; }

}  // namespace

PmixOutbox::PmixOutbox(const std::vector<exec::StepNode>& nodes) {
  nodes_.reserve(nodes.size());
  for (const exec::StepNode& node : nodes) nodes_.push_back(node.name);
}

bool PmixOutbox::add(const exec::StepParcel& parcel) {
  if (!has_node(parcel.to) || parcel.node != nodes_[parcel.to]) return false;
  parcels_.push_back(parcel);
  bytes_ += parcel_cost(parcel);
  return true;
}

void PmixOutbox::remove(const exec::StepParcelSent& sent) {
  std::erase_if(parcels_, [&](const exec::StepParcel& parcel) {
    const bool has_arrived = parcel.to == sent.to && parcel.number <= sent.number;
    if (has_arrived) bytes_ -= parcel_cost(parcel);
    return has_arrived;
  });
}

}  // namespace flurm::stepd
