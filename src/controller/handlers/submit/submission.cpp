// handlers/submit/submission.cpp — see submission.hpp.
// The order of the checks is Slurm's, so that a request with several faults gets the same answer
// (slurm 22.05 src/slurmctld/job_mgr.c _job_create(), job_allocate()).
#include "handlers/submit/submission.hpp"

#include <algorithm>
#include <charconv>

#include "auth/hosts.hpp"
#include "auth/users.hpp"
#include "base/hostlist.hpp"
#include "conf/values.hpp"
#include "handlers/submit/admission.hpp"
#include "handlers/submit/array_copies.hpp"
#include "handlers/submit/burst_buffer.hpp"
#include "handlers/submit/site_rules.hpp"
#include "io/clock.hpp"
#include "io/timer.hpp"
#include "io/worker.hpp"
#include "leader/mail.hpp"
#include "model/bounds.hpp"
#include "model/dependency.hpp"
#include "model/tres_words.hpp"
#include "state/accounting.hpp"
#include "state/reservations.hpp"
#include "translate/configure.hpp"
#include "translate/job_defaults.hpp"
#include "translate/job_request.hpp"
#include "translate/mcs.hpp"
#include "translate/normalize.hpp"

namespace flurm::ctld {
namespace {


constexpr std::string_view kOnlyAdminsReboot = "rebooting of nodes is only allowed for admins";

/// Source: slurm 22.05 src/slurmctld/job_mgr.c _valid_job_part().
Result<void> check_times(const wire::JobDesc& desc, const Partitions& partitions, TimeS now) {
  const std::uint32_t limit =
      desc.time_limit == kNoVal32 ? partitions.front()->default_time : desc.time_limit;  // NO_VAL: not known yet
  const bool least_given = desc.time_min != kNoVal32;
  std::uint32_t longest = 0;
  for (const model::Partition* partition : partitions) longest = std::max(longest, partition->max_time);
  if (desc.time_limit == kNoVal32 && limit == 0) return fail(Errc::invalid_time_limit, "the default time is 0");
  if (least_given && (desc.time_min > longest || desc.time_min > limit))
    return fail(Errc::invalid_time_min_limit, "{} of {} minutes", desc.time_min, limit);
  if (!desc.deadline) return {};
  if (desc.deadline < now) return fail(Errc::invalid_time_limit, "the deadline is over");
  if (least_given && desc.time_min != 0 && desc.deadline < now + std::int64_t{desc.time_min} * 60)
    return fail(Errc::invalid_time_min_limit, "{} minutes do not end by the deadline", desc.time_min);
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
  if (!config.allow_spec_resources_usage) request.core_spec = kNoVal16;
  if (request.reboot && config.reboot_program.empty()) request.reboot = 2;
  if (desc.delay_boot == kNoVal32 && !config.sched_params.delay_boot.empty())
    request.delay_boot = conf::parse_time_s(config.sched_params.delay_boot).value_or(0);
  if (desc.req_switch == kNoVal32) return;
  // NO_VAL, not asked for, is long.
  request.wait4switch = std::min(desc.wait4switch, config.sched_params.max_switch_wait);
}

/// Each task of an array becomes a record that has these texts, in every list of jobs and in accounting.
/// Errors: pathname_too_long.
Result<void> fit_texts(model::JobRequest& request, std::uint32_t tasks, std::size_t nodes) {
  for (SharedText* text : {&request.command, &request.submit_line})
    if (text->size() > model::share_of_text(tasks)) *text = model::cut_to_share(*text, tasks);
  for (SharedText* hosts : {&request.req_nodes, &request.exc_nodes})
    if (!hosts->empty()) *hosts = model::short_host_list(*hosts, tasks, nodes);
  return model::check_length("extra", request.extra, model::share_of_text(tasks));
}

/// What users may not ask for; the site's plugins may give it to them. Source: slurm 26.05 src/slurmctld/job_mgr.c
/// validate_job_create_req().
Result<void> within_rights(const state::ClusterState& state, wire::JobDesc& desc, bool is_operator,
                           bool is_administrator) {
  if (state.drain.on) return fail(Errc::submissions_disabled, "{}", state.drain.text());
  if (!is_operator) {
    if (desc.priority != 0) desc.priority = kNoVal32;
    desc.site_factor = kNoVal32;  // part of the priority
    if (desc.nice < kNiceOffset) return fail(Errc::invalid_nice, "a negative nice value is for operators");
  }
  if (is_administrator) return {};
  if (desc.reboot && desc.reboot != kNoVal16) return fail(Errc::access_denied, "{}", kOnlyAdminsReboot);
  if (desc.admin_comment) return fail(Errc::access_denied);
  return {};
}

/// Everything about a submission that can be known before it is proposed.
Result<state::SubmitJob> check(Controller& c, const state::ClusterState& state, wire::JobDesc& desc, const Owner& owner,
                               const Sender& from, Submission kind) {
  const std::uint32_t uid = from.uid;
  const bool will_run = kind == Submission::will_run;
  const bool batch = kind == Submission::batch || (will_run && desc.script);
  const std::uint32_t script_bytes_max = c.config->sched_params.max_script_size;
  if (desc.script && desc.script->size() > script_bytes_max)
    return fail(Errc::pathname_too_long, "script of {} bytes, at most {}", desc.script->size(), script_bytes_max);
  if (batch && desc.script && desc.environment.empty()) return fail(Errc::environment_missing);
  if (desc.bitflags & model::job_bit::expedited_requeue && !c.config->slurmctld_params.enable_expedited_requeue)
    return fail(Errc::not_supported, "--requeue=expedite needs SlurmctldParameters=enable_expedited_requeue");
  if (desc.mail_user && !desc.mail_user->empty() && !names_recipients(*desc.mail_user))
    return fail(Errc::einval, "--mail-user: neither mail addresses nor users: {}", *desc.mail_user);

  if (desc.x11 != 0) {
    const bool forwards = c.config->prolog_flags & conf::kPrologX11;
    if (!forwards || desc.script) return fail(Errc::x11_not_avail);
  }

  FLURM_TRY(Partitions partitions, asked_partitions(state, desc));
  state::SubmitJob command;
  FLURM_TRY(command.request, job_request(desc, state.settings, partitions.front()));
  model::JobRequest& request = command.request;
  request.client_version = from.version;
  FLURM_TRY_VOID(normalize_nodes(request, desc));
  if (batch && !desc.script) return fail(Errc::job_script_missing);
  trim(request, desc, *c.config);
  apply_gpu_defaults(request, *partitions.front(), *c.config, desc.cpus_per_task != kNoVal16,
                     desc.pn_min_memory != kNoVal64);
  request.user_name = owner.name;
  if (request.mail_user.empty() && !c.config->mail_domain.empty()) request.mail_user = default_recipient(*c.config, owner.name);
  FLURM_TRY(const state::ChargedTo charged_to, state::find_charged_to(state, request, partition_names(partitions)));
  FLURM_TRY_VOID(settle_mcs_label(request, *c.config, owner.name, owner.groups));

  Admission admission(c, state, owner, uid, charged_to);
  const std::uint32_t asked_nodes = std::exchange(request.min_nodes, desc.min_nodes);  // limits are for what was asked
  const std::uint32_t least_nodes =
      (*std::ranges::min_element(partitions, {}, &model::Partition::min_nodes))->min_nodes;
  FLURM_TRY_VOID(admission.enter(request, partitions));
  request.min_nodes = asked_nodes;
  const bool may_be_more = request.max_nodes == 0 || request.max_nodes >= least_nodes;
  if (may_be_more) request.min_nodes = std::max(asked_nodes, least_nodes);
  FLURM_TRY_VOID(check_times(desc, partitions, io::now()));
  if (const Errc code = state::may_use(state, request.reservation, request, partition_names(partitions)); code != Errc::success)
    return fail(code, "reservation {}", request.reservation);
  const Result<void> normalized = normalize_tasks(request, state.settings);  // it may add licenses
  FLURM_TRY_VOID(admission.knows_names(request));
  if (!normalized) return fail(normalized.error());
  FLURM_TRY_VOID(model::check_tres_binding(request.tres_bind));
  FLURM_TRY_VOID(model::check_tres_frequency(request.tres_freq));
  command.time_limit = desc.time_limit == kNoVal32 ? partitions.front()->default_time : desc.time_limit;
  if (request.deadline && command.time_limit == kNoVal32 && desc.time_min == kNoVal32) request.time_min = 1;
  FLURM_TRY(command.array, array_part(desc.array_inx, state.settings, c.config->sched_params.max_array_tasks));
  const std::uint32_t tasks = command.array ? command.array->pending.count() : 1;
  FLURM_TRY_VOID(fit_texts(request, tasks, state.nodes.size()));
  command.partitions = partition_names(partitions);
  // Its burst buffer is not read yet; apply() looks at that.
  FLURM_TRY_VOID(
      state::within_submit_limits(state, request, charged_to, command.partitions, tasks, nullptr, command.time_limit));
  const bool held = desc.priority == 0 && !will_run;
  if (!held) {
    FLURM_TRY_VOID(admission.could_start(request, partitions, will_run));
  }

  request.batch = batch;
  FLURM_TRY(command.dependencies, model::parse_dependencies(request.dependency));
  FLURM_TRY_VOID(permits_expansion(c, command.dependencies));
  FLURM_TRY_VOID(check_corresponding_copies(command.dependencies, tasks));
  command.payload = job_payload(desc);
  return command;
}

/// The name service may block, so it is asked on a worker; what was asked lately is remembered.
Owner look_up_owner(auth::Users& users, std::uint32_t uid) {
  Owner owner;
  const auto user = users.by_uid(uid);
  if (!user) return owner;
  owner.name = user->name;
  owner.groups = users.group_names_of(*user).value_or(std::vector<std::string>());
  return owner;
}

bool groups_matter(const state::ClusterState& state) {
  return std::any_of(state.partitions.begin(), state.partitions.end(), [](const auto& partition) {
    return !partition->allow_groups.empty() && partition->allow_groups != "ALL";
  });
}

/// The refusals that Slurm explains to the user besides the code; the texts of the others are for our log.
bool explained(const Error& error) {
  switch (error.code) {
    case Errc::invalid_partition_name:
    case Errc::requested_node_config_unavailable:
      return !error.text.empty();
    case Errc::access_denied:
      return error.text == kOnlyAdminsReboot;
    case Errc::submissions_disabled:
    case Errc::accounting_policy:
    case Errc::burst_buffer_permission:
    case Errc::invalid_burst_buffer_request:
    case Errc::einval:
      return true;
    default:
      return false;
  }
}

/// Whom the job is for: unset ids are the sender's own, and only SlurmUser and root may name others. The group matters
/// as much as the user, for the job's processes get it. Since 23.02 clients leave both to the credential unless they
/// were given --uid or --gid. Source: slurm 22.05, 24.11 src/slurmctld/proc_req.c _valid_id().
Result<void> settle_identity(const Controller& c, const Sender& from, wire::JobDesc& desc) {
  if (desc.user_id == as_authenticated || desc.user_id == kNoVal32) desc.user_id = from.uid;
  if (desc.group_id == as_authenticated || desc.group_id == kNoVal32) desc.group_id = from.gid;
  if (c.is_slurm_user(from.uid)) return {};
  if (desc.user_id != from.uid)
    return fail(Errc::user_id_missing, "user {} may not submit for user {}", from.uid, desc.user_id);
  if (desc.group_id != from.gid)
    return fail(Errc::group_id_missing, "user {} of group {} may not submit for group {}", from.uid, from.gid,
                desc.group_id);
  return {};
}

/// Partitions take jobs from some machines only.
bool hosts_matter(const state::ClusterState& state) {
  const auto selective = [](const auto& each) { return !each->allow_alloc_nodes.empty(); };
  return std::ranges::any_of(state.partitions, selective);
}

/// The machine that submits, if it is known; it is waited for where that matters.
io::Task<std::string> host_of(Controller& c, std::string peer) {
  const std::string known = c.hosts.cached(peer);
  if (!known.empty() || !hosts_matter(*c.replica.snapshot())) co_return known;
  auto lookup = io::on_worker(c.loop, [&hosts = c.hosts, peer] { return hosts.look_up(peer); });
  co_return co_await lookup;
}

}  // namespace

Result<void> permits_expansion(const Controller& c, const std::vector<model::Dependency>& dependencies) {
  const bool permits = c.config->sched_params.permit_job_expansion;
  const auto expands = [](const model::Dependency& each) { return each.type == model::Dependency::Type::expand; };
  if (!permits && std::ranges::any_of(dependencies, expands)) return fail(Errc::not_supported, "jobs are not expanded");
  return {};
}

io::Task<Owner> owner_of(Controller& c, std::uint32_t uid, bool anew) {
  const auto known = c.users.cached_by_uid(uid);
  const bool groups_matter_here = groups_matter(*c.replica.snapshot()) || c.config->mcs_plugin == "mcs/group";
  if (known && !anew && !groups_matter_here) co_return Owner{.name = known->name, .groups = {}};
  auto lookup = io::on_worker(c.loop, [&users = c.users, uid] { return look_up_owner(users, uid); });
  Owner owner = co_await lookup;
  co_return owner;
}

io::Task<Checked> check_submission(Controller& c, Sender from, wire::JobDesc desc, Submission kind, bool own_script) {
  if (auto settled = settle_identity(c, from, desc); !settled) co_return Checked{fail(settled.error()), {}};
  // The controller calls back the address that asked; a user does not choose names for it to look up.
  if (!c.is_slurm_user(from.uid)) desc.resp_host.reset();
  // What the client says of its machine counts as long as nothing hangs on it.
  if (!desc.alloc_node || desc.alloc_node->empty() || hosts_matter(*c.replica.snapshot())) {
    auto asking = host_of(c, from.peer);
    desc.alloc_node = co_await asking;
  }
  auto looking = owner_of(c, desc.user_id, kind == Submission::will_run);
  const Owner owner = co_await looking;
  const bool is_operator = c.is_operator(from.uid);
  if (auto may = within_rights(*c.replica.snapshot(), desc, is_operator, c.is_administrator(from.uid)); !may)
    co_return Checked{fail(may.error()), {}};
  std::string words;
  const std::uint32_t priority = desc.priority;
  if (!c.config->job_submit_plugins.empty()) {
    auto consulting = consult_site(c, from.uid, owner, desc);
    auto said = co_await consulting;
    if (!said) co_return Checked{fail(Error{said.error().code, ""}), said.error().text};
    words = std::move(*said);
  }
  auto buffer = buffer_of(c, desc, owner.name, own_script);
  if (!buffer) co_return Checked{fail(buffer.error()), std::move(words)};
  auto snapshot = c.replica.snapshot();
  auto checked = check(c, *snapshot, desc, owner, from, kind);
  if (checked && *buffer && kind != Submission::will_run) {
    checked->buffer = std::move(*buffer);
    auto processing = process_buffer(c, *checked);
    if (const Result<void> taken = co_await processing; !taken) checked = fail(taken.error());
  }
  if (checked) checked->operator_priority = is_operator || desc.priority != priority;
  co_return Checked{std::move(checked), std::move(words)};
}

io::Task<> let_others_in(Controller& c) {
  auto pause = io::sleep(c.loop, 1);  // a timer of 0 ms would run before any socket is looked at
  co_await pause;
}

/// From 23.11 on Slurm's server leaves room for words in every refusal.
Answer refusal(const Call& call, const Error& error, std::string words) {
  log(Level::info, "job.refused",
      {{"uid", call.uid}, {"peer", call.peer}, {"error", errc_name(error.code)}, {"text", words + error.text}});
  if (explained(error)) words += (words.empty() ? "" : "\n") + error.text;
  if (call.version >= wire::v23_11 || !words.empty())
    return answer(call, wire::MsgType::RESPONSE_SLURM_RC_MSG,
                  wire::ReturnCode2{static_cast<std::uint32_t>(public_code(error.code)), words});
  return error_answer(call, error);
}

}  // namespace flurm::ctld
