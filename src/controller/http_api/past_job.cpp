// http_api/past_job.cpp — see past_job.hpp.
#include "http_api/past_job.hpp"

#include <span>

#include "acct/job.hpp"
#include "base/hostlist.hpp"
#include "base/numbers.hpp"
#include "exec/step_requests.hpp"

namespace flurm::api {
namespace {

std::uint64_t measured(const std::string& tres, std::uint32_t id) {
  const std::uint64_t value = acct::parse_tres(tres)[id];
  return value < kNoVal64 ? value : 0;
}

std::uint64_t step_cpu_us(const wire::StepRec& step) {
  return (step.user_cpu_sec + step.sys_cpu_sec) * 1'000'000 + step.user_cpu_usec + step.sys_cpu_usec;
}

std::uint64_t step_node_memory(const wire::StepRec& step) {
  return std::max(measured(step.stats.tres_usage_in_tot, acct::tres_mem) / std::max(step.nnodes, 1U),
                  measured(step.stats.tres_usage_in_max, acct::tres_mem));
}

/// A run that was requeued or resized has only that flag.
model::JobState recorded_state(std::uint32_t state) {
  const auto base = std::min<std::uint32_t>(state & acct::job_base_mask, acct::job_oom);
  return {static_cast<model::JobBase>(base), base == acct::job_pending ? state : 0};
}

model::Allocation recorded_allocation(const wire::JobRec& record, std::uint32_t gpu_tres) {
  acct::TresCounts held = acct::parse_tres(record.tres_alloc_str);
  const std::uint64_t nodes = std::clamp<std::uint64_t>(held[acct::tres_node], 1, kMaxHosts);
  model::Allocation allocation{.nodes = record.nodes};
  for (std::uint64_t i = 0; i < nodes; ++i) {
    const auto part = [&](std::uint32_t tres) { return (held[tres] + i) / nodes; };
    allocation.shares.push_back({.node = kNoVal32,
                                 .cpus = static_cast<std::uint16_t>(part(acct::tres_cpu)),
                                 .memory_mib = part(acct::tres_mem),
                                 .gres = {{.name = "gpu", .count = part(gpu_tres)}}});
  }
  return allocation;
}

void add_gpu_use(const State& state, const wire::StepRec& step, model::JobUse& used) {
  const acct::TresCounts totals = acct::parse_tres(step.stats.tres_usage_in_tot);
  const auto total = [&](const char* name) {
    const acct::Tres* tres = state.books->find_tres("gres", name);
    const auto found = tres ? totals.find(tres->id) : totals.end();
    return found != totals.end() && found->second < kNoVal64 ? std::optional(found->second) : std::nullopt;
  };
  used.gpu_memory_bytes = std::max(used.gpu_memory_bytes, total("gpumem").value_or(0));
  if (const auto percent = total("gpuutil"); percent && (used.gpu_percent == kNoVal32 || *percent > used.gpu_percent))
    used.gpu_percent = static_cast<std::uint32_t>(std::min<std::uint64_t>(*percent, kNoVal32 - 1));
}

model::JobRequest recorded_request(const State& state, UserNames& names, const wire::JobRec& record,
                                   std::uint32_t gpu_tres) {
  acct::TresCounts asked = acct::parse_tres(record.tres_req_str);
  model::JobRequest request;
  request.user_id = record.uid;
  request.user_name = record.user.empty() ? names.of(record.uid) : record.user;
  request.name = record.jobname;
  request.account = record.account;
  if (const acct::Qos* qos = state.books->qos.find(record.qosid)) request.qos = qos->name;
  request.min_cpus = record.req_cpus;
  request.min_nodes = std::max(static_cast<std::uint32_t>(asked[acct::tres_node]), 1U);
  request.pn_min_memory = record.req_mem;
  if (asked[gpu_tres] != 0) request.tres_per_job = fmt::format("gres:gpu:{}", asked[gpu_tres]);
  request.work_dir = record.work_dir;
  request.submit_line = record.submit_line;
  request.batch = record.steps.empty() ? record.submit_line.contains("sbatch") : batch_step_of(record) != nullptr;
  request.std_in = record.std_in;
  request.std_out = record.std_out;
  request.std_err = record.std_err;
  return request;
}

/// "0xE" is tasks 1 to 3.
model::TaskSet tasks_of_mask(std::string_view mask) {
  std::string list;
  for (std::size_t digit = 0; digit + 2 < mask.size(); ++digit) {
    const unsigned bits = as_number<unsigned>(mask.substr(mask.size() - digit - 1, 1), 16).value_or(0);
    for (std::size_t bit = 0; bit < 4; ++bit)
      if (bits >> bit & 1) list += fmt::format("{}{}", list.empty() ? "" : ",", 4 * digit + bit);
  }
  return model::TaskSet::parse(list, kNoVal32 - 1).value_or(model::TaskSet());
}

std::string recorded_step_name(std::uint32_t id) {
  return id == kBatchStep                  ? "batch"
         : id == kExternStep               ? "extern"
         : id >= model::kFirstReservedStep ? "interactive"
                                           : std::to_string(id);
}

Json recorded_steps(const wire::JobRec& record) {
  constexpr std::size_t kStepsMax = 1000;
  Json steps = Json::list();
  for (const wire::StepRec& step : std::span(record.steps).first(std::min(record.steps.size(), kStepsMax)))
    steps.add(Json::object()
                  .set("id", recorded_step_name(step.step_id.step_id))
                  .set("name", step.stepname)
                  .set("state", model::job_state_name(recorded_state(step.state)))
                  .set("exit_code", step.end ? exit_code_text(step.exitcode) : "")
                  .set("nodes", step.nodes)
                  .set("start_time", step.start)
                  .set("end_time", step.end)
                  .set("run_seconds", step.elapsed)
                  .set("cpu_seconds", step_cpu_us(step) / 1'000'000)
                  .set("memory_mib", step_node_memory(step) >> 20));
  return steps;
}

}  // namespace

const wire::StepRec* batch_step_of(const wire::JobRec& record) {
  const auto found = std::ranges::find(record.steps, kBatchStep, [](const auto& step) { return step.step_id.step_id; });
  return found == record.steps.end() ? nullptr : &*found;
}

model::Job job_of_record(const State& state, UserNames& names, const wire::JobRec& record) {
  const acct::Tres* gpu = state.books->find_tres("gres", "gpu");
  const std::uint32_t gpu_tres = gpu ? gpu->id : 0;
  model::Job job;
  job.id = JobId{record.jobid};
  job.request = std::make_shared<const model::JobRequest>(recorded_request(state, names, record, gpu_tres));
  if (record.array_job_id != 0) {
    model::ArrayPart part{.array_job = JobId{record.array_job_id}, .task = record.array_task_id};
    if (part.task == kNoVal32) part.pending = tasks_of_mask(record.array_task_str);
    job.array = std::move(part);
  }
  if (record.het_job_id != 0) job.het = model::HetPart{record.het_job_offset, {JobId{record.het_job_id}}};
  job.state = recorded_state(record.state);
  const bool has_stalled = job.state.base == model::JobBase::failed &&
                           record.state_reason_prev == static_cast<std::uint32_t>(model::JobReason::inactive_limit);
  if (has_stalled) job.reason = model::JobReason::inactive_limit;
  job.priority = record.priority;
  job.time_limit = record.timelimit;
  job.partition = record.partition;
  job.submit_time = record.submit;
  job.end_time = record.end;
  job.exit_code = record.exitcode;
  job.cancelled_by = std::min(record.requid, kNoVal32);
  job.failed_node = record.failed_node;
  job.restart_count = record.restart_cnt;
  if (measured(record.tres_alloc_str, acct::tres_cpu) == 0 || !record.start || record.start.v == kNoVal32) return job;
  job.start_time = record.start;
  // With these, run_time() is the Elapsed of sacct.
  job.ran_before_suspend_s = record.elapsed;
  job.suspend_time = record.end ? record.end : io::now();
  job.allocation = std::make_shared<const model::Allocation>(recorded_allocation(record, gpu_tres));
  job.derived_exit_code = record.derived_ec;
  if (const wire::StepRec* batch = batch_step_of(record)) job.batch_host = batch->nodes;
  for (const wire::StepRec& step : record.steps) {
    if (step.step_id.step_id < model::kFirstReservedStep)
      job.next_step = std::max(job.next_step, step.step_id.step_id + 1);
    add_gpu_use(state, step, job.used);
    job.used.steps_cpu_us += step_cpu_us(step);
    job.used.node_memory_bytes = std::max(job.used.node_memory_bytes, step_node_memory(step));
    if (step.state == acct::job_oom) job.derived_exit_code = exec::kSignalOutOfMemory;
  }
  return job;
}

wire::JobCond records_of(std::uint32_t job_id, std::uint32_t flags) {
  wire::JobCond condition{.flags = flags, .usage_end = io::now() + 3600};
  condition.step_list.emplace_back().step_id.job_id = JobId{job_id};
  return condition;
}

Result<PastJob> find_past_job(AccountingAccess& access, UserNames& names, const Asked& asked, std::uint32_t flags) {
  const std::string& label = asked.subject;
  FLURM_TRY(const JobLabel named, parse_label(label));
  wire::JobCond condition = records_of(named.id, flags);
  condition.step_list.front().array_task_id = named.task.value_or(kNoVal32);
  condition.step_list.front().het_job_offset = named.component.value_or(kNoVal32);
  AccountingReader reader(access, asked);
  FLURM_TRY(std::vector<wire::JobRec> records, reader.jobs(std::move(condition)));
  std::erase_if(records, [&](const wire::JobRec& each) {
    return !reader.shows(each) || (named.task        ? each.array_task_id != *named.task
                                   : named.component ? each.het_job_offset != *named.component
                                                     : each.jobid != named.id);
  });
  if (records.empty()) return fail(Errc::invalid_job_id, "job {} not found in the queue or in accounting", label);
  wire::JobRec& last = *std::ranges::max_element(records, {}, &wire::JobRec::submit);
  model::Job job = job_of_record(*asked.state, names, last);
  return PastJob{std::move(last), std::move(job)};
}

Json past_job_json(const State& state, const Viewer& viewer, const PastJob& past) {
  const auto& [record, job] = past;
  return Json::object()
      .set("job", job_json(state, job))
      .set("exit_code", exit_code_of(job))
      .set("work_dir", viewer.may(Action::view_job_paths) ? record.work_dir : "")
      .set("step_count", record.steps.size())
      .set("steps", recorded_steps(record));
}

}  // namespace flurm::api
