// leader/nodes/node_monitor.cpp — see node_monitor.hpp.
#include "leader/nodes/node_monitor.hpp"

#include <algorithm>
#include <utility>

#include "io/clock.hpp"
#include "leader/absence.hpp"
#include "state/rules.hpp"
#include "translate/info.hpp"
#include "translate/launch.hpp"
#include "wire/msg/daemon_control.hpp"
#include "wire/msg/kill_job.hpp"
#include "wire/msg/node_registration.hpp"

namespace flurm::ctld {
namespace {

using model::Node;
using model::NodeBase;

constexpr std::uint64_t kFollowerScanMs = 2000;
/// For a node that is already overdue, to respond to a new leader.
constexpr std::int64_t kLastChanceS = 2;
constexpr std::int64_t kPingWithoutTimeoutS = 10;

TimeS steady_now() { return {static_cast<std::int64_t>(io::monotonic_ms() / 1000)}; }

/// With clock skew, a registration cannot tell whether a job began before a reboot.
bool may_have_lost_jobs(const Node& node, TimeS now, std::int64_t ping_interval_s) {
  constexpr std::int64_t kClockSkewMaxS = 300;
  return !node.jobs.empty() && now - node.boot_time < kClockSkewMaxS + 2 * ping_interval_s;
}

/// A job that started less than BatchStartTimeout before `listed_at` is not missed in a registration of that time.
/// Returns when to ask for another one, or never.
TimeS second_look(const state::ClusterState& state, const Node& node, TimeS listed_at) {
  const std::int64_t young_s = state.settings.batch_start_timeout_s;
  const bool has_young_job = std::ranges::any_of(
      node.jobs, [&](JobId job) { return std::min(state.now, listed_at) - state.job(job)->start_time < young_s; });
  return has_young_job ? steady_now() + young_s + 1 : TimeS{};
}

/// The state has dropped the node's jobs without waiting for it, although its daemon may respond. A silent node is
/// cleaned up when it registers.
bool has_abandoned_jobs(const Node& before, const Node& node) {
  if (before.base == NodeBase::down || !is_monitored(before) || node.slurms) return false;
  return node.asleep() || (node.base == NodeBase::down && !node.has(model::node_flag::no_respond));
}

/// SuspendProgram may leave the daemon running, but a cloud node that is powered down has lost its address.
bool may_have_daemon(const Node& node) {
  return !node.removed && !node.slurms && node.base != NodeBase::future && !node.has(model::node_flag::external) &&
         !(node.has(model::node_flag::cloud) && !is_monitored(node));
}

/// A DOWN node was resumed, or marked as not responding by UNDRAIN.
bool needs_registration(const Node& before, const Node& node) {
  return before.base == NodeBase::down &&
         (node.base != NodeBase::down || (node.flags & ~before.flags & model::node_flag::no_respond) != 0);
}

/// With SlurmdTimeout=0, only these nodes are pinged. Source: slurm 26.05 src/slurmctld/ping_nodes.c ping_nodes().
bool is_unheard(const Node& node) { return node.base == NodeBase::unknown || node.has(model::node_flag::no_respond); }

bool health_check_wanted(const Node& node, std::uint16_t states) {
  if (node.base == NodeBase::down || node.base == NodeBase::unknown) return false;
  if ((states & conf::kHealthAny) == conf::kHealthAny) return true;
  const bool used = node.cpus_used != 0, full = node.cpus_used >= node.config.cpus;
  if (states & conf::kHealthNondrainedIdle && !used && !node.has(model::node_flag::drain)) return true;
  return (states & conf::kHealthIdle && !used) || (states & conf::kHealthAlloc && full) ||
         (states & conf::kHealthMixed && used && !full);
}

/// Whether a periodic check falls between two moments, given in seconds since the monitor started.
bool health_check_due(const conf::Config& config, const Node& node, std::int64_t nodes, std::int64_t from_s,
                      std::int64_t to_s) {
  const std::int64_t interval_s = config.health_check_interval;
  const std::uint16_t states = config.health_check_node_state;
  if (interval_s == 0 || states & (conf::kHealthStartOnly | conf::kHealthRebootOnly)) return false;
  const std::int64_t offset_s = states & conf::kHealthCycle ? node.id * interval_s / nodes : 0;
  return (from_s + offset_s) / interval_s != (to_s + offset_s) / interval_s && health_check_wanted(node, states);
}

}  // namespace

bool is_monitored(const Node& node) {
  return !node.removed && !node.slurms && node.base != NodeBase::future && !node.asleep() &&
         !node.has(model::node_flag::powered_down | model::node_flag::external);
}

NodeMonitor::NodeMonitor(ControllerContext& context, Delivery& delivery, Scheduler& scheduler)
    : context_(context),
      delivery_(delivery),
      scheduler_(scheduler),
      timer_(context.loop, [this] { beat(); }),
      follower_timer_(context.loop, [this] { note_silent_nodes(); }) {
  follower_timer_.start(kFollowerScanMs, kFollowerScanMs);
  delivery_.on_doubt([this](model::NodeId id) { ping_soon(id); });
}

PatientGate& NodeMonitor::gate_for(model::NodeId id) {
  const auto node = context_.replica.snapshot()->nodes.get(id);
  const bool is_silent = delivery_.is_silent(id) || (node && node->has(model::node_flag::no_respond));
  if (!is_silent) return gate_;
  return node && node->base == NodeBase::down ? down_gate_ : silent_gate_;
}

void NodeMonitor::ping_soon(model::NodeId id) {
  const auto node = context_.replica.snapshot()->nodes.get(id);
  if (!node || pinging_.contains(id)) return;
  if (!is_monitored(*node)) return delivery_.heard_from(id);  // no ping would end its silence
  io::spawn(ping(id, false));
}

void NodeMonitor::note_silent_nodes() {
  if (timer_.running()) return;
  const auto before = std::exchange(silent_since_, {});
  context_.replica.snapshot()->nodes.for_each([&](std::uint64_t, const auto& node) {
    if (is_monitored(*node) && node->base != NodeBase::down && node->has(model::node_flag::no_respond))
      silent_since_[node->id] = before.contains(node->id) ? before.at(node->id) : steady_now() - ping_interval_s();
    return true;
  });
}

void NodeMonitor::start() {
  const TimeS now = steady_now();
  beaten_ = started_ = energy_asked_ = now;
  const auto state = context_.replica.snapshot();
  changeable_ = state->settings.features.changeable;
  last_state_ = state;
  timer_.start(1000, 1000);
  watched_.clear();
  state->nodes.for_each([&](std::uint64_t, const auto& node) {
    if (!is_monitored(*node)) return true;
    const auto silent = silent_since_.find(node->id);
    Watch& watch = watched_[node->id] = {.last_heard = now, .asked = now};
    watch.look_again = second_look(*state, *node, state->now);
    if (silent != silent_since_.end() && node->has(model::node_flag::no_respond)) {
      watch.silent = true;
      watch.last_heard = std::min(now, std::max(silent->second, now - context_.config->slurmd_timeout + kLastChanceS));
    }
    io::spawn(ping(node->id, true));
    return true;
  });
}

void NodeMonitor::look() {
  if (!timer_.running()) return;
  const auto state = context_.replica.snapshot();
  const auto last = std::exchange(last_state_, state);
  // Earlier formats have not kept which nodes have a SPANK epilog.
  if (!last->follows(state::Rule::waits_for_epilogs) && state->follows(state::Rule::waits_for_epilogs))
    for (auto& [id, watch] : watched_)
      if (const Node* node = state->node(id); node && !node->version.empty())
        watch.look_again = std::max(watch.look_again, steady_now());
  PersistentMap<Node>::diff(last->nodes, state->nodes, [&](std::uint64_t, const auto& before, const auto& node) {
    if (!before || !node) return;
    if (before->last_response != node->last_response || node->removed) delivery_.heard_from(node->id);
    if (const auto watch = watched_.find(node->id); watch != watched_.end()) {
      if (needs_registration(*before, *node)) watch->second.is_resumed = true;
      // A daemon that restarts may have lost a launch, and may register with another controller.
      if (before->daemon_start_time != node->daemon_start_time)
        watch->second.look_again =
            std::max(watch->second.look_again, second_look(*state, *node, node->daemon_start_time));
    }
    if (!has_abandoned_jobs(*before, *node)) return;
    std::vector<std::shared_ptr<const model::Job>> runs;
    for (const auto* jobs : {&before->jobs, &before->completing_jobs})
      for (const JobId job : *jobs) runs.push_back(last->jobs.get(job.v));
    if (!runs.empty()) io::spawn(terminate_runs(node->id, std::move(runs)));
  });
}

io::Task<> NodeMonitor::terminate_runs(model::NodeId id, std::vector<std::shared_ptr<const model::Job>> runs) {
  // The node tells runs apart by their start times, so no later run may start in the same second as one of these.
  if (std::ranges::any_of(runs, [](const auto& run) { return run->start_time >= io::now(); })) {
    co_await io::sleep(context_.loop, 1000);
  }
  PatientGate& gate = gate_for(id);
  const auto place = co_await gate.enter();
  bool responds = true;
  for (std::size_t i = 0; i < runs.size() && responds; ++i) {
    responds = co_await terminate_run(id, runs[i]);
  }
  gate.leave(place);
  // As in Slurm, a node that responds returns to service. Without SlurmdTimeout, no ping would notice it.
  if (responds && context_.config->slurmd_timeout == 0 && context_.config->ret2service == 2 && watched_.contains(id))
    watched_.at(id).is_resumed = true;
}

io::Task<bool> NodeMonitor::terminate_run(model::NodeId id, std::shared_ptr<const model::Job> run) {
  const auto state = context_.replica.snapshot();
  const Node* node = state->node(id);
  if (!node || !timer_.running()) co_return false;
  if (std::ranges::binary_search(node->jobs, run->id)) co_return true;  // its next run replaces this one
  wire::KillJob message = kill_job_message(*state, *run);
  if (!run->state.completing()) message.job_state = static_cast<std::uint32_t>(model::JobBase::node_fail);
  // With --no-kill the run continues on other nodes, and its tasks on this one get SIGKILL.
  const model::Job* job = state->job(run->id);
  const bool continues =
      job && job->restart_count == run->restart_count && (job->state.running() || job->state.suspended());
  const auto type = continues ? wire::MsgType::REQUEST_ABORT_JOB : wire::MsgType::REQUEST_TERMINATE_JOB;
  const Result<rpc::Response> response = co_await delivery_.reach(*node, type, codec::pack(message, node_version(*node)));
  if (!response)
    log(Level::warn, "job.abort_failed",
        {{"job_id", run->id.v}, {"node", node->config.name}, {"error", response.error().text}});
  co_return response.has_value();
}

void NodeMonitor::stop() {
  timer_.stop();
  last_state_.reset();
  silent_since_.clear();
  for (const auto& [id, watch] : watched_)
    if (watch.silent) silent_since_[id] = watch.last_heard;
}

std::int64_t NodeMonitor::ping_interval_s() const {
  const std::int64_t timeout_s = context_.config->slurmd_timeout;
  return timeout_s == 0 ? kPingWithoutTimeoutS : std::max<std::int64_t>(timeout_s / 3, 1);
}

void NodeMonitor::heard_from(const std::string& name, TimeS listed_at) {
  const auto state = context_.replica.snapshot();
  if (const Node* node = state->node(name)) {
    delivery_.heard_from(node->id);
    Watch& watch = watched_[node->id];
    watch.last_heard = watch.asked = steady_now();
    watch.look_again = second_look(*state, *node, listed_at);
    watch.silent = watch.is_resumed = false;
  }
}

void NodeMonitor::tell_all(wire::MsgType type, const std::function<std::string(std::uint16_t version)>& pack,
                           const NodeFilter& only) {
  const auto state = context_.replica.snapshot();
  std::map<std::uint16_t, std::shared_ptr<const std::string>> bodies;
  state->nodes.for_each([&](std::uint64_t id, const auto& node) {
    const bool is_told = type == wire::MsgType::REQUEST_SHUTDOWN ? may_have_daemon(*node) : is_monitored(*node);
    if (!is_told || (only && !only(*node))) return true;
    auto& body = bodies[node_version(*node)];
    if (pack && !body) body = std::make_shared<const std::string>(pack(node_version(*node)));
    io::spawn(send(static_cast<model::NodeId>(id), type, body));
    return true;
  });
}

io::Task<> NodeMonitor::wait_until_told(io::Deadline deadline) {
  while (sending_ != 0 && deadline.left_ms() != 0) {
    co_await io::sleep(context_.loop, 5);
  }
}

void NodeMonitor::beat() {
  const TimeS now = steady_now();
  const auto state = context_.replica.snapshot();
  const TimeS before = beaten_;
  // While this process was stopped or had a fault of its own, nobody was asked: that is no silence of the nodes.
  const std::int64_t gap_s = now - std::exchange(beaten_, now);
  if (gap_s > kBeatLateS) log(Level::warn, "ctld.stood_still", {{"seconds", gap_s}});
  if (gap_s > kBeatLateS || context_.is_cut_off_from_nodes)
    for (auto& [id, watch] : watched_) watch.last_heard = std::min(watch.last_heard + gap_s, now);
  std::vector<model::NodeId> overdue;
  // What nodes said of features before these were changeable, as in an older format of the state, was not kept.
  if (changeable_ != state->settings.features.changeable) {
    changeable_ = state->settings.features.changeable;
    tell_all(wire::MsgType::REQUEST_NODE_REGISTRATION_STATUS);
  }
  const std::int64_t energy_every_s = context_.config->acct_gather_node_freq;
  const bool energy_due = energy_every_s != 0 &&
                          context_.config->acct_gather_energy_type != "acct_gather_energy/none" &&
                          now - energy_asked_ >= energy_every_s;
  if (energy_due) energy_asked_ = now;
  // What all nodes of a second said is one entry of the log, and changes nothing for jobs that wait.
  if (!energy_.empty()) io::spawn(keep({.measured = std::exchange(energy_, {})}));
  state->nodes.for_each([&](std::uint64_t key, const auto& node) {
    const auto id = static_cast<model::NodeId>(key);
    if (context_.config->health_check_node_state & conf::kHealthRebootOnly &&
        node->has(model::node_flag::reboot_issued))
      rebooting_.insert(id);
    if (!is_monitored(*node)) {
      watched_.erase(id);  // its silence so far is not held against it when it comes back
      return true;
    }
    auto [at, fresh] = watched_.try_emplace(id);
    Watch& watch = at->second;
    if (fresh) watch.last_heard = now;
    const bool rebooted = !node->has(model::node_flag::reboot_issued) && rebooting_.erase(id) != 0;
    if (!context_.config->health_check_program.empty() && !node->has(model::node_flag::invalid_reg) &&
        !delivery_.is_silent(id) &&
        (rebooted || health_check_due(*context_.config, *node, state->next_node_id, before - started_, now - started_)))
      io::spawn(send(id, wire::MsgType::REQUEST_HEALTH_CHECK));
    if (energy_due && !watch.silent && !node->has(model::node_flag::no_respond)) io::spawn(ask_energy(id));
    // Until a request has failed, a node is not overdue, for example after SlurmdTimeout was lowered.
    const std::int64_t timeout_s = context_.config->slurmd_timeout;
    if (watch.asked <= watch.last_heard && !watch.silent)
      watch.last_heard = std::max(watch.last_heard, now - ping_interval_s());
    if (timeout_s && node->base != NodeBase::down && watch.silent && now - watch.last_heard > timeout_s)
      overdue.push_back(id);
    if (watch.look_again && now >= watch.look_again) {
      watch.look_again = {};
      io::spawn(send(id, wire::MsgType::REQUEST_NODE_REGISTRATION_STATUS));
    }
    const std::int64_t every_s = watch.silent ? std::min<std::int64_t>(ping_interval_s(), 10) : ping_interval_s();
    // A node that was down may still run jobs that have ended or moved. Its registration lists them.
    const bool is_resumed = std::exchange(watch.is_resumed, false);
    const bool is_pinged = timeout_s != 0 || watch.silent || is_unheard(*node);
    if (is_resumed || (is_pinged && now - std::max(watch.asked, watch.last_heard) >= every_s)) {
      watch.asked = now;
      io::spawn(ping(id, is_resumed));
      if (!watch.silent && may_have_lost_jobs(*node, io::now(), every_s)) watch.look_again = now;
    }
    return true;
  });
  if (!overdue.empty() && !is_setting_down_) io::spawn(set_down(std::move(overdue)));
}

io::Task<> NodeMonitor::set_down(std::vector<model::NodeId> overdue) {
  is_setting_down_ = true;
  const bool is_confirmed = co_await context_.confirm_silence(overdue);
  std::erase_if(overdue, [&](model::NodeId id) { return !watched_.contains(id) || !watched_.at(id).silent; });
  if (is_confirmed && timer_.running() && !overdue.empty()) {
    state::NodesSeen seen;
    seen.down = std::move(overdue);
    co_await report(std::move(seen));
  }
  is_setting_down_ = false;
}

io::Task<> NodeMonitor::ping(model::NodeId id, bool wants_registration) {
  const auto [entry, is_first] = pinging_.try_emplace(id, false);
  if (!is_first) {
    entry->second = entry->second || wants_registration;
    co_return;
  }
  co_await ping_once(id, wants_registration);
  while (std::exchange(entry->second, false)) {
    co_await ping_once(id, true);
  }
  pinging_.erase(entry);
}

io::Task<> NodeMonitor::ping_once(model::NodeId id, bool wants_registration) {
  PatientGate& gate = gate_for(id);
  const auto place = co_await gate.enter();
  const TimeS begun = steady_now();
  auto state = context_.replica.snapshot();
  const Node* node = state->node(id);
  if (!node) {
    gate.leave(place);
    co_return;
  }
  // A node that has not shown itself since it was configured, or is down, has to register; a ping is not enough.
  const bool must_register =
      wants_registration || node->base == NodeBase::unknown || node->base == NodeBase::down || !node->protocol_version;
  const auto type = must_register ? wire::MsgType::REQUEST_NODE_REGISTRATION_STATUS : wire::MsgType::REQUEST_PING;
  Result<rpc::Response> response = co_await delivery_.reach(*node, type);
  gate.leave(place);
  if (!timer_.running()) co_return;
  const bool blames_clock = response && !was_heard(*response) && !context_.own_fault.empty();
  if (blames_clock ||
      (!response && (response.error().code == Errc::auth_cred_invalid || context_.is_cut_off_from_nodes))) {
    watched_[id].last_heard = steady_now();  // the fault is on this host
    co_return;
  }
  if (const Result<void> heard = response ? was_heard(*response) : Result<void>{}; !heard) response = fail(heard.error());
  state::NodesSeen seen;
  Watch& watch = watched_[id];
  if (!response) {
    // It has registered meanwhile, or its daemon may not have been started yet.
    if (watch.last_heard > begun || (wants_registration && node->base == NodeBase::unknown)) co_return;
    log(watch.silent ? Level::debug : Level::warn, "node.silent",
        {{"node", node->config.name}, {"error", response.error().text}});
    if (std::exchange(watch.silent, true) || node->has(model::node_flag::no_respond)) co_return;
    seen.silent.push_back(id);
  } else {
    const bool was_silent = watch.silent || node->has(model::node_flag::no_respond);
    watch.silent = false;
    watch.last_heard = steady_now();
    if (was_silent && !must_register) watch.look_again = watch.last_heard;  // it may have been down meanwhile
    if (!response->is<wire::PingSlurmdResponse>()) co_return;
    const auto& load = response->as<wire::PingSlurmdResponse>();
    if (!was_silent && load.cpu_load == node->cpu_load && load.free_mem == node->free_memory) co_return;
    if (must_register) co_return;  // its registration follows
    seen.answered.push_back({.node = id, .cpu_load = load.cpu_load, .free_memory = load.free_mem});
  }
  co_await report(std::move(seen));
}

io::Task<> NodeMonitor::report(state::NodesSeen seen) {
  for (model::NodeId id : seen.down) {
    const auto state = context_.replica.snapshot();
    if (const Node* node = state->node(id)) log(Level::error, "node.down", {{"node", node->config.name}});
  }
  co_await keep(std::move(seen));
  scheduler_.request();
}

io::Task<> NodeMonitor::send(model::NodeId id, wire::MsgType type, std::shared_ptr<const std::string> body) {
  if (!waiting_.insert_or_assign(std::pair(id, type), std::move(body)).second) co_return;
  ++sending_;
  PatientGate& gate = gate_for(id);
  const auto place = co_await gate.enter();
  body = std::move(waiting_.extract(std::pair(id, type)).mapped());
  const auto state = context_.replica.snapshot();
  if (const Node* node = state->node(id)) {
    if (type == wire::MsgType::REQUEST_SHUTDOWN)
      body = std::make_shared<const std::string>(codec::pack(wire::Shutdown{}, node_version(*node)));
    auto call = delivery_.reach(*node, type, body ? *body : "");
    const Result<rpc::Response> response = co_await call;
    if (!response)
      log(Level::verbose, "node.unreachable",
          {{"node", node->config.name}, {"type", wire::msg_type_name(type)}, {"error", response.error().text}});
  }
  gate.leave(place);
  --sending_;
}

io::Task<> NodeMonitor::ask_energy(model::NodeId id) {
  const std::pair request(id, wire::MsgType::REQUEST_ACCT_GATHER_UPDATE);
  if (!waiting_.try_emplace(request).second) co_return;
  const auto place = co_await gate_.enter();
  waiting_.erase(request);
  const auto state = context_.replica.snapshot();
  if (const Node* node = state->node(id)) {
    const Result<rpc::Response> response = co_await delivery_.ask(*node, wire::MsgType::REQUEST_ACCT_GATHER_UPDATE);
    // Of a node that is silent the pings tell.
    if (response && response->is<wire::AcctGatherNodeResponse>()) {
      const auto& answer = response->as<wire::AcctGatherNodeResponse>();
      if (!answer.energy.empty()) energy_.push_back({.node = id, .energy = node_energy(answer.energy.front())});
    }
  }
  gate_.leave(place);
}

io::Task<> NodeMonitor::keep(state::NodesSeen seen) {
  const Result<state::Reply> reply = co_await context_.replica.propose(std::move(seen));
  if (!reply) log(Level::warn, "node.report_not_committed", {{"error", reply.error().text}});
}

}  // namespace flurm::ctld
