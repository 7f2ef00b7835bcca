// conf/node_files.cpp — see node_files.hpp.
#include "conf/node_files.hpp"

#include <algorithm>
#include <tuple>

#include "conf/confinement.hpp"
#include "conf/exemptions.hpp"
#include "conf/ipmi_conf.hpp"
#include "conf/mpi_conf.hpp"
#include "conf/other_conf.hpp"
#include "conf/profile_conf.hpp"
#include "conf/support.hpp"

namespace flurm::conf {
namespace {

/// For an acct_gather.conf that is checked alone: the plugins that it has keys for.
Config gather_plugins_of(const std::vector<Line>& lines) {
  Config config;
  config.acct_gather_energy_type = "ipmi";  // these three require no key
  config.acct_gather_interconnect_type = "ofed,sysfs";
  for (const Line& line : lines)
    for (const std::string plugin : {"hdf5", "influxdb"})
      if (lower(line.pairs.front().key).starts_with("profile" + plugin)) config.acct_gather_profile_type = plugin;
  return config;
}

/// The keys of the plugins that `config` names. Their parsers find the same syntax errors, which are reported once.
void check_gather_conf(const Config& config, const std::string& text, const std::string& path, const IncludeText& read,
                       std::vector<Diagnostic>& out) {
  std::vector<Diagnostic> found;
  std::ignore = read_lines(text, path, read, found);
  std::ignore = parse_profile_conf(config, text, path, read, found);
  if (config.acct_gather_profile_type.ends_with("influxdb")) std::ignore = parse_influx_conf(text, path, read, found);
  if (config.acct_gather_energy_type.contains("ipmi")) std::ignore = parse_ipmi_conf(text, path, read, found);
  for (Diagnostic& each : found)
    if (std::ranges::find(out, each) == out.end()) out.push_back(std::move(each));
}

void check_gres_names(const Config& config, const std::vector<Line>& lines, std::vector<Diagnostic>& out) {
  for (const Line& line : lines)
    for (const auto& [key, value] : line.pairs) {
      if (!same_word(key, "Name") || has_option(config.gres_plugins, value)) continue;
      const Report report{out, line.file, line.number};
      if (config.gres_plugins.empty())  // the site has turned them off
        report.warning(key, fmt::format("{} is ignored: slurm.conf has no GresTypes", value));
      else
        report.critical(key, fmt::format("{} is not in GresTypes", value), "Name:" + value);
    }
}

}  // namespace

void check_node_file(std::string_view kind, const std::string& path, const IncludeText& read, const Config* config,
                     std::vector<Diagnostic>& out) {
  const Result<std::string> text = read(path);
  if (!text) return;
  std::vector<Diagnostic> reported_by_parser;
  if (kind == "acct_gather.conf") {
    check_gather_conf(config ? *config : gather_plugins_of(read_lines(*text, path, read, reported_by_parser).lines),
                      *text, path, read, out);
  } else if (kind == "cgroup.conf") {
    if (const auto cgroup = parse_cgroup_conf(*text, path, read, out); cgroup && config)
      check_confinement(*config, *cgroup, {out, path, 0});
  } else if (kind == "gres.conf") {
    std::ignore = parse_gres_conf(*text, path, read, out);
    if (config) check_gres_names(*config, read_lines(*text, path, read, reported_by_parser).lines, out);
  } else if (kind == "job_container.conf") {
    std::ignore = parse_job_container_conf(*text, "", path, read, out);
  } else if (kind == "mpi.conf") {
    std::ignore = parse_mpi_conf(*text, path, read, out);
  } else if (kind == "namespace.yaml") {
    const std::size_t before = out.size();
    if (const auto conf = parse_namespace_conf(*text, "", path, out); !conf && first_error(out, before).empty())
      Report{out, path, 0}.error("", conf.error().text);
  } else if (kind == "oci.conf") {
    std::ignore = parse_oci_conf(*text, path, read, out);
  }
  check_file_support(kind, path, read, out);
}

void leave_to_controller(std::vector<Diagnostic>& diagnostics) {
  constexpr std::string_view kEnforcedByNodes =
      "AcctGatherEnergyType,AcctGatherFilesystemType,AcctGatherInterconnectType,AcctGatherProfileType,AuthInfo,"
      "CommunicationParameters,CpuFreqDef,CpuFreqGovernors,CPUSpecList,DefRuntimePlugin,Epilog,GpuFreqDef,GresConf,"
      "HealthCheckNodeState,Include,JobAcctGatherFrequency,JobAcctGatherParams,JobContainerType,LaunchParameters,"
      "MemSpecLimit,NamespaceType,NodeFeaturesPlugins,Parameters,PrEpPlugins,Prolog,SlurmdParameters,"
      "SwitchParameters,SwitchType,TLSType,X11Parameters";
  for (Diagnostic& each : diagnostics) {
    const bool is_unknown_key = each.message.starts_with("is unknown");
    if (each.critical && !each.key.empty() && !is_unknown_key && !has_option(kEnforcedByNodes, each.key))
      downgrade(each, "left to the controller");
  }
}

}  // namespace flurm::conf
