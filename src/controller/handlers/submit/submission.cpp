// handlers/submit/submission.cpp — see submission.hpp.
#include "handlers/submit/submission.hpp"

#include <algorithm>
#include <array>

#include "admission/default_qos.hpp"
#include "admission/job_options.hpp"
#include "auth/hosts.hpp"
#include "handlers/access/user_lookup.hpp"
#include "handlers/submit/burst_buffer.hpp"
#include "handlers/submit/price.hpp"
#include "handlers/submit/retry.hpp"
#include "handlers/submit/site_rules.hpp"
#include "io/clock.hpp"
#include "io/timer.hpp"
#include "io/worker.hpp"
#include "state/accounting/accounting.hpp"
#include "state/accounting/recent_use.hpp"
#include "translate/sibling_messages.hpp"

namespace flurm::ctld {
namespace {

/// Whom the job is for: unset ids are the sender's own, and only SlurmUser and root may name others. The group matters
/// as much as the user, for the job's processes get it. Since 23.02 clients leave both to the credential unless they
/// were given --uid or --gid. Source: slurm 22.05, 24.11 src/slurmctld/proc_req.c _valid_id().
Result<void> settle_identity(const Controller& c, const Sender& from, wire::JobDesc& desc) {
  if (from.uid == as_authenticated || from.gid == as_authenticated)
    return fail(Errc::user_id_missing, "Slurm's protocol reserves the user and group ID {}", as_authenticated);
  if (desc.user_id == as_authenticated || desc.user_id == kNoVal32) desc.user_id = from.uid;
  if (desc.group_id == as_authenticated || desc.group_id == kNoVal32) desc.group_id = from.gid;
  if (c.may(from.uid, Action::act_for_user)) return {};
  if (desc.user_id != from.uid)
    return fail(Errc::user_id_missing, "user {} may not submit for user {}", from.uid, desc.user_id);
  if (desc.group_id != from.gid)
    return fail(Errc::group_id_missing, "user {} of group {} may not submit for group {}", from.uid, from.gid,
                desc.group_id);
  return {};
}

/// Only slurmrestd and other programs can omit it. Source: slurm 23.11 src/slurmctld/job_mgr.c _validate_job_desc().
Result<void> check_work_dir(const Sender& from, const wire::JobDesc& desc) {
  constexpr auto kMissingWorkDir = static_cast<Errc>(2063);  // ESLURM_MISSING_WORK_DIR
  if (from.version < wire::v23_11 || desc.container || desc.container_id || (desc.work_dir && !desc.work_dir->empty()))
    return {};
  return fail(kMissingWorkDir, "the job has no working directory");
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

/// An outage of a name service must not look like a denial, or silently drop some of the job's partitions.
Result<void> check_lookups(const Controller& c, const Sender& from, const Owner& owner, const wire::JobDesc& desc) {
  const bool knows_host = from.peer.empty() || !c.hosts.cached(from.peer).empty();
  if (owner.is_complete && knows_host) return {};
  const auto state = c.replica.snapshot();
  const Partitions partitions = asked_partitions(*state, desc).value_or(Partitions());
  if (!knows_host && std::ranges::any_of(partitions, [](const auto* each) { return !each->allow_alloc_nodes.empty(); }))
    return fail(Errc::eagain, "cannot look up the submitting host: the controller's name service is not responding");
  return check_owner_known(*c.config, owner, desc.user_id, partitions);
}

}  // namespace

io::Task<Checked> check_submission(Controller& c, Sender from, wire::JobDesc desc, Submission kind,
                                   std::uint32_t het_offset) {
  if (auto settled = settle_identity(c, from, desc); !settled) co_return Checked{fail(settled.error()), {}};
  // The controller calls back the address that asked; a user does not choose names for it to look up.
  if (desc.resp_host && !c.may(from.uid, Action::act_for_user)) desc.resp_host.reset();
  // What the client says of its machine counts as long as nothing hangs on it.
  if (!from.peer.empty() && (!desc.alloc_node || desc.alloc_node->empty() || hosts_matter(*c.replica.snapshot()))) {
    desc.alloc_node = co_await host_of(c, from.peer);
  }
  const Owner owner = co_await owner_of(c, desc.user_id);
  const policy::Actor actor = c.actor(from.uid);
  const bool is_operator = actor.may(Action::overrule_job);
  if (auto may = within_rights(*c.replica.snapshot(), desc, is_operator, actor.may(Action::administer_job)); !may)
    co_return Checked{fail(may.error()), {}};
  if (auto known = check_owner_known(*c.config, owner, desc.user_id, {}); !known)
    co_return Checked{fail(known.error()), {}};
  std::string words;
  const std::uint32_t priority = desc.priority;
  const bool is_trial = from.is_trial || kind == Submission::will_run;
  if (!c.config->job_submit_plugins.empty()) {
    auto said = co_await consult_site(c, from.uid, owner, desc, nullptr, het_offset, is_trial);
    if (!said) co_return Checked{fail(Error{said.error().code, ""}), said.error().text};
    words = std::move(*said);
  }
  if (auto known = check_lookups(c, from, owner, desc); !known) co_return Checked{fail(known.error()), {}};
  if (auto given = check_work_dir(from, desc); !given) co_return Checked{fail(given.error()), std::move(words)};
  auto buffer = buffer_of(c, desc, owner.name, het_offset);
  if (!buffer) co_return Checked{fail(buffer.error()), std::move(words)};
  if (het_offset != kNoVal32 && het_offset != 0 && desc.script && !*buffer) desc.script->clear();  // it was lent
  auto snapshot = c.replica.snapshot();
  const Submitter submitter{.owner = owner, .is_slurm_user = actor.may(Action::act_for_user), .version = from.version};
  if (auto set = apply_default_qos_list(*snapshot, c.default_qos_list, submitter, desc); !set)
    co_return Checked{fail(set.error()), set.error().text};
  auto checked = validate_job(*snapshot, *c.config, c.admission, desc, submitter, kind, io::now());
  if (checked && checked->request.batch) {
    const JobKind job_kind{het_offset != kNoVal32, buffer->has_value(), desc.crontab_entry.has_value()};
    const auto warning = add_retry_options(c, *checked, job_kind);
    if (!warning) checked = fail(warning.error());
    if (warning && !warning->empty()) words += (words.empty() ? "" : "\n") + *warning;
  }
  if (checked && kind == Submission::batch && !is_trial && het_offset == kNoVal32 && !desc.crontab_entry)
    if (const std::string advice =
            state::request_advice(*snapshot, *checked, c.config->job_acct_gather_type, io::now());
        !advice.empty())
      words += (words.empty() ? "" : "\n") + advice;
  if (checked && *buffer && !is_trial) {
    checked->buffer = std::move(*buffer);
    auto processing = process_buffer(c, *checked);
    if (const Result<void> taken = co_await processing; !taken) checked = fail(taken.error());
  }
  if (const std::string warning = ignored_options_warning(desc, *c.config); checked && !warning.empty())
    words += (words.empty() ? "" : "\n") + warning;
  if (checked && !from.is_trial) add_price(words, *snapshot, *checked, io::now());
  if (checked) checked->operator_priority = is_operator || desc.priority != priority;
  co_return Checked{std::move(checked), std::move(words)};
}

Result<model::Job> trial_job(const state::ClusterState& state, const state::SubmitJob& command, TimeS now) {
  model::JobRequest request = command.request;
  FLURM_TRY(const state::ChargedTo charged_to, state::find_charged_to(state, request, command.partitions));
  model::Job job;
  job.id = state.federation.job_id(state.next_job_id);
  job.request = std::make_shared<const model::JobRequest>(std::move(request));
  job.assoc = charged_to.assoc;
  job.qos = charged_to.qos;
  job.partition = command.partitions;
  job.time_limit = command.time_limit;
  job.priority = state.lowest_priority;
  job.submit_time = now;
  return job;
}

void offer_to_siblings(const Controller& c, state::SubmitJob& command, const wire::JobDesc& desc) {
  if (c.replica.federation().self == 0) return;
  command.clusters = desc.clusters.value_or("");
  if (desc.immediate == 0) command.sibling_request = sibling_request(desc);
}

io::Task<> let_others_in(Controller& c) {
  auto pause = io::sleep(c.loop, 1);  // a timer of 0 ms would run before any socket is looked at
  co_await pause;
}

bool is_explained(const Error& error) {
  switch (error.code) {
    case Errc::invalid_partition_name:
    case Errc::requested_node_config_unavailable:
    case Errc::fed_no_valid_clusters:
    case Errc::pathname_too_long:
    case Errc::error_on_desc_to_record_copy:
      return !error.text.empty();
    case Errc::access_denied:
      return error.text == kOnlyAdminsReboot;
    case Errc::submissions_disabled:
    case Errc::accounting_policy:
    case Errc::burst_buffer_permission:
    case Errc::invalid_burst_buffer_request:
    case Errc::eagain:
    case Errc::einval:
      return true;
    default:
      return false;
  }
}

/// From 23.11 on Slurm's server leaves room for words in every refusal.
Answer refusal(const Call& call, const Error& error, std::string words) {
  log(Level::info, "job.refused",
      {{"uid", call.uid}, {"peer", call.peer}, {"error", errc_name(error.code)}, {"text", words + error.text}});
  if (is_explained(error)) words += (words.empty() ? "" : "\n") + error.text;
  if (call.version >= wire::v23_11 || !words.empty())
    return answer(call, wire::MsgType::RESPONSE_SLURM_RC_MSG,
                  wire::ReturnCode2{static_cast<std::uint32_t>(public_code(error.code)), words});
  return error_answer(call, error);
}

}  // namespace flurm::ctld
