// sim/member_cluster.cpp — see member_cluster.hpp.
#include "sim/member_cluster.hpp"

#include "fmt/format.h"

namespace flurm::sim {

MemberCluster::MemberCluster(std::uint32_t cluster_id, std::string cluster_name, std::size_t controller_count,
                             Ledger& ledger)
    : id(cluster_id), name(std::move(cluster_name)), judge(controllers, ledger, promises) {
  World& world = World::the();
  Random& random = world.random();
  std::vector<Machine*> controller_machines, node_machines;
  std::vector<std::string> hosts;
  for (std::size_t i = 1; i <= controller_count; ++i) {
    Machine& machine = world.add_machine(fmt::format("{}-ctl{}", name, i));
    machine.federation_id = id;
    machine.clock_offset_us = static_cast<std::int64_t>(random.between(0, 4 * kSecond)) - 2'000'000;
    controller_machines.push_back(&machine);
    hosts.push_back(machine.name);
  }
  for (std::size_t i = 1, count = random.between(1, 2); i <= count; ++i)
    node_machines.push_back(&world.add_machine(fmt::format("{}-n{}", name, i)));
  const std::string conf = slurm_conf(controller_machines, node_machines, name);
  const auto snapshot_interval = static_cast<unsigned>(random.between(40, 400));
  for (Machine* machine : controller_machines)
    controllers.emplace_back(std::make_unique<Controller>(*machine, conf, snapshot_interval))->start();
  for (Machine* machine : node_machines) {
    nodes.push_back(std::make_unique<Node>(*machine, hosts, ledger));
    nodes.back()->start();
  }
  // Job lists are not checked, because an origin hides the jobs that run elsewhere.
  client = std::make_unique<Client>(world.add_machine(name + "-user"), hosts, promises, [] { return false; });
}

}  // namespace flurm::sim
