// handlers/jobs/priority.cpp — what makes up the priority of each waiting job (sprio).
// Source: slurm 22.05 priority_multifactor.c priority_p_get_priority_factors_list().
#include <algorithm>

#include "acct/qos_list.hpp"
#include "handlers/context/handlers.hpp"
#include "io/clock.hpp"
#include "model/priority.hpp"
#include "state/jobs/priority.hpp"
#include "wire/msg/priority.hpp"

namespace flurm::ctld {
namespace {

/// At which place the comma-separated names have this one; -1: they do not.
int place_in(std::string_view names, std::string_view name) {
  for (int place = 0; !names.empty(); ++place) {
    const std::size_t comma = std::min(names.find(','), names.size());
    if (names.substr(0, comma) == name) return place;
    names.remove_prefix(std::min(comma + 1, names.size()));
  }
  return -1;
}

wire::PriorityFactorsObject factors_of(const model::PriorityScale& scale, const model::Job& job,
                                       const model::Partition& partition) {
  wire::PriorityFactorsObject out;
  out.step_id.job_id = job.id;
  out.step_id.sluid = job.sluid;
  out.user_id = job.request->user_id;
  out.account = job.request->account;
  out.qos = job.request->qos;
  out.partition = partition.name;
  if (job.direct_set_priority) {
    out.direct_prio = job.priority;
    return out;
  }
  const model::PriorityFactors factors = model::priority_factors(scale, job, partition);
  wire::PriorityFactors& shown = out.prio_factors;
  shown.priority_age = factors.age;
  shown.priority_assoc = factors.association;
  shown.priority_fs = factors.fair_share;
  shown.priority_js = factors.job_size;
  shown.priority_part = factors.partition;
  shown.priority_qos = factors.qos;
  shown.priority_site = job.request->site_factor;
  shown.nice = job.request->nice;
  shown.priority_tres = factors.tres;
  for (const auto& [name, weight] : scale.tres_weights()) {
    shown.assoc_mgr_tres_name_array.push_back(name);
    shown.tres_weights.push_back(weight);
  }
  return out;
}

/// `list` is sorted: it is as long as the client likes, and is searched for each job.
template <class T>
bool wants(const std::optional<std::vector<T>>& list, T one) {
  return !list || std::ranges::binary_search(*list, one);
}

wire::PriorityFactorsResponse factors_of_jobs(const state::ClusterState& state,
                                              const wire::PriorityFactorsRequest& request, const policy::Actor& actor,
                                              TimeS now) {
  wire::PriorityFactorsResponse response;
  if (!state.settings.multifactor) return response;
  const model::PriorityRule& rule = state.settings.priority;
  const model::PriorityScale scale = state::priority_scale(state, now);
  auto job_ids = request.job_id_list, uids = request.uid_list;
  if (job_ids) std::ranges::sort(*job_ids);
  if (uids) std::ranges::sort(*uids);
  std::vector<wire::PriorityFactorsObject> list;
  if (!job_ids && !uids) list.reserve(state.pending.size());
  std::vector<const model::Partition*> own;
  const auto add = [&](const model::Job& job) {
    const TimeS since = rule.flags & model::priority_flag::accrue_always ? job.submit_time : job.eligible_time;
    const std::uint32_t user = job.request->user_id;
    if (job.priority == 0 || !since || since > now || !actor.may(Action::view_job, job)) return;
    if (!wants(job_ids, job.id.v) || !wants(uids, user)) return;
    own.clear();
    for (const auto& partition : state.partitions)
      if (place_in(job.partition, partition->name) >= 0 &&
          (request.partitions.empty() || place_in(request.partitions, partition->name) >= 0))
        own.push_back(&*partition);
    // As Slurm has them: by tier, then as the job names them.
    std::ranges::sort(own, {}, [&](const model::Partition* each) {
      return std::pair(-int{each->priority_tier}, place_in(job.partition, each->name));
    });
    const std::vector<model::Job> choices =
        job.state.pending() ? acct::in_each_qos(*state.books, job) : std::vector<model::Job>();
    for (const model::Partition* each : own)
      for (const model::Job& choice : choices.empty() ? std::span(&job, 1) : std::span(choices))
        list.push_back(factors_of(scale, choice, *each));
  };
  state.pending.for_each([&](std::uint64_t, const auto& job) { return add(*job), true; });
  if (rule.flags & model::priority_flag::calculate_running)
    state.active.for_each([&](std::uint64_t, const auto& job) { return add(*job), true; });
  // None is sent as no list: from an empty one sprio says that the plugin is not there.
  if (!list.empty()) response.priority_factors_list = std::move(list);
  return response;
}

}  // namespace

Answer priority_factors(Controller& c, const Call& call) {
  const auto* request = call.as<wire::PriorityFactorsRequest>();
  if (!request) return rc_answer(call, Errc::communications_receive);
  const policy::Actor actor = c.actor(call.uid);
  Answer list = long_answer(call, wire::MsgType::RESPONSE_PRIORITY_FACTORS,
                            [state = c.replica.snapshot(), asked = *request, actor, now = io::now()] {
                              return factors_of_jobs(*state, asked, actor, now);
                            });
  list.list_key = fmt::format("{} {}", actor.may(Action::view_job) ? kNoVal32 : call.uid, call.request.body());
  return list;
}

}  // namespace flurm::ctld
