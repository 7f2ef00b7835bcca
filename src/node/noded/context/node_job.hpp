// noded/context/node_job.hpp — a job as this node knows it, and the table of them.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "noded/context/condition.hpp"
#include "noded/launch_spec/prolog_environment.hpp"
#include "noded/monitor/step_outputs.hpp"
#include "noded/monitor/usage_history.hpp"
#include "noded/supervisors/step_link.hpp"
#include "wire/sluids.hpp"

namespace flurm::noded {

/// From the launch of its first part until its end was reported. Shared, because coroutines hold it across waits.
struct NodeJob {
  explicit NodeJob(io::Loop& loop) : changed(loop) {}

  enum class Prolog { not_run, running, done, failed };

  PrologJob facts;                         ///< for prolog and epilog; owner of the job
  std::uint32_t restart_count = kNoVal32;  ///< of the run that is here
  bool batch_ordered = false;              ///< its batch step was
  TimeS start_time;  ///< of this run, by the controller's clock; 0: it did not say (before 23.02, or recovered)
  TimeS adopted_step_began;  ///< the latest of those that a slurmd started; 0: it has had none
  std::uint64_t sluid = 0;   ///< as its steps have it; 0: none
  Prolog prolog = Prolog::not_run;
  bool extern_awaited = false;           ///< its extern step is about to start
  bool extern_failed = false;            ///< then its script does not start
  bool prolog_unreported = false;        ///< its prolog was ordered separately, and no result has been sent
  bool script_started = false;           ///< on this node, or it may have
  int launching = 0;                     ///< launches on their way to a supervisor
  bool suspension_wanted = false;        ///< by the last order to suspend or resume
  bool terminating = false;              ///< its end was ordered
  bool restarts = false;                 ///< because it was requeued or lost a node
  bool aborted = false;                  ///< and nobody wants to hear of it
  bool is_unawaited = false;             ///< the controller may give its resources to other jobs already
  bool epilog_done = false;              ///< it was over and cleaned up, but the controller ordered it again
  bool end_is_untold = false;            ///< of its batch step, which was found in the spool without a supervisor
  int reports = 0;                       ///< that the controller has not acknowledged
  std::uint32_t wait_status = kNoVal32;  ///< of the batch step, once its end was acknowledged
  std::map<std::uint32_t, StepLink::Ptr> steps;
  std::set<std::uint32_t> steps_seen;  ///< of srun, launched here before: none of them is launched again
  std::set<std::uint32_t> steps_launching;  ///< of these, the ones whose launch is under way
  using StepName = std::pair<std::uint32_t, std::uint32_t>;  ///< number, component
  std::map<StepName, std::set<std::uint32_t>> ended_ranks;   ///< StepReports': nodes whose end is known here
  Condition changed;                   ///< notified whenever anything above changes
  UsageHistory usage;
  StepOutputs outputs;
  std::uint64_t reduced_memory_mib = 0;  ///< its limit, once the controller has lowered it
  TimeS reduced_at;

  std::uint32_t id() const { return facts.job_id; }
  /// For a step that has no supervisor yet, or any more: the credential's where there is one.
  std::uint64_t known_sluid() const { return facts.credential ? facts.credential->step_id.sluid : sluid; }
  int running_steps() const {
    int running = 0;
    for (const auto& [id, link] : steps) running += !link->over();
    return running;
  }
};
using NodeJobPtr = std::shared_ptr<NodeJob>;

class JobTable {
 public:
  explicit JobTable(io::Loop& loop) : loop_(loop) {}

  NodeJobPtr find(std::uint32_t job_id) const {
    const auto it = jobs_.find(job_id);
    return it == jobs_.end() ? nullptr : it->second;
  }
  NodeJobPtr find_or_make(std::uint32_t job_id) {
    NodeJobPtr& job = jobs_[job_id];
    if (!job) {
      job = std::make_shared<NodeJob>(loop_);
      job->facts.job_id = job_id;
    }
    return job;
  }
  /// For clients since 25.11.
  std::optional<wire::NamedJob> of_sluid(std::uint64_t sluid) const {
    for (const auto& [id, job] : jobs_)
      if (job->sluid == sluid || (job->facts.credential && job->facts.credential->step_id.sluid == sluid))
        return wire::NamedJob{JobId{id}, std::to_string(id)};
    return {};
  }
  void erase(const NodeJobPtr& job) {
    const auto it = jobs_.find(job->id());
    if (it != jobs_.end() && it->second == job) jobs_.erase(it);
  }
  const std::map<std::uint32_t, NodeJobPtr>& all() const { return jobs_; }

 private:
  io::Loop& loop_;
  std::map<std::uint32_t, NodeJobPtr> jobs_;
};

}  // namespace flurm::noded
