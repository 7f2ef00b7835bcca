// handlers/jobs/job_info.cpp — what squeue and scontrol ask of jobs and steps.
#include <algorithm>
#include <functional>

#include "fmt/ranges.h"
#include "handlers/access/job_rights.hpp"
#include "handlers/access/job_targets.hpp"
#include "handlers/access/visibility.hpp"
#include "handlers/context/handlers.hpp"
#include "io/clock.hpp"
#include "leader/jobs/defer_batch.hpp"
#include "state/edit.hpp"
#include "state/jobs/burst_buffers.hpp"
#include "state/jobs/purged_tasks.hpp"
#include "translate/info.hpp"
#include "translate/step.hpp"
#include "wire/msg/job_info.hpp"
#include "wire/msg/job_requests.hpp"
#include "wire/msg/job_state.hpp"

namespace flurm::ctld {
namespace {

using model::Job;

/// Who may see a job. Those of hidden partitions are shown on request.
class Viewer {
 public:
  Viewer(const Controller& c, const state::ClusterState& state, const Call& call, std::uint16_t show_flags,
         bool by_id = false)
      : actor_(c.actor(call.uid)),
        sees_all_(actor_.may(Action::view_job)),
        visibility_(c, state, call.uid, by_id ? std::uint16_t{wire::show_all} : show_flags),
        hides_revoked_(!(show_flags & wire::show_all)) {}

  bool sees(const Job& job) const {
    if (never_was(job) || !(sees_all_ || actor_.may(Action::view_job, job))) return false;
    if (hides_revoked_ && job.state.has(model::job_flag::revoked)) return false;
    return visibility_.shows_any(job.partition);
  }

  /// Lets the list be shared with those who ask for `what` too, and see the same jobs.
  Answer shared(Answer list, const Call& call, std::string_view what) const {
    if (!call.shown)
      list.list_key = fmt::format("{} {} {}\n{}", sees_all_ ? kNoVal32 : call.uid, hides_revoked_,
                                  fmt::join(visibility_.hidden_partitions(), ","), what);
    return list;
  }

 private:
  /// Tasks that are cancelled while they wait are taken out of their array, and nothing is left of them.
  /// Source: slurm 26.05 src/slurmctld/job_mgr.c _signal_pending_job_array_tasks().
  static bool never_was(const Job& job) {
    return job.array && job.array->array_job != job.id && job.state.base == model::JobBase::cancelled &&
           !job.allocation && job.restart_count == 0;
  }

