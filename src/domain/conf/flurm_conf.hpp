// conf/flurm_conf.hpp — flurm.conf: what FLURM needs and slurm.conf has no key for. Clients never read this file.
// Each key can also come from the environment as FLURM_<KEY IN CAPITALS>; the caller passes such values in.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/daily_window.hpp"
#include "base/result.hpp"
#include "conf/diagnostic.hpp"
#include "conf/exemptions.hpp"
#include "conf/lines.hpp"
#include "conf/lua_options.hpp"
#include "conf/recovery_policy.hpp"
#include "conf/retry_options.hpp"
#include "conf/web_options.hpp"
#include "model/backfill.hpp"

namespace flurm::conf {

struct FlurmConf {
  // Who the controllers are.
  std::string controller_name;           ///< this controller's name; empty: its host name. FLURM_NODE_NAME
  std::vector<std::string> controllers;  ///< all members, host or host:port; empty: this one alone. FLURM_CLUSTER_NODES
  std::string cookie;                    ///< the members' shared secret; never printed. FLURM_COOKIE
  std::string cookie_file;               ///< a file with it, which only its owner may read. FLURM_COOKIE_FILE
  std::uint16_t controller_port = 9101;  ///< controller to controller
  enum class LinkTls : std::uint8_t { no, prefer, require } link_tls = LinkTls::prefer;  ///< as cluster::LinkTls

  std::uint16_t http_port = 8080;  ///< the HTTP API; 0: none
  std::string http_address;        ///< numeric, for both ports; empty: where Slurm's port is
  /// Who reads jobs and nodes without a token: nobody, clients on the controller's machine, or all.
  enum class HttpRead : std::uint8_t { token, local, anybody } http_read = HttpRead::local;
  WebOptions web;
  std::optional<std::uint16_t> metrics_port;  ///< /metrics and /health alone; 0: none
  /// A site that moved or closed the API's port gets no second one unasked.
  std::uint16_t metrics_port_in_use() const { return metrics_port.value_or(http_port == FlurmConf().http_port ? 9090 : 0); }

  // Where things are.
  std::string ra_data_dir = "/var/lib/flurm/ra";      ///< the Raft log and its snapshots. FLURM_RA_DATA_DIR
  std::string log_dir;  ///< for logs that slurm.conf names no file for; empty: standard error

  // While slurmctld runs beside us.
  std::uint16_t shadow_port = 16817;  ///< where we answer Slurm's clients
  std::uint32_t sync_interval_s = 5;  ///< between looks at Slurm
  std::string slurm_address;          ///< host or host:port of slurmctld; empty: as slurm.conf says at first

  DailyWindow power_save_window;  ///< when idle nodes are powered down, in local time
  model::BackfillPolicy backfill;
  std::string default_qos_list;  ///< for jobs without --qos, such as "own,borrow"; empty: the association's default
  bool request_advice = false;   ///< sbatch says when recent runs used under half of their memory or time
  RetryRules retry_rules;
  RecoveryPolicy recovery_policy;
  LuaOptions lua;
  Exemptions exemptions;

  std::uint32_t audit_retention_s = 365 * 24 * 3600, audit_max_size_mib = 32;

  // Raft.
  std::uint32_t raft_election_timeout_ms = 400;  ///< the shortest; the longest is twice as long
  std::uint32_t raft_heartbeat_interval_ms = 50;
  std::uint32_t raft_snapshot_interval = 10000;  ///< log entries between snapshots

  std::uint16_t state_format =
      0;  ///< the newest form of the state that may come into use; 0: what all controllers know

  bool operator==(const FlurmConf&) const = default;
};

/// Values of the environment that concern FLURM ("FLURM_NODE_NAME" …); they win over the file.
using Environment = std::map<std::string, std::string>;

/// Reads flurm.conf. An empty `text` gives the defaults with `environment` applied.
Result<FlurmConf> parse_flurm_conf(std::string_view text, const std::string& file, const IncludeText& include,
                                   const Environment& environment, std::vector<Diagnostic>& out);

/// The IncludeText of flurm.conf.
Result<std::string> no_includes(const std::string& path);

struct FlurmConfParts {
  std::string cluster;                      ///< a flurm.conf with the cluster-wide keys, after their variables
  std::map<std::string, std::string> host;  ///< the file's other keys, which a controller reads only when it starts
};
/// Leaves out what it cannot read; parse_flurm_conf() reports that.
FlurmConfParts split_flurm_conf(std::string_view text, const Environment& environment);

/// Only these keys of such a file, for daemons that the rest of it does not concern.
Exemptions parse_exemptions(std::string_view text, const Environment& environment);

}  // namespace flurm::conf
