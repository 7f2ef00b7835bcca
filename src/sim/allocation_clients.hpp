// sim/allocation_clients.hpp — sallocs, each in a process of its own. Some are killed before they have their
// allocation.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "rpc/server.hpp"
#include "sim/client.hpp"
#include "state/cluster_state.hpp"

namespace flurm::sim {

class AllocationClients {
 public:
  AllocationClients(Machine& machine, std::vector<std::string> controllers, Promises& promises)
      : machine_(machine), controllers_(std::move(controllers)), promises_(promises) {}

  /// Starts an salloc. The job's name must be new.
  void start(wire::JobDesc desc);
  /// Whether the job's client has received the allocation.
  bool is_claimed(const model::Job& job) const;
  /// Its client has exited, and the controllers may think that it has the allocation. That is for InactiveLimit.
  bool is_abandoned(const model::Job& job) const;
  /// Call after each entry. Returns what is wrong, or nothing.
  std::string check(const state::ClusterState& state, const state::Entry& entry);

 private:
  struct Salloc {
    Salloc(Machine& machine, std::vector<std::string> controllers)
        : requester(machine, std::move(controllers), wire::v26_05) {}
    Requester requester;
    std::unique_ptr<rpc::Server> allocation_port, other_port;
    bool has_allocation = false, is_exiting = false;
    Micros started_at = 0;  // of its job
  };

  io::Task<> request(Salloc& client, wire::JobDesc desc);
  static io::Task<rpc::Reply> handle(Salloc& client, rpc::Request request);
  static io::Task<> use(Salloc& client, JobId job);
  static void exit(Salloc& client);
  const Salloc* client_of(const model::Job& job) const;

  Machine& machine_;
  std::vector<std::string> controllers_;
  Promises& promises_;
  std::map<std::string, Salloc, std::less<>> clients_;  // by job name
  std::uint16_t next_port_ = 20'000;
};

}  // namespace flurm::sim
