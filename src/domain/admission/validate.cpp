// admission/validate.cpp — see validate.hpp.
// The order of the checks is Slurm's, so that a request with several faults gets the same answer
// (slurm 22.05 src/slurmctld/job_mgr.c _job_create(), job_allocate()).
#include "admission/validate.hpp"

#include <algorithm>
#include <utility>

#include "admission/checks.hpp"
#include "admission/job_options.hpp"
#include "base/hostlist.hpp"
#include "base/numbers.hpp"
#include "base/words.hpp"
#include "conf/values.hpp"
#include "model/bounds.hpp"
#include "model/client_rules.hpp"
#include "model/job_defaults.hpp"
#include "model/job_size.hpp"
#include "translate/job_request.hpp"
#include "translate/mail_recipients.hpp"
#include "translate/normalize.hpp"

namespace flurm::ctld {
namespace {

/// The number behind the first `sign`; `number` stays where there is none.
void read_behind(std::string_view text, char sign, std::uint32_t& number) {
  if (const std::size_t at = text.find(sign); at != text.npos) number = leading_number(text.substr(at + 1), number);
}

/// "0-9%4" or "[0-9]" to tasks and throttle; what is no number behind "%" is no throttle. tasks_max:
/// SchedulerParameters=max_array_tasks.
/// Source: slurm 22.05 src/slurmctld/job_mgr.c _parse_array_tok(), _create_job_array().
Result<std::optional<model::ArrayPart>> array_part(const std::optional<std::string>& text,
                                                   const model::Settings& settings, std::uint32_t tasks_max) {
  if (!text || text->empty()) return std::nullopt;
  if (settings.max_array_size == 0) return fail(Errc::invalid_array, "MaxArraySize is 0");
  std::string tasks;
  for (std::string_view each : split_names(*text)) {
    each = each.substr(0, each.find('%'));
    if (each.starts_with('[')) each.remove_prefix(1);
    if (!tasks.empty()) tasks += ',';
    tasks += each;
  }
  std::erase(tasks, ']');
  model::ArrayPart part;
  FLURM_TRY(part.pending, model::TaskSet::parse(tasks, settings.max_array_size - 1, ", one below MaxArraySize"));
  part.task_count = part.pending.count();
  if (part.task_count > tasks_max)
    return fail(Errc::invalid_array, "{} tasks; max_array_tasks allows {}", part.task_count, tasks_max);
  part.task_min = part.pending.first();
  part.task_max = part.pending.last();
  read_behind(*text, ':', part.task_step);
  read_behind(*text, '%', part.max_running);
  return part;
}

/// What the configuration leaves of the request.
void trim(model::JobRequest& request, const wire::JobDesc& desc, const conf::Config& config) {
  if (config.slurmctld_params.enable_stepmgr) request.bitflags |= model::job_bit::step_manager;
  if (!config.allow_spec_resources_usage) request.core_spec = kNoVal16;
  if (request.reboot && config.reboot_program.empty()) request.reboot = 2;
  if (desc.delay_boot == kNoVal32 && !config.sched_params.delay_boot.empty())
    request.delay_boot = conf::parse_time_s(config.sched_params.delay_boot).value_or(0);
  if (desc.req_switch == kNoVal32) return;
  // NO_VAL, not asked for, is long.
  request.wait4switch = std::min(desc.wait4switch, config.sched_params.max_switch_wait);
}

/// Blocks give a job the least of a range of node counts. TopoMaxSizeUnroll makes it a list, of which the largest
/// count that fits is taken. Source: slurm 26.05 src/slurmctld/job_mgr.c _unroll_min_max_node().
Result<void> unroll_node_range(model::JobRequest& request, const conf::Config& config,
                               const model::Settings& settings) {
  const bool has_blocks =
      !settings.topologies.empty() && settings.topologies.front().kind == model::Topology::Kind::block;
  if (config.topology_param.max_size_unroll < 0 || !has_blocks || !request.node_counts.empty()) return {};
  if (request.max_nodes <= request.min_nodes || request.max_nodes == kNoVal32) return {};
  constexpr std::int32_t kCountsMax = 256;  // the scheduler may try each
  const auto counts_max = static_cast<std::uint32_t>(std::min(config.topology_param.max_size_unroll, kCountsMax));
  if (request.max_nodes - request.min_nodes >= counts_max || request.max_nodes > model::kListedNodeCountMax)
    return fail(Errc::invalid_node_count, "--nodes: TopoMaxSizeUnroll allows a range of {} counts", counts_max);
  request.node_counts = fmt::format("{}-{}", request.min_nodes, request.max_nodes);
  return {};
}

/// An arbitrary distribution names the node of each task.
Result<void> check_listed_tasks(const model::JobRequest& request) {
  if (!model::lists_nodes_of_tasks(request) || request.num_tasks == kNoVal32) return {};
  const auto listed = count_hosts(request.req_nodes.str());
  if (!listed || *listed == request.num_tasks) return {};
  return fail(Errc::bad_task_count, "--distribution=arbitrary lists {} nodes for {} tasks", *listed, request.num_tasks);
}

}  // namespace

Result<void> within_rights(const state::ClusterState& state, wire::JobDesc& desc, bool is_operator,
                           bool is_administrator) {
  if (state.lineage.is_contradicted()) return fail(Errc::submissions_disabled, "{}", state.lineage.contradiction());
  if (state.drain.on) return fail(Errc::submissions_disabled, "{}", state.drain.text());
  if (!is_operator) {
    if (desc.priority != 0) desc.priority = kNoVal32;
    desc.site_factor = kNoVal32;  // part of the priority
    if (desc.nice < kNiceOffset) return fail(Errc::invalid_nice, "only operators may set a negative nice value");
  }
  if (is_administrator) return {};
  if (desc.reboot && desc.reboot != kNoVal16) return fail(Errc::access_denied, "{}", kOnlyAdminsReboot);
  if (desc.admin_comment) return fail(Errc::access_denied);
  return {};
}

Result<state::SubmitJob> validate_job(const state::ClusterState& state, const conf::Config& config,
                                      sched::Planner& planner, wire::JobDesc& desc, const Submitter& from,
                                      Submission kind, TimeS now) {
  const bool will_run = kind == Submission::will_run;
  const bool batch = kind == Submission::batch || (will_run && desc.script);
  const std::uint32_t script_bytes_max = config.sched_params.max_script_size;
  if (desc.script && desc.script->size() > script_bytes_max)
    return fail(Errc::pathname_too_long, "the script has {} bytes, but max_script_size is {}", desc.script->size(),
                script_bytes_max);
  FLURM_TRY_VOID(
      model::check_length("command line", desc.submit_line.value_or(""), config.sched_params.max_submit_line_size));
  const bool lacks_tasks = desc.num_tasks != 0 && desc.min_nodes != kNoVal32 && desc.num_tasks < desc.min_nodes;
  const auto too_few_tasks = [&] {
    return fail(Errc::bad_task_count, "{} tasks cannot run on {} nodes", desc.num_tasks, desc.min_nodes);
  };
  if (lacks_tasks && !desc.tres_per_job) return too_few_tasks();
  if (batch && desc.script && desc.environment.empty()) return fail(Errc::environment_missing);
  if (desc.bitflags & model::job_bit::expedited_requeue && !config.slurmctld_params.enable_expedited_requeue)
    return fail(Errc::not_supported, "--requeue=expedite needs SlurmctldParameters=enable_expedited_requeue");

  if (desc.x11 != 0) {
    const bool forwards = config.prolog_flags & conf::kPrologX11;
    if (!forwards || desc.script) return fail(Errc::x11_not_avail);
  }

  FLURM_TRY(Partitions partitions, asked_partitions(state, desc));
  Candidate job{.partitions = std::move(partitions), .asked_min_nodes = desc.min_nodes, .is_test = will_run};
  const model::Partition& first = *job.partitions.front();
  FLURM_TRY(job.request, job_request(desc, state.settings, &first));
  model::JobRequest& request = job.request;
  request.client_version = from.version;
  // Clients derive such a node count from --gpus. It is accepted only from those that compute all counts themselves.
  if (lacks_tasks && model::follows(request, model::ClientRule::derives_request_counts)) return too_few_tasks();
  request.any_reservation = model::follows(request, model::ClientRule::root_uses_any_reservation) &&
                            (request.user_id == 0 || request.user_id == state.settings.slurm_user);
  if (model::follows(request, model::ClientRule::shows_script_path) && !desc.argv.empty())
    request.command = desc.argv.front();
  FLURM_TRY_VOID(normalize_nodes(request, desc));
  FLURM_TRY_VOID(unroll_node_range(request, config, state.settings));
  FLURM_TRY_VOID(check_listed_tasks(request));
  normalize_cpus(request);
  FLURM_TRY_VOID(check_job_options(desc, request, config, state.settings));
  if (batch && !desc.script) return fail(Errc::job_script_missing);
  trim(request, desc, config);
  request.user_name = from.owner.name;
  request.batch = batch;
  state::SubmitJob command;
  FLURM_TRY(command.array, array_part(desc.array_inx, state.settings, config.sched_params.max_array_tasks));
  if (command.array) job.tasks = command.array->pending.count();

  const CheckContext context{.state = state,
                             .config = config,
                             .planner = planner,
                             .owner = from.owner,
                             .is_slurm_user = from.is_slurm_user,
                             .now = now};
  FLURM_TRY_VOID(check_submitted(context, job));

  if (request.mail_user.empty() && !config.mail_domain.empty())
    request.mail_user = default_recipient(config, request.user_name);
  request.extra_selects_nodes = config.sched_params.extra_constraints;  // only now: a node may match later
  command.request = std::move(request);
  command.partitions = partition_names(job.partitions);
  command.time_limit = job.time_limit;
  command.dependencies = std::move(job.dependencies);
  command.payload = job_payload(desc);
  return command;
}

}  // namespace flurm::ctld
