// cli/permission_warnings.cpp — see permission_warnings.hpp.
#include "cli/permission_warnings.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <iterator>

#include "cli/site.hpp"
#include "conf/profile_conf.hpp"
#include "path_check/settings.hpp"

namespace flurm::cli {
namespace {

constexpr std::size_t kLocalNodesMax = 64;

/// The nodes of this host, or else the first: others usually have the same paths.
std::vector<conf::NodeDef> nodes_to_check(const conf::Config& config) {
  std::array<char, 256> buffer{};
  gethostname(buffer.data(), buffer.size() - 1);
  const std::string host = buffer.data(), short_host = host.substr(0, host.find('.'));
  std::vector<conf::NodeDef> nodes;
  for (const conf::NodeDef& node : config.nodes)
    if ((node.hostname == host || node.hostname == short_host) && nodes.size() < kLocalNodesMax) nodes.push_back(node);
  if (nodes.empty()) nodes.push_back(config.nodes.empty() ? conf::NodeDef{.name = short_host} : config.nodes.front());
  return nodes;
}

conf::JobContainerConf job_container_of(const conf::Config& config, const std::string& directory,
                                        const conf::NodeDef& node) {
  const bool is_yaml = config.namespace_type == "namespace/linux";
  if (!is_yaml && config.job_container_plugin != "job_container/tmpfs" && config.namespace_type != "namespace/tmpfs")
    return {};
  const std::string file = directory + (is_yaml ? "namespace.yaml" : "job_container.conf");
  const std::string text = read_conf(file).value_or("");
  std::vector<conf::Diagnostic> reported_elsewhere;
  conf::JobContainerConf container =
      (is_yaml ? conf::parse_namespace_conf(text, node.name, file, reported_elsewhere)
               : conf::parse_job_container_conf(text, node.name, file, read_conf, reported_elsewhere))
          .value_or(conf::JobContainerConf{});
  container.base_path = conf::expand_node_path(container.base_path, node);
  for (conf::PrivateMount& mount : container.mounts) mount.base_path = conf::expand_node_path(mount.base_path, node);
  return container;
}

void add_permission_warnings(const std::vector<path_check::ConfiguredPath>& paths, const std::string& slurm_user,
                             const conf::Report& report) {
  // An account that this host lacks owns nothing here.
  for (auto& [key, text] : path_check::check_paths(paths, auth::find_user(slurm_user).value_or(auth::User{})))
    report.warning(key, std::move(text));
}

}  // namespace

void warn_of_permissions(const conf::Config& config, const conf::WebOptions& web, const std::string& file,
                         std::vector<conf::Diagnostic>& out) {
  const std::string directory = file.substr(0, file.rfind('/') + 1), gather_file = directory + "acct_gather.conf";
  std::vector<conf::Diagnostic> reported_elsewhere;
  const auto profile =
      conf::parse_profile_conf(config, read_conf(gather_file).value_or(""), gather_file, read_conf, reported_elsewhere);
  std::vector<path_check::ConfiguredPath> paths = path_check::paths_of_controller(config, file, web);
  for (const conf::NodeDef& node : nodes_to_check(config)) {
    const path_check::NodePaths own{.spool_directory = conf::expand_node_path(config.slurmd_spooldir, node),
                                    .hdf5_directory = profile ? profile->hdf5_directory : "",
                                    .job_container = job_container_of(config, directory, node)};
    std::ranges::move(path_check::paths_of_node(config, file, own), std::back_inserter(paths));
  }
  add_permission_warnings(paths, config.slurm_user_name, {out, file, 0});
}

void warn_of_permissions(const conf::SlurmdbdConf& conf, const std::string& file, std::vector<conf::Diagnostic>& out) {
  std::vector<conf::Diagnostic> reported_elsewhere;
  const conf::Lines read = conf::read_lines(read_conf(file).value_or(""), file, read_conf, reported_elsewhere);
  add_permission_warnings(path_check::paths_of_accounting(conf, file, read.lines), conf.slurm_user, {out, file, 0});
}

}  // namespace flurm::cli
