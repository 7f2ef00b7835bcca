// http_api/job_request.cpp — see job_request.hpp.
#include "http_api/job_request.hpp"

#include "base/words.hpp"
#include "conf/values.hpp"
#include "exec/output_pattern.hpp"

namespace flurm::api {
namespace {

/// "gres:gpu:a100:2,cpu:4" is "gpu:a100:2" for the prefix "gres:".
std::string gres_items(std::string_view list, std::string_view prefix) {
  std::string items;
  for (const std::string_view each : split_names(list))
    if (each.starts_with(prefix)) items.append(items.empty() ? "" : ",").append(each.substr(prefix.size()));
  return items;
}

/// Users copy the options into a shell, which would act on the operators of a constraint or a dependency.
std::string shell_word(const std::string& value) {
  const auto is_plain = [](unsigned char each) {
    return std::isalnum(each) != 0 || std::string_view("_-+.,:/@%=[]").contains(static_cast<char>(each));
  };
  if (std::ranges::all_of(value, is_plain)) return value;
  std::string word = "'";
  for (const char each : value) word += each == '\'' ? "'\\''" : std::string(1, each);
  return word + "'";
}

/// As options of sbatch, with the defaults that the controller has filled in. Empty for a record of accounting, whose
/// totals cannot tell tasks from CPUs per task, or GPUs per job from those per node.
std::string options_text(const State& state, const model::Job& job) {
  if (is_from_accounting(state, job)) return "";
  const model::JobRequest& r = *job.request;
  std::string text;
  const auto add = [&](std::string_view name, const std::string& value) {
    if (!value.empty()) text += fmt::format("{}--{}={}", text.empty() ? "" : " ", name, shell_word(value));
  };
  const auto count = [](std::uint32_t value, std::uint32_t unset) {
    return value > 1 && value < unset ? std::to_string(value) : "";
  };
  add("partition", job.partition);
  add("account", r.account);
  add("qos", r.qos_list.empty() ? r.qos : r.qos_list);
  add("nodes", r.max_nodes > r.min_nodes && r.max_nodes < kNoVal32 && r.bitflags & model::job_bit::ntasks_set
                   ? fmt::format("{}-{}", r.min_nodes, r.max_nodes)
                   : count(r.min_nodes, kNoVal32));
  add("ntasks", count(r.num_tasks, kNoVal32));
  add("ntasks-per-node", count(r.ntasks_per_node, kNoVal16));
  add("cpus-per-task", count(r.cpus_per_task, kNoVal16));
  if (r.pn_min_memory < kNoVal64)
    add(r.pn_min_memory & model::kMemoryPerCpu ? "mem-per-cpu" : "mem",
        fmt::format("{}M", r.pn_min_memory & ~model::kMemoryPerCpu));
  add("gres", gres_items(r.tres_per_node.str(), "gres:"));
  for (const auto& [name, list] : {std::pair{"gpus", &r.tres_per_job},
                                   {"gpus-per-task", &r.tres_per_task},
                                   {"gpus-per-socket", &r.tres_per_socket},
                                   {"cpus-per-gpu", &r.cpus_per_tres},
                                   {"mem-per-gpu", &r.mem_per_tres}})
    add(name, gres_items(list->str(), "gres:gpu:"));
  const auto minutes = time_limit_of(state, job);
  add("time", minutes && *minutes < kNoVal32 / 60 ? conf::time_text(*minutes * 60) : "UNLIMITED");
  if (r.shared == job_shared::none) text += " --exclusive";
  for (const auto& [name, value] : {std::pair{"constraint", &r.features},
                                    {"nodelist", &r.req_nodes},
                                    {"exclude", &r.exc_nodes},
                                    {"licenses", &r.licenses},
                                    {"reservation", &r.reservation},
                                    {"dependency", &r.dependency}})
    add(name, *value);
  return text;
}

}  // namespace

std::string output_path(const model::Job& job, const std::string& pattern) {
  const model::JobRequest& request = *job.request;
  if (!request.batch) return "";
  const std::string& directory = request.work_dir;
  if (job.array && job.array->task == kNoVal32) {
    const std::string name = pattern.empty() ? "slurm-%A_%a.out" : pattern;
    return name.starts_with('/') ? name : directory + "/" + name;
  }
  const std::string host = job.batch_host.empty() ? "%N" : job.batch_host;
  return exec::batch_output_path(pattern, {.job_id = job.id.v,
                                           .array_job_id = job.array ? job.array->array_job.v : 0,
                                           .array_task_id = job.array ? job.array->task : kNoVal32,
                                           .host = host,
                                           .user = request.user_name.str(),
                                           .job_name = request.name.str(),
                                           .work_dir = directory,
                                           .restart_count = job.restart_count,
                                           .sluid = job.sluid});
}

void add_request(Report& report, const State& state, const Viewer& viewer, const model::Job& job) {
  constexpr std::size_t kShownBytesMax = 1000;
  const model::JobRequest& request = *job.request;
  const std::string output = output_path(job, request.std_out);
  const std::string errors = request.std_err.empty() ? output : output_path(job, request.std_err);
  Json json = Json::object();
  report.text += "\nRequest\n";
  if (is_from_accounting(state, job)) report.text += "  Accounting does not keep the options of a job.\n";
  for (const auto& [key, title, value] : {std::tuple{"options", "Options", options_text(state, job)},
                                          {"submit_line", "Submitted as", request.submit_line.str()},
                                          {"command", "Command", request.command.str()},
                                          {"work_dir", "Directory", request.work_dir.str()},
                                          {"stdout", "Output", output},
                                          {"stderr", "Errors", errors == output ? "" : errors}}) {
    const bool is_shown = viewer.may(Action::view_job_paths) || std::string_view(key) == "options";
    json.set(key, is_shown ? value : "");
    if (value.empty() || !is_shown) continue;
    report.text += printable(fmt::format("  {:<13} {}{}", title, value.substr(0, kShownBytesMax),
                                         value.size() > kShownBytesMax ? "..." : "")) +
                   "\n";
  }
  report.json.set("request", json.set("batch", request.batch));
}

}  // namespace flurm::api
