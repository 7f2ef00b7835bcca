// migrate/check.hpp — `flurm migrate check`: whether a take-over would work. It changes nothing.
#pragma once
#include <string>
#include <vector>

#include "conf/flurm_conf.hpp"
#include "config_loader/files.hpp"
#include "rpc/client.hpp"
#include "state/cluster_state.hpp"

namespace flurm::migrate {

struct Finding {
  enum class Is : std::uint8_t { good, warning, problem } is;
  std::string topic, text;
};

struct Checked {
  const site::LoadedConfig& loaded;
  const conf::FlurmConf& flurm_conf;
  const state::ClusterState& configured;  ///< from slurm.conf alone
  std::string listen_host;                ///< empty: all addresses
};

/// To be run as SlurmUser, on a loop that may be blocked. The arguments must outlive the task.
io::Task<std::vector<Finding>> check(rpc::Client& client, const Checked& site);

}  // namespace flurm::migrate
