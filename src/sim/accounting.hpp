// sim/accounting.hpp — an accounting daemon that remembers which jobs and steps started and ended.
#pragma once
#include <list>
#include <memory>
#include <set>
#include "auth/munge.hpp"
#include "rpc/server.hpp"
#include "sim/world.hpp"

namespace flurm::sim {

class AccountingDaemon {
 public:
  explicit AccountingDaemon(Machine& machine) : machine_(machine) {}
  /// Does nothing while it runs.
  void start();
  /// Its records survive.
  void kill() { World::the().kill(*process_, false); }
  /// How the records differ from a state in which all jobs have finished; empty if they do not.
  std::string difference(const state::ClusterState& state) const;

 private:
  struct Run {
    io::Loop loop{1};
    std::unique_ptr<rpc::Server> server;
  };
  io::Task<rpc::Reply> handle(rpc::Request request);
  rpc::Reply record(const rpc::Message& message);

  Machine& machine_;
  Process* process_ = nullptr;
  auth::Munge munge_;
  std::list<Run> runs_;  // killed ones are never destroyed
  bool knows_cluster_ = false;
  std::set<std::uint32_t> started_;
  std::set<std::pair<std::uint32_t, std::uint32_t>> ends_;  // job and state
  std::set<std::pair<std::uint32_t, std::uint32_t>> started_steps_, ended_steps_;
};

}  // namespace flurm::sim
