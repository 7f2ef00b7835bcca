// simulator/setting_changes.hpp — the settings that a reconfiguration changes, by their names in slurm.conf.
#pragma once
#include <span>

#include "conf/lines.hpp"
#include "state/cluster_state.hpp"

namespace flurm::simulator {

struct SettingChange {
  std::string scope;          ///< "NodeName=n[1-4]", "PartitionName=debug", or empty for the cluster
  std::string key;            ///< empty: the whole scope is added or removed
  std::string before, after;  ///< empty: not set
  bool operator==(const SettingChange&) const = default;
};

/// Of all lines but those of nodes and partitions.
std::vector<SettingChange> changed_lines(std::span<const conf::Line> before, std::span<const conf::Line> after);

/// Of nodes, partitions and reservations. This includes what `scontrol update` has set and a reconfiguration reverts.
std::vector<SettingChange> changed_entities(const state::ClusterState& before, const state::ClusterState& after);

}  // namespace flurm::simulator
