// sim/workload.cpp — see workload.hpp.
#include "sim/workload.hpp"

#include "base/hostlist.hpp"
#include "sim/state_checks.hpp"
#include "state/command.hpp"

namespace flurm::sim {

Workload::Workload(const std::vector<std::string>& controllers, const Nodes& nodes, const Judge& judge, Ledger& ledger,
                   Promises& promises, SiteSettings site, bool trace)
    : controllers_(controllers),
      nodes_(nodes),
      judge_(judge),
      ledger_(ledger),
      trace_(trace),
      site_(std::move(site)),
      requester_(World::the().add_machine("login"), controllers, wire::v26_05),
      allocations_(*World::the().machine("login"), controllers, promises),
      user_(requester_, judge, site_, promises, allocations_),
      administrator_(requester_, judge, site_, static_cast<std::uint32_t>(nodes.size())),
      accounting_(World::the().add_machine(kAccountingHost), chance(0.5)) {
  World& world = World::the();
  world.settings = site_.text();
  world.backfills_shortest_first = chance(0.3);
  world.run_program = std::bind_front(&Workload::run_program, this);
  world.on_applied = std::bind_front(&Workload::check_entry, this);
  ledger.may_oversubscribe = site_.suspends_or_fails || site_.power_saving;
  accounting_.start();
  requester_.start([this] { return run(); });
}

io::Task<> Workload::run() {
  for (;;) {
    auto pause = drains_ ? requester_.pause(500, 1000) : requester_.pause(0, 400);
    co_await pause;
    if (drains_ && !site_.has_inactive_limit) user_.cancel_abandoned();
    if (!drains_ && site_.accounting && chance(0.1)) accounting_.change_associations();
    if (drains_)
      administrator_.unblock();
    else if (chance(0.15))
      administrator_.act();
    else
      user_.act();
  }
}

bool Workload::run_program(const std::string& program, const std::string& argument) {
  if (program == kControllerProlog) return drains_ || chance(0.9);
  if (program != kSuspendProgram && program != kResumeProgram) return true;
  const HostSet names = HostSet::parse(argument).value();
  for (const auto& node : nodes_) {
    if (!names.contains(node->name())) continue;
    if (program == kSuspendProgram)
      World::the().at(World::the().now(), nullptr, [&node] { node->power_off(); });
    else if (drains_ || chance(0.95))
      node->power_on();
  }
  return true;
}

void Workload::check_entry(const state::ClusterState& state, const state::Entry& entry) {
  if (state.sequence <= checked_.sequence) return;
  if (trace_)
    fmt::print(stderr, "{:>12} us  entry {}: {} {}\n", World::the().now(), state.sequence,
               state::command_name(entry.command), state::describe(entry));
  for (const std::string& violation :
       {check_starts(checked_, state), check_given_back(state, ledger_.given_back), allocations_.check(state, entry)})
    if (!violation.empty()) ledger_.faults.push_back(violation);
  if (std::string lost = check_usage_kept(checked_, state); !lost.empty()) ledger_.faults.push_back(std::move(lost));
  checked_ = state;
}

std::string Workload::inject_fault(std::uint64_t for_ms) {
  return site_.accounting && chance(0.35) ? disturb_accounting(for_ms) : disturb_node(for_ms);
}

std::string Workload::disturb_accounting(std::uint64_t for_ms) {
  World& world = World::the();
  if (const std::string kind = chance(0.3) ? accounting_.replace_database(checked_) : ""; !kind.empty()) {
    accounting_.start();
    world.at(world.now() + for_ms * kMilli, nullptr, [this] {
      accounting_.put_database_back();
      accounting_.start();
    });
    return fmt::format("the accounting daemon has {} database for {} ms", kind, for_ms);
  }
  if (chance(0.4)) {
    accounting_.change_associations();
    accounting_.kill();
    world.at(world.now() + for_ms * kMilli, nullptr, [this] { accounting_.start(); });
    return "the accounting daemon is killed";
  }
  if (chance(0.2)) {
    accounting_.forget_controller();
    return "the accounting daemon forgets the controller";
  }
  const Controller* only = chance(0.3) ? judge_.leader() : nullptr;
  for_ms *= 3;
  for (const std::string& name : controllers_) {
    const Machine& controller = *world.machine(name);
    if (only && &only->machine() != &controller) continue;
    world.cut(accounting_.machine(), controller);
    world.at(world.now() + for_ms * kMilli, nullptr,
             [this, &controller] { World::the().join(accounting_.machine(), controller); });
  }
  accounting_.change_associations();
  return fmt::format("the accounting daemon is cut off from {} for {} ms", only ? "the leader" : "all", for_ms);
}

std::string Workload::disturb_node(std::uint64_t for_ms) {
  World& world = World::the();
  Node& node = *nodes_[world.random().between(0, nodes_.size() - 1)];
  if (chance(0.15)) {
    for_ms *= 3;
    node.set_spool_full(true);
    world.at(world.now() + for_ms * kMilli, nullptr, [&node] { node.set_spool_full(false); });
    return fmt::format("the spool of {} is full for {} ms", node.name(), for_ms);
  }
  if (!site_.suspends_or_fails || !node.running() || !chance(0.15)) return {};
  node.power_off();
  node.power_on();
  return node.name() + " reboots";
}

std::string Workload::check_end() const {
  if (std::string violation = check_drained(checked_); !violation.empty()) return violation;
  const Controller* leader = judge_.leader();
  return site_.accounting && leader ? accounting_.difference(checked_, leader->machine()) : "";
}

}  // namespace flurm::sim
