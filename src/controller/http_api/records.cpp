// http_api/records.cpp — see records.hpp.
#include "http_api/records.hpp"

#include <set>

#include "acct/limit_reason.hpp"
#include "base/numbers.hpp"
#include "base/time_zone.hpp"
#include "base/utf8.hpp"
#include "base/words.hpp"
#include "fmt/chrono.h"
#include "model/tres.hpp"
#include "state/accounting/capacity.hpp"
#include "translate/info.hpp"
#include "translate/reservation.hpp"
#include "translate/tres.hpp"

namespace flurm::api {
namespace {

using model::Job;

std::optional<std::uint32_t> as_limit(std::uint32_t minutes) {
  return minutes < kNoVal32 ? std::optional(minutes) : std::nullopt;
}

/// What Slurm's commands show of a job beyond its stored fields.
struct ShownJob {
  std::string qos, partition, nodes;
  std::uint64_t node_count = 0, cpus = 0;
  std::optional<std::uint32_t> limit_minutes;
  TimeS start_time;
};

/// The queue's jobs are shown by the code that responds to squeue. A record of accounting has its final values.
ShownJob shown_job(const State& state, const Job& job, const model::Amounts& amounts, ctld::LargestNodes* largest) {
  if (is_from_accounting(state, job))
    return {job.request->qos.str(), job.partition, job.allocation ? job.allocation->nodes : "",
            amounts.nodes,          amounts.cpus,  as_limit(job.time_limit),
            job.start_time};
  wire::JobInfo info = ctld::job_info(state, job, 0, nullptr, largest);
  const bool has_never_run = job.state.ended() && !job.allocation && !job.state.has(model::job_flag::revoked);
  return {std::move(info.qos),
          std::move(info.partition),
          std::move(job.allocation ? info.nodes : info.sched_nodes),
          info.num_nodes,
          info.num_cpus,
          as_limit(info.time_limit),
          has_never_run ? TimeS{} : info.start_time};
}

/// The one description of a job's fields: `field(name, value)` for each.
template <class Field>
void describe(const State& state, const Job& job, TimeS now, ctld::LargestNodes* largest, Field field) {
  const model::JobRequest& request = *job.request;
  const bool waits = job.state.pending();
  const model::Amounts amounts =
      job.allocation ? model::held_amounts(job)
                     : model::asked_amounts(request, state.settings.gres_types,
                                            model::memory_of_a_node(ctld::partition_of(state, job), state.nodes));
  const ShownJob shown = shown_job(state, job, amounts, largest);
  field("id", job.id.v);
  field("label", job_label(job));
  field("name", request.name);
  field("user", request.user_name.empty() ? std::to_string(request.user_id) : request.user_name);
  field("account", request.account);
  field("qos", shown.qos);
  field("partition", shown.partition);
  field("state", model::job_state_name(job.state));
  field("reason", acct::reason_name(job.reason));
  field("held", waits && job.priority == 0);
  field("array_tasks", job.pending_count());
  field("node_count", shown.node_count);
  field("cpus", shown.cpus);
  field("memory_mib", amounts.memory_mib);
  field("gpus", model::gres_count(amounts.gres, "gpu"));
  field("time_limit_minutes", shown.limit_minutes);
  field("submit_time", job.submit_time);
  field("start_time", shown.start_time);
  field("end_time", !waits && (shown.limit_minutes || job.state.ended()) ? job.end_time : TimeS{});
  field("nodes", shown.nodes);
  field("run_seconds", std::max<std::int64_t>(job.run_time(now), 0));
  field("left_seconds", time_left_of(state, job, now));
  field("counted_at", job.state.running() ? now : TimeS{});
}

std::tm local_parts(TimeS time) {
  constexpr std::int64_t kLatest = 253'402'000'000;  // in the year 9999
  return kLocalZone.split(TimeS{std::clamp<std::int64_t>(time.v, 0, kLatest)});
}

struct JobFilter {
  std::set<model::JobBase> states;
  bool all = false, completing = false;
  std::optional<std::string> user, account, partition;
  std::uint32_t limit = kInfinite32;

