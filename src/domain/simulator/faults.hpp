// simulator/faults.hpp — the failures that `flurm simulate --faults` injects.
#pragma once
#include <optional>
#include <set>
#include <string>

#include "conf/recovery_policy.hpp"
#include "state/cluster_state.hpp"
#include "workload/workload.hpp"

namespace flurm::simulator {

struct FaultOptions {
  conf::NodeAmount nodes;               ///< that are bad, chosen at random
  std::string bad;                      ///< a hostlist of further ones
  double fail = 0.3;                    ///< the chance that a bad node fails a run
  double errors = 0;                    ///< that a run fails by itself, on average over the users
  double detect = 0.9;                  ///< that a check finds a bad node
  std::uint32_t after_s = kInfinite32;  ///< how long a failing run lasts at most
  std::uint32_t repair_s = 3 * 24 * 3600;
  std::string user, user_nodes;  ///< this user's runs fail on these nodes, or everywhere
  std::uint64_t seed = 1;
};
/// Errors: einval.
Result<FaultOptions> parse_faults(std::string_view text);

/// Each draw depends only on the seed, the run and the node, so that two scenarios get the same luck.
class Faults {
 public:
  /// Errors: invalid_node_name.
  static Result<Faults> make(FaultOptions options, const state::ClusterState& state);

  struct Failure {
    std::int64_t after_s = 0;
    bool is_of_node = false;
  };
  /// Of the run that `job`, the input's job number `index`, has just begun.
  std::optional<Failure> failure_of(const model::Job& job, std::size_t index, const workload::Job& recorded) const;
  bool fails_check(const model::Job& job) const;

  const FaultOptions& options() const { return options_; }
  const std::set<model::NodeId>& bad_nodes() const { return bad_; }
  void repair(model::NodeId node) { bad_.erase(node); }

 private:
  /// From 0 to below 1.
  double draw(std::uint64_t a, std::uint64_t b, std::uint64_t c) const;

  FaultOptions options_;
  std::set<model::NodeId> bad_, user_nodes_;
};

}  // namespace flurm::simulator
