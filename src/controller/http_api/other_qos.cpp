// http_api/other_qos.cpp — see other_qos.hpp.
#include "http_api/other_qos.hpp"

#include <algorithm>
#include <span>

#include "admission/validate_update.hpp"
#include "base/words.hpp"
#include "state/apply.hpp"

namespace flurm::api {
namespace {

/// The job after its owner's `scontrol update QOS=`; none if that would be rejected.
std::optional<model::Job> moved_to_qos(const ctld::CheckContext& context, const model::Job& job,
                                       const std::string& qos) {
  wire::JobDesc desc;
  desc.qos = qos;
  state::UpdateJobs update = ctld::requested_changes(context.state, context.config, desc);
  if (!ctld::validate_update(context, desc, {&job}, update)) return std::nullopt;
  update.targets = {{.job = job.id}};
  update.uid = job.request->user_id;
  State copy = context.state;
  if (state::apply(copy, {context.now, std::move(update)}).code != Errc::success) return std::nullopt;
  const model::Job* moved = copy.job(job.id);
  return moved && moved->state.pending() && moved->request->qos.str() == qos ? std::optional(*moved) : std::nullopt;
}

}  // namespace

std::vector<std::string> other_qos_of(const State& state, const model::Job& job) {
  constexpr std::size_t kOthersMax = 16;
  const acct::Assoc* assoc = state.books->assocs().find(job.assoc);
  if (!assoc) return {};
  const std::vector<std::string_view> listed = split_names(job.request->qos_list);
  std::vector<const acct::Qos*> others;
  for (const std::uint32_t id : assoc->qos)
    if (const acct::Qos* qos = state.books->qos.find_live(id);
        qos && id != job.qos && std::ranges::count(listed, qos->name) == 0)
      others.push_back(qos);
  std::ranges::stable_sort(others, std::greater(), &acct::Qos::priority);
  std::vector<std::string> names;
  for (const acct::Qos* qos : std::span(others).first(std::min(others.size(), kOthersMax))) names.push_back(qos->name);
  return names;
}

std::vector<QosRemedy> other_qos_remedies(sched::Planner& planner, const State& state, const conf::Config& config,
                                          const sched::Limits& limits, const model::Job& job, TimeS now) {
  const std::vector<std::string> names = job.het ? std::vector<std::string>() : other_qos_of(state, job);
  if (names.empty() || trial_start(planner, state, limits, job, now).starts) return {};
  // The job's partitions have admitted its user's groups already, and another QOS does not change that.
  const ctld::Owner owner{.name = job.request->user_name, .groups = ctld::allowed_groups(state)};
  const ctld::CheckContext context{.state = state, .config = config, .planner = planner, .owner = owner, .now = now};
  // A pass without the other pending jobs is cheap, and rules out each QOS that would not help even then.
  State without_queue = state;
  without_queue.pending = {};
  sched::Planner short_planner;
  std::vector<model::Job> candidates;
  const std::int64_t first_end_ms = thread_cpu_ms() + (kTrialPassesCpuMs / 2);
  for (const std::string& name : names) {
    std::optional<model::Job> moved = moved_to_qos(context, job, name);
    if (moved &&
        (thread_cpu_ms() >= first_end_ms || trial_start(short_planner, without_queue, limits, *moved, now).starts))
      candidates.push_back(std::move(*moved));
  }
  std::vector<QosRemedy> remedies;
  const std::int64_t end_ms = thread_cpu_ms() + (kTrialPassesCpuMs / 2);
  for (const model::Job& moved : candidates) {
    if (thread_cpu_ms() >= end_ms) break;
    const TrialStart start = trial_start(planner, state, limits, moved, now);
    const std::string name = moved.request->qos.str(), option = "--qos=" + name;
    if (start.starts)
      remedies.push_back({{option, option, "QOS=" + name, moved}, preemption_note(state, moved, start)});
  }
  return remedies;
}

}  // namespace flurm::api
