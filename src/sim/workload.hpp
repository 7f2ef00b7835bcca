// sim/workload.hpp — what goes on in a seed's cluster besides plain jobs and faults, and the checks that go with it.
#pragma once
#include "sim/accounting.hpp"
#include "sim/administrator.hpp"
#include "sim/job_user.hpp"
#include "state/cluster_state.hpp"

namespace flurm::sim {

class Workload {
 public:
  using Nodes = std::vector<std::unique_ptr<Node>>;

  /// Draws the site's settings, so create it before the controllers start.
  Workload(const std::vector<std::string>& controllers, const Nodes& nodes, const Judge& judge, Ledger& ledger,
           Promises& promises, SiteSettings site, bool trace);

  /// May inject a fault of the accounting daemon or of a node, for about so long. Returns a description, or nothing.
  std::string inject_fault(std::uint64_t for_ms);
  /// No more new work; the administrator lets all jobs finish.
  void drain() { drains_ = true; }
  /// What is wrong, once all jobs should have finished.
  std::string check_end() const;

 private:
  io::Task<> run();
  std::string disturb_accounting(std::uint64_t for_ms);
  std::string disturb_node(std::uint64_t for_ms);
  bool run_program(const std::string& program, const std::string& argument);
  void check_entry(const state::ClusterState& state, const state::Entry& entry);

  const std::vector<std::string> controllers_;
  const Nodes& nodes_;
  const Judge& judge_;
  Ledger& ledger_;
  const bool trace_;
  const SiteSettings site_;
  Requester requester_;
  AllocationClients allocations_;
  JobUser user_;
  Administrator administrator_;
  AccountingDaemon accounting_;
  state::ClusterState checked_;  // the newest state of any controller
  bool drains_ = false;
};

}  // namespace flurm::sim
