// http_api/array_summary.cpp — see array_summary.hpp.
#include "http_api/array_summary.hpp"

#include "conf/lines.hpp"
#include "http_api/job_end.hpp"
#include "http_api/job_request.hpp"

namespace flurm::api {

ArraySummary::ArraySummary(const State& state, const Viewer& viewer, JobId array)
    : state_(state), viewer_(viewer), array_(array) {
  for (const model::Job* task : state.with_array(array)) {
    if (!task || !task->array || task->array->array_job != array || !viewer.sees(*task)) continue;
    submitted_ = std::max<std::uint64_t>(submitted_, task->array->task_count);
    add(*task);
  }
}

void ArraySummary::add_past(const model::Job& task) {
  if (task.array && task.array->array_job == array_ && !state_.job(task.id)) add(task);
}

void ArraySummary::add(const model::Job& task) {
  if (empty()) any_task_ = task;
  counted_ += task.pending_count();
  states_[model::job_state_name({task.state.base, 0})] += task.pending_count();
  if (!has_failed(task) || task.array->task == kNoVal32) return;
  failed_.push_back(task.array->task);
  if (!first_failed_ || task.array->task < first_failed_->array->task) first_failed_ = task;
}

/// As sbatch --array takes them.
std::string ArraySummary::failed_tasks() const {
  std::vector<std::uint32_t> tasks = failed_;
  std::ranges::sort(tasks);
  std::string text;
  for (std::size_t first = 0, last = 0; first < tasks.size(); first = ++last) {
    while (last + 1 < tasks.size() && tasks[last + 1] <= tasks[last] + 1) ++last;
    text += fmt::format("{}{}", text.empty() ? "" : ",", tasks[first]);
    if (tasks[last] != tasks[first]) text += fmt::format("-{}", tasks[last]);
  }
  return text;
}

std::string ArraySummary::first_failure() const {
  return first_failed_ ? cause_of_end(state_, viewer_, *first_failed_).value_or(Failure{}).text : "";
}

std::string ArraySummary::sentence() const {
  std::string parts;
  for (const auto& [state, count] : states_)
    parts += fmt::format("{}{} {}", parts.empty() ? "" : ", ", count, conf::lower(state));
  if (counted_ < submitted_) parts += fmt::format(", {} no longer on record", submitted_ - counted_);
  return fmt::format("Job array {} ({}, {}) has {}{}: {}.", array_.v, any_task_.request->name,
                     any_task_.request->user_name, count_text(std::max(submitted_, counted_), "task"),
                     submitted_ == 0 ? " on record" : "", parts);
}

Json ArraySummary::json() const {
  Json states = Json::object();
  for (const auto& [state, count] : states_) states.set(state, count);
  Json out = Json::object();
  out.set("id", array_.v)
      .set("summary", sentence())
      .set("tasks", states)
      .set("unrecorded_tasks", submitted_ - std::min(submitted_, counted_))
      .set("failed_tasks", failed_tasks());
  if (first_failed_)
    out.set("first_failure", Json::object().set("job", job_json(state_, *first_failed_)).set("text", first_failure()));
  return out;
}

std::string ArraySummary::text() const {
  constexpr std::size_t kListBytesMax = 2000;
  std::string text = printable(sentence()) + "\n";
  if (!first_failed_) return text;
  std::string list = failed_tasks();
  if (list.size() > kListBytesMax) list = list.substr(0, list.rfind(',', kListBytesMax)) + ",... (--json has all)";
  text += "\nFailed tasks\n  " + list + "\n" +
          printable(fmt::format("  {}: {}", job_label(*first_failed_), first_failure())) + "\n";
  const std::string output = output_path(*first_failed_, first_failed_->request->std_out);
  return output.empty() ? text : text + printable("  Output: " + output) + "\n";
}

}  // namespace flurm::api
