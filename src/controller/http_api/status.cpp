// http_api/status.cpp — what `flurm health`, `status`, `scheduler status` and `inspect` print. See monitoring.hpp.
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "acct/limit_reason.hpp"
#include "base/health.hpp"
#include "base/hidden_details.hpp"
#include "http_api/monitoring.hpp"
#include "io/clock.hpp"
#include "model/waiting_users.hpp"
#include "state/command.hpp"
#include "state/jobs/queue_room.hpp"

namespace flurm::api {
namespace {

std::string line(std::string_view name, const std::string& text) { return fmt::format("{:<12} {}\n", name, text); }

double mean_ms(std::uint64_t sum_us, std::uint64_t count) {
  return static_cast<double>(sum_us) / 1000 / static_cast<double>(std::max<std::uint64_t>(count, 1));
}

std::int64_t drained_nodes(const Census& census) { return census.nodes_in("drained") + census.nodes_in("draining"); }

/// Only the leader knows whether it reaches the accounting daemon; the others see that records pile up.
bool has_old_records(const State& state) {
  constexpr std::int64_t kPatienceS = 60;
  bool is_old = false;
  state.reports.for_each([&](std::uint64_t, const auto& first) {
    is_old = first->time && io::now() - first->time > kPatienceS;
    return false;
  });
  return is_old;
}

std::string_view submissions_refused(const State& state) {
  if (state.drain.on) return "'flurm drain' is in effect";
  if (state::is_queue_full(state)) return "MaxJobCount is reached";
  const auto accepts = [](const auto& partition) { return (partition->state_up & partition_state::submit) != 0; };
  return std::ranges::any_of(state.partitions, accepts) ? "" : "no partition accepts jobs";
}

}  // namespace

Footprint footprint(const ProcessFacts& process) {
  Footprint out;
  std::uint64_t all_pages = 0, resident_pages = 0;
  std::ifstream("/proc/self/statm") >> all_pages >> resident_pages;
  out.memory = resident_pages * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  std::error_code error, gone;
  for (std::filesystem::directory_iterator at(process.data_dir, error), end; !error && at != end; at.increment(error))
    if (const std::uintmax_t size = at->file_size(gone); !gone)
      (at->path().filename().string().contains("snapshot") ? out.snapshots : out.log) += size;
  if (const auto space = std::filesystem::space(process.data_dir, error); !error) out.disk_free = space.available;
  return out;
}

std::vector<health::Problem> health_problems(const Observed& now) {
  using enum health::Severity;
  const auto& [state, census, process, viewer] = now;
  std::vector<health::Problem> all = process.problems;
  if (process.leader.empty()) all.push_back({"no leader is elected", unhealthy});
  if (!process.serves) all.push_back({process.name + " is not serving clients", unhealthy});
  if (state.lineage.is_contradicted()) all.push_back({state.lineage.contradiction(), unhealthy});
  for (const std::string& name : process.unreached) all.push_back({"controller " + name + " is unreachable"});
  const health::Problem no_accounting{"the accounting daemon is unreachable"};  // AccountingLink adds it after a delay
  const bool is_unused_on_purpose = state.lineage.is_contradicted() || state.database.is_refusing;
  if (process.lacks_accounting && !is_unused_on_purpose && std::ranges::count(all, no_accounting) == 0)
    all.push_back(no_accounting);
  if (process.serves && !process.leads && state.settings.accounting && has_old_records(state))
    all.push_back({"accounting records have been queued for more than a minute"});
  for (const auto& [id, sibling] : state.federation.siblings)
    if (!sibling.reachable)
      all.push_back({fmt::format("sibling cluster {} is unreachable", state.federation.member(id)->name)});
  if (census.all_nodes != 0 && census.nodes_in("down") == census.all_nodes)
    all.push_back({"no node is up"});
  else if (census.all_nodes != 0 && census.nodes_in("down") + drained_nodes(census) == census.all_nodes)
    all.push_back({"every node is drained or down"});
  else if (2 * census.silent_nodes > census.all_nodes)
    all.push_back({"most nodes are not responding"});
  else if (2 * (census.nodes_in("down") + drained_nodes(census)) > census.all_nodes)
    all.push_back({"most nodes are drained or down"});
  else if (census.silent_nodes > 2 + census.all_nodes / 50)  // as the alert FlurmNodesNotResponding
    all.push_back({fmt::format("{} nodes are not responding", census.silent_nodes)});
  else if (census.silent_nodes_with_jobs != 0)
    all.push_back(
        {count_text(census.silent_nodes_with_jobs, "node with jobs is", "nodes with jobs are") + " not responding"});
  for (const auto& [cause, why] : {std::pair{model::kUnknownUser, "the name service cannot look them up"},
                                   {model::kFailingProlog, "the prolog fails for them"}})
    if (const std::size_t users = model::waiting_users(state.barred_users, cause).size(); users != 0)
      all.push_back({fmt::format("the jobs of {} wait, because {}", count_text(users, "user"), why)});
  if (census.faulty_nodes != 0)
    all.push_back({count_text(census.faulty_nodes, "node") + " cannot launch jobs: see 'sinfo -R'"});
  if (const std::int64_t ahead_s = state.now - io::now(); ahead_s > flurm::state::ResetTime::kToleranceS)
    all.push_back({fmt::format(
        "the cluster's time is {} s ahead and has stopped: check the clock, then run 'flurm cluster reset-time'",
        ahead_s)});
  // Only degraded, because a load balancer must keep passing the other requests on.
  if (const std::string_view why = submissions_refused(state); process.serves && !why.empty())
    all.push_back({fmt::format("no job can be submitted: {}", why)});
  return all;
}

Report health(const Observed& now) {
  const ProcessFacts& process = now.process;
  const Census& census = now.census;
  const std::vector<health::Problem> problems = health_problems(now);
  const bool works = std::ranges::count(problems, health::Severity::unhealthy, &health::Problem::severity) == 0;
  const std::string_view word = !works ? "unhealthy" : problems.empty() ? "healthy" : "degraded";
  const std::int64_t down = census.nodes_in("down"), up = census.all_nodes - down, drained = drained_nodes(census);

  Report out{.text = fmt::format("{}: ", word), .status = works ? 200 : 503};
  out.json.set("status", word)
      .set("consensus", process.leads            ? "leader"
                        : process.leader.empty() ? "no_leader"
                                                 : "follower");
  if (!now.viewer.may(Action::view_totals)) {
    out.text += fmt::format("{}\n", health::kHidden);
    out.json.set("note", health::kHidden);
    return out;
  }
  Json listed = Json::list();
  for (const health::Problem& each : problems) {
    listed.add(each.text);
    out.text += printable(each.text) + "; ";
  }
  out.text += fmt::format("{} of {} nodes up, {}{} jobs running, {} pending\n", up, census.all_nodes,
                          drained == 0 ? "" : fmt::format("{} in service, {} drained, ", up - drained, drained),
                          census.running, census.pending);
  out.json
      .set("nodes", Json::object()
                        .set("total", census.all_nodes)
                        .set("up", up)
                        .set("down", down)
                        .set("in_service", up - drained)
                        .set("drained", drained))
      .set("jobs", Json::object().set("running", census.running).set("pending", census.pending))
      .set("problems", listed);
  return out;
}

Report status(const Observed& now) {
  const auto& [state, census, process, viewer] = now;
  const Report sound = health(now);
  Report out;
  out.text =
      fmt::format("{:<12} {}", state.settings.cluster_name, sound.text) +
      line("controllers", fmt::format("{} of {} reachable, leader {}; this is {}, version {}",
                                      process.controllers - process.unreached.size(), process.controllers,
                                      process.leader.empty() ? "none" : process.leader, process.name, process.version));
  Json nodes = Json::object();
  std::string counts;
  for (const std::string_view name : kNodeStates) {
    nodes.set(name, census.nodes_in(name));
    if (census.nodes_in(name) != 0)
      counts += fmt::format("{}{} {}", counts.empty() ? "" : ", ", census.nodes_in(name), name);
  }
  out.text += line("nodes", counts.empty() ? "none" : counts);
  out.json.set("cluster", state.settings.cluster_name)
      .set("controller", process.name)
      .set("leader", process.leader)
      .set("health", sound.json)
      .set("nodes", nodes);
  for (const auto& [key, name, what] : {std::tuple{"cpus", "CPUs", &Load::cpus},
                                        {"memory_mib", "memory (MiB)", &Load::memory_mib},
                                        {"gpus", "GPUs", &Load::gpus}}) {
    const std::int64_t allocated = census.allocated.*what, idle = census.idle.*what,
                       unavailable = census.unavailable.*what;
    out.json.set(key, Json::object().set("allocated", allocated).set("idle", idle).set("unavailable", unavailable));
    if (allocated + idle + unavailable != 0)
      out.text += line(name, fmt::format("{} allocated, {} idle, {} unavailable", allocated, idle, unavailable));
  }
  const ctld::Statistics& counted = process.statistics;
  const std::string last_refusal =
      viewer.may(Action::inspect_controller) ? printable(counted.last_refusal) : "";  // it may quote a job
  out.json.set("draining", state.drain.on)
      .set("accounting", Json::object()
                             .set("waiting", state.reports.size())
                             .set("dropped", state.reports_dropped)
                             .set("refused", counted.records_refused)
                             .set("last_refusal", last_refusal));
  if (state.settings.accounting)
    out.text += line("accounting", fmt::format("{} records queued, {} dropped, {} rejected", state.reports.size(),
                                               state.reports_dropped, counted.records_refused));
  if (!last_refusal.empty()) out.text += line("last error", last_refusal);
  if (state.drain.on) out.text += line("drain", printable(state.drain.text()));
  return out;
}

Report scheduler_status(const Observed& now) {
  const ctld::Statistics& counted = now.process.statistics;
  const double last = mean_ms(counted.pass_last_us, 1), mean = mean_ms(counted.pass_sum_us, counted.passes),
               most = mean_ms(counted.pass_max_us, 1);
  const model::BackfillPolicy& policy = now.process.backfill_policy;
  const char* order = policy.uses_predictions ? "predicted" : policy.shortest_first ? "shortest" : "priority";
  Report out;
  out.text =
      line("scheduler",
           fmt::format("on {}, {} backfill", now.process.name, now.state.settings.backfill ? "with" : "without")) +
      line("policy", fmt::format("BackfillOrder={}{}", order, policy.packs_shards ? ", ShardPlacement=pack" : "")) +
      line("passes",
           fmt::format("{}; last {:.2f} ms, mean {:.2f} ms, longest {:.2f} ms", counted.passes, last, mean, most)) +
      line("started", fmt::format("{} jobs, {} of them by backfill", counted.jobs_started, counted.backfilled)) +
      line("pending", std::to_string(now.census.pending));
  Json reasons = Json::list();
  for (const auto& [reason, count] : now.census.reasons) {
    if (count == 0) continue;
    reasons.add(Json::object().set("reason", acct::reason_name(reason)).set("jobs", count));
    out.text += fmt::format("{:>12} {}\n", count, acct::reason_name(reason));
  }
  out.json.set("controller", now.process.name)
      .set("backfill", now.state.settings.backfill)
      .set("backfill_order", order)
      .set("packs_shards", policy.packs_shards)
      .set("passes", counted.passes)
      .set("last_ms", last)
      .set("mean_ms", mean)
      .set("longest_ms", most)
      .set("started", counted.jobs_started)
      .set("backfilled", counted.backfilled)
      .set("pending", now.census.pending)
      .set("reasons", reasons);
  return out;
}

Report inspection(const Observed& now) {
  const auto& [state, census, process, viewer] = now;
  const Footprint bytes = footprint(process);
  Report out{.text = fmt::format("controller {}\n\n", process.name)};
  Json sizes = Json::object(), times = Json::list();
  const std::pair<const char*, std::uint64_t> rows[] = {
      {"memory_mib", bytes.memory >> 20},
      {"log_mib", bytes.log >> 20},
      {"snapshots_mib", bytes.snapshots >> 20},
      {"disk_free_mib", bytes.disk_free >> 20},
      {"entries_since_snapshot", process.applied - std::min(process.applied, process.snapshot)},
      {"job_records", state.jobs.size()},
      {"pending_records", state.pending.size()},
      {"steps", state.steps.size()},
      {"nodes", state.nodes.size()},
      {"associations", state.books->assocs().rows().size()},
      {"effects_waiting", state.effects.size()},
      {"accounting_records_waiting", state.reports.size()},
      {"connections", process.connections},
      {"page_viewers", process.viewers}};
  for (const auto& [name, number] : rows) {
    sizes.set(name, number);
    out.text += fmt::format("{:<36} {:>10}\n", name, number);
  }
  std::multimap<std::uint64_t, std::pair<std::string, std::uint64_t>, std::greater<>> by_time;
  for (const auto& [name, all] : {std::pair{"scheduling passes", &process.statistics.pass_us},
                                  {"commits", &process.commit_us},
                                  {"disk writes", &process.write_us}})
    by_time.insert({all->sum, {name, all->count()}});
  for (const auto& [type, each] : process.requests.by_type)
    by_time.insert({each.time_us, {std::string(wire::msg_type_name(type)), each.count}});
  out.text += fmt::format("\n{:<36} {:>10} {:>12} {:>10}\n", "ACTIVITY", "COUNT", "TOTAL(ms)", "MEAN(ms)");
  for (const auto& [us, what] : by_time) {
    times.add(Json::object().set("what", what.first).set("count", what.second).set("total_ms", mean_ms(us, 1)));
    out.text += fmt::format("{:<36} {:>10} {:>12.1f} {:>10.3f}\n", what.first, what.second, mean_ms(us, 1),
                            mean_ms(us, what.second));
  }
  out.json.set("controller", process.name).set("sizes", sizes).set("times", times);
  return out;
}

}  // namespace flurm::api
