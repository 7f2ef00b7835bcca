// noded/monitor/job_memory_limit.cpp — see job_memory_limit.hpp.
#include "noded/monitor/job_memory_limit.hpp"

#include <vector>

#include "base/log.hpp"
#include "conf/confinement.hpp"
#include "exec/cgroup_memory.hpp"
#include "noded/context/confinement.hpp"
#include "noded/launch_spec/step_plan.hpp"
#include "noded/supervisors/adopted_step.hpp"

namespace flurm::noded {

void JobMemoryLimit::enforce() {
  const conf::Config& config = node_.setup.config;
  if (!config.job_acct_gather_params.over_memory_kill) return;
  for (const auto& [id, job] : node_.jobs.all()) {
    // An expansion can add memory that the job's first credential does not show.
    if (config.sched_params.permit_job_expansion && job->reduced_memory_mib == 0) continue;
    if (!job->terminating && job->running_steps() > 1 && checking_.insert(id).second) io::spawn(check_job(*this, job));
  }
}

io::Task<std::uint64_t> JobMemoryLimit::limit_mib(NodeJobPtr job, exec::StepKey step) const {
  const std::string& name = node_.setup.facts.node_name;
  if (job->reduced_memory_mib != 0) co_return job->reduced_memory_mib;
  if (job->facts.credential) co_return job_memory_mib(*job->facts.credential, name);
  // An earlier daemon has started the job.
  const auto socket = std::make_shared<AdoptedStep>(node_.loop, node_.setup.settings.spool_directory, name, step);
  auto asking = socket->job_memory_mib();
  co_return (co_await asking).value_or(0);
}

NodeJobPtr JobMemoryLimit::contained_job(std::uint32_t job_id) const {
  NodeJobPtr job = node_.jobs.find(job_id);
  return job && !job->terminating && job->steps.contains(kExternStep) ? job : nullptr;
}

io::Task<Result<std::uint64_t>> JobMemoryLimit::used_mib(std::uint32_t job_id) {
  const NodeJobPtr job = contained_job(job_id);
  if (!job) co_return fail(Errc::invalid_job_id);
  if (node_.setup.config.job_acct_gather_type == "jobacct_gather/none") co_return 0;
  std::vector<StepLink::Ptr> links;
  for (const auto& [id, link] : job->steps)
    if (!link->over()) links.push_back(link);
  std::uint64_t bytes = 0;
  for (const StepLink::Ptr& link : links) {
    const auto reply = co_await link->ask(exec::StepFrame::query);
    if (reply && reply->state)
      bytes += reply->state->usage.rss_total_bytes;
    else if (!link->over())
      co_return 0;  // a partial sum would lead to too low a limit
  }
  co_return (bytes >> 20) + 1;
}

Result<void> JobMemoryLimit::reduce(std::uint32_t job_id, std::uint64_t mib) {
  const NodeJobPtr job = contained_job(job_id);
  if (!job) return fail(Errc::invalid_job_id);
  if (mib == 0) return fail(Errc::invalid_task_memory);
  const StepSettings& settings = node_.setup.settings;
  if (const auto& path = job->steps[kExternStep]->state().cgroup;
      path && conf::confinement_of(node_.setup.config, settings.cgroup).memory)
    FLURM_TRY_VOID(exec::set_job_memory(*path, memory_limits(settings.cgroup, mib, settings.real_memory_mib)));
  job->reduced_memory_mib = mib;
  job->reduced_at = io::now();
  const auto send = [](StepLink::Ptr link, std::uint64_t limit_mib) -> io::Task<void> {
    auto asking = link->ask(exec::StepFrame::limit_memory, exec::StepMemoryLimit{limit_mib});
    std::ignore = co_await asking;  // check_job() covers a step daemon that does not know it
  };
  for (const auto& [id, link] : job->steps)
    if (!link->over()) io::spawn(send(link, mib));
  return {};
}

io::Task<void> JobMemoryLimit::check_job(JobMemoryLimit& self, NodeJobPtr job) {
  const Activity::Scope busy(self.node_.activity);
  std::vector<StepLink::Ptr> links;
  for (const auto& [id, link] : job->steps)
    if (!link->over()) links.push_back(link);
  std::uint64_t limit_bytes = 0, used_bytes = 0;
  if (!links.empty()) {
    auto asking = self.limit_mib(job, links.back()->state().key);
    limit_bytes = co_await asking << 20;
  }
  if (limit_bytes == 0) links.clear();
  for (const StepLink::Ptr& link : links) {
    const auto reply = co_await link->ask(exec::StepFrame::query);
    if (!reply || !reply->state) continue;
    std::uint64_t of_step = 0;
    for (const exec::TaskState& task : reply->state->tasks) of_step += task.exited ? 0 : task.usage.rss_total_bytes;
    // Otherwise flurmstepd kills that step, and the job goes on. It may not know of a reduction.
    if (of_step <= limit_bytes || job->reduced_memory_mib != 0) used_bytes += of_step;
  }
  if (used_bytes > limit_bytes && !job->terminating) {
    log(Level::warn, "noded.job_over_memory",
        {{"job_id", job->id()}, {"used_bytes", used_bytes}, {"limit_bytes", limit_bytes}});
    co_await self.reporter_.kill_run(job, "Exceeded job memory limit", kill_flag::oom);
  }
  self.checking_.erase(job->id());
}

}  // namespace flurm::noded
