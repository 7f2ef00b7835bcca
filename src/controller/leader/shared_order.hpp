// leader/shared_order.hpp — an order that is the same for all nodes of a job.
//
// It tells of each of the job's nodes, so to make it for each of them would cost the square of their number. It bears a
// time, and is good for as long as that is the same.
#pragma once
#include <cstdint>
#include <map>
#include <utility>

#include "base/types.hpp"
#include "io/stream.hpp"

namespace flurm::ctld {

class SharedOrder {
 public:
  /// Null: it has to be made.
  io::SharedBytes find(TimeS time, std::uint16_t version) const {
    const auto at = packed_.find(version);
    return time == time_ && at != packed_.end() ? at->second : nullptr;
  }
  void keep(TimeS time, std::uint16_t version, io::SharedBytes packed) {
    if (std::exchange(time_, time) != time) packed_.clear();
    packed_[version] = std::move(packed);
  }

 private:
  TimeS time_;
  std::map<std::uint16_t, io::SharedBytes> packed_;  // by the version of the protocol
};

}  // namespace flurm::ctld
