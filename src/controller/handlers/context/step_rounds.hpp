// handlers/context/step_rounds.hpp — steps of one job that are asked for at once are placed in rounds.
//
// On the same snapshot all of them would choose the same cores, and the state would take one. In a round each is placed
// on a copy of the state that has those before it. They share a write of the log, and the next round begins when they
// have been applied. Rounds of different controllers know nothing of each other.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <vector>

#include "io/event.hpp"
#include "io/task.hpp"
#include "replica/replica.hpp"

namespace flurm::ctld {

/// Loop thread only.
class StepRounds {
 public:
  using Decide = std::function<Result<state::Command>(const state::ClusterState&)>;

  StepRounds(io::Loop& loop, Replica& replica) : loop_(loop), replica_(replica) {}

  /// Proposes what `decide` says when it is its turn. Errors: of `decide`, and of Replica::propose().
  io::Task<Result<state::Reply>> propose(JobId job, Decide decide);

 private:
  using Outcome = io::OneShot<Result<state::Reply>>;
  struct Asked {
    Decide decide;
    Outcome outcome;
  };
  using Written = io::OneShot<Result<void>>;

  io::Task<> serve(JobId job);
  std::vector<Written> begin_round(std::deque<Asked>& waiting);
  io::Task<> pass_on(state::Command command, Outcome outcome, Written written);

  io::Loop& loop_;
  Replica& replica_;
  std::map<JobId, std::deque<Asked>> waiting_;  // has the jobs that serve() runs for
};

}  // namespace flurm::ctld
