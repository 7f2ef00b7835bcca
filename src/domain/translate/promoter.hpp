// translate/promoter.hpp — finds the borrowers whose quota has freed up, before a scheduling pass.
//
// They go before pending jobs, so that an account does not start a new job within its quota while an older one stays
// preemptible. Only older jobs that cannot borrow go first, because they would otherwise never start.
#pragma once
#include <array>
#include <map>
#include <optional>
#include <set>
#include <tuple>

#include "acct/running.hpp"
#include "sched/types/plan.hpp"
#include "state/cluster_state.hpp"
#include "state/command.hpp"

namespace flurm::ctld {

/// False: Promoter finds nothing in this state.
bool may_have_borrowers(const state::ClusterState& state);

state::PromoteJobs promotion_command(const std::vector<sched::Promotion>& promotions);

/// A call costs what has changed since the last one. For one thread at a time.
class Promoter {
 public:
  /// Returns the promotions, those of the longest-running jobs first, and applies them to `state`, which is the
  /// caller's own copy. So none is proposed that apply() would refuse, and the pass can plan with the result.
  std::vector<sched::Promotion> promote(state::ClusterState& state, TimeS now);
  /// When a borrower that waits for the passing of time is tested again; 0: none does.
  TimeS next_test() const;

 private:
  /// What a borrower waits for. It is tested again when any of that happens, or when it or the rules change.
  struct Wait {
    std::vector<std::uint64_t> scopes;  ///< acct::scope_key(): a job releases resources there
    TimeS until;
    bool is_tested = false;
  };
  using Turn = std::pair<TimeS, JobId>;
  /// The association, QOS, user, time limit, overridden limits, TRES, and then partition, reservation and QOS list.
  using Kind = std::tuple<std::array<std::uint32_t, 5>, acct::TresCounts, std::array<std::string, 3>>;
  /// A pending job with one QOS.
  struct Rival {
    Turn submitted;
    acct::Claimant claim;
  };

  void forget();
  void follow_rules(const state::ClusterState& state);
  void follow_jobs(const state::ClusterState& state);
  void wake(const state::ClusterState& state, const model::Job& released);
  /// The first few of each association. They are collected once in a call, and only if a borrower could be promoted.
  const std::vector<Rival>& rivals(const state::ClusterState& state, TimeS now);
  /// `policy` does not count `job`.
  bool takes_room_of_older_job(const state::ClusterState& state, const acct::Policy& policy, const model::Job& job,
                               const acct::Claimant& promoted, TimeS now);
  /// Returns the QOS to which the job has moved, or 0.
  std::uint32_t try_job(state::ClusterState& state, const acct::Policy& policy, JobId id, Wait& wait, TimeS now);

  // These are from the last call.
  std::shared_ptr<const acct::Books> books_;
  model::Settings settings_;
  decltype(state::ClusterState::partitions) partitions_;
  decltype(state::ClusterState::reservations) reservations_;
  PersistentMap<model::Job> active_;

  acct::Running running_;
  std::map<Turn, Wait> borrowers_;
  std::map<Kind, Wait> refused_;              // in this call; equal borrowers would be refused too
  std::optional<std::vector<Rival>> rivals_;  // in this call
  std::set<std::uint64_t> released_;          // scopes, since the borrowers were last tested
};

}  // namespace flurm::ctld
