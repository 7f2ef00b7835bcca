// admission/checks.cpp — see checks.hpp.
// Source: slurm 22.05, 26.05 src/slurmctld/job_mgr.c _job_create(), job_allocate(), _valid_job_part(), _update_job().
#include "admission/checks.hpp"

#include <algorithm>
#include <array>
#include <optional>

#include "admission/array_copies.hpp"
#include "base/hostlist.hpp"
#include "base/words.hpp"
#include "model/bounds.hpp"
#include "model/client_rules.hpp"
#include "model/dependency.hpp"
#include "model/job_defaults.hpp"
#include "model/job_size.hpp"
#include "model/tres.hpp"
#include "model/tres_words.hpp"
#include "sched/types/extra_constraints.hpp"
#include "sched/types/features.hpp"
#include "state/accounting/budgets.hpp"
#include "state/jobs/licenses.hpp"
#include "state/reservations/reservations.hpp"
#include "translate/mail_recipients.hpp"
#include "translate/mcs.hpp"
#include "translate/normalize.hpp"

namespace flurm::ctld {
namespace {

/// The steps of kSteps, for one job.
class Checker {
 public:
  Checker(const CheckContext& context, Candidate& job, bool is_update)
      : context_(context), state_(context.state), job_(job), request_(job.request), is_update_(is_update) {}

  Result<void> check_mail_user() {
    if (request_.mail_user.empty() || names_recipients(request_.mail_user.str())) return {};
    return fail(Errc::einval, "--mail-user: not a list of mail addresses or user names: {}", request_.mail_user);
  }

  Result<void> check_extra_constraints() {
    if (context_.config.sched_params.extra_constraints && !sched::meets_extra_constraints(request_.extra, {}))
      return fail(Errc::invalid_extra, "{}", request_.extra.str().substr(0, kQuotedBytesMax));
    return {};
  }

  /// Every QOS of --qos=a,b must be usable.
  Result<void> find_association() {
    const std::string partitions = partition_names(job_.partitions);
    if (request_.qos.str().contains(',')) {
      constexpr std::size_t kQosListMax = 32;
      if (split_names(request_.qos).size() > kQosListMax)
        return fail(Errc::invalid_qos, "a job can request at most {} QOS", kQosListMax);
      model::JobRequest single = request_;
      for (const std::string_view qos : split_names(request_.qos)) {
        single.qos = std::string(qos);
        if (const auto usable = state::find_charged_to(state_, single, partitions, context_.is_operator); !usable)
          return fail(usable.error());
      }
    }
    FLURM_TRY(job_.charged_to, state::find_charged_to(state_, request_, partitions, context_.is_operator));
    return {};
  }

  Result<void> derive_mcs_label() {
    return settle_mcs_label(request_, context_.config, context_.owner.name, context_.owner.groups);
  }

  /// An operator may move a job to where it waits for the limits on time or nodes.
  Result<void> enter_partitions() {
    model::JobRequest asked = request_;
    asked.min_nodes = job_.asked_min_nodes;
    Result<void> entered = admission().enter(asked, job_.partitions);
    if (entered || !is_update_) return entered;
    const Errc code = entered.error().code;
    if (context_.is_operator && (code == Errc::invalid_time_limit || code == Errc::invalid_node_count)) return {};
    return fail(Errc::requested_part_config_unavailable);
  }

  Result<void> derive_from_partition() {
    const std::uint32_t least =
        (*std::ranges::min_element(job_.partitions, {}, &model::Partition::min_nodes))->min_nodes;
    const bool may_be_more = request_.max_nodes == 0 || request_.max_nodes >= least;
    const bool may_be_fewer = acct::qos_flags(*state_.books, job_.charged_to.qos) & acct::qos_flag::part_min_node;
    if (may_be_more && !may_be_fewer) request_.min_nodes = std::max(request_.min_nodes, least);
    job_.time_limit = request_.time_limit == kNoVal32 ? job_.partitions.front()->default_time : request_.time_limit;
    return {};
  }

