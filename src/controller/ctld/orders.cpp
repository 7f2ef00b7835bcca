// ctld/orders.cpp — see orders.hpp.
#include "ctld/orders.hpp"

#include "base/debug_flags.hpp"
#include "base/log.hpp"
#include "base/plural.hpp"
#include "conf/other_conf.hpp"
#include "ctld/node_probe.hpp"
#include "io/worker.hpp"
#include "leader/accounting/database_guard.hpp"
#include "replicated_log/backup.hpp"

namespace flurm::ctld {
namespace {

constexpr std::size_t kReasonMax = 1000;
constexpr std::uint64_t kFenceMs = 3000;

io::Task<http::Response> set_drain(Core& core, Audit audit, state::SetDrain command) {
  const bool on = command.on;
  const Result<state::Reply> reply = co_await core.replica().propose(attributed(audit, std::move(command)));
  if (!reply) co_return control_failed(reply.error());
  if (reply->code != Errc::success) co_return control_failed(Error{reply->code, reply->text});
  co_return control_done(on ? "job submission is disabled; pending and running jobs are not affected"
                            : "job submission is enabled");
}

/// Everything that was acknowledged to anybody before this was asked is in it.
io::Task<http::Response> back_up(Core& core, bool replaces_older) {
  const Result<void> current = co_await core.replica().leader_proxy().fence(io::Deadline::in_ms(kFenceMs));
  if (!current)
    co_return control_failed(
        Error{current.error().code, current.error().text + "; this controller's state may be stale"});
  const Replica::Snapshot state = core.replica().snapshot();
  if (replaces_older && state->lineage.is_contradicted())
    co_return control_failed(Error{Errc::outdated, state->lineage.contradiction()});
  const std::uint64_t index = core.replica().applied();
  auto packing = io::on_worker(core.controller().loop, [state, index] {
    return replog::seal_backup({.cluster = state->settings.cluster_name, .format = state->format, .index = index,
                                .time = state->now, .state = state::save(*state)});
  });
  std::string file = co_await packing;
  co_return http::Response{200, "application/octet-stream", std::move(file)};
}

/// Only the client knows whether a backup has reached its disk. The audit record of this order sets the time in the
/// state.
io::Task<http::Response> acknowledge_backup() { co_return control_done("the backup is recorded"); }

/// The file on disk may have been edited since it was read.
io::Task<http::Response> loaded_slurm_conf(const Controller& c) {
  const std::string directory = c.config_file.substr(0, c.config_file.rfind('/') + 1);
  const auto loaded = [&](const std::string& path) -> Result<std::string> {
    const auto found = c.files.find(path.starts_with(directory) ? path.substr(directory.size()) : path);
    if (found == c.files.end()) return fail(Errc::io);
    return found->second;
  };
  std::string text = conf::includes_in_place(loaded("slurm.conf").value_or(""), c.config_file, loaded);
  co_return http::Response{200, "text/plain", std::move(text)};
}

io::Task<http::Response> run_cycle(Core& core) {
  constexpr std::uint64_t kLookMs = 10, kPatienceMs = 30'000;
  Controller& c = core.controller();
  const std::uint64_t passes = c.statistics.pass_us.count();
  c.leader.schedule_soon();
  for (std::uint64_t waited_ms = 0; c.statistics.pass_us.count() == passes; waited_ms += kLookMs) {
    if (!core.replicated_log().leads())
      co_return control_failed(kMisdirected, "this controller is not the leader, which runs the scheduler");
    if (c.replica.snapshot()->pending.empty()) co_return control_done("no pending jobs");
    if (waited_ms >= kPatienceMs)
      co_return control_failed(503, "no scheduling cycle completed within 30 s; CompleteWait may be delaying it");
    co_await io::sleep(c.loop, kLookMs);
  }
  co_return control_done(fmt::format("scheduling cycle over {} took {:.2f} ms",
                                     count_text(c.statistics.pass_queue_length, "pending job"),
                                     c.statistics.pass_last_us / 1000.0));
}

io::Task<http::Response> reset_time(Core& core) {
  if (const std::string& fault = core.controller().own_fault; !fault.empty())
    co_return control_failed(kMisdirected, fault);
  const TimeS now = io::now();
  const std::int64_t ahead_s = core.replica().snapshot()->now - now;
  auto proposal = core.replica().propose(state::ResetTime{now});
  const Result<state::Reply> reply = co_await proposal;
  if (!reply) co_return control_failed(reply.error());
  if (reply->code != Errc::success) co_return control_done(reply->text);
  log(Level::warn, "ctld.time_reset", {{"seconds", ahead_s}});
  core.controller().info_cache.clear();
  co_return control_done(fmt::format("the cluster's time was moved back by {} s", ahead_s));
}

io::Task<http::Response> accept_state(Core& core) {
  const bool was_contradicted = core.replica().lineage().is_contradicted();
  auto proposal = core.replica().propose(state::AcceptState{});
  const Result<state::Reply> reply = co_await proposal;
  if (!reply) co_return control_failed(reply.error());
  log(Level::warn, "ctld.state_accepted");
  co_return control_done(
      fmt::format("the controllers' state now overrules the nodes; jobs that it lacks will be terminated{}",
                  was_contradicted ? ". Pending jobs may have run, and are held until 'scontrol release'" : ""));
}

io::Task<http::Response> accept_database(Core& core) {
  if (!core.replicated_log().leads())
    co_return control_failed(kMisdirected, "this controller is not the leader, which connects to accounting");
  const Result<void> accepted = co_await core.controller().leader.database().accept();
  co_return accepted ? control_done("the controllers now use this database and its associations")
                     : control_failed(accepted.error());
}

io::Task<http::Response> set_trace(bool on) {
  trace_consensus(on);
  co_return control_done(on ? "logging all consensus events" : "consensus events follow the log level");
}

}  // namespace

bool changes_cluster(std::string_view path) {
  return path != "/api/upgrade" && path != "/api/cluster/trace" && path != "/api/cluster/skip-entry";
}

void add_orders(Control& control, Core& core) {
  control.on("/api/cluster/reset-time", [&core](std::uint32_t, const Arguments&) { return reset_time(core); });
  control.on("/api/cluster/accept-state", [&core](std::uint32_t, const Arguments&) { return accept_state(core); });
  control.on("/api/cluster/accept-database", [&core](std::uint32_t, const Arguments&) { return accept_database(core); });
  control.on_audited("/api/drain", [&core](Audit audit, Arguments arguments) -> io::Task<http::Response> {
    std::string reason = arguments.text("reason");
    if (reason.size() > kReasonMax)
      co_return control_failed(400, fmt::format("the reason is longer than {} bytes", kReasonMax));
    auto setting = set_drain(core, std::move(audit), {true, std::move(reason)});
    co_return co_await setting;
  });
  control.on("/api/backup", [&core](std::uint32_t, const Arguments& arguments) {
    return back_up(core, arguments.flag("replaces_older"));
  });
  control.on("/api/backup/written", [](std::uint32_t, const Arguments&) { return acknowledge_backup(); });
  control.on("/api/slurm-conf",
             [&core](std::uint32_t, const Arguments&) { return loaded_slurm_conf(core.controller()); });
  control.on("/api/scheduler/run-cycle", [&core](std::uint32_t, Arguments) { return run_cycle(core); });
  control.on("/api/nodes/test",
             [&core](std::uint32_t, const Arguments& a) { return probe_node(core.controller(), a.text("name")); });
  control.on("/api/cluster/trace", [](std::uint32_t, const Arguments& a) { return set_trace(a.flag("on")); });
  control.on_audited("/api/resume",
                     [&core](Audit audit, const Arguments&) { return set_drain(core, std::move(audit), {}); });
}

void add_cluster_orders(Control& control, ClusterOrders& orders) {
  using Carry = std::function<io::Task<Result<std::string>>(const Arguments&)>;
  const auto on = [&](const char* path, Carry order) {
    control.on(path, [order, &orders](std::uint32_t, Arguments arguments) -> io::Task<http::Response> {
      if (!orders.is_member())
        co_return control_failed(kMisdirected, "this controller is not a member of the cluster; use another one");
      const bool was_member = orders.has_member(arguments.text("name"));
      const Result<std::string> done = co_await order(arguments);
      // It ends, or was removed and has not heard of it: the leader takes nothing from it.
      if (!done && (done.error().code == Errc::eperm || orders.is_stopping()))
        co_return control_failed(kMisdirected, done.error().text, {{"was_member", was_member ? "true" : "false"}});
      co_return done ? control_done(*done) : control_failed(done.error());
    });
  };
  on("/api/cluster/add", [&](const Arguments& a) { return orders.add(a.text("name"), a.text("address")); });
  on("/api/cluster/remove", [&](const Arguments& a) { return orders.remove(a.text("name"), a.flag("was_member")); });
  on("/api/cluster/transfer-leadership", [&](const Arguments& a) { return orders.transfer(a.text("name")); });
  on("/api/cluster/force-election", [&](const Arguments&) { return orders.transfer(""); });
}

}  // namespace flurm::ctld
