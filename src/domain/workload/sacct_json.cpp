// workload/sacct_json.cpp — see sacct_json.hpp. The layouts are those of Slurm 22.05 to 26.05.
#include "workload/sacct_json.hpp"

#include <nlohmann/json.hpp>

#include "fmt/format.h"

namespace flurm::workload {
namespace {

using nlohmann::json;

std::string_view without_bom(std::string_view text) { return text.substr(text.starts_with("\xef\xbb\xbf") ? 3 : 0); }

const json& member_at(const json& object, std::initializer_list<const char*> path) {
  static const json kNull;
  const json* value = &object;
  for (const char* key : path) {
    const auto found = value->is_object() ? value->find(key) : value->end();
    if (found == value->end()) return kNull;
    value = &*found;
  }
  return *value;
}

/// Since 23.02, a number that may be missing is an object, and a state is a list with its base first.
std::string scalar_text(const json& outer) {
  if (member_at(outer, {"infinite"}) == true) return "UNLIMITED";
  const json& value = member_at(outer, {"set"}) == true    ? member_at(outer, {"number"})
                      : outer.is_array() && !outer.empty() ? outer.front()
                                                           : outer;
  return value.is_string() ? value.get<std::string>() : value.is_number() ? value.dump() : "";
}

std::string tres_list(const json& list) {
  std::string text;
  if (!list.is_array()) return text;
  for (const json& each : list) {
    const std::string type = scalar_text(member_at(each, {"type"})), name = scalar_text(member_at(each, {"name"}));
    if (type != "cpu" && type != "mem" && type != "node" && type != "gres" && type != "license") continue;
    text += fmt::format("{}{}{}{}={}{}", text.empty() ? "" : ",", type, name.empty() ? "" : "/", name,
                        scalar_text(member_at(each, {"count"})), type == "mem" ? "M" : "");
  }
  return text;
}

Row row_of_job(const json& job) {
  const auto text = [&](std::initializer_list<const char*> path) { return scalar_text(member_at(job, path)); };
  const auto unless_zero = [](const std::string& value) { return value == "0" ? "" : value; };
  std::string id = text({"job_id"});
  for (const auto& [group, part, separator] : {std::tuple{"array", "task_id", '_'}, {"het", "job_offset", '+'}})
    if (const std::string whole = unless_zero(text({group, "job_id"})); !whole.empty() && !text({group, part}).empty())
      id = whole + separator + text({group, part});
  // Slurm 22.05 writes a meaningless number for the name. The report then says that the reservation is unknown.
  const json& name = member_at(job, {"reservation", "name"});
  const std::string number = unless_zero(text({"reservation", "id"}));
  const std::string reservation = name.is_string() ? name.get<std::string>() : number.empty() ? "" : "#" + number;
  const std::string limit = text({"time", "limit"});
  return {id,
          text({"cluster"}),
          text({"user"}),
          text({"account"}),
          text({"qos"}),
          text({"partition"}),
          reservation,
          text({"constraints"}),
          text({"state", "current"}),
          unless_zero(text({"time", "submission"})),
          unless_zero(text({"time", "eligible"})),
          unless_zero(text({"time", "start"})),
          text({"time", "elapsed"}),
          limit == "4294967295" ? "UNLIMITED" : limit,
          tres_list(member_at(job, {"tres", "requested"})),
          tres_list(member_at(job, {"tres", "allocated"}))};
}

}  // namespace

bool is_json(std::string_view text) {
  text = without_bom(text);
  const std::size_t first = text.find_first_not_of(" \t\r\n");
  return first != text.npos && text[first] == '{';
}

const Row& sacct_json_columns() {
  static const Row kColumns = {"jobid",       "cluster",     "user",    "account",  "qos",      "partition",
                               "reservation", "constraints", "state",   "submit",   "eligible", "start",
                               "elapsedraw",  "timelimit",   "reqtres", "alloctres"};
  return kColumns;
}

Result<void> for_each_json_job(std::string_view text, const std::function<Result<void>(const Row&)>& visit) {
  using Event = json::parse_event_t;
  constexpr int kJobDepth = 2, kDepthMax = 8;
  Result<void> result;
  bool has_jobs = false, is_in_jobs = false;
  const auto keeps = [&](int depth, Event event, const json& parsed) {
    if (depth == 1 && event == Event::key) has_jobs |= is_in_jobs = parsed == "jobs";
    if (depth == kJobDepth + 1 && event == Event::key && parsed == "steps") return false;
    if (depth != kJobDepth || event != Event::object_end) return depth == 0 || (is_in_jobs && depth <= kDepthMax);
    if (is_in_jobs && result) result = visit(row_of_job(parsed));
    return false;
  };
  if (json::parse(without_bom(text), keeps, false).is_discarded())
    return fail(Errc::einval, "this JSON is malformed or cut off");
  if (!has_jobs) return fail(Errc::einval, "this JSON has no list of jobs, so it is not output of sacct --json");
  return result;
}

}  // namespace flurm::workload
