// cli/simulate/experiment.cpp — see experiment.hpp.
#include "cli/simulate/experiment.hpp"

#include <algorithm>
#include <set>

#include "base/time_zone.hpp"
#include "cli/simulate/configuration.hpp"
#include "cli/simulate/input.hpp"
#include "io/clock.hpp"
#include "simulator/live_queue.hpp"
#include "translate/partition_qos.hpp"
#include "workload/accounts.hpp"
#include "workload/jobs.hpp"
#include "workload/sacct.hpp"

namespace flurm::cli {
namespace {

struct Input {
  std::string name, text;

  template <class T>
  Result<T> named(Result<T> parsed) const {
    if (!parsed) parsed.error().text.insert(0, name + ": ");
    return parsed;
  }
};

struct Records {
  std::vector<Input> jobs, accounts, reservations;
};

Result<void> add_files(const std::vector<std::string>& paths, std::vector<Input>& inputs) {
  for (const std::string& path : paths) {
    if (path.empty()) continue;
    FLURM_TRY(std::string text, read_input(path));
    if (text.empty()) return fail(Errc::einval, "{} is empty", path);
    inputs.push_back({path, std::move(text)});
  }
  return {};
}

/// Slurm's clients work with both slurmdbd and flurmdbd.
Result<void> query_accounting(const std::string& slurm_conf, const workload::Selection& selection, Records& records) {
  const auto add = [&](std::vector<Input>& inputs, const std::vector<std::string>& argv) -> Result<void> {
    FLURM_TRY(std::string text, client_output(slurm_conf, argv));
    inputs.push_back({argv.front(), std::move(text)});
    return {};
  };
  const auto format = [](std::string_view columns) { return fmt::format("format={}", columns); };
  const std::string cluster = "cluster=" + selection.cluster, since = kLocalZone.text(selection.since);
  const std::string until = kLocalZone.text(selection.until ? selection.until : io::now() + 1);
  FLURM_TRY_VOID(add(records.jobs, {"sacct", "-aXDP", "--local", "--noconvert", "-S", since, "-E", until,
                                    "--" + format(workload::kSacctFormat)}));
  FLURM_TRY_VOID(add(records.accounts, {"sacctmgr", "-P", "show", "qos", format(workload::kQosFormat)}));
  FLURM_TRY_VOID(
      add(records.accounts, {"sacctmgr", "-P", "show", "assoc", "WOPLimits", cluster, format(workload::kAssocFormat)}));
  return add(records.reservations, {"sacctmgr", "-P", "show", "reservation", cluster, "start=" + since, "end=" + until,
                                    format(workload::kReservationFormat)});
}

Result<acct::Books> books_for(const conf::Config& config, const std::vector<Input>& inputs,
                              workload::Workload& workload) {
  if (config.accounting_storage_type != "accounting_storage/slurmdbd") {
    if (!inputs.empty())
      return fail(Errc::einval, "accounts and QOS need AccountingStorageType=accounting_storage/slurmdbd");
    if (config.priority_weight_fs != 0)
      workload.notes.emplace_back("PriorityWeightFairshare has no effect without AccountingStorageType.");
    return acct::Books();
  }
  workload::Accounts accounts(config);
  for (const Input& input : inputs) {
    FLURM_TRY_VOID(input.named(accounts.read(input.text)));
  }
  return std::move(accounts).finish(workload.jobs, workload.notes);
}

/// A later file replaces the budget of an account and a TRES as a whole.
Result<workload::ListedBudgets> budgets_in(const std::vector<Input>& inputs) {
  workload::ListedBudgets all;
  for (const Input& input : inputs) {
    FLURM_TRY(workload::ListedBudgets own, input.named(workload::read_budget_lines(input.text)));
    for (auto& [key, listed] : own) all[key] = std::move(listed);
  }
  return all;
}

Result<void> load_history(const SimulateOptions& options, const std::string& slurm_conf, Experiment& out) {
  workload::Selection selection{.cluster = out.variants.front().scenario.config->cluster_name};
  FLURM_TRY(selection.since, Input{"--since"}.named(workload::parse_timestamp(options.since, kLocalZone)));
  FLURM_TRY(selection.until, Input{"--until"}.named(workload::parse_timestamp(options.until, kLocalZone)));
  Records records;
  FLURM_TRY_VOID(options.accounting ? query_accounting(slurm_conf, selection, records)
                                    : add_files({options.jobs}, records.jobs));
  FLURM_TRY_VOID(add_files(options.accounts, records.accounts));
  FLURM_TRY_VOID(add_files({options.reservations}, records.reservations));
  const Input& jobs = records.jobs.front();
  out.source = jobs.name;
  FLURM_TRY(out.workload, jobs.named(workload::read_jobs(jobs.text, selection, kLocalZone)));
  workload::Notes& notes = out.workload.notes;
  if (options.accounting) notes.emplace_back("If slurmdbd.conf sets PrivateData, only operators get all users' jobs.");
  std::vector<workload::Reservation> reservations;
  for (const Input& input : records.reservations) {
    FLURM_TRY(const auto more, input.named(workload::read_reservations(input.text, kLocalZone, notes)));
    reservations.insert(reservations.end(), more.begin(), more.end());
  }
  workload::bind_reservations(reservations, out.workload);
  for (Variant& variant : out.variants) {
    if (&variant != &out.variants.front()) {
      FLURM_TRY_VOID(add_files(options.compare_accounts, records.accounts));
    }
    FLURM_TRY(acct::Books books, books_for(*variant.scenario.config, records.accounts, out.workload));
    FLURM_TRY_VOID(ctld::check_default_qos_list(variant.scenario.default_qos_list, books));
    FLURM_TRY(variant.state, simulator::idle_cluster(variant.scenario, std::move(books), out.workload.jobs, notes));
    FLURM_TRY(const workload::ListedBudgets budgets, budgets_in(records.accounts));
    FLURM_TRY_VOID(simulator::add_budgets(variant.state, budgets, notes));
    FLURM_TRY_VOID(simulator::add_reservations(variant.state, reservations, notes));
  }
  simulator::note_extended_limits(out.variants.front().state, out.workload);
  return {};
}

Result<void> load_queue(const state::ClusterState& state, Experiment& out) {
  FLURM_TRY(simulator::LiveQueue queue, simulator::live_queue(state));
  out.source = "the live queue";
  out.workload = std::move(queue.workload);
  out.present = std::move(queue.keys);
  for (Variant& variant : out.variants) {
    variant.state = state;
    if (&variant != &out.variants.front()) {
      FLURM_TRY_VOID(simulator::reconfigure(variant.state, variant.scenario));
      out.workload.notes.emplace_back("The proposal includes what a reconfiguration reverts; see 'flurm config plan'.");
    }
    simulator::detach(variant.state, variant.scenario, out.workload.notes);
  }
  return {};
}

Result<void> add_faults(const std::string& text, Experiment& out) {
  FLURM_TRY(const simulator::FaultOptions options, simulator::parse_faults(text));
  const auto is_users = [&](const workload::Job& job) { return job.request.user == options.user; };
  if (!options.user.empty() && std::ranges::none_of(out.workload.jobs, is_users))
    return fail(Errc::einval, "user {} has no job", options.user);
  for (Variant& variant : out.variants) {
    FLURM_TRY(variant.scenario.faults, simulator::Faults::make(options, variant.state));
  }
  out.workload.notes.emplace_back(
      "A failed job is not submitted again. It is retried from its start only if RetryDefault says so.");
  return {};
}

Result<std::vector<Variant>> with_other_orders(std::vector<Variant> variants, ScenarioFiles files,
                                               workload::Notes& warnings) {
  if (variants.front().scenario.config->schedtype != "sched/backfill")
    return fail(Errc::einval, "--suggest needs SchedulerType=sched/backfill");
  for (const std::string_view order : {"priority", "shortest", "predicted"}) {
    if (order == order_name(variants.front())) continue;
    files.settings = {fmt::format("BackfillOrder={}", order)};
    variants.push_back({.name = "proposed",
                        .description = files.path + ", " + files.settings.front(),
                        .lines = scenario_lines(files)});
    FLURM_TRY(variants.back().scenario, load_scenario(files, warnings));
  }
  return variants;
}

Result<std::vector<Variant>> load_variants(const SimulateOptions& options, ScenarioFiles files,
                                           workload::Notes& warnings) {
  std::vector<Variant> variants(1, {.name = "baseline", .description = files.path});
  FLURM_TRY(variants.back().scenario, load_scenario(files, warnings));
  variants.back().lines = scenario_lines(files);
  if (options.suggests) return with_other_orders(std::move(variants), std::move(files), warnings);
  if (options.compare.empty() && options.settings.empty() && options.compare_accounts.empty()) return variants;
  if (!options.compare.empty()) {
    files.fallback = std::exchange(files.path, options.compare);
    FLURM_TRY(files.text, read_input(files.path));
  }
  files.settings = options.settings;
  variants.push_back({.name = "proposed", .description = files.path});
  for (const auto* changes : {&options.settings, &options.compare_accounts})
    for (const std::string& change : *changes) variants.back().description += ", " + change;
  FLURM_TRY(variants.back().scenario, load_scenario(files, warnings));
  variants.back().lines = scenario_lines(files);
  return variants;
}

}  // namespace

std::string_view order_name(const Variant& variant) {
  const model::BackfillPolicy& policy = variant.scenario.policy;
  return policy.uses_predictions ? "predicted" : policy.shortest_first ? "shortest" : "priority";
}

Result<Experiment> prepare_experiment(const SimulateOptions& options) {
  if (options.jobs.empty() && !options.accounting && !options.queue)
    return fail(Errc::einval, "specify the jobs with --jobs FILE, --accounting or --queue. To create a file:\n  {}{}",
                workload::kSacctCommand, workload::kSacctFormat);
  ScenarioFiles files;
  FLURM_TRY(files.path, options.config.empty() ? slurm_conf_path(options.local_dir) : options.config);
  FLURM_TRY(const LiveCluster live, options.queue ? fetch_live_cluster(options.local_dir) : LiveCluster());
  FLURM_TRY(files.text, options.queue ? live.slurm_conf : read_input(files.path));
  Experiment out;
  workload::Notes warnings;
  FLURM_TRY(out.variants, load_variants(options, files, warnings));
  FLURM_TRY_VOID(options.queue ? load_queue(live.state, out) : load_history(options, files.path, out));
  if (!options.faults.empty()) {
    FLURM_TRY_VOID(Input{"--faults"}.named(add_faults(options.faults, out)));
  }
  workload::Notes& notes = out.workload.notes;
  notes.insert(notes.end(), warnings.begin(), warnings.end());
  std::set<std::string> seen;
  std::erase_if(notes, [&](const std::string& note) { return !seen.insert(note).second; });
  return out;
}

}  // namespace flurm::cli
