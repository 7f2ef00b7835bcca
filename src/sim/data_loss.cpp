// sim/data_loss.cpp — see data_loss.hpp.
#include "sim/data_loss.hpp"

#include <algorithm>
#include <utility>

#include "ctld/core.hpp"
#include "fmt/format.h"
#include "replicated_log/directory.hpp"

namespace flurm::sim {
namespace {

using wal::testing::SimulatedDisk;

std::shared_ptr<SimulatedDisk> image_of(SimulatedDisk& disk) {
  auto image = std::make_shared<SimulatedDisk>(World::the().random().next(), disk.path());
  for (const std::string& name : disk.list().value_or(std::vector<std::string>())) image->put(name, disk.bytes(name));
  return image;
}

/// It runs, and its log has the cluster's identity.
bool is_identified(const std::unique_ptr<Controller>& controller) {
  return controller->running() && !controller->machine().frozen && !controller->machine().disk.may_fail &&
         !controller->machine().disk.rotten && !controller->may_be_removed() &&
         controller->core().replicated_log().position().stored != 0 &&
         controller->core().replicated_log().identity().value_or(replog::Identity{}).id != 0;
}

bool is_contradicted(const std::unique_ptr<Controller>& controller) {
  return controller->running() && controller->core().replica().lineage().is_contradicted();
}

}  // namespace

void DataLoss::take_images() {
  World& world = World::the();
  if (imaged_at_ != 0 || !std::ranges::all_of(founders_, is_identified)) return;
  imaged_at_ = world.now();
  for (const auto& controller : founders_) images_[controller.get()] = image_of(*controller->machine().disk.files);
  for (const auto& [path, files] : world.directories) shared_image_[path] = image_of(*files);
  for (const auto& node : nodes_) {
    // Controllers that start from the images do not ask a node that they take to be down or off.
    const auto is_asked = [&](const std::unique_ptr<Controller>& controller) {
      const model::Node* known = controller->core().replica().snapshot()->node(node->name());
      return known && known->base != model::NodeBase::down && !known->asleep();
    };
    stamps_[node.get()] = std::ranges::all_of(founders_, is_asked) ? node->stamp().text() : "";
  }
}

std::string DataLoss::hit_controller(Controller& victim) {
  World& world = World::the();
  if (imaged_at_ == 0 || world.now() < imaged_at_ + kSecond || !std::ranges::all_of(founders_, is_identified))
    return {};
  // Without copies, the others must have the whole log, which only the first loss ensures.
  if (founders_.size() > 2 && std::exchange(has_hit_controller_, true)) return {};
  victim.kill(true);
  Machine& machine = victim.machine();
  switch (world.random().between(0, 2)) {
    case 0:
      world.give_disk(machine);
      return machine.name + " loses its disk";
    case 1: {
      machine.disk.files = image_of(*images_.at(&victim));
      replog::Mark mark = *replog::read_mark(*machine.disk.files).value();
      ++mark.identity.id;
      replog::write_mark(*machine.disk.files, mark).value();
      machine.disk.is_foreign = true;
      return machine.name + " gets the disk of another cluster";
    }
    default:
      machine.disk.files = image_of(*images_.at(&victim));
      return machine.name + " gets an old image of its disk";
  }
}

std::string DataLoss::hit_node(Node& node) {
  if (imaged_at_ == 0) return {};
  const std::uint64_t dice = World::the().random().between(0, 2);
  // It can serve another cluster only while this one does without it. Jobs would be that cluster's.
  const auto is_missed = [&](const std::unique_ptr<Controller>& controller) {
    if (!is_identified(controller)) return false;
    const model::Node* known = controller->core().replica().snapshot()->node(node.name());
    return known && known->base == model::NodeBase::down;
  };
  if (dice == 2 && (node.has_jobs() || node.running() || !std::ranges::all_of(founders_, is_missed))) return {};
  node.set_stamp(dice == 0 ? "" : dice == 1 ? stamps_.at(&node) : "flurm-cluster 1 1 999999 9999999999");
  return fmt::format("the stamp of {} is {}", node.name(),
                     dice == 0   ? "lost"
                     : dice == 1 ? "aged"
                                 : "another cluster's");
}

std::string DataLoss::replace_all() {
  World& world = World::the();
  if (imaged_at_ == 0 || !std::ranges::all_of(founders_, is_identified)) return {};
  const state::ClusterState& state = *founders_.front()->core().replica().snapshot();
  const bool ages = world.random().chance(0.5);
  const auto can_know = [&](const std::unique_ptr<Node>& node) {
    const model::Node* known = state.node(node->name());
    if (!node->running() || !known || known->has(model::node_flag::cloud)) return false;
    if (!ages) return node->has_running_job();
    return !stamps_.at(node.get()).empty() && node->stamped_at() > imaged_at_ + 3 * kSecond;
  };
  if (std::ranges::none_of(nodes_, can_know)) return {};

  right_shared_ = std::exchange(world.directories, ages ? shared_image_ : Directories());
  for (const auto& controller : founders_) {
    controller->kill(false);
    Machine& machine = controller->machine();
    right_disks_[controller.get()] = machine.disk.files;
    world.give_disk(machine);
    if (ages) machine.disk.files = image_of(*images_.at(controller.get()));
  }
  for (const auto& controller : founders_) controller->start();
  return fmt::format("all controllers start with {} disks", ages ? "old" : "empty");
}

std::string DataLoss::check_replaced() const {
  return std::ranges::any_of(founders_, is_contradicted) ? "" : "the nodes have not contradicted a wrong state";
}

void DataLoss::put_back() {
  for (const auto& controller : founders_) {
    controller->kill(false);
    controller->machine().disk.files = right_disks_.at(controller.get());
  }
  World::the().directories = right_shared_;
  for (const auto& controller : founders_) controller->start();
}

}  // namespace flurm::sim
