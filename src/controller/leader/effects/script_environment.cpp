// leader/effects/script_environment.cpp — see script_environment.hpp.
#include "leader/effects/script_environment.hpp"

#include <sys/wait.h>

#include <algorithm>

#include "base/hostlist.hpp"
#include "base/sharing_words.hpp"
#include "base/sluid.hpp"
#include "model/client_rules.hpp"
#include "translate/allocation.hpp"
#include "translate/run_qos.hpp"
#include "translate/sharing.hpp"

namespace flurm::ctld {
namespace {

void set_unless_empty(exec::Environment& env, std::string_view name, const std::string& value) {
  if (!value.empty()) env.set(name, value);
}

void add_het(exec::Environment& env, const state::ClusterState& state, const model::Job& job) {
  for (const char* word : {"PACK", "HET"}) {
    env.set(fmt::format("SLURM_{}_JOB_ID", word), std::to_string(job.het->leader().v));
    env.set(fmt::format("SLURM_{}_JOB_OFFSET", word), std::to_string(job.het->offset));
  }
  if (job.het->offset != 0) return;
  std::vector<std::string> nodes;
  for (JobId id : job.het->components) {
    const model::Job* component = state.component(*job.het, id);
    if (!component || !component->allocation) continue;
    for (const model::NodeShare& share : component->allocation->shares)
      if (const model::Node* node = state.node(share.node)) nodes.push_back(node->config.name);
  }
  std::ranges::sort(nodes);
  const auto twice = std::ranges::unique(nodes);
  nodes.erase(twice.begin(), twice.end());
  const std::string list = compress_hosts_sorted(nodes);
  env.set("SLURM_PACK_JOB_NODELIST", list);
  env.set("SLURM_HET_JOB_NODELIST", list);
}

}  // namespace

std::string group_name_of(auth::Users& users, const model::Job& job) {
  return users.group_name(job.request->group_id).value_or(std::to_string(job.request->group_id));
}

exec::Environment script_environment(const state::ClusterState& state, const model::Job& job, bool ended,
                                     const std::string& group) {
  const model::JobRequest& r = *job.request;
  exec::Environment env;
  env.merge_harmless(job.payload->spank_environment);
  set_unless_empty(env, "SLURM_JOB_ACCOUNT", r.account);
  if (ended) {
    const int status = static_cast<int>(job.exit_code);
    env.set("SLURM_JOB_DERIVED_EC", std::to_string(job.derived_exit_code));
    env.set("SLURM_JOB_EXIT_CODE2", fmt::format("{}:{}", WIFEXITED(status) ? WEXITSTATUS(status) : 0,
                                                WIFSIGNALED(status) ? WTERMSIG(status) : 0));
    env.set("SLURM_JOB_EXIT_CODE", std::to_string(job.exit_code));
  }
  if (job.array && job.array->task != kNoVal32) {
    env.set("SLURM_ARRAY_JOB_ID", std::to_string(job.array->array_job.v));
    env.set("SLURM_ARRAY_TASK_ID", std::to_string(job.array->task));
    env.set("SLURM_ARRAY_TASK_COUNT", std::to_string(job.array->task_count));
    env.set("SLURM_ARRAY_TASK_MAX", std::to_string(job.array->task_max));
    env.set("SLURM_ARRAY_TASK_MIN", std::to_string(job.array->task_min));
    env.set("SLURM_ARRAY_TASK_STEP", std::to_string(job.array->task_step));
  }
  env.set("SLURM_CLUSTER_NAME", state.settings.cluster_name);
  set_unless_empty(env, "SLURM_JOB_COMMENT", r.comment);
  if (job.het) add_het(env, state, job);
  env.set("SLURM_JOB_START_TIME", std::to_string(job.start_time.v));
  env.set("SLURM_JOB_END_TIME", std::to_string(job.end_time.v));
  if (job.sluid) env.set("SLURM_JOB_SLUID", sluid_text(job.sluid));
  set_unless_empty(env, "SLURM_JOB_EXTRA", r.extra);
  set_unless_empty(env, "SLURM_JOB_QOS", run_qos(state, job));
  env.set("SLURM_JOB_GID", std::to_string(r.group_id));
  env.set("SLURM_JOB_GROUP", group);
  env.set("SLURM_JOBID", std::to_string(job.id.v));
  env.set("SLURM_JOB_ID", std::to_string(job.id.v));
  set_unless_empty(env, "SLURM_JOB_LICENSES", job.licenses());
  env.set("SLURM_JOB_NAME", r.name);
  if (job.allocation) {
    env.set("SLURM_JOB_NODELIST", job.allocation->nodes);
    env.set("SLURM_JOB_CPUS_PER_NODE", cpus_per_node(job));
    env.set("SLURM_JOB_NUM_NODES", std::to_string(job.allocation->shares.size()));
  }
  env.set("SLURM_JOB_PARTITION", job.partition);
  set_unless_empty(env, "SLURM_JOB_RESERVATION", job.reservation);
  env.set("SLURM_JOB_RESTART_COUNT", std::to_string(job.restart_count));
  env.set("SLURM_JOB_UID", std::to_string(r.user_id));
  env.set("SLURM_JOB_USER", r.user_name);
  set_unless_empty(env, "SLURM_WCKEY", r.wckey);
  set_unless_empty(env, "SLURM_JOB_CONSTRAINTS", r.features);
  set_unless_empty(env, "SLURM_JOB_STDERR", r.std_err);
  set_unless_empty(env, "SLURM_JOB_STDIN", r.std_in);
  set_unless_empty(
      env, "SLURM_JOB_STDOUT",
      model::follows(r, model::ClientRule::shows_default_output) ? job.std_out_pattern() : r.std_out.str());
  const Sharing sharing = sharing_of(state, job);
  env.set("SLURM_JOB_EXCLUSIVE", sharing.exclusive_word());
  const bool is_separate = model::follows(r, model::ClientRule::separates_exclusive);
  env.set("SLURM_JOB_OVERSUBSCRIBE",
          is_separate ? sharing.oversubscribe_word() : shared_word(shown_shared(state, job)));
  set_unless_empty(env, "SLURM_JOB_WORK_DIR", r.work_dir);
  return env;
}

}  // namespace flurm::ctld
