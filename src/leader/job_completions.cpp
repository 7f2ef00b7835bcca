// leader/job_completions.cpp — see job_completions.hpp.
#include "leader/job_completions.hpp"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <ctime>

#include "acct/limit_reason.hpp"
#include "conf/values.hpp"
#include "exec/fd.hpp"
#include "translate/launch.hpp"
#include "translate/tres.hpp"

namespace flurm::ctld {
namespace {

std::string local_time_text(TimeS time, const char* unknown) {
  const auto seconds = static_cast<std::time_t>(time.v);
  std::tm local{};
  char text[32] = "";
  return time && localtime_r(&seconds, &local) && std::strftime(text, sizeof text, "%FT%T", &local) ? text : unknown;
}

std::string code_and_signal(std::uint32_t wait_status) {
  const int status = wait_status == kNoVal32 ? 0 : static_cast<int>(wait_status);
  return fmt::format("{}:{}", WIFEXITED(status) ? WEXITSTATUS(status) : 0, WIFSIGNALED(status) ? WTERMSIG(status) : 0);
}

std::string_view completion_state(const model::Job& job) {
  if (job.state.has(model::job_flag::resizing)) return "RESIZING";
  if (job.state.pending() && lost_a_node(job)) return "NODE_FAIL";
  if (job.state.pending() && job.preempt_time) return "PREEMPTED";
  return model::job_state_name({job.state.base, 0});
}

std::string_view scheduler_name(model::StartedBy by) {
  switch (by) {
    case model::StartedBy::submission:
      return "SchedSubmit";
    case model::StartedBy::main:
      return "SchedMain";
    case model::StartedBy::backfill:
      return "SchedBackfill";
    default:
      return "None";
  }
}

/// What both kinds of record say and the job does not hold as such.
struct CompletedRun {
  CompletedRun(const state::ClusterState& state, const model::Job& job)
      : limit_min(job.time_limit), start(job.resize_time ? job.resize_time : job.start_time) {
    if (const model::Partition* partition = partition_of(state, job)) limit_min = model::time_limit_in(job, *partition);
    if (limit_min == kNoVal32) limit_min = kInfinite32;
    if (const acct::Qos* found = state.books->qos.find(job.qos)) qos = found->name;
    if (!job.allocation) return;
    nodes = job.allocation->nodes;
    node_count = job.allocation->shares.size();
    cpus = job.allocation->total_cpus();
  }