  Result<void> check_partition_times() {
    if (job_.partitions.empty()) return {};
    const bool has_limit = is_update_ ? job_.time_limit != kNoVal32 : request_.time_limit != kNoVal32;
    if (!has_limit && job_.partitions.front()->default_time == 0)
      return fail(Errc::invalid_time_limit, "the partition's DefaultTime is 0: set --time");
    return time_min_within((*std::ranges::max_element(job_.partitions, {}, &model::Partition::max_time))->max_time);
  }

  Result<void> check_time_min() { return time_min_within(job_.time_limit); }

  /// A job with a deadline and no time limit runs for as long as is left.
  Result<void> check_deadline() {
    const TimeS deadline = request_.deadline, now = context_.now;
    if (!deadline) return {};
    if (deadline < now) return fail(Errc::invalid_time_limit, "the deadline has passed");
    const bool includes_limit = model::follows(request_, model::ClientRule::deadline_includes_time_limit);
    const std::int64_t available_s = deadline - (includes_limit ? std::max(now, request_.begin_time) : now);
    const bool needs_limit = includes_limit && request_.time_min == 0 && job_.time_limit < kNoVal32;
    if (available_s < (needs_limit ? std::int64_t{job_.time_limit} * 60 : 0))
      return fail(Errc::invalid_time_limit, "the job cannot end before its deadline");
    if (available_s < std::int64_t{request_.time_min} * 60)
      return fail(Errc::invalid_time_min_limit, "--time-min={} does not fit before the deadline", request_.time_min);
    if (job_.time_limit == kNoVal32 && request_.time_min == 0) request_.time_min = 1;
    return {};
  }

  Result<void> check_reservation() {
    const Errc code = state::may_use(state_, request_.reservation, request_, partition_names(job_.partitions));
    if (code != Errc::success) return fail(code, "reservation {}", request_.reservation);
    return {};
  }

  /// It can add licenses, so it precedes check_names(), whose errors come first.
  Result<void> derive_tasks() {
    derived_tasks_ = normalize_tasks(request_, state_.settings);
    request_.licenses = state::with_license_servers(state_, request_.licenses);
    return {};
  }

  /// With ignore_constraint_validation, a job may wait for features that no node has yet.
  model::JobRequest trial_request() const {
    model::JobRequest trial = request_;
    if (context_.config.sched_params.ignore_constraint_validation)
      trial.features = trial.batch_features = std::string();
    return trial;
  }

  Result<void> check_names() {
    if (!job_.has_started && context_.config.sched_params.ignore_constraint_validation && !request_.features.empty()) {
      FLURM_TRY_VOID(sched::Constraint::parse(request_.features));
      return admission().knows_names(trial_request());
    }
    if (!job_.has_started) return admission().knows_names(request_);
    model::JobRequest licenses;
    licenses.licenses = request_.licenses;
    return admission().knows_names(licenses);
  }

  Result<void> check_tasks() { return derived_tasks_; }

  /// ReqTRES and the limits at submission count DefMemPerGPU, not the default that it replaces.
  Result<void> derive_gpu_memory() {
    const model::Settings& settings = state_.settings;
    const std::uint64_t mib = model::gpu_defaults(request_, job_.partitions.front(), settings).mib_per_gpu;
    if (mib == 0) return {};
    const std::uint64_t gpus = model::gres_count(model::asked_amounts(request_, settings.gres_types).gres, "gpu");
    request_.pn_min_memory = model::count32(mib, gpus) / std::max(request_.min_nodes, 1U);
    return {};
  }

  Result<void> check_tres_options() {
    FLURM_TRY_VOID(model::check_tres_per_task(request_.tres_per_task));
    FLURM_TRY_VOID(model::check_tres_binding(request_.tres_bind));
    return model::check_tres_frequency(request_.tres_freq);
  }

