// sim/data_loss.hpp — empties, ages and swaps the data of controllers and nodes.
#pragma once
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "sim/controller.hpp"
#include "sim/node.hpp"

namespace flurm::sim {

class DataLoss {
 public:
  DataLoss(std::span<const std::unique_ptr<Controller>> founders, std::span<const std::unique_ptr<Node>> nodes)
      : founders_(founders), nodes_(nodes) {}

  /// Keeps an image of every disk, unless there is one. It waits for a cluster that has its identity.
  void take_images();
  /// Stops `victim` and damages its data directory, if the cluster must survive that now. Returns what it did, or
  /// nothing.
  std::string hit_controller(Controller& victim);
  /// The same for a node's stamp.
  std::string hit_node(Node& node);

  /// Restarts all controllers with empty or aged disks and StateSaveLocation, if the nodes can know. Returns what it
  /// did, or nothing.
  std::string replace_all();
  /// What is wrong a few seconds later; empty: nothing.
  std::string check_replaced() const;
  /// The administrator finds the right disks.
  void put_back();

 private:
  using Files = std::shared_ptr<wal::testing::SimulatedDisk>;
  using Directories = std::map<std::string, Files>;

  std::span<const std::unique_ptr<Controller>> founders_;
  std::span<const std::unique_ptr<Node>> nodes_;
  std::map<const Controller*, Files> images_, right_disks_;
  Directories shared_image_, right_shared_;
  std::map<const Node*, std::string> stamps_;
  Micros imaged_at_ = 0;
  bool has_hit_controller_ = false;
};

}  // namespace flurm::sim
