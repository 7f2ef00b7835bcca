// simulator/submitter.hpp — submits recorded jobs through the controller's checks.
#pragma once
#include <span>

#include "conf/config.hpp"
#include "conf/retry_options.hpp"
#include "sched/types/plan.hpp"
#include "state/cluster_state.hpp"
#include "state/command.hpp"
#include "workload/workload.hpp"

namespace flurm::simulator {

/// A job, or a task of an array with the array's ID. It stays the same when the task gets its own record.
using JobKey = std::pair<JobId, std::uint32_t>;

inline JobKey key_of(const model::Job& job) {
  return job.array ? JobKey(job.array->array_job, job.array->task) : JobKey(job.id, kNoVal32);
}

/// The first of `jobs`, with the following ones that belong to the same array or heterogeneous job.
std::span<const workload::Job> first_submission(std::span<const workload::Job> jobs);

class Submitter {
 public:
  /// The arguments must outlive it.
  Submitter(state::ClusterState& state, const conf::Config& config, sched::Planner& planner,
            conf::RetryRules retry_rules = {}, std::string default_qos_list = {});

  /// Takes the result of first_submission(), and returns one key per job. Errors: what sbatch would get.
  Result<std::vector<JobKey>> submit(std::span<const workload::Job> jobs);

 private:
  /// Accounting records only the QOS in which a job ran, not whether it requested that.
  bool may_be_default_qos(const workload::Request& request) const;
  Result<state::SubmitJob> validate(const workload::Job& job, std::size_t tasks);

  state::ClusterState& state_;
  const conf::Config& config_;
  sched::Planner& planner_;
  conf::RetryRules retry_rules_;
  std::string default_qos_list_;
  std::map<std::string, std::uint32_t> user_ids_{{"root", 0}};
  std::uint16_t threads_per_core_ = 1;
};

}  // namespace flurm::simulator
