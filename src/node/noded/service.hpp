// noded/service.hpp — the node daemon as a whole: configuration, server, supervisors, controller.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "daemon/options.hpp"
#include "noded/context/node_config.hpp"

namespace flurm::noded {

struct ServiceOptions {
  std::string conf_file;    ///< -f; empty with conf_server
  std::string conf_server;  ///< --conf-server: "host[:port],…"
  std::string node_name;    ///< -N; empty: found by the host's name
  std::string supervisor_program;
  daemon::Manner manner;
  bool clean_start = false;  ///< -c: forget which jobs ended here
  bool dynamic = false;      ///< -Z: a node that no file names
  std::string dynamic_conf;  ///< --conf: more about it, as on a NodeName line
  bool booted = false;       ///< -b: report the machine as booted now, for tests
  bool locks_memory = false;  ///< -M: stays out of the swap space
  std::string auth_info;      ///< --authinfo: as AuthInfo, until the configuration is there
  std::string parameters;     ///< --parameters: added to SlurmdParameters
  std::optional<std::string> future_feature;  ///< -F: becomes a FUTURE node, with this feature unless it is empty
  NodeInstance instance;
  std::vector<std::string> arguments;  ///< that a program gets which takes this one's place, without its own name
};

/// Reads the configuration, where it is in a file, and tries flurmstepd. Returns a line about this program. Errors: as run_service() gives
/// for a configuration that cannot be used.
Result<std::string> check_service(const ServiceOptions& options);
/// Lines as `slurmd -G` prints them; what is wrong with the files goes to standard error. Errors: as load_node().
Result<std::string> print_gres(const ServiceOptions& options);

/// Runs until it is told to stop; steps go on without it. On SIGUSR1 the program that stands under the name of this one by
/// now takes its place. Errors: what stopped the start.
Result<void> run_service(ServiceOptions options);

/// --emulate: stands for all of `nodes` (a host list, or ALL) until it is told to stop; see emulation.hpp. Of `options`
/// conf_file and manner count. Errors: as run_service(); einval (a port for two nodes, or too few file
/// descriptors).
Result<void> run_emulation(const ServiceOptions& options, const std::string& nodes);

/// -C: the hardware as `slurmd -C` prints it. `parameters`: as SlurmdParameters.
Result<std::string> print_hardware(const std::string& parameters = {});

}  // namespace flurm::noded