  Result<void> read(const std::string& key, const std::string& value) {
    if (key == "user" || key == "account" || key == "partition") {
      (key == "user" ? user : key == "account" ? account : partition) = value;
    } else if (key == "limit") {
      const auto number = as_number<std::uint32_t>(value);
      if (!number) return fail(Errc::einval, "invalid limit={}; allowed: a number from 0 to {}", value, kInfinite32);
      limit = *number;
    } else if (key == "state") {
      for (const std::string_view name : split_names(value)) FLURM_TRY_VOID(read_state(name));
    } else {
      return fail(Errc::einval, "unknown parameter '{}'; allowed: state, user, account, partition, limit", key);
    }
    return {};
  }
  Result<void> read_state(std::string_view name) {
    if (same_word(name, "all"))
      all = true;
    else if (same_word(name, "completing") || same_word(name, "cg"))
      completing = true;
    else if (const auto base = model::job_base_from_name(name))
      states.insert(*base);
    else
      return fail(Errc::einval, "invalid state={}; allowed: all, or job states such as pending, running, failed", name);
    return {};
  }
  bool takes(const Job& job) const {
    const bool by_state = states.empty() && !completing ? !job.state.finished()
                          : job.state.completing()      ? completing
                                                        : states.contains(job.state.base);
    return (all || by_state) && (!user || *user == job.request->user_name) &&
           (!account || *account == job.request->account) &&
           (!partition || std::ranges::count(split_names(job.partition), *partition) != 0);
  }
};

}  // namespace

std::string local_time_text(TimeS time) { return fmt::format("{:%F %T}", local_parts(time)); }

std::string moment_text(TimeS time, TimeS now) {
  const std::tm local = local_parts(time);
  return fmt::format("{:%F %H:%M} {}", local, local.tm_zone ? local.tm_zone : "") +
         (time > now ? fmt::format(" (in {})", span_text(time - now)) : "");
}

std::string span_text(std::int64_t s) {
  const auto with = [](std::int64_t rest, const char* unit) {
    return rest == 0 ? "" : fmt::format(" {} {}", rest, unit);
  };
  if (s < 60) return fmt::format("{} s", std::max<std::int64_t>(s, 0));
  if (s < 3600) return fmt::format("{} min", s / 60);
  return s < 86400 ? fmt::format("{} h{}", s / 3600, with(s / 60 % 60, "min"))
                   : fmt::format("{} d{}", s / 86400, with(s / 3600 % 24, "h"));
}

std::uint64_t most_node_memory_mib(const model::Allocation& allocation) {
  std::uint64_t most = 0;
  for (const model::NodeShare& share : allocation.shares) most = std::max(most, share.memory_mib);
  return most;
}

std::string exit_code_text(std::uint32_t status) {
  if (status >= kNoVal32) return "0:0";
  return (status & 0x7f) != 0 ? fmt::format("0:{}", status & 0x7f) : fmt::format("{}:0", status >> 8 & 0xff);
}

std::optional<std::string> exit_code_of(const Job& job) {
  return job.state.ended() ? std::optional(exit_code_text(job.exit_code)) : std::nullopt;
}

Result<JobLabel> parse_label(std::string_view label) {
  const std::size_t mark = label.find_first_of("_+");
  const bool has_part = mark != label.npos && !label.substr(mark).starts_with("_[") && label.substr(mark) != "_*";
  const auto id = as_number<std::uint32_t>(label.substr(0, mark)),
             part = as_number<std::uint32_t>(has_part ? label.substr(mark + 1) : "0");
  if (!id || !part)
    return fail(Errc::einval,
                "invalid job ID '{}'; allowed: 12, 12_3 (array task) or 12+1 (heterogeneous job component)", label);
  JobLabel named{.id = *id};
  if (has_part) (label[mark] == '_' ? named.task : named.component) = part;
  return named;
}

Result<const Job*> find_job(const State& state, const Viewer& viewer, std::string_view label) {
  FLURM_TRY(const JobLabel named, parse_label(label));
  const Job* job = named.task ? state.array_task({named.id}, *named.task) : state.job({named.id});
  if (const auto& part = named.component)
    job = job && job->het && *part < job->het->components.size()
              ? state.component(*job->het, job->het->components[*part])
              : nullptr;
  if (job && viewer.sees(*job)) return job;
  if (const fed::Member* origin = state.federation.member(model::origin_of({named.id}));
      origin && origin->id != state.federation.self)
    return fail(Errc::invalid_job_id, "job {} not found on this cluster; ask its origin, {}", label, origin->name);
  return fail(Errc::invalid_job_id, "job {} not found; use sacct for finished jobs, which are purged after MinJobAge",
              label);
}

std::optional<std::uint32_t> time_limit_of(const State& state, const Job& job) {
  const model::Partition* partition = job.time_limit == kNoVal32 ? state.partition(job.partition) : nullptr;
  return as_limit(partition ? model::time_limit_in(job, *partition) : job.time_limit);
}

std::optional<std::int64_t> time_left_of(const State& state, const Job& job, TimeS now) {
  const auto limit = has_live_usage(job) ? time_limit_of(state, job) : std::nullopt;
  if (!limit) return std::nullopt;
  return std::max<std::int64_t>(std::int64_t{*limit} * 60 - job.run_time(now), 0);
}

bool is_from_accounting(const State& state, const Job& job) {
  const Job* queued = state.job(job.id);
  return !queued || queued->request != job.request;
}

std::string_view node_state(const model::Node& node) {
  namespace flag = model::node_flag;
  const bool is_used = !node.jobs.empty() || !node.completing_jobs.empty();
  if (node.base == NodeBase::future) return "future";
  if (node.base == NodeBase::down || node.base == NodeBase::error) return "down";
  if (node.has(flag::powering_up | flag::reboot_issued)) return "powering_up";
  if (node.has(flag::powered_down | flag::powering_down)) return "powered_down";
  if (node.has(flag::no_respond) || node.base == NodeBase::unknown) return "down";
  if (node.has(flag::drain | flag::fail | flag::invalid_reg)) return is_used ? "draining" : "drained";
  if (!is_used) return "idle";
  return node.exclusive || node.cpus_used >= model::configured_amounts(node, "").cpus ? "allocated" : "mixed";
}

Load capacity_of(const State& state, const model::Node& node) {
  const model::Amounts all = model::configured_amounts(node, state.settings.gres_types);
  return {static_cast<std::int64_t>(all.cpus), static_cast<std::int64_t>(all.memory_mib),
          static_cast<std::int64_t>(model::gres_count(all.gres, "gpu"))};
}

Load load_of(const State& state, const model::Node& node) {
  return {std::min<std::uint32_t>(node.cpus_used, node.config.cpus), static_cast<std::int64_t>(node.memory_used),
          static_cast<std::int64_t>(state::allocated_gpus(state, node))};
}

Json job_json(const State& state, const Job& job, ctld::LargestNodes* largest) {
  Json out = Json::object();
  describe(state, job, io::now(), largest, [&](std::string_view name, const auto& value) { out.set(name, value); });
  return out;
}

Json job_row(const State& state, const Job& job, ctld::LargestNodes& largest) {
  const TimeS counted_at = job.state.running() ? std::max(job.start_time, job.suspend_time) : state.now;
  Json out = Json::list();
  describe(state, job, counted_at, &largest, [&](std::string_view, const auto& value) { out.add(value); });
  return out;
}

Json job_columns() {
  Json out = Json::list();
  Job any;
  any.request = std::make_shared<const model::JobRequest>();
  describe({}, any, {}, nullptr, [&](std::string_view name, const auto&) { out.add(name); });
  return out;
}

Json job_details(const State& state, const Job& job) {
  Json steps = Json::list(), shares = Json::list();
  const auto add_step = [&](const std::string& id, const std::string& name, const std::string& nodes, TimeS start) {
    steps.add(Json::object().set("id", id).set("name", name).set("nodes", nodes).set("start_time", start));
  };
  if (job.request->batch && !job.batch_host.empty() && !job.state.ended())
    add_step("batch", "batch", job.batch_host, job.start_time);
  state.for_steps_of(job.id, [&](const auto& step) {
    if (step->running())
      add_step(step->reserved() ? "interactive" : std::to_string(step->number()), step->request->name, step->nodes,
               step->start_time);
  });
  if (job.allocation)
    for (const model::NodeShare& share : job.allocation->shares)
      if (const model::Node* node = state.node(share.node))
        shares.add(Json::object()
                       .set("node", node->config.name)
                       .set("cpus", share.cpus)
                       .set("memory_mib", share.memory_mib)
                       .set("gpus", gpus_of(share)));
  return job_json(state, job).set("exit_code", exit_code_of(job)).set("steps", steps).set("allocation", shares);
}

Json node_json(const State& state, const model::Node& node) {
  const Load all = capacity_of(state, node), used = load_of(state, node);
  return Json::object()
      .set("name", node.config.name)
      .set("state", node_state(node))
      .set("reason", node.reason)
      .set("features", node.config.features)
      .set("gres", node.config.gres)
      .set("jobs", node.jobs.size())
      .set("cpus", all.cpus)
      .set("cpus_used", used.cpus)
      .set("memory_mib", all.memory_mib)
      .set("memory_mib_used", used.memory_mib)
      .set("gpus", all.gpus)
      .set("gpus_used", used.gpus);
}

Result<Report> node_details(const State& state, const Viewer& viewer, std::string_view name) {
  const model::Node* node = state.node(name);
  if (!node) return fail(Errc::invalid_node_name, "node {} not found", name);
  Json partitions = Json::list(), jobs = Json::list();
  for (const auto& each : state.partitions) {
    const bool is_shown = viewer.may(each->flags & model::partition_flag::hidden ? Action::view_hidden_partitions
                                                                                 : Action::view_partitions);
    if (is_shown && std::ranges::count(each->nodes, node->id) != 0) partitions.add(each->name);
  }
  for (const JobId id : node->jobs)
    if (const Job* job = state.job(id); job && viewer.sees(*job)) jobs.add(job_json(state, *job));
  return Report{
      Json::object()
          .set("node", node_json(state, *node))
          .set("partitions", partitions)
          .set("gres", node->config.gres)
          .set("os", node->os)
          .set("version", node->version)
          .set("comment", node->comment)
          .set("boot_time", node->boot_time)
          .set("reason_time", node->reason_time)
          .set("cpu_load", node->cpu_load < kNoVal32 ? std::optional(node->cpu_load / 100.0) : std::nullopt)
          .set("free_memory_mib", node->free_memory < kNoVal64 ? std::optional(node->free_memory) : std::nullopt)
          .set("jobs", jobs),
      ""};
}

Result<Report> job_list(const State& state, const Viewer& viewer, const std::map<std::string, std::string>& query) {
  JobFilter filter;
  for (const auto& [key, value] : query) FLURM_TRY_VOID(filter.read(key, value));
  std::vector<const Job*> found;
  state.jobs.for_each([&](std::uint64_t, const auto& job) {
    if (filter.takes(*job) && viewer.sees(*job)) found.push_back(job.get());
    return true;
  });
  Report out{Json::list(), ""};
  ctld::LargestNodes largest;
  for (std::size_t i = 0; i < std::min<std::size_t>(found.size(), filter.limit); ++i)
    out.json.add(job_json(state, *found[found.size() - 1 - i], &largest));
  return out;
}

Report node_list(const State& state) {
  constexpr const char* kLine = "{:<16} {:<12} {:>9} {:>17} {:>7} {:>5}  {}\n";
  Report out{Json::list(), fmt::format(kLine, "NODE", "STATE", "CPUS", "MEMORY(MiB)", "GPUS", "JOBS", "REASON")};
  const std::vector<std::uint32_t> reserved = ctld::reserved_flags(state, io::now());
  state.nodes.for_each([&](std::uint64_t id, const auto& node) {
    if (node->removed) return true;
    const Load all = capacity_of(state, *node), used = load_of(state, *node);
    const auto part = [&](std::int64_t Load::* what) { return fmt::format("{}/{}", used.*what, all.*what); };
    const bool is_reserved = id < reserved.size() && reserved[id] != 0;
    const std::string_view shown = is_reserved && node_state(*node) == "idle" ? "reserved" : node_state(*node);
    out.json.add(node_json(state, *node).set("reserved", is_reserved));
    out.text += fmt::format(kLine, node->config.name, shown, part(&Load::cpus), part(&Load::memory_mib),
                            part(&Load::gpus), node->jobs.size(), printable(node->reason));
    return true;
  });
  return out;
}

}  // namespace flurm::api