  policy::Actor actor_;
  bool sees_all_;
  Visibility visibility_;
  bool hides_revoked_ = false;
};

/// So many records are encoded at once; more of them are kept, and put together on a worker.
constexpr std::size_t kFewJobs = 64;

Answer reply_with_few(Controller& c, const Call& call, const state::ClusterState& state,
                      const std::vector<const Job*>& jobs, std::uint16_t show_flags) {
  const auto records = c.info_cache.records(state, io::now());
  LargestNodes largest;
  std::vector<std::string> encoded;
  encoded.reserve(jobs.size());
  for (const Job* job : jobs) encoded.push_back(records->encode(state, *job, {call.version, show_flags}, largest));
  const std::vector<std::string_view> views(encoded.begin(), encoded.end());
  Answer out;
  out.type = wire::MsgType::RESPONSE_JOB_INFO;
  out.body = wire::pack_job_info_array(state.now, TimeS{}, views, call.version);
  return out;
}

/// Calls its second argument with the records that are wanted among the first, in their order.
using Choice = std::function<void(const PersistentMap<InfoRecord>&, const std::function<void(const InfoRecord&)>&)>;

/// `sbatch --wait` exits with the highest code among the records of a finished array. So the worst of its purged tasks
/// is listed too, if no record is as bad.
std::optional<Job> hidden_failure(const state::ClusterState& state, JobId array) {
  if (!state::progress_of_array(state, array).finished) return std::nullopt;
  const state::FailedTask* worst = state::worst_failed_task(state, array);
  if (!worst) return std::nullopt;
  const auto is_as_bad = [&](const Job* job) {
    return state::client_exit_code(*job) >= state::client_exit_code(worst->job);
  };
  if (std::ranges::any_of(state.with_array(array), is_as_bad)) return std::nullopt;
  std::optional<Job> task = state::purged_task(state, array, worst->job.array->task);
  if (task) task->allocation.reset();  // it does not identify its nodes any more
  return task;
}

/// `whole_array`: the list is that of this array.
Answer reply_with_many(Controller& c, const Call& call, Replica::Snapshot state, Choice choose,
                       std::uint16_t show_flags, JobId whole_array = {}) {
  Answer out;
  out.type = wire::MsgType::RESPONSE_JOB_INFO;
  auto records = c.info_cache.records(*state, io::now());
  out.make_body = [state = std::move(state), records = std::move(records), choose = std::move(choose),
                   form = InfoForm{call.version, show_flags}, whole_array] {
    const PersistentMap<InfoRecord> all = records->of(*state, form);
    LargestNodes largest;
    std::vector<std::string_view> views;
    choose(all, [&](const InfoRecord& each) { views.push_back(records->bytes(*state, each, form, largest)); });
    std::string purged;
    if (const auto job = whole_array.v != 0 ? hidden_failure(*state, whole_array) : std::nullopt)
      views.push_back(purged = records->encode(*state, *job, form, largest));
    return wire::pack_job_info_array(state->now, TimeS{}, views, form.version);
  };
  return out;
}

/// Gives jobs of the state. Any thread.
using Lookup = std::function<std::vector<const Job*>(const state::ClusterState&)>;

/// Whether the jobs with these IDs, and the tasks of these arrays, are at most kFewJobs. It counts no further.
bool has_few_records(const state::ClusterState& state, const std::vector<JobId>& ids) {
  std::size_t records = ids.size();
  for (auto id = ids.begin(); id != ids.end() && records <= kFewJobs; ++id)
    state.array_tasks.for_each_from(std::uint64_t{id->v} << 32, [&](std::uint64_t key, const auto&) {
      return key >> 32 == id->v && ++records <= kFewJobs;
    });
  return records <= kFewJobs;
}

Answer reply_with_found(Controller& c, const Call& call, Replica::Snapshot state, Lookup look_up,
                        std::uint16_t show_flags, JobId whole_array = {}) {
  const auto found = [state, look_up = std::move(look_up)](const auto& all, const auto& take) {
    for (const Job* job : look_up(*state)) take(*all.find(job->id.v));
  };
  return reply_with_many(c, call, std::move(state), found, show_flags, whole_array);
}

/// All that the viewer sees, of one user or of everybody. The loop does not walk a long queue.
Answer reply_with_all(Controller& c, const Call& call, Replica::Snapshot state, std::optional<std::uint32_t> user,
                      std::uint16_t show_flags) {
  const Viewer viewer(c, *state, call, show_flags);
  const auto wanted = [viewer, user](const Job& job) {
    return (!user || job.request->user_id == *user) && viewer.sees(job);
  };
  if (state->jobs.size() <= kFewJobs) {
    std::vector<const Job*> jobs;
    state->jobs.for_each([&](std::uint64_t, const auto& job) {
      if (wanted(*job)) jobs.push_back(job.get());
      return true;
    });
    return reply_with_few(c, call, *state, jobs, show_flags);
  }
  const auto seen = [wanted](const auto& all, const auto& take) {
    all.for_each([&](std::uint64_t, const auto& record) {
      if (wanted(*record->job)) take(*record);
      return true;
    });
  };
  return viewer.shared(reply_with_many(c, call, std::move(state), seen, show_flags), call,
                       fmt::format("{} {}", show_flags, user ? std::to_string(*user) : "all"));
}

wire::JobStateResponseJob state_record(const Job& job) {
  wire::JobStateResponseJob out;
  out.job_id = job.id;
  if (job.array) {
    out.array_job_id = job.array->array_job;
    out.array_task_id = job.array->task;
    if (job.array->task == kNoVal32) {
      wire::Bits tasks(job.array->pending.last() + 1);
      for (const auto& range : job.array->pending.ranges())
        for (std::uint64_t task = range.first; task <= range.last; task += range.step)
          tasks.set(static_cast<std::uint32_t>(task));
      out.array_task_id_bitmap = tasks;
    }
  }
  if (job.het) out.het_job_id = job.het->leader();
  out.state = job.state.number() | (state::shows_stage_out(job) ? model::job_flag::stage_out : 0);
  return out;
}

/// Those of the job's steps that have the number and the component of `wanted`, as of the response's time.
void add_steps(wire::JobStepInfoResponse& response, const state::ClusterState& state, const Job& job,
               const wire::StepId& wanted, std::uint16_t version) {
  if (job.state.pending() || job.state.finished()) return;
  const TimeS now = response.last_update;
  const auto is_wanted = [&](std::uint32_t number) { return wanted.step_id == kNoVal32 || wanted.step_id == number; };
  const bool script_ended = job.state.completing() && state.settings.accounting && !job.batch_step;
  const bool has_script = job.request->batch && (!job.het || job.het->offset == 0) && !script_ended;
  // What sstat is to speak with the nodes.
  const std::uint16_t of_nodes = job.allocation ? oldest_version(state, job.allocation->shares, version) : 0;
  const auto add_own = [&](wire::JobStepInfo step) {
    step.start_protocol_ver = of_nodes;
    response.job_steps.push_back(std::move(step));
  };
  if (has_script && is_wanted(kBatchStep)) add_own(batch_step_info(state, job, now));
  if (state.settings.extern_step && job.allocation && is_wanted(kExternStep))
    add_own(extern_step_info(state, job, now));
  state.for_steps_of(job.id, [&](const auto& step) {
    if (!is_wanted(step->number()) || (wanted.step_het_comp != kNoVal32 && wanted.step_het_comp != step->component()))
      return;
    response.job_steps.push_back(ctld::step_info(state, job, *step, now));
    if (!step->running()) response.job_steps.back().start_protocol_ver = of_nodes;
  });
}

}  // namespace

Answer job_info_all(Controller& c, const Call& call) {
  const auto* request = call.as<wire::JobInfoRequest>();
  if (!request) return rc_answer(call, Errc::communications_receive);
  const auto state = c.state_for(call);
  if (request->last_update && request->last_update - 1 >= state->jobs_changed)
    return rc_answer(call, Errc::no_change_in_data);
  if (!request->job_ids) return reply_with_all(c, call, state, std::nullopt, request->show_flags);
  const auto ids = each_job_once(*request->job_ids);
  if (!ids) return error_answer(call, ids.error());
  const auto named = [viewer = Viewer(c, *state, call, request->show_flags),
                      ids = *ids](const state::ClusterState& in) {
    std::vector<const Job*> jobs;
    for (JobId id : ids)
      for (const Job* job : in.with_array(id))
        if (viewer.sees(*job)) jobs.push_back(job);
    return jobs;
  };
  if (has_few_records(*state, *ids)) return reply_with_few(c, call, *state, named(*state), request->show_flags);
  return reply_with_found(c, call, state, named, request->show_flags);
}

Answer job_info_single(Controller& c, const Call& call) {
  const auto* request = call.as<wire::JobReady>();
  if (!request) return rc_answer(call, Errc::communications_receive);
  const auto state = c.state_for(call);
  const Viewer viewer(c, *state, call, request->show_flags, true);
  const JobId id = request->step_id.job_id;
  std::vector<const Job*> jobs;
  const Job* named = state->job(id);
  const bool is_task = named && named->array && named->array->array_job != id;
  if (named && !is_task && named->het && named->het->offset == 0) {
    for (JobId component : named->het->components)
      if (const Job* job = state->component(*named->het, component); job && viewer.sees(*job)) jobs.push_back(job);
  } else if (named && (is_task || request->step_id.sluid)) {  // of an array that record alone
    if (viewer.sees(*named)) jobs.push_back(named);
  } else {
    const auto tasks = [viewer, id](const state::ClusterState& in) {
      // After the record with the array's number the last one that was made comes first.
      auto records = in.with_array(id);
      std::erase_if(records, [&](const Job* job) { return !viewer.sees(*job); });
      std::ranges::sort(records, std::greater{}, [&](const Job* job) { return std::pair(job->id == id, job->id); });
      return records;
    };
    const Job* first = state->first_of_array(id);
    const bool is_long = first && (!has_few_records(*state, {id}) || state::has_failed_task(*state, id));
    // A worker cannot turn the list into an error, so one record must be known to be visible.
    if (is_long && (viewer.sees(*first) || !tasks(*state).empty()))
      return viewer.shared(reply_with_found(c, call, state, tasks, request->show_flags, id), call,
                           fmt::format("{} {}", request->show_flags, id.v));
    if (!is_long) jobs = tasks(*state);
  }
  if (jobs.empty()) return rc_answer(call, Errc::invalid_job_id);
  return reply_with_few(c, call, *state, jobs, request->show_flags);
}

Answer job_info_user(Controller& c, const Call& call) {
  const auto* request = call.as<wire::JobUser>();
  if (!request) return rc_answer(call, Errc::communications_receive);
  return reply_with_all(c, call, c.state_for(call), request->user_id, request->show_flags);
}

Answer step_info(Controller& c, const Call& call) {
  const auto* request = call.as<wire::JobStepInfoRequest>();
  if (!request) return rc_answer(call, Errc::communications_receive);
  const auto state = c.state_for(call);
  if (request->last_update && request->last_update - 1 >= state->jobs_changed)
    return rc_answer(call, Errc::no_change_in_data);
  const wire::StepId wanted = request->step_id;
  const JobId id = wanted.job_id;
  const bool of_all = id.v == kNoVal32 || id.v == 0;
  if (!of_all && !state->first_of_array(id) && state->jobs.size() != 0) return rc_answer(call, Errc::invalid_job_id);
  const Viewer viewer(c, *state, call, request->show_flags);
  const auto make = [state, viewer, wanted, id, of_all, version = call.version, now = io::now()] {
    wire::JobStepInfoResponse response;
    response.last_update = now;
    const auto add = [&](const Job& job) {
      if (viewer.sees(job)) add_steps(response, *state, job, wanted, version);
    };
    if (of_all) {
      // 0 is what `scontrol show step` asks for. To Slurm that is the array of those that are in none.
      state->active.for_each([&](std::uint64_t, const auto& job) {
        if (id.v != 0 || !job->array) add(*job);
        return true;
      });
      return response;
    }
    auto jobs = state->with_array(id);
    std::ranges::sort(jobs, {}, [](const Job* job) { return job->array ? job->array->task : 0; });
    for (const Job* job : jobs)
      if (!wanted.sluid || wanted.sluid == job->sluid) add(*job);
    return response;
  };
  return long_answer(call, wire::MsgType::RESPONSE_JOB_STEP_INFO, make);
}

Answer steps_by_container_id(Controller& c, const Call& call) {
  const auto* request = call.as<wire::ContainerIdRequest>();
  if (!request) return rc_answer(call, Errc::communications_receive);
  if (request->container_id.empty()) return rc_answer(call, Errc::einval);
  const auto state = c.state_for(call);
  const Viewer viewer(c, *state, call, request->show_flags);
  return long_answer(call, wire::MsgType::RESPONSE_STEP_BY_CONTAINER_ID, [state, viewer, wanted = *request] {
    wire::ContainerIdResponse response{std::vector<wire::StepId>()};
    state->steps.for_each([&](std::uint64_t, const auto& step) {
      if (step->request->container_id.str() != wanted.container_id) return true;
      const Job* job = state->job(step->job);
      if (!job || !viewer.sees(*job) || (wanted.uid != wanted.kAnyUser && wanted.uid != job->request->user_id))
        return true;
      wire::StepId& id = response.steps->emplace_back();
      id.job_id = job->id;
      id.sluid = job->sluid;
      id.step_id = step->number();
      id.step_het_comp = step->component();
      return true;
    });
    return response;
  });
}

Answer job_states(Controller& c, const Call& call) {
  const auto* request = call.as<wire::JobStateRequest>();
  if (!request) return rc_answer(call, Errc::communications_receive);
  const auto state = c.state_for(call);
  auto named = each_job_once(request->job_ids, [](const auto& each) {
    return std::tuple(each.job_id.v, each.array_task_id, each.het_job_offset);
  });
  if (!named) return error_answer(call, named.error());
  const Viewer viewer(c, *state, call, wire::show_all);
  const bool of_all = named->empty();
  Answer list = long_answer(call, wire::MsgType::RESPONSE_JOB_STATE, [state, viewer, named = std::move(*named)] {
    wire::JobStateResponse response;
    const auto add = [&](const Job* job) {
      if (job && viewer.sees(*job)) response.jobs.push_back(state_record(*job));
      return true;
    };
    if (named.empty()) state->jobs.for_each([&](std::uint64_t, const auto& job) { return add(job.get()); });
    for (const auto& wanted : named) {
      if (const Job* first = state->job(wanted.job_id); first && first->het && first->het->offset == 0) {
        for (const JobId id : first->het->components)
          if (const Job* part = state->component(*first->het, id);
              part && (wanted.het_job_offset == kNoVal32 || wanted.het_job_offset == part->het->offset))
            add(part);
      } else if (wanted.array_task_id != kNoVal32)
        add(state->array_task(wanted.job_id, wanted.array_task_id));
      else
        std::ranges::for_each(state->with_array(wanted.job_id), add);
    }
    return response;
  });
  return of_all ? viewer.shared(std::move(list), call, "all") : std::move(list);
}

Answer batch_script(Controller& c, const Call& call) {
  const auto* request = call.as<wire::JobReady>();
  if (!request) return rc_answer(call, Errc::communications_receive);
  const auto state = c.state_for(call);
  const Job* job = state->job(request->step_id.job_id);
  if (!job) return rc_answer(call, Errc::invalid_job_id);
  if (!permits(c, call, Action::inspect_job, *job)) return rc_answer(call, Errc::user_id_missing);
  if (!job->request->batch) return rc_answer(call, Errc::job_script_missing);
  return answer(call, wire::MsgType::RESPONSE_BATCH_SCRIPT, wire::JobScript{job->payload->script});
}

Answer job_ready(Controller& c, const Call& call) {
  const auto* request = call.as<wire::JobReady>();
  if (!request) return rc_answer(call, Errc::communications_receive);
  const auto state = c.state_for(call);
  const Job* job = state->job(request->step_id.job_id);
  if (!job) return rc_answer(call, Errc::invalid_job_id);
  wire::ReturnCode ready;
  if (job->state.has(model::job_flag::configuring)) return rc_answer(call, Errc::eagain);
  if (job->state.running() || job->state.suspended())
    ready.return_code = wire::ready_node_state | wire::ready_job_state | wire::ready_prolog_state;
  if (!job->request->batch && waits_for_prologs(c, *job) && state::open_prologs(*state, job->id))
    ready.return_code &= ~std::uint32_t{wire::ready_prolog_state};
  if (job->state.ended()) return rc_answer(call, Errc::invalid_partition_name);  // Slurm's way to say: it is over
  return answer(call, wire::MsgType::RESPONSE_JOB_READY, ready);
}

}  // namespace flurm::ctld
