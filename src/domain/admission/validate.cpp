// admission/validate.cpp — see validate.hpp.
// The order of the checks is Slurm's, so that a request with several faults gets the same answer
// (slurm 22.05 src/slurmctld/job_mgr.c _job_create(), job_allocate()).
#include "admission/validate.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "admission/array_copies.hpp"
#include "admission/job_options.hpp"
#include "base/hostlist.hpp"
#include "base/slurm_releases.hpp"
#include "base/words.hpp"
#include "conf/values.hpp"
#include "model/bounds.hpp"
#include "model/dependency.hpp"
#include "model/job_defaults.hpp"
#include "model/job_size.hpp"
#include "model/tres.hpp"
#include "model/tres_words.hpp"
#include "state/format.hpp"
#include "state/licenses.hpp"
#include "state/reservations.hpp"
#include "translate/job_request.hpp"
#include "translate/mail_recipients.hpp"
#include "translate/mcs.hpp"
#include "translate/normalize.hpp"

namespace flurm::ctld {
namespace {

/// Source: slurm 22.05, 24.11 src/slurmctld/job_mgr.c _valid_job_part().
Result<void> check_times(const wire::JobDesc& desc, const Partitions& partitions, bool current_client, TimeS now) {
  const std::uint32_t limit =
      desc.time_limit == kNoVal32 ? partitions.front()->default_time : desc.time_limit;  // NO_VAL: not known yet
  const bool least_given = desc.time_min != kNoVal32;
  std::uint32_t longest = 0;
  for (const model::Partition* partition : partitions) longest = std::max(longest, partition->max_time);
  if (desc.time_limit == kNoVal32 && limit == 0)
    return fail(Errc::invalid_time_limit, "the partition's DefaultTime is 0: set --time");
  if (least_given && (desc.time_min > longest || desc.time_min > limit))
    return fail(Errc::invalid_time_min_limit, "--time-min={} exceeds the time limit of {} minutes", desc.time_min,
                std::min(limit, longest));
  if (!desc.deadline) return {};
  if (desc.deadline < now) return fail(Errc::invalid_time_limit, "the deadline has passed");
  const std::int64_t available_s = desc.deadline - (current_client ? std::max(now, desc.begin_time) : now);
  const bool has_minimum = least_given && desc.time_min != 0;
  const bool needs_limit = current_client && !has_minimum && limit < kNoVal32;
  if (available_s < (needs_limit ? std::int64_t{limit} * 60 : 0))
    return fail(Errc::invalid_time_limit, "the job cannot end before its deadline");
  if (has_minimum && available_s < std::int64_t{desc.time_min} * 60)
    return fail(Errc::invalid_time_min_limit, "--time-min={} does not fit before the deadline", desc.time_min);
  return {};
}

/// The number behind the first `sign`; `number` stays where there is none.
void read_behind(std::string_view text, char sign, std::uint32_t& number) {
  if (const std::size_t at = text.find(sign); at != text.npos)
    std::from_chars(text.data() + at + 1, text.data() + text.size(), number);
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
  FLURM_TRY(part.pending, model::TaskSet::parse(tasks, settings.max_array_size - 1));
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

/// Controllers of older formats do not apply these defaults when they place a job.
void store_gpu_defaults(model::JobRequest& request, const model::Partition& partition, const conf::Config& config) {
  const auto [cpus, mib] =
      model::gpu_defaults(request, &partition, model::JobDefaults{config.def_cpu_per_gpu, config.def_mem_per_gpu});
  if (cpus != 0 && request.ntasks_per_tres == 0) request.cpus_per_tres = model::per_gpu_text(cpus);
  if (mib == 0) return;
  request.mem_per_tres = model::per_gpu_text(mib);
  request.pn_min_memory = 0;
}

/// ReqTRES and the limits at submission count DefMemPerGPU, not the default that it replaces.
void estimate_gpu_memory(model::JobRequest& request, const model::Partition& partition,
                         const model::Settings& settings) {
  const std::uint64_t mib = model::gpu_defaults(request, &partition, settings).mib_per_gpu;
  if (mib == 0) return;
  const std::uint64_t gpus = model::gres_count(model::asked_amounts(request, settings.gres_types).gres, "gpu");
  request.pn_min_memory = model::count32(mib, gpus) / std::max(request.min_nodes, 1U);
}

/// Each task of an array becomes a record that has these texts, in every list of jobs and in accounting.
/// Errors: pathname_too_long.
Result<void> fit_texts(model::JobRequest& request, std::uint32_t tasks, std::size_t nodes) {
  for (SharedText* text : {&request.command, &request.submit_line})
    if (text->size() > model::share_of_text(tasks)) *text = model::cut_to_share(*text, tasks);
  if (!request.exc_nodes.empty()) request.exc_nodes = model::short_host_list(request.exc_nodes, tasks, nodes);
  constexpr std::size_t kListedTasksMax = 16384;
  const bool keeps_repetitions = model::lists_nodes_of_tasks(request) &&
                                 request.req_nodes.size() <= model::share_of_text(tasks) &&
                                 count_hosts(request.req_nodes.str()).value_or(kNoVal32) <= kListedTasksMax / tasks;
  if (!request.req_nodes.empty() && !keeps_repetitions)
    request.req_nodes = model::short_host_list(request.req_nodes, tasks, nodes);
  return model::check_length("extra", request.extra, model::share_of_text(tasks));
}

}  // namespace

Result<void> within_rights(const state::ClusterState& state, wire::JobDesc& desc, bool is_operator,
                           bool is_administrator) {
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
  const Owner& owner = from.owner;
  const bool will_run = kind == Submission::will_run;
  const bool batch = kind == Submission::batch || (will_run && desc.script);
  const std::uint32_t script_bytes_max = config.sched_params.max_script_size;
  if (desc.script && desc.script->size() > script_bytes_max)
    return fail(Errc::pathname_too_long, "the script has {} bytes, but max_script_size is {}", desc.script->size(),
                script_bytes_max);
  if (batch && desc.script && desc.environment.empty()) return fail(Errc::environment_missing);
  if (desc.bitflags & model::job_bit::expedited_requeue && !config.slurmctld_params.enable_expedited_requeue)
    return fail(Errc::not_supported, "--requeue=expedite needs SlurmctldParameters=enable_expedited_requeue");
  if (desc.mail_user && !desc.mail_user->empty() && !names_recipients(*desc.mail_user))
    return fail(Errc::einval, "--mail-user: not a list of mail addresses or user names: {}", *desc.mail_user);

  if (desc.x11 != 0) {
    const bool forwards = config.prolog_flags & conf::kPrologX11;
    if (!forwards || desc.script) return fail(Errc::x11_not_avail);
  }

  FLURM_TRY(Partitions partitions, asked_partitions(state, desc));
  state::SubmitJob command;
  FLURM_TRY(command.request, job_request(desc, state.settings, partitions.front()));
  model::JobRequest& request = command.request;
  request.client_version = from.version;
  request.any_reservation =
      from.version >= wire::v23_11 && (request.user_id == 0 || request.user_id == state.settings.slurm_user);
  if (model::has_current_client(request) && !desc.argv.empty()) request.command = desc.argv.front();
  FLURM_TRY_VOID(normalize_nodes(request, desc));
  normalize_cpus(request);
  if (!request.node_counts.empty() && state.format < state::kHasNodeCountLists)
    return fail(Errc::einval, "--nodes: a list of node counts needs all controllers to be upgraded");
  FLURM_TRY_VOID(check_job_options(desc, request, config, state.settings));
  if (batch && !desc.script) return fail(Errc::job_script_missing);
  trim(request, desc, config);
  if (state.format < state::kDerivesGpuDefaults) store_gpu_defaults(request, *partitions.front(), config);
  request.user_name = owner.name;
  if (request.mail_user.empty() && !config.mail_domain.empty())
    request.mail_user = default_recipient(config, owner.name);
  FLURM_TRY_VOID(check_qos_list(state, request, partitions, false));
  FLURM_TRY(const state::ChargedTo charged_to, state::find_charged_to(state, request, partition_names(partitions)));
  FLURM_TRY_VOID(settle_mcs_label(request, config, owner.name, owner.groups));

  Admission admission(planner, state, owner, from.is_slurm_user, charged_to);
  const std::uint32_t asked_nodes = std::exchange(request.min_nodes, desc.min_nodes);  // limits are for what was asked
  const std::uint32_t least_nodes =
      (*std::ranges::min_element(partitions, {}, &model::Partition::min_nodes))->min_nodes;
  FLURM_TRY_VOID(admission.enter(request, partitions));
  request.min_nodes = asked_nodes;
  const bool may_be_more = request.max_nodes == 0 || request.max_nodes >= least_nodes;
  const bool may_be_fewer = acct::qos_flags(*state.books, charged_to.qos) & acct::qos_flag::part_min_node;
  if (may_be_more && !may_be_fewer) request.min_nodes = std::max(asked_nodes, least_nodes);
  FLURM_TRY_VOID(check_times(desc, partitions, model::has_current_client(request), now));
  if (const Errc code = state::may_use(state, request.reservation, request, partition_names(partitions));
      code != Errc::success)
    return fail(code, "reservation {}", request.reservation);
  const Result<void> normalized = normalize_tasks(request, state.settings);  // it may add licenses
  request.licenses = state::with_license_servers(state, request.licenses);
  FLURM_TRY_VOID(admission.knows_names(request));
  if (!normalized) return fail(normalized.error());
  estimate_gpu_memory(request, *partitions.front(), state.settings);
  FLURM_TRY_VOID(model::check_tres_per_task(request.tres_per_task));
  FLURM_TRY_VOID(model::check_tres_binding(request.tres_bind));
  FLURM_TRY_VOID(model::check_tres_frequency(request.tres_freq));
  command.time_limit = desc.time_limit == kNoVal32 ? partitions.front()->default_time : desc.time_limit;
  if (request.deadline && command.time_limit == kNoVal32 && desc.time_min == kNoVal32) request.time_min = 1;
  FLURM_TRY(command.array, array_part(desc.array_inx, state.settings, config.sched_params.max_array_tasks));
  const std::uint32_t tasks = command.array ? command.array->pending.count() : 1;
  FLURM_TRY_VOID(fit_texts(request, tasks, state.nodes.size()));
  command.partitions = partition_names(partitions);
  // Its burst buffer is not read yet; apply() looks at that.
  FLURM_TRY_VOID(
      state::within_submit_limits(state, request, charged_to, command.partitions, tasks, nullptr, command.time_limit));
  request.batch = batch;
  const bool held = desc.priority == 0 && !will_run;
  const std::uint32_t asked_time = std::exchange(request.time_limit, command.time_limit);  // MaxWall may have set it
  if (auto possible = admission.could_start(request, partitions, will_run, now);
      !possible && (!held || possible.error().code == Errc::requested_part_config_unavailable))
    return fail(possible.error());
  request.time_limit = asked_time;

  request.extra_selects_nodes = config.sched_params.extra_constraints;  // only now: a node may match later
  FLURM_TRY(command.dependencies, model::parse_dependencies(request.dependency));
  FLURM_TRY_VOID(permits_expansion(config, command.dependencies));
  FLURM_TRY_VOID(check_corresponding_copies(command.dependencies, tasks));
  command.payload = job_payload(desc);
  return command;
}

Result<void> check_qos_list(const state::ClusterState& state, const model::JobRequest& request,
                            const Partitions& partitions, bool is_operator) {
  if (!request.qos.str().contains(',')) return {};
  model::JobRequest single = request;
  const std::string names = partition_names(partitions);
  for (const std::string_view qos : split_names(request.qos)) {
    single.qos = std::string(qos);
    if (const auto usable = state::find_charged_to(state, single, names, is_operator); !usable)
      return fail(usable.error());
  }
  return {};
}

Result<void> permits_expansion(const conf::Config& config, const std::vector<model::Dependency>& dependencies) {
  const bool permits = config.sched_params.permit_job_expansion;
  const auto expands = [](const model::Dependency& each) { return each.type == model::Dependency::Type::expand; };
  if (!permits && std::ranges::any_of(dependencies, expands))
    return fail(Errc::not_supported, "--dependency=expand needs SchedulerParameters=permit_job_expansion");
  return {};
}

}  // namespace flurm::ctld