  /// Each task of an array becomes a record that has these texts, in every list of jobs and in accounting.
  Result<void> shorten_texts() {
    const std::uint32_t tasks = job_.tasks;
    const std::size_t nodes = state_.nodes.size();
    for (SharedText* text : {&request_.command, &request_.submit_line})
      if (text->size() > model::share_of_text(tasks)) *text = model::cut_to_share(*text, tasks);
    if (!request_.exc_nodes.empty()) request_.exc_nodes = model::short_host_list(request_.exc_nodes, tasks, nodes);
    constexpr std::size_t kListedTasksMax = 16384;
    const bool keeps_repetitions = model::lists_nodes_of_tasks(request_) &&
                                   request_.req_nodes.size() <= model::share_of_text(tasks) &&
                                   count_hosts(request_.req_nodes.str()).value_or(kNoVal32) <= kListedTasksMax / tasks;
    if (!request_.req_nodes.empty() && !keeps_repetitions)
      request_.req_nodes = model::short_host_list(request_.req_nodes, tasks, nodes);
    return {};
  }

  Result<void> check_extra_length() {
    return model::check_length("extra", request_.extra, model::share_of_text(job_.tasks));
  }

  /// MaxWall can set the time limit. The burst buffer is not read yet; apply() counts that.
  Result<void> check_submit_limits() {
    return state::within_submit_limits(state_, request_, job_.charged_to, partition_names(job_.partitions), job_.tasks,
                                       nullptr, job_.time_limit);
  }

  /// apply() checks a submission again.
  Result<void> check_budgets() {
    return state::admit_to_budgets(state_, request_, job_.charged_to, partition_names(job_.partitions), nullptr,
                                   job_.time_limit);
  }

  Result<void> check_placement() {
    if (is_update_) return check_cpus_and_memory();
    model::JobRequest trial = trial_request();
    trial.time_limit = job_.time_limit;
    Result<void> possible = admission().could_start(trial, job_.partitions, job_.is_test, context_.now);
    request_.trial_nodes = trial.trial_nodes;
    const bool is_held = request_.priority == 0 && !job_.is_test;
    if (!possible && (!is_held || possible.error().code == Errc::requested_part_config_unavailable)) return possible;
    return {};
  }

  Result<void> check_dependencies() {
    if (request_.dependency.str().contains(',') && request_.dependency.str().contains('?'))
      return fail(Errc::dependency, "a dependency can have ',' or '?', but not both");
    FLURM_TRY(job_.dependencies, model::parse_dependencies(request_.dependency));
    if (!context_.config.sched_params.permit_job_expansion &&
        std::ranges::count(job_.dependencies, model::Dependency::Type::expand, &model::Dependency::type) != 0)
      return fail(Errc::not_supported, "--dependency=expand needs SchedulerParameters=permit_job_expansion");
    return check_corresponding_copies(job_.dependencies, job_.tasks);
  }

 private:
  static constexpr std::size_t kQuotedBytesMax = 256;

  /// Only after find_association().
  Admission& admission() {
    if (!admission_)
      admission_.emplace(context_.planner, state_, context_.owner, context_.is_slurm_user, job_.charged_to);
    return *admission_;
  }

  Result<void> time_min_within(std::uint32_t minutes) const {
    if (request_.time_min <= minutes || request_.time_min == kNoVal32) return {};
    return fail(Errc::invalid_time_min_limit, "--time-min={} exceeds the time limit of {} minutes", request_.time_min,
                minutes);
  }

  /// An update gets no trial placement. It may ask for too many nodes or too much time, and the job then waits.
  Result<void> check_cpus_and_memory() {
    const sched::View view = scheduler_view(state_);
    const auto may_wait_in = [&](const model::Partition* partition) {
      const Result<void> limits = context_.planner.within_limits(view, request_, *partition);
      return limits ||
             (limits.error().code != Errc::too_many_requested_cpus && limits.error().code != Errc::invalid_task_memory);
    };
    if (std::ranges::any_of(job_.partitions, may_wait_in)) return {};
    return fail(Errc::requested_part_config_unavailable);
  }

