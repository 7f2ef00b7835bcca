// sim/accounting.hpp — an accounting daemon. It remembers which jobs and steps started and ended, and sends changes of
// associations to the controller that has registered.
#pragma once
#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include "auth/munge.hpp"
#include "rpc/client.hpp"
#include "rpc/server.hpp"
#include "sim/associations.hpp"
#include "sim/world.hpp"

namespace flurm::sim {

class AccountingDaemon {
 public:
  /// flurmdbd repeats an update, and reports a delay to the leader. slurmdbd tries once.
  AccountingDaemon(Machine& machine, bool is_flurmdbd) : machine_(machine), is_flurmdbd_(is_flurmdbd) {}
  /// Does nothing while it runs.
  void start();
  /// Its records survive, but not the updates that it has yet to send.
  void kill() { World::the().kill(*process_, false); }
  /// As sacctmgr would. Does nothing while the daemon is down.
  void change_associations();
  /// slurmdbd does so at the end of a controller's earlier connection.
  void forget_controller() { controller_.clear(); }
  /// Kills it, and gives it an empty, foreign or older database. Returns which, or nothing if the controllers, whose
  /// state this is, could not tell yet.
  std::string replace_database(const state::ClusterState& state);
  /// Kills it, and gives it the right one again.
  void put_database_back();
  const Machine& machine() const { return machine_; }
  /// How it differs from the leader's state, in which all jobs have finished; empty if it does not.
  std::string difference(const state::ClusterState& state, const Machine& leader) const;

 private:
  struct Update {
    std::uint64_t number = 0;
    std::string body;
  };
  struct Database {
    std::uint64_t identity = 1, position = 0;
    bool is_empty = false, knows_cluster = false;
    std::string stamp;
    Associations associations;
    std::set<std::uint32_t> started;
    std::set<std::pair<std::uint32_t, std::uint32_t>> ends;  // job and state
    std::set<std::pair<std::uint32_t, std::uint32_t>> started_steps, ended_steps;
  };
  struct Run {
    io::Loop loop{1};
    auth::Munge munge;
    rpc::Client client{loop, munge};
    std::unique_ptr<rpc::Server> server;
    std::deque<Update> updates;
    std::uint64_t last_update = 0;
    bool is_sending = false, has_failed = false;

    void drop_through(std::uint64_t number);
  };
  io::Task<rpc::Reply> handle(rpc::Request request);
  rpc::Reply query_response(wire::MsgType type, std::uint16_t version) const;
  rpc::Reply status(const rpc::Request& request);
  rpc::Reply identify(const rpc::Request& request);
  rpc::Reply record(const rpc::Message& message);
  io::Task<> send_updates(Run& run);

  Machine& machine_;
  const bool is_flurmdbd_;
  Process* process_ = nullptr;
  std::list<Run> runs_;     // killed ones are never destroyed
  std::string controller_;  // "address:port" of the connection that registered last
  Database data_, backup_;
  std::optional<Database> right_data_;  // while data_ is a wrong one
  bool used_wrong_data_ = false;
};

/// What a change of association data has done to the usage of root, who runs all jobs; empty if nothing.
std::string check_usage_kept(const state::ClusterState& before, const state::ClusterState& after);

}  // namespace flurm::sim
