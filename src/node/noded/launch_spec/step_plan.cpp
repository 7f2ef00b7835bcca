// noded/launch_spec/step_plan.cpp — see step_plan.hpp.
#include "noded/launch_spec/step_plan.hpp"

#include <algorithm>
#include <set>

#include "base/hostlist.hpp"
#include "base/numbers.hpp"
#include "base/slurm_releases.hpp"
#include "conf/lines.hpp"
#include "conf/values.hpp"
#include "exec/output_pattern.hpp"
#include "exec/rlimits.hpp"
#include "fmt/format.h"
#include "noded/launch_spec/mpi_plan.hpp"
#include "noded/launch_spec/multi_prog.hpp"
#include "noded/launch_spec/profile_plan.hpp"
#include "noded/launch_spec/spank.hpp"
#include "noded/launch_spec/step_description.hpp"
#include "noded/launch_spec/step_names.hpp"
#include "noded/launch_spec/step_tree.hpp"
#include "wire/job_monitor.hpp"
#include "wire/k12.hpp"

namespace flurm::noded {
namespace {

std::optional<std::int32_t> nice_of(exec::Environment& env, const conf::Config& config, int own_nice) {
  if (config.propagate_prio_process == 0) return std::nullopt;
  std::int32_t nice = 0;
  if (const auto text = env.get("SLURM_PRIO_PROCESS")) nice = as_number<std::int32_t>(*text).value_or(0);
  env.unset("SLURM_PRIO_PROCESS");
  constexpr std::uint16_t kNicer = 2;
  return config.propagate_prio_process == kNicer ? std::max(nice, own_nice + 1) : nice;
}

bool appends(std::uint8_t open_mode, const conf::Config& config) {
  return open_mode == open_mode::append || (open_mode != open_mode::truncate && config.job_file_append != 0);
}

void plan_streams(exec::StepLaunch& plan, const wire::BatchJobLaunch& job, const NodeFacts& facts,
                  const exec::Environment& env, const conf::Config& config) {
  exec::OutputNames names;
  names.job_id = job.job_id.v;
  names.array_job_id = job.array_job_id.v;
  names.array_task_id = job.array_task_id;
  names.restart_count = job.restart_cnt;
  names.sluid = job.cred.step_id.sluid;
  names.host = facts.host_name;
  names.user = plan.user.name;
  names.job_name = env.get("SLURM_JOB_NAME").value_or("");
  names.work_dir = plan.work_dir.text();
  exec::TaskLaunch& task = plan.tasks.front();
  task.in.path = job.std_in.empty() ? "/dev/null" : exec::expand_output_pattern(job.std_in.text(), names);
  task.out.path = exec::batch_output_path(job.std_out.text(), names);
  task.err.path = job.std_err.empty() ? task.out.path : exec::expand_output_pattern(job.std_err.text(), names);
  plan.append = appends(job.open_mode, config);
}

exec::MemoryMeasure memory_measure(const conf::Config& config) {
  using exec::MemoryMeasure;
  const conf::JobAccountingOptions& options = config.job_acct_gather_params;
  if (config.job_acct_gather_type == "jobacct_gather/cgroup")
    return options.no_file_cache ? MemoryMeasure::cgroup_no_cache : MemoryMeasure::cgroup;
  return options.use_pss ? MemoryMeasure::pss : options.no_shared ? MemoryMeasure::unshared : MemoryMeasure::rss;
}

/// srun inherits the option through this variable. Slurm always sets it from 24.11 on.
void export_oom_kill_step(exec::Environment& env, bool is_on, bool always, const conf::Config& config) {
  constexpr const char* kName = "SLURM_OOM_KILL_STEP";
  if (always || is_on || (config.task_plugin_param & kOomKillStep) != 0 || env.get(kName))
    env.set(kName, is_on ? "1" : "0");
}

void warn_of_option(exec::StepLaunch& plan, std::string_view subject) {
  if (plan.node_rank == 0) add_opening(plan, fmt::format("flurmstepd: warning: {} not implemented", subject));
}

void warn_of_launch_options(exec::StepLaunch& plan, const wire::LaunchTasks& order) {
  constexpr std::uint16_t kClosestNic = 0x8;
  if (order.accel_bind_type & kClosestNic) warn_of_option(plan, "--accel-bind=n is");
  if (order.mem_bind_type & mem_bind_sort) warn_of_option(plan, "--mem-bind=sort is");
}

exec::WaitForChildren children_policy(const wire::LaunchTasks& order) {
  constexpr std::uint32_t kWaitForChildren = 1U << 10;
  using enum exec::WaitForChildren;
  if (!(order.flags & kWaitForChildren)) return no;
  return order.flags & wire::launch_kill_on_bad_exit ? after_success : always;
}

/// Under OverMemoryKill the samples enforce the memory limit, so a user may only shorten their interval.
void enforce_site_interval(exec::StepLaunch& plan, const conf::Config& config) {
  const std::uint32_t site_s = sample_interval_s("", config.job_acct_gather_freq);
  if (site_s == 0 || (plan.sample_interval_s != 0 && plan.sample_interval_s <= site_s)) return;
  plan.sample_interval_s = site_s;
  if (plan.node_rank != 0) return;
  add_opening(plan, fmt::format("flurmstepd: warning: --acctg-freq is ignored for tasks: OverMemoryKill needs a sample "
                                "at least every {} s",
                                site_s));
}

/// What every kind of step takes from the configuration.
void plan_common(exec::StepLaunch& plan, std::uint32_t job_id, const NodeFacts& facts, const StepSettings& settings,
                 const conf::Config& config, std::string_view gather_frequency, std::uint32_t profile) {
  plan.node_name = facts.node_name;
  plan.directory = exec::job_directory(settings.spool_directory, job_id);
  plan.rlimit_mask = rlimit_mask(config.propagate_rlimits, config.propagate_rlimits_except);
  plan.admin_prolog = config.task_prolog;
  plan.admin_epilog = config.task_epilog;
  plan.memory_measure = memory_measure(config);
  plan.kill_over_memory = config.job_acct_gather_params.over_memory_kill;
  const bool gathers = config.job_acct_gather_type != "jobacct_gather/none";
  if (gathers || plan.kill_over_memory) {
    plan.sample_interval_s = sample_interval_s(gather_frequency, config.job_acct_gather_freq);
  }
  if (plan.kill_over_memory) enforce_site_interval(plan, config);
  if (gathers) plan.energy_types = config.acct_gather_energy_type;
  for (const std::string& warning : plan_profile(plan, settings, config, gather_frequency, profile))
    if (plan.node_rank == 0) add_opening(plan, "flurmstepd: warning: " + warning);
  plan.log_file = settings.log_file;
}

/// What the submitting shell sent along in the environment, out of which it is taken.
void take_shell_settings(exec::StepLaunch& plan, exec::Environment& env, const StepSettings& settings,
                         const conf::Config& config) {
  if (const auto mask = env.get("SLURM_UMASK")) plan.umask = as_number<std::uint32_t>(*mask, 8).value_or(022) & 07777;
  if (plan.key.step_id == kBatchStep) env.unset("SLURM_UMASK");
  plan.nice = nice_of(env, config, settings.own_nice);
}

/// Where a stream of a task leads, from what srun was asked for: nothing, one task's number, or a file's name.
/// (slurm 22.05 slurmstepd_job.c, _expand_stdio_filename)
exec::TaskStream stream_of(std::string_view wanted, const exec::OutputNames& names, const wire::LaunchTasks& order) {
  using exec::StreamKind;
  if (wanted.empty()) return {StreamKind::clients, {}};
  if (std::ranges::all_of(wanted, [](char c) { return c >= '0' && c <= '9'; })) {
    const auto only = as_number<std::uint32_t>(wanted);
    if (!only || *only >= order.ntasks || *only == names.task_id) return {StreamKind::clients, {}};
    return {StreamKind::file, "/dev/null"};
  }
  return {StreamKind::file, exec::expand_output_pattern(wanted, names)};
}

/// What slurmstepd says first to whom it says more than errors (slurm 22.05 slurmstepd/mgr.c, _slurmd_job_log_init).
std::string opening_line(const wire::LaunchTasks& order, const conf::Config& config, std::uint16_t version) {
  constexpr std::size_t kFatal = 1, kVerbose = 4, kMost = 7;  // debug3
  const std::size_t level = std::min(debug_level_of(order, version), kMost);
  if (level < kVerbose) return {};
  const std::size_t syslog = config.slurmd_syslog_debug > kMost ? kFatal : config.slurmd_syslog_debug;
  return fmt::format("slurmstepd: debug levels are stderr='{}', logfile='{}', syslog='{}'", conf::log_level_word(level),
                     conf::log_level_word(std::min<std::size_t>(config.slurmd_debug, kMost)),
                     conf::log_level_word(syslog));
}

std::optional<exec::StepTerminal> terminal_of(const wire::LaunchTasks& order, const exec::Environment& env) {
  if (!(order.flags & wire::launch_pty)) return std::nullopt;
  const auto read = [&](const char* name) {
    const auto text = env.get(name);
    return text ? as_number<std::uint16_t>(*text).value_or(0) : std::uint16_t{0};
  };
  return exec::StepTerminal{
      .port = read("SLURM_PTY_PORT"), .rows = read("SLURM_PTY_WIN_ROW"), .columns = read("SLURM_PTY_WIN_COL")};
}

/// The entry of `host` in a list of values with repetitions over `hosts`; 0 where there is none.
std::uint64_t value_of_host(std::string_view hosts, std::string_view host, const std::vector<std::uint64_t>& values,
                            const std::vector<std::uint32_t>& repetitions) {
  const auto names = expand_hosts(hosts);
  if (!names) return 0;
  auto index = static_cast<std::uint64_t>(std::ranges::find(*names, host) - names->begin());
  if (index == names->size()) return 0;
  for (std::size_t i = 0; i < values.size() && i < repetitions.size(); ++i) {
    if (index < repetitions[i]) return values[i];
    index -= repetitions[i];
  }
  return 0;
}

}  // namespace

void add_opening(exec::StepLaunch& plan, const std::string& line) {
  plan.opening += plan.opening.empty() ? line : "\n" + line;
}

std::uint64_t job_memory_mib(const wire::Cred& cred, std::string_view node_name) {
  return value_of_host(cred.job_hostlist, node_name, cred.job_mem_alloc, cred.job_mem_alloc_rep_count);
}

std::uint64_t step_memory_mib(const wire::Cred& cred, std::string_view node_name) {
  const std::uint64_t mib =
      value_of_host(cred.step_hostlist, node_name, cred.step_mem_alloc, cred.step_mem_alloc_rep_count);
  return mib != 0 ? mib : job_memory_mib(cred, node_name);
}

Result<CoreRange> node_cores(const wire::Cred& cred, std::string_view node_name) {
  const auto hosts = expand_hosts(cred.job_hostlist);
  if (!hosts)
    return fail(Errc::node_invalid_job_credential, "invalid node list in the job credential: {}", cred.job_hostlist);
  auto index = static_cast<std::uint64_t>(std::ranges::find(*hosts, node_name) - hosts->begin());
  std::uint64_t first = 0;
  for (std::size_t i = 0; index < hosts->size() && i < cred.sock_core_rep_count.size() &&
                          i < cred.sockets_per_node.size() && i < cred.cores_per_socket.size();
       ++i) {
    const std::uint32_t of_node = std::uint32_t{cred.sockets_per_node[i]} * cred.cores_per_socket[i];
    if (index < cred.sock_core_rep_count[i]) {
      first += index * of_node;
      if (first + of_node > cred.job_core_bitmap.size() || of_node == 0) break;
      return CoreRange{.first = static_cast<std::uint32_t>(first),
                       .count = of_node,
                       .sockets = cred.sockets_per_node[i],
                       .cores_per_socket = cred.cores_per_socket[i]};
    }
    index -= cred.sock_core_rep_count[i];
    first += std::uint64_t{cred.sock_core_rep_count[i]} * of_node;
  }
  return fail(Errc::node_invalid_job_credential, "the job credential has no cores for node {}", node_name);
}

std::uint32_t step_cpus(const wire::Cred& cred, const CoreRange& cores, std::uint32_t node_cpus) {
  std::uint32_t cpus = 0;
  for (std::uint32_t i = 0; i < cores.count; ++i) cpus += cred.step_core_bitmap.test(cores.first + i);
  return std::max(cpus, 1u) * std::max(node_cpus / cores.count, 1u);
}

std::uint32_t rlimit_mask(std::string_view propagate, std::string_view except) {
  const auto bits = [](std::string_view list) {
    std::uint32_t mask = 0;
    for (const std::string_view name : conf::split_list(list)) {
      if (conf::same_word(name, "ALL")) return exec::kAllRlimits;
      std::string upper(name);
      std::ranges::transform(upper, upper.begin(), [](char c) { return c >= 'a' && c <= 'z' ? char(c - 32) : c; });
      mask |= exec::rlimit_bit(upper);
    }
    return mask;
  };
  if (!except.empty()) return ~bits(except);
  return bits(propagate);
}

std::uint32_t sample_interval_s(std::string_view of_job, std::string_view of_cluster) {
  constexpr std::uint32_t kIntervalMaxS = 4'000'000;  // in milliseconds it must fit 32 bits
  for (const std::string_view list : {of_job, of_cluster}) {
    for (std::string_view item : conf::split_list(list)) {
      if (item.starts_with("task=")) item.remove_prefix(5);
      if (const auto seconds = as_number<std::uint32_t>(item)) return std::min(*seconds, kIntervalMaxS);
    }
  }
  return 30;
}

exec::StepLaunch plan_batch_step(const wire::BatchJobLaunch& job, exec::Identity user, const NodeFacts& facts,
                                 const StepSettings& settings, const conf::Config& config) {
  exec::StepLaunch plan;
  plan.key = {.job_id = job.job_id.v, .step_id = kBatchStep, .restart_count = job.restart_cnt};
  plan.user = std::move(user);
  plan_common(plan, job.job_id.v, facts, settings, config, job.acctg_freq, job.profile);
  if (plan.profile && job.cpus_per_task != kNoVal16) plan.profile->cpus_per_task = job.cpus_per_task;
  plan.names = step_names(job.cred, config);
  plan.script = job.script;
  exec::TaskLaunch& task = plan.tasks.emplace_back();
  task.argv = {fmt::format("{}/{}", plan.directory, exec::kScriptName)};
  if (job.argv.size() > 1) task.argv.insert(task.argv.end(), job.argv.begin() + 1, job.argv.end());
  plan.work_dir = job.work_dir;
  exec::Environment env = batch_environment(job, plan.user, facts);
  if (const auto line = env.get(wire::kRestartLine)) add_opening(plan, std::string(*line));
  env.unset(wire::kRestartLine);
  plan_streams(plan, job, facts, env, config);
  export_oom_kill_step(env, job.oom_kill_step, false, config);
  take_shell_settings(plan, env, settings, config);
  plan.env = std::move(env).take_entries();
  plan.memory_mib = job_memory_mib(job.cred, facts.node_name);
  plan.spank = spank_of(job, plan, facts, settings);
  return plan;
}

Result<exec::StepLaunch> plan_task_step(const VerifiedStep& step, const wire::LaunchTasks& order, exec::Identity user,
                                        const NodeFacts& facts, const StepSettings& settings,
                                        const conf::Config& config, const StepPlace& place, std::uint16_t version) {
  if (place.node_rank >= order.tasks.size()) return fail(Errc::einval, "node rank {} is out of range", place.node_rank);
  // Tasks with one ID would share a cgroup, and failing to set it up would drain the node.
  if (const auto& ids = order.tasks[place.node_rank].global_task_ids; std::set(ids.begin(), ids.end()).size() < ids.size())
    return fail(Errc::einval, "two tasks have the same ID");
  const std::uint32_t job_id = step.key().job_id;
  exec::StepLaunch plan;
  plan.key = step.key();
  plan.user = std::move(user);
  if (order.het_job_id != kNoVal32) plan.het_job_id = order.het_job_id;
  plan.node_rank = place.node_rank;
  plan_common(plan, job_id, facts, settings, config, order.acctg_freq, order.profile);
  if (plan.profile) plan.profile->cpus_per_task = order.cpus_per_task;
  plan.names = step_names(step.credential(), config);
  plan.user_prolog = order.task_prolog;
  plan.user_epilog = order.task_epilog;
  plan.work_dir = order.cwd;
  plan.append = appends(order.open_mode, config);
  plan.memory_mib = step_memory_mib(step.credential(), facts.node_name);
  plan.job_memory_mib = job_memory_mib(step.credential(), facts.node_name);
  plan.node_count = static_cast<std::uint32_t>(order.tasks.size());
  plan.node_above = node_above(order.complete_nodelist, place.node_rank);
  plan.line_buffered = order.flags & wire::launch_buffered_io;
  plan.labels = order.flags & wire::launch_label_io;
  plan.kill_on_bad_exit = order.flags & wire::launch_local_io && order.flags & wire::launch_kill_on_bad_exit;
  plan.for_debugger = order.flags & wire::launch_parallel_debug;
  plan.label_offset = order.het_job_task_offset == kNoVal32 ? 0 : order.het_job_task_offset;
  plan.client = exec::StepClient{
      .host = place.client_host,
      .io_port = order.io_port.empty() ? std::uint16_t{0} : order.io_port[place.node_rank % order.io_port.size()],
      .message_port = place.message_port,
      .version = version,
      .io_key = wire::io_key_proof(order.cred.signature, version, order.cred.signature.contains('.'))};

  exec::Environment env = step_environment(order, plan.user, facts, place, version);
  FLURM_TRY_VOID(plan_mpi(plan, step, order, settings.mpi, config, facts, env));
  export_oom_kill_step(env, order.oom_kill_step, version >= wire::v24_11, config);
  if (const std::string levels = opening_line(order, config, version); !levels.empty()) add_opening(plan, levels);
  warn_of_launch_options(plan, order);
  plan.terminal = terminal_of(order, env);
  plan.spank = spank_of(order, facts, settings);
  take_shell_settings(plan, env, settings, config);
  plan.env = std::move(env).take_entries();

  plan.wait_for_children = children_policy(order);
  const bool multi_prog = order.flags & wire::launch_multi_prog;
  if (multi_prog && order.argv.size() < 2) return fail(Errc::einval, "no --multi-prog configuration");
  const auto arguments = std::ranges::next(order.argv.begin(), multi_prog ? 2 : 1, order.argv.end());
  plan.arguments.assign(arguments, order.argv.end());

  exec::OutputNames names;
  const auto variable = [&](const char* name) {
    return as_number<std::uint32_t>(exec::value_in(plan.env, name).value_or(""));
  };
  names.job_id = job_id;
  names.array_job_id = variable("SLURM_ARRAY_JOB_ID").value_or(job_id);
  names.array_task_id = variable("SLURM_ARRAY_TASK_ID").value_or(kNoVal32);
  names.restart_count = variable("SLURM_RESTART_COUNT").value_or(0);
  names.sluid = order.cred.step_id.sluid;
  names.step_id = order.step_id.step_id;
  names.node_index = place.node_rank;
  names.host = version >= wire::v25_11 ? facts.node_name : facts.host_name;
  names.user = plan.user.name;
  names.job_name = exec::value_in(plan.env, "SLURM_JOB_NAME").value_or("");
  names.work_dir = plan.work_dir.text();
  for (const std::uint32_t global_id : order.tasks[place.node_rank].global_task_ids) {
    const auto local_id = static_cast<std::uint32_t>(plan.tasks.size());
    exec::TaskLaunch& task = plan.tasks.emplace_back();
    task.global_id = global_id;
    task.env = task_environment(order, place, local_id);
    if (plan.pmi) {
      task.env.push_back("PMI_JOBID=" + plan.pmi->job_text);
      task.env.push_back(fmt::format("PMI_RANK={}", global_id + plan.label_offset));
      task.env.push_back(fmt::format("PMI_SIZE={}", plan.pmi->task_count));
    }
    names.task_id = global_id;
    task.in = stream_of(order.ifname.text(), names, order);
    task.out = stream_of(order.ofname.text(), names, order);
    task.err = stream_of(order.efname.text(), names, order);
    for (exec::TaskStream* stream : {&task.out, &task.err}) {
      const bool labels =
          (order.flags & (wire::launch_label_io | wire::launch_local_io)) && stream->kind == exec::StreamKind::file;
      if (labels && stream->path != "/dev/null") stream->kind = exec::StreamKind::labelled;
    }
    if (multi_prog) {
      FLURM_TRY(task.argv, multi_prog_command(order.argv[1], global_id));
    } else {
      task.argv.assign(order.argv.begin(), arguments);
    }
  }
  return plan;
}

exec::StepLaunch plan_extern_step(const wire::Cred& cred, exec::Identity user, const NodeFacts& facts,
                                  const StepSettings& settings, const conf::Config& config) {
  const std::uint32_t job_id = cred.step_id.job_id.v;
  exec::StepLaunch plan;
  plan.key = {.job_id = job_id, .step_id = kExternStep, .restart_count = cred.job_restart_cnt};
  plan.user = std::move(user);
  plan_common(plan, job_id, facts, settings, config, {}, conf::kProfileNone);
  plan.names = step_names(cred, config);
  plan.admin_prolog.clear();
  plan.admin_epilog.clear();
  plan.work_dir = "/";
  plan.env = {"PATH=/usr/bin:/bin", fmt::format("SLURM_JOB_ID={}", job_id)};
  plan.memory_mib = job_memory_mib(cred, facts.node_name);
  const auto hosts = expand_hosts(cred.job_hostlist);
  if (hosts) {
    plan.node_count = static_cast<std::uint32_t>(hosts->size());
    plan.node_rank = static_cast<std::uint32_t>(std::ranges::find(*hosts, facts.node_name) - hosts->begin());
    plan.node_above = node_above(cred.job_hostlist, plan.node_rank);
  }
  plan.spank = spank_of_extern(cred, facts, settings);
  exec::TaskLaunch& task = plan.tasks.emplace_back();
  task.global_id = plan.node_rank;
  task.argv = {"sleep", "infinity"};  // it ends when somebody ends the step
  task.in.path = task.out.path = task.err.path = "/dev/null";
  return plan;
}

}  // namespace flurm::noded
