// noded/context/node_config.hpp — which node this is, and what slurm.conf and cgroup.conf say about it.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "conf/config.hpp"
#include "conf/diagnostic.hpp"
#include "daemon/authentication.hpp"
#include "noded/context/node_context.hpp"

namespace flurm::noded {

struct NodeOptions {
  std::string conf_file;  ///< absolute path of slurm.conf
  std::string node_name;  ///< -N; empty: found by the host's name
  std::string log_file;   ///< -L; empty: SlurmdLogFile
  std::string supervisor_program;
  bool dynamic = false;      ///< -Z: no file names this node
  std::string dynamic_conf;  ///< --conf: more about it, as on a NodeName line
  NodeInstance instance;
  bool booted = false;       ///< -b: as if the machine had booted when this daemon started
  std::string parameters;    ///< --parameters: added to SlurmdParameters
};

struct LoadedNode {
  NodeSetup setup;
  conf::NodeDef node;           ///< our line of slurm.conf
  daemon::AuthenticationSettings authentication;
  /// The first critical error. The setup is then good enough for the jobs that are running, but for no new one.
  Result<void> enforceable;
};

/// Reads the files and looks at the machine. Problems of the configuration go to `problems`.
/// Errors: einval (the configuration cannot be used), invalid_node_name (we are none of its nodes), io, eperm,
/// communications_connection (the name service does not answer).
Result<LoadedNode> load_node(const NodeOptions& options, std::vector<conf::Diagnostic>& problems);

/// No more than it takes to speak to others: the machine is not looked at, and there is no spool. Errors: as above.
Result<LoadedNode> load_for_deputy(const std::string& conf_file, const std::string& node_name);

/// Nodes to be emulated.
struct EmulatedSite {
  struct Node {
    conf::NodeDef definition;
    NodeResources gres;  ///< as configured; no device files are looked at
  };
  conf::Config config;
  std::uint32_t slurm_user_id = 0;
  daemon::AuthenticationSettings authentication;
  std::string arch, os;  ///< of this machine
  std::vector<Node> nodes;
};

/// nodes: a host list, or ALL of the configuration. Errors: as load_node(); einval (two of them have one port).
Result<EmulatedSite> load_emulated(const std::string& conf_file, const std::string& nodes,
                                   std::vector<conf::Diagnostic>& problems);

/// This machine, with sockets and cores counted as SlurmdParameters say. Errors: io.
Result<Hardware> detect_own_hardware(const conf::NodeOptions& parameters);

/// Our name without the domain.
std::string short_host_name();

/// Index into config.nodes: by `name`, or where that is empty by host name, long or short.
std::optional<std::size_t> find_node(const conf::Config& config, const std::string& name, const std::string& host);

}  // namespace flurm::noded
