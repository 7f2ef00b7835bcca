// wire/accounting_status.hpp — FLURM's own request with which the leader checks that it agrees with flurmdbd. It is
// only sent to a daemon that has identified itself with kKnowsUnsafeSettings.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "codec/archive.hpp"
#include "wire/header.hpp"

namespace flurm::wire {

/// The type of both the request and the response.
inline constexpr MsgType kAccountingStatus{0xf130};
inline constexpr std::uint64_t kAccountingStatusIntervalMs = 1000;

struct AccountingStatusRequest {
  std::uint64_t loaded_update = 0;  ///< the controller has reloaded its association data since this `last_update`
  TimeS now;
};

struct AccountingStatus {
  bool cluster_exists = true;
  bool is_registered = true;      ///< updates go to the controller that asks
  std::uint64_t last_update = 0;  ///< counts the cluster's updates since the daemon started
  bool updates_delayed = false;   ///< one could not be delivered, or is overdue
  std::vector<std::string> problems;
};

inline void fields(codec::Archive& ar, AccountingStatusRequest& m) {
  ar("loaded_update", m.loaded_update);
  ar("now", m.now);
}

inline void fields(codec::Archive& ar, AccountingStatus& m) {
  ar("cluster_exists", m.cluster_exists);
  ar("is_registered", m.is_registered);
  ar("last_update", m.last_update);
  ar("updates_delayed", m.updates_delayed);
  ar("problems", m.problems);
}

}  // namespace flurm::wire