  std::uint32_t limit_min;
  TimeS start;
  std::string qos, nodes;
  std::size_t node_count = 0;
  std::uint32_t cpus = 0;
};

}  // namespace

std::string completion_line(const state::ClusterState& state, const model::Job& job, const std::string& group) {
  const model::JobRequest& r = *job.request;
  const CompletedRun run(state, job);
  std::string line;
  const auto add = [&](std::string_view name, const auto& value) { line += fmt::format("{}={} ", name, value); };
  add("JobId", job.id.v);
  add("UserId", fmt::format("{}({})", r.user_name, r.user_id));
  add("GroupId", fmt::format("{}({})", group, r.group_id));
  add("Name", r.name);
  add("JobState", completion_state(job));
  add("Partition", job.partition);
  add("TimeLimit", run.limit_min == kInfinite32 ? "UNLIMITED" : std::to_string(run.limit_min));
  add("StartTime", local_time_text(run.start, "Unknown"));
  add("EndTime", local_time_text(job.end_time, "Unknown"));
  add("NodeList", run.nodes.empty() ? "(null)" : run.nodes);
  add("NodeCnt", run.node_count);
  add("ProcCnt", run.cpus);
  add("WorkDir", r.work_dir);
  add("ReservationName", job.shown_reservation());
  add("Tres", tres_text(requested_amounts(state, job)));
  add("Account", r.account);
  add("QOS", run.qos);
  add("WcKey", r.wckey);
  add("Cluster", job.assoc ? state.settings.cluster_name : "unknown");
  add("SubmitTime", local_time_text(job.submit_time, "unknown"));
  add("EligibleTime", local_time_text(job.eligible_time ? job.eligible_time : r.begin_time, "unknown"));
  if (job.array && job.array->task != kNoVal32) {
    add("ArrayJobId", job.array->array_job.v);
    add("ArrayTaskId", job.array->task);
  }
  if (job.het) {
    add("HetJobId", job.het->leader().v);
    add("HetJobOffset", job.het->offset);
  }
  add("DerivedExitCode", code_and_signal(job.derived_exit_code));
  add("ExitCode", code_and_signal(job.exit_code));
  // Users choose names and folders, and a line's end in one would forge another record.
  std::ranges::replace_if(line, [](char c) { return static_cast<unsigned char>(c) < ' '; }, ' ');
  return line + '\n';
}

std::vector<std::string> completion_environment(const state::ClusterState& state, const model::Job& job,
                                                const std::string& group) {
  const model::JobRequest& r = *job.request;
  const CompletedRun run(state, job);
  std::vector<std::string> env;
  // execve() refuses a longer variable, and this record would hold up all later ones.
  constexpr std::size_t kVariableBytesMax = 131'000;
  const auto add = [&](std::string_view name, const auto& value) {
    env.push_back(fmt::format("{}={}", name, value).substr(0, kVariableBytesMax));
  };
  add("ACCOUNT", r.account);
  add("ARRAYJOBID", job.array ? job.array->array_job.v : 0);
  add("ARRAYTASKID", job.array ? job.array->task : kNoVal32);
  add("BATCH", r.batch ? "yes" : "no");
  add("CLUSTER", job.assoc ? state.settings.cluster_name : "");
  add("CONSTRAINTS", r.features);
  add("DB_FLAGS", scheduler_name(job.started_by));
  add("DEPENDENCY", r.dependency);
  add("DERIVED_EC", code_and_signal(job.derived_exit_code));
  add("END", job.end_time.v);
  add("EXITCODE", code_and_signal(job.exit_code));
  add("GID", r.group_id);
  add("GROUPNAME", group);
  add("JOBID", job.id.v);
  add("JOBNAME", r.name);
  add("JOBSTATE", completion_state(job));
  add("LIMIT", conf::time_text(run.limit_min > kInfinite32 / 60 ? kInfinite32 : run.limit_min * 60));
  add("NODECNT", run.node_count);
  add("NODES", run.nodes);
  add("PARTITION", job.partition);
  add("PATH", "/usr/bin:/bin:/usr/sbin:/sbin");
  add("PROCS", run.cpus);
  add("QOS", run.qos);
  add("RESERVATION", job.shown_reservation());
  add("START", run.start.v);
  add("STATEREASONPREV", acct::reason_name(job.waited_for));
  add("SUBMIT", job.submit_time.v);
  add("UID", r.user_id);
  add("USERNAME", r.user_name);
  add("WORK_DIR", r.work_dir);
  if (!r.std_in.empty()) add("STDIN", r.std_in);
  if (!r.std_out.empty()) add("STDOUT", r.std_out);
  if (!r.std_err.empty()) add("STDERR", r.std_err);
  if (const char* zone = std::getenv("TZ")) add("TZ", zone);
  if (job.het)
    for (const std::string word : {"PACK", "HET"}) {
      add(word + "JOBID", job.het->leader().v);
      add(word + "JOBOFFSET", job.het->offset);
    }
  return env;
}

Result<void> append_completions(const std::string& path, const std::string& lines) {
  const exec::Fd file(open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NONBLOCK, 0644));
  if (!file) return fail(Errc::io, "cannot open {}: {}", path, std::strerror(errno));
  const off_t size = lseek(file.get(), 0, SEEK_END);
  // EINVAL: a pipe or a device, which has nothing to sync.
  if (exec::write_all(file.get(), lines) && (fdatasync(file.get()) == 0 || errno == EINVAL)) return {};
  const std::string why = std::strerror(errno);
  const bool undone = ftruncate(file.get(), size) == 0;
  return fail(Errc::io, "cannot write {}: {}{}", path, why, undone ? "" : "; its last line may be torn");
}

}  // namespace flurm::ctld
