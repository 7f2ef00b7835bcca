// dbd/controllers/registrations.hpp — which connection's controller each cluster's address belongs to.
#pragma once
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "dbd/common/ledger.hpp"

namespace flurm::dbd {

/// The newest registration of a cluster is the current one. Members may wait for the database, so they are for workers.
class Registrations {
 public:
  using Id = std::uint64_t;  ///< 0: none

  /// Commits `edit`, which must store the controller's address. Errors: those of Ledger::change().
  Result<Id> add(Ledger& ledger, const std::string& cluster,
                 const std::function<void(acct::Books&, std::vector<acct::Transaction>&)>& edit);
  /// The registration's connection has ended. True if that cleared the cluster's address.
  Result<bool> remove(Ledger& ledger, const std::string& cluster, Id id);
  Id current(const std::string& cluster) const;
  /// Whether the cluster has registered again since, even if that connection has ended. Never waits for the database.
  bool is_superseded(const std::string& cluster, Id id) const;
  /// Gives each cluster that has lost its address, such as one that was deleted and added again, that of its connected
  /// controller. Also call it when a controller has changed its cluster's record.
  Result<void> restore(Ledger& ledger);
  /// While the daemon closes connections because it stops serving, the addresses stay for its successor. Any thread.
  void set_serving(bool is_serving) { is_serving_ = is_serving; }

 private:
  struct Entry {
    Id id = 0;
    acct::Cluster record;  // the last one with this controller's address
  };

  mutable std::mutex mutex_;  // held over commits, so that the database sees the same order
  std::map<std::string, Entry> entries_;
  Id last_id_ = 0;
  mutable std::mutex latest_mutex_;
  std::map<std::string, Id> latest_;
  std::atomic<bool> is_serving_ = true;
};

}  // namespace flurm::dbd
