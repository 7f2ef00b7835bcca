// cli/simulate/report_data.cpp — the results as JSON and CSV; see report.hpp.
#include <nlohmann/json.hpp>

#include "base/csv.hpp"
#include "cli/simulate/report.hpp"

namespace flurm::cli {
namespace {

using nlohmann::json;

json json_of(const simulator::Waits& waits) {
  return {{"mean_wait_s", waits.mean_s}, {"median_wait_s", waits.median_s}, {"p95_wait_s", waits.p95_s},
          {"p99_wait_s", waits.p99_s},   {"max_wait_s", waits.max_s},       {"slowdown", waits.slowdown}};
}

json json_of(const simulator::Trials& trials) {
  json out = json::array();
  for (const simulator::Waits& each : trials.waits) out.push_back(json_of(each));
  return out;
}

json json_of(const workload::Tallies& tallies) {
  json out = json::array();
  for (const auto& [reason, tally] : tallies)
    out.push_back({{"reason", reason}, {"count", tally.count}, {"first", tally.first}});
  return out;
}

json json_of(const simulator::ForecastAccuracy& accuracy) {
  return {{"jobs", accuracy.jobs},
          {"without_forecast", accuracy.without_forecast},
          {"median_ratio", accuracy.median_ratio},
          {"mean_error_s", accuracy.mean_error_s},
          {"late_share", accuracy.late_share}};
}

json json_of(const simulator::Group& group, const std::vector<Variant>& variants, bool has_gpus) {
  json out = {{"name", group.name}, {"jobs", group.jobs}, {"earlier", group.earlier}, {"later", group.later}};
  for (std::size_t i = 0; i < variants.size(); ++i) {
    json& figures = out[variants[i].name] = json_of(group.waits[i]);
    figures["utilization"] = group.utilization[i];
    if (has_gpus) figures["gpu_utilization"] = group.gpu_utilization[i];
    figures["not_run"] = group.not_run[i];
  }
  return out;
}

json faults_json(const simulator::Outcome& outcome) {
  const simulator::NodeOutcome& nodes = outcome.nodes;
  json out = {{"failed_cpu_s", outcome.failed_cpu_s},         {"bad_nodes", nodes.bad},
              {"bad_nodes_quarantined", nodes.found},         {"right_quarantines", nodes.right_quarantines},
              {"wrong_quarantines", nodes.wrong_quarantines}, {"right_reports", nodes.right_reports},
              {"wrong_reports", nodes.wrong_reports}};
  for (std::size_t i = 0; i < outcome.runs.size(); ++i)
    out["by_width"].push_back({{"min_nodes", simulator::kWidthClasses[i]},
                               {"runs", outcome.runs[i].runs},
                               {"failed", outcome.runs[i].failed},
                               {"failed_by_nodes", outcome.runs[i].failed_by_nodes}});
  return out;
}

json variant_json(const SimulationReport& report, std::size_t i) {
  const simulator::ScenarioTotals& totals = report.statistics.totals[i];
  json out = {{"description", report.experiment.variants[i].description},
              {"cpus", report.outcomes[i].cpus},
              {"gpus", report.outcomes[i].gpus},
              {"preempted", totals.preempted},
              {"promoted", totals.promoted},
              {"held_by_budget", totals.held_by_budget},
              {"rejected_by_budget", totals.rejected_by_budget},
              {"rejected", json_of(totals.rejected)},
              {"never_started", json_of(totals.never_started)},
              {"cut_short", json_of(totals.cut_short)}};
  if (totals.gpu_utilization)
    out.update(
        {{"gpu_utilization", *totals.gpu_utilization}, {"gpus_idle_while_wanted", totals.gpus_idle_while_wanted}});
  if (!report.trials.empty()) out["trials"] = json_of(report.trials[i]);
  if (report.experiment.variants[i].scenario.faults) out["faults"] = faults_json(report.outcomes[i]);
  if (const simulator::NodeOutcome& nodes = report.outcomes[i].nodes; nodes.checks != 0)
    out["node_checks"] = {{"count", nodes.checks}, {"longest_interval_s", nodes.longest_unchecked_s}};
  if (!report.forecasts.empty())
    out["forecasts"] = {{"by_time_limits", json_of(report.forecasts[i][0])},
                        {"likely", json_of(report.forecasts[i][1])}};
  return out;
}

}  // namespace

std::string report_json(const SimulationReport& report) {
  const simulator::Statistics& statistics = report.statistics;
  const Experiment& experiment = report.experiment;
  json out = json_of(statistics.all, experiment.variants, false);
  out.erase("name");
  out.update({{"jobs_read", experiment.workload.jobs.size()},
              {"begin", statistics.begin.v},
              {"end", statistics.end.v},
              {"skipped", json_of(experiment.workload.skipped)},
              {"assumptions", experiment.workload.notes}});
  for (std::size_t i = 0; i < experiment.variants.size(); ++i)
    out[experiment.variants[i].name].update(variant_json(report, i));
  for (const auto& [by, groups] : statistics.breakdowns)
    for (const simulator::Group& group : groups)
      out[fmt::format("by_{}", by)].push_back(json_of(group, experiment.variants, has_gpus(statistics)));
  for (const simulator::SettingChange& each : report.changes)
    out["changes"].push_back(
        {{"scope", each.scope}, {"key", each.key}, {"before", each.before}, {"after", each.after}});
  for (const auto& [name, trials] : report.orders) out["orders"][std::string(name)] = json_of(trials);
  if (!report.orders.empty()) out["suggested_order"] = report.suggested_order;
  if (const simulator::Fidelity& fidelity = statistics.fidelity; fidelity.jobs != 0)
    out["accuracy"] = {{"jobs", fidelity.jobs},
                       {"recorded", json_of(fidelity.recorded)},
                       {"baseline", json_of(fidelity.simulated)},
                       {"mean_error_s", fidelity.mean_error_s},
                       {"median_error_s", fidelity.median_error_s}};
  return out.dump(2, ' ', false, json::error_handler_t::replace) + "\n";
}

std::string schedule_csv(const SimulationReport& report) {
  constexpr std::array kFates = {"never_started", "rejected", "completed", "cut_short"};
  std::string out = "scenario,job,user,partition,eligible,start,end,wait_s,nodes,preemptions,outcome,reason\n";
  for (std::size_t variant = 0; variant < report.outcomes.size(); ++variant)
    for (std::size_t i = 0; i < report.experiment.workload.jobs.size(); ++i) {
      const workload::Job& job = report.experiment.workload.jobs[i];
      const simulator::JobOutcome& result = report.outcomes[variant].jobs[i];
      const std::string times =
          result.has_run() ? fmt::format("{},{},{}", result.start.v, result.end.v, result.wait_s) : ",,";
      out += fmt::format("{},{},{},{},{},{},{},{},{},{}\n", report.experiment.variants[variant].name, csv_field(job.id),
                         csv_field(job.request.user), csv_field(result.partition), job.eligible.v, times,
                         csv_field(result.nodes), result.preemptions, kFates[static_cast<std::size_t>(result.fate)],
                         csv_field(result.reason));
    }
  return out;
}

}  // namespace flurm::cli
