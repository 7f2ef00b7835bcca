// http_api/array_summary.cpp — see array_summary.hpp.
#include "http_api/array_summary.hpp"

#include "conf/lines.hpp"
#include "http_api/job_end.hpp"
#include "http_api/job_records.hpp"
#include "http_api/job_request.hpp"
#include "recovery/rerun.hpp"
#include "state/jobs/purged_tasks.hpp"

namespace flurm::api {

ArraySummary::ArraySummary(const State& state, const Viewer& viewer, JobId array)
    : state_(state), viewer_(viewer), array_(array) {
  const model::Job* own = state.first_of_array(array);
  has_purged_ = own && viewer.may(Action::view_past_job, *own);
  for (const auto& task : records_with_purged(state, viewer, {.id = array})) {
    if (!task->array || task->array->array_job != array) continue;
    submitted_ = std::max<std::uint64_t>(submitted_, task->array->task_count);
    // Accounting may know more of a task that has only a result.
    if (task->state.ended() && recovery::end_cause(*task) == model::Outcome::none) continue;
    add(*task);
  }
}

void ArraySummary::add_past(const model::Job& task) {
  if (!task.array || task.array->array_job != array_ || state_.job(task.id)) return;
  const model::TaskSet& several = task.array->pending;
  const std::uint32_t number = several.empty() ? task.array->task : several.first();
  const std::optional<state::TaskResult> result = state::result_of_task(state_, array_, number);
  const bool is_counted =
      result && has_purged_ && (result != state::TaskResult::failed || state::failed_task(state_, array_, number));
  if (!is_counted && !state_.array_task(array_, number)) add(task);
}

void ArraySummary::add(const model::Job& task) {
  if (empty()) any_task_ = task;
  counted_ += task.pending_count();
  states_[model::job_state_name({task.state.base, 0})] += task.pending_count();
  if (!has_failed(task) || task.array->task == kNoVal32) return;
  failed_.push_back(task.array->task);
  groups_.add(task);
  if (!first_failed_ || task.array->task < first_failed_->array->task) first_failed_ = task;
}

std::string ArraySummary::rerun() const {
  if (replacement_.v != 0) return "";
  return rerun_command(state_, viewer_, *first_failed_, std::to_string(array_.v), groups_.causes());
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
      .set("failed_tasks", state::task_list_text(failed_));
  groups_.add_to(out);
  if (!first_failed_) return out;
  out.set("first_failure", Json::object().set("job", job_json(state_, *first_failed_)).set("text", first_failure()));
  if (replacement_.v != 0) out.set("replaced_by", replacement_.v);
  if (const std::string command = rerun(); !command.empty()) out.set("rerun", command);
  return out;
}

std::string ArraySummary::text() const {
  constexpr std::size_t kListBytesMax = 2000;
  std::string text = printable(sentence()) + "\n";
  if (!first_failed_) return text;
  std::string list = state::task_list_text(failed_);
  if (list.size() > kListBytesMax) list = list.substr(0, list.rfind(',', kListBytesMax)) + ",... (--json has all)";
  text += "\nFailed tasks\n  " + list + "\n" +
          printable(fmt::format("  {}: {}", job_label(*first_failed_), first_failure())) + "\n";
  const std::string output = output_path(*first_failed_, first_failed_->request->std_out);
  if (!output.empty()) text += printable("  Output: " + output) + "\n";
  text += groups_.text();
  if (replacement_.v != 0) return text + "\nRerun\n  " + replacement_sentence(replacement_) + "\n";
  const std::string command = rerun();
  return command.empty() ? text : text + "\nTo run the failed tasks again\n  " + command + "\n";
}

}  // namespace flurm::api
