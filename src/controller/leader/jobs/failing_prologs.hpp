// leader/jobs/failing_prologs.hpp — tells a prolog that fails for one user, as with a full quota, from failing nodes.
// docs/reference/outages.md has the rules.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "io/timer.hpp"
#include "leader/controller_context.hpp"

namespace flurm::ctld {

/// Loop thread only. A new leader reads the recent attempts again, but does not know the pauses.
class FailingPrologs {
 public:
  /// on_change: called when paused_users() may have another result.
  FailingPrologs(ControllerContext& context, std::function<void()> on_change)
      : context_(context), on_change_(std::move(on_change)) {}

  /// Call it before each pass. The result is ascending.
  std::vector<std::uint32_t> paused_users();
  void stop() { timer_.stop(); }

 private:
  /// A user's runs whose launch has failed since the last verdict.
  struct Failures {
    std::set<model::NodeId> nodes;
    std::set<std::string> partitions;
    TimeS first_start;
    std::int64_t longest_s = 0;
    bool has_good_run = false;
  };
  struct Suspect {
    Failures failures;
    TimeS last_end, paused_until;
    unsigned pauses = 0;
  };

  void take(const state::ClusterState& state, const model::Attempt& attempt);
  /// Returns whether the paused users have changed.
  bool update();
  /// Returns whether the user must wait for a verdict.
  bool judge(const state::ClusterState& state, std::uint32_t uid, Suspect& suspect);
  io::Task<> resume(std::vector<model::NodeId> nodes);

  ControllerContext& context_;
  std::function<void()> on_change_;
  std::uint64_t next_attempt_ = 0, readings_ = 0;
  std::map<std::uint32_t, Suspect> suspects_;
  std::map<model::NodeId, std::set<std::uint32_t>> failed_users_;  // since the node's last good run
  std::vector<std::uint32_t> paused_;
  io::Timer timer_{context_.loop, [this] {
                     if (update()) on_change_();
                   }};
};

}  // namespace flurm::ctld
