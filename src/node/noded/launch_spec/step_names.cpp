// noded/launch_spec/step_names.cpp — see step_names.hpp.
#include "noded/launch_spec/step_names.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

#include "base/hostlist.hpp"
#include "base/log.hpp"
#include "conf/lines.hpp"

namespace flurm::noded {
namespace {

void add_numeric_host(std::vector<exec::NamedHost>& hosts, std::string_view name, const std::string& address) {
  std::array<char, 16> bytes{};
  const bool ipv4 = inet_pton(AF_INET, address.c_str(), bytes.data()) == 1;
  if (ipv4 || inet_pton(AF_INET6, address.c_str(), bytes.data()) == 1)
    hosts.push_back({.name = std::string(name), .address = std::string(bytes.data(), ipv4 ? 4 : 16)});
}

/// Cloud nodes and dynamic ones are not where slurm.conf says.
void add_hosts_of_job(std::vector<exec::NamedHost>& hosts, const wire::Cred& cred) {
  for (const std::string_view alias : conf::split_list(cred.job_alias_list)) {  // "c1:[10.0.0.5]:host5"
    const std::size_t open = alias.find(":["), close = alias.find("]:");
    if (open < close && close != std::string_view::npos)
      add_numeric_host(hosts, alias.substr(0, open), std::string(alias.substr(open + 2, close - open - 2)));
  }
  if (cred.job_node_addrs.empty()) return;
  const auto names = expand_hosts(cred.job_hostlist);
  for (std::size_t i = 0; names && i < std::min(names->size(), cred.job_node_addrs.size()); ++i)
    if (const std::string& bytes = cred.job_node_addrs[i].bytes; !bytes.empty())
      hosts.push_back({.name = (*names)[i], .address = bytes});
}

}  // namespace

std::optional<exec::StepNames> step_names(const wire::Cred& cred, const conf::Config& config) {
  if (!config.launch_params.enable_nss_slurm) return std::nullopt;
  const wire::Identity& id = cred.id;
  if (id.gr_names.empty()) {
    log(Level::warn, "noded.no_names",
        {{"job_id", cred.step_id.job_id.v},
         {"uid", id.uid},
         {"why", "the controller cannot resolve the user, or has not loaded enable_nss_slurm yet"}});
    return std::nullopt;
  }
  exec::StepNames names{.gecos = id.pw_gecos, .home = id.pw_dir, .shell = id.pw_shell, .groups = {}, .hosts = {}};
  for (std::size_t i = 0; i < std::min(id.gids.size(), id.gr_names.size()); ++i)
    names.groups.push_back({.gid = id.gids[i], .name = id.gr_names[i]});
  add_hosts_of_job(names.hosts, cred);
  for (const conf::NodeDef& node : config.nodes) add_numeric_host(names.hosts, node.name, node.addr);
  return names;
}

}  // namespace flurm::noded
