// conf/restart_settings.cpp — see restart_settings.hpp.
#include "conf/restart_settings.hpp"

#include <functional>
#include <tuple>

namespace flurm::conf {

std::string settings_needing_restart(const Config& at_start, const Config& now, Reader reader) {
  std::string names;
  const auto compare = [&](std::string_view name, auto value_of) {
    if (std::invoke(value_of, at_start) != std::invoke(value_of, now))
      names += (names.empty() ? "" : ",") + std::string(name);
  };
  compare("ClusterName", &Config::cluster_name);
  compare("AuthType", &Config::authtype);
  compare("CredType", &Config::cred_type);
  compare("AuthInfo", [](const Config& c) {
    return std::tie(c.authinfo.socket, c.authinfo.ttl, c.authinfo.use_client_ids, c.authinfo.disable_sack);
  });
  compare("SlurmUser", &Config::slurm_user_name);
  compare("SlurmdUser", &Config::slurmd_user_name);
  compare("DisableIPv4", [](const Config& c) { return c.comm_params.disable_ipv4; });
  if (reader == Reader::controller) {
    compare("SlurmctldPort", [](const Config& c) { return std::tie(c.slurmctld_port, c.slurmctld_port_count); });
    compare("StateSaveLocation", &Config::state_save_location);
    compare("SlurmctldPidFile", &Config::slurmctld_pidfile);
    compare("NoCtldInAddrAny", [](const Config& c) { return c.comm_params.no_ctld_in_addr_any; });
    compare("disable_http", [](const Config& c) { return c.comm_params.disable_http; });
  } else {
    compare("SlurmdPort", &Config::slurmd_port);
    compare("SlurmdSpoolDir", &Config::slurmd_spooldir);
    compare("SlurmdPidFile", &Config::slurmd_pidfile);
    compare("NoInAddrAny", [](const Config& c) { return c.comm_params.no_in_addr_any; });
  }
  return names;
}

bool changes_identity(const Config& current, const Config& next) {
  return current.cluster_name != next.cluster_name || current.slurm_user_name != next.slurm_user_name;
}

}  // namespace flurm::conf
