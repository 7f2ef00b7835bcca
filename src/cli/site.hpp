// cli/site.hpp — which cluster a command is about: its configuration files, and what they say.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "conf/config.hpp"
#include "conf/flurm_conf.hpp"

namespace flurm::cli {

/// slurm.conf of the local cluster in `local_dir`; where that is empty, SLURM_CONF, FLURM_CONFIG_FILE or
/// /etc/slurm/slurm.conf. Errors: io, no local cluster there.
Result<std::string> slurm_conf_path(const std::string& local_dir);

/// The text of a configuration file. Errors: io, too long for one.
Result<std::string> read_conf(const std::string& path);

/// What it says. Errors: io, einval.
Result<conf::Config> load_slurm_conf(const std::string& local_dir);

/// flurm.conf beside that slurm.conf; it may be missing. FLURM_* of the environment wins, except for a local cluster,
/// which has settings of its own. Errors: einval.
Result<conf::FlurmConf> load_flurm_conf(const std::string& local_dir);

/// How to reach the controllers.
struct Site {
  std::vector<std::string> hosts;  ///< as clients reach them, in the order of the SlurmctldHost lines
  std::vector<std::string> names;  ///< of the same
  std::uint16_t http_port = 0;
  conf::WebOptions web;
  std::string munge_socket;  ///< empty: the system's
  std::vector<std::string> sack_sockets;  ///< of AuthType=auth/slurm; empty: MUNGE makes the credentials
};
/// Errors: io, einval.
Result<Site> find_site(const std::string& local_dir);

}  // namespace flurm::cli
