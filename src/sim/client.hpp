// sim/client.hpp — users: they submit, cancel and look, through any controller, and remember what they were told.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/requester.hpp"

namespace flurm::sim {

/// What users were told.
struct Promises {
  std::map<std::uint32_t, std::string> accepted;  // job: name
  std::map<std::uint32_t, Micros> accepted_at;
  std::set<std::string> asked;        // names; each was sent once
  std::set<std::uint32_t> cancelled;  // cancellations that were acknowledged
  std::set<std::uint32_t> cancels_sent;
  std::map<std::string, std::string> clusters;  // --clusters, by job name
  std::vector<std::string> faults;
  std::uint64_t reads = 0, refused = 0;
  // Of the client that tries the controllers in order: when it sent its last failed request, and its pending one.
  Micros unserved_at = 0, waiting_since = 0;
  std::map<std::uint32_t, std::string> comments;  // acknowledged updates; a job gets at most one

  void accept(std::uint32_t job, const std::string& name);
};

class Client {
 public:
  Client(Machine& machine, std::vector<std::string> controllers, Promises& promises, std::function<bool()> calm)
      : requester_(machine, std::move(controllers), wire::v22_05), promises_(promises), calm_(std::move(calm)) {}
  void start();
  /// Half of its jobs get one of these as --clusters.
  void choose_clusters(std::vector<std::string> choices) { cluster_choices_ = std::move(choices); }
  void try_in_order() { requester_.try_in_order(); }
  /// Asks for nothing new.
  void rest() { resting_ = true; }

 private:
  io::Task<> live();
  Requester::Call timed(Requester::Call call);
  io::Task<> submit();
  io::Task<> cancel(std::uint32_t job);
  io::Task<> look();

  Requester requester_;
  Promises& promises_;
  std::function<bool()> calm_;
  std::vector<std::uint32_t> own_;
  std::vector<std::string> cluster_choices_;
  unsigned submissions_ = 0;
  bool resting_ = false;
};

}  // namespace flurm::sim
