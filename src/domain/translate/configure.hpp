// translate/configure.hpp — from the configuration files to the command that brings them into the state.
#pragma once
#include "base/result.hpp"
#include "conf/config.hpp"
#include "state/cluster_state.hpp"
#include "state/command.hpp"

namespace flurm::ctld {

model::NodeConfig node_config(const conf::NodeDef& def);
/// MaxDBDMsgs, or its default.
std::uint32_t max_dbd_msgs(const conf::Config& config);
/// slurm_user: the uid of SlurmUser.
state::Configure configure_command(const conf::Config& config, std::uint32_t slurm_user,
                                   std::vector<model::Topology> topologies = {});
/// For Settings::digest. `command` is as configure_command() returned it; `format` is the one in use.
std::uint32_t configuration_digest(const state::Configure& command, std::uint16_t format);

/// ReconfigFlags: what operators have changed of the partitions since the last configuration stays when the files are
/// read again; with KeepPartInfo, partitions that are not in the file too.
/// Source: slurm 22.05 src/slurmctld/read_config.c _restore_part_state().
void keep_partitions(state::Configure& command, std::uint16_t reconfig_flags, const state::ClusterState& state);
/// Everything that scontrol has changed stays as it is in `current`.
void keep_changes_of_scontrol(state::Configure& command, const state::ClusterState& current);

}  // namespace flurm::ctld