  const CheckContext& context_;
  const state::ClusterState& state_;
  Candidate& job_;
  model::JobRequest& request_;
  const bool is_update_;
  std::optional<Admission> admission_;
  Result<void> derived_tasks_;
};

/// Which updates take a step. A submission takes all.
enum class OnUpdate : std::uint8_t {
  never,
  // These accept a job that failed in the same way before the update.
  always,
  if_pending,
  if_resized,
  // These check a value that the update names, so they accept no failure.
  if_charged_anew,
  if_moved,
  if_moved_under_limits,
  if_reservation_named,
  if_dependency_named,
  if_label_named,
};

struct CheckStep {
  Result<void> (Checker::*run)();
  OnUpdate on_update;
};

/// The order is Slurm's, so that a request with several faults gets the same response. A new check takes `always` or
/// `if_pending`, unless Slurm accepts such an update.
constexpr auto kSteps = std::to_array<CheckStep>({
    {&Checker::check_mail_user, OnUpdate::always},
    {&Checker::check_extra_constraints, OnUpdate::always},
    {&Checker::find_association, OnUpdate::if_charged_anew},
    {&Checker::derive_mcs_label, OnUpdate::if_label_named},
    {&Checker::enter_partitions, OnUpdate::if_moved},
    {&Checker::derive_from_partition, OnUpdate::never},
    {&Checker::check_partition_times, OnUpdate::if_moved_under_limits},
    {&Checker::check_time_min, OnUpdate::if_pending},
    {&Checker::check_deadline, OnUpdate::never},  // Slurm accepts the update, and the job ends as DEADLINE
    {&Checker::check_reservation, OnUpdate::if_reservation_named},
    {&Checker::derive_tasks, OnUpdate::never},  // an update has normalize_update()
    {&Checker::check_names, OnUpdate::always},
    {&Checker::check_tasks, OnUpdate::never},
    {&Checker::derive_gpu_memory, OnUpdate::never},
    {&Checker::check_tres_options, OnUpdate::always},
    {&Checker::shorten_texts, OnUpdate::never},
    {&Checker::check_extra_length, OnUpdate::always},
    {&Checker::check_submit_limits, OnUpdate::never},  // apply() calls it for each record, without that one's own count
    {&Checker::check_budgets, OnUpdate::never},        // An updated job that its budgets do not cover stays pending.
    {&Checker::check_placement, OnUpdate::if_resized},
    {&Checker::check_dependencies, OnUpdate::if_dependency_named},
});

bool resizes_job(const state::UpdateJobs& c) {
  return c.partitions || c.min_cpus || c.min_nodes || c.pn_min_memory || c.cpus_per_task || c.pn_min_cpus ||
         c.req_nodes || state::changes_tres(c);
}

bool takes_step(OnUpdate rule, const CheckContext& context, const state::UpdateJobs& update, const Candidate& job) {
  if (job.has_started) return rule == OnUpdate::always;
  switch (rule) {
    case OnUpdate::never:
      return false;
    case OnUpdate::always:
    case OnUpdate::if_pending:
      return true;
    case OnUpdate::if_resized:
      return resizes_job(update);
    case OnUpdate::if_charged_anew:
      return moves_job(update) || update.wckey;
    case OnUpdate::if_moved:
      return moves_job(update);
    case OnUpdate::if_moved_under_limits:
      return (update.partitions || update.account || update.qos) && !context.is_operator &&
             context.state.settings.enforce & model::enforce_flag::limits;
    case OnUpdate::if_reservation_named:
      return update.reservation.has_value();
    case OnUpdate::if_dependency_named:
      return update.dependency_text.has_value();
    case OnUpdate::if_label_named:
      return update.mcs_label.has_value();
  }
  return true;
}

}  // namespace

bool moves_job(const state::UpdateJobs& update) {
  return update.partitions || update.account || update.qos || update.reservation;
}

Result<void> check_submitted(const CheckContext& context, Candidate& job) {
  Checker checker(context, job, false);
  for (const CheckStep& step : kSteps) FLURM_TRY_VOID((checker.*step.run)());
  return {};
}

Result<void> check_updated(const CheckContext& context, const state::UpdateJobs& update, Candidate before,
                           Candidate& after) {
  Checker updated(context, after, true), unchanged(context, before, true);
  for (const CheckStep& step : kSteps) {
    if (!takes_step(step.on_update, context, update, after)) continue;
    Result<void> result = (updated.*step.run)();
    if (result) continue;
    if (step.on_update > OnUpdate::if_resized) return result;
    const Result<void> earlier = (unchanged.*step.run)();
    if (earlier || earlier.error().code != result.error().code || earlier.error().text != result.error().text)
      return result;
  }
  return {};
}

}  // namespace flurm::ctld
