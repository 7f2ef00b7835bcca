// http_api/records.hpp — jobs, nodes and accounts as the API shows them. Any thread.
#pragma once
#include <map>
#include <string>

#include "base/plural.hpp"
#include "base/utf8.hpp"
#include "http_api/json.hpp"
#include "http_api/viewer.hpp"
#include "translate/largest_nodes.hpp"

namespace flurm::api {

using State = state::ClusterState;

/// CPUs, memory and GPUs.
struct Load {
  std::int64_t cpus = 0, memory_mib = 0, gpus = 0;
};

inline std::int64_t gpus_of(const model::NodeShare& share) {
  return static_cast<std::int64_t>(model::gpu_count(share));
}
std::uint64_t most_node_memory_mib(const model::Allocation& allocation);
/// "CODE:SIGNAL", as in sacct.
std::string exit_code_text(std::uint32_t wait_status);
/// None unless the job has ended.
std::optional<std::string> exit_code_of(const model::Job& job);
inline bool has_live_usage(const model::Job& job) {
  return job.allocation && (job.state.running() || job.state.suspended());
}

struct JobLabel {
  std::uint32_t id = 0;
  std::optional<std::uint32_t> task, component;
};
/// Errors: einval.
Result<JobLabel> parse_label(std::string_view label);
/// By its number or such a name. Errors: einval; invalid_job_id, also for one that the viewer may not see.
Result<const model::Job*> find_job(const State& state, const Viewer& viewer, std::string_view label);
/// Minutes; none: it has no limit.
std::optional<std::uint32_t> time_limit_of(const State& state, const model::Job& job);
/// Seconds, as in squeue; none unless the job is running or suspended, and has a limit.
std::optional<std::int64_t> time_left_of(const State& state, const model::Job& job, TimeS now);
/// Whether job_of_record() has made it. Such a job has only a part of its request.
bool is_from_accounting(const State& state, const model::Job& job);

/// One word of kNodeStates.
std::string_view node_state(const model::Node& node);
inline constexpr std::string_view kNodeStates[] = {"idle", "mixed",        "allocated",   "draining", "drained",
                                                   "down", "powered_down", "powering_up", "future"};
Load capacity_of(const State& state, const model::Node& node);
Load load_of(const State& state, const model::Node& node);

/// `largest`: shared by the jobs of a list.
Json job_json(const State& state, const model::Job& job, ctld::LargestNodes* largest = nullptr);
/// The same with its steps and its share of each node.
Json job_details(const State& state, const model::Job& job);
/// The values of job_json() alone, and their names. A running job's times are those of its start or resumption, so that
/// its row does not change by itself.
Json job_row(const State& state, const model::Job& job, ctld::LargestNodes& largest);
Json job_columns();
Json node_json(const State& state, const model::Node& node);

/// Newest first. `query`: state, user, account, partition, limit. Errors: einval.
Result<Report> job_list(const State& state, const Viewer& viewer, const std::map<std::string, std::string>& query);
Report node_list(const State& state);
/// Errors: invalid_node_name.
Result<Report> node_details(const State& state, const Viewer& viewer, std::string_view name);

/// "2026-01-31 10:00:00"
std::string local_time_text(TimeS time);
/// "2026-01-31 10:00 CET (in 2 h)"
std::string moment_text(TimeS time, TimeS now);
/// "2 h 5 min"
std::string span_text(std::int64_t seconds);

}  // namespace flurm::api
