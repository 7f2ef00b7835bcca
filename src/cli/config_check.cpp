// cli/config_check.cpp — see config_check.hpp.
#include "cli/config_check.hpp"

#include <sys/stat.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <tuple>
#include <vector>

#include "cli/lua_check.hpp"
#include "cli/permission_warnings.hpp"
#include "cli/plugstack_check.hpp"
#include "cli/site.hpp"
#include "conf/confinement.hpp"
#include "conf/ipmi_conf.hpp"
#include "conf/mpi_conf.hpp"
#include "conf/other_conf.hpp"
#include "conf/power.hpp"
#include "conf/plugin_files.hpp"
#include "conf/profile_conf.hpp"
#include "conf/required_features.hpp"
#include "conf/support.hpp"
#include "conf/topology.hpp"
#include "config_loader/files.hpp"
#include "http/certificate.hpp"

namespace flurm::cli {
namespace {

using conf::Diagnostic;

constexpr std::string_view kGather = "acct_gather.conf";

bool check_file(const std::string& file, std::string_view name, std::vector<Diagnostic>& out);

/// Warnings, because login nodes share flurm.conf but not the key.
void check_certificate(const conf::WebOptions& web, std::string_view slurm_user, const conf::Report& report) {
  if (web.cert_file.empty()) return;
  if (const auto loaded = http::load_certificate(web.cert_file, web.key_file); !loaded)
    return report.warning("HttpCertFile", "a controller on this host cannot serve HTTPS: " + loaded.error().text);
  struct stat key{};
  if (slurm_user != "root" && stat(web.key_file.c_str(), &key) == 0 && key.st_uid == 0 &&
      (key.st_mode & (S_IRGRP | S_IROTH)) == 0)
    report.warning("HttpKeyFile", fmt::format("only root can read {}, but SlurmUser is {}", web.key_file, slurm_user));
}

/// The keys of the plugins that `config` names. Their parsers find the same syntax errors, which are reported once.
void check_gather_conf(const conf::Config& config, const Result<std::string>& read, const std::string& file,
                       std::vector<Diagnostic>& out) {
  const bool uses_influx = config.acct_gather_profile_type.ends_with("influxdb");
  if (uses_influx && !read) return conf::Report{out, file, 0}.error("", read.error().text);
  const std::string text = read.value_or("");
  std::vector<Diagnostic> found;
  std::ignore = conf::parse_profile_conf(config, text, file, read_conf, found);
  if (uses_influx) std::ignore = conf::parse_influx_conf(text, file, read_conf, found);
  if (config.acct_gather_energy_type.contains("ipmi"))
    std::ignore = conf::parse_ipmi_conf(text, file, read_conf, found);
  for (Diagnostic& each : found)
    if (std::ranges::find(out, each) == out.end()) out.push_back(std::move(each));
}

/// For an acct_gather.conf that is checked alone: the plugins that it has keys for.
conf::Config gather_plugins_of(const std::string& text, const std::string& file) {
  conf::Config config;
  config.acct_gather_energy_type = "ipmi";  // these three require no key
  config.acct_gather_interconnect_type = "ofed,sysfs";
  std::vector<Diagnostic> reported_later;
  for (const conf::Line& line : conf::read_lines(text, file, read_conf, reported_later).lines)
    for (const std::string plugin : {"hdf5", "influxdb"})
      if (conf::lower(line.pairs.front().key).starts_with("profile" + plugin)) config.acct_gather_profile_type = plugin;
  return config;
}

void check_gres_names(const conf::Config& config, const std::string& file, std::vector<Diagnostic>& out) {
  std::vector<Diagnostic> reported_later;
  for (const conf::Line& line : conf::read_lines(read_conf(file).value_or(""), file, read_conf, reported_later).lines)
    for (const auto& [key, value] : line.pairs)
      if (conf::same_word(key, "Name") && !conf::has_option(config.gres_plugins, value))
        conf::Report{out, line.file, line.number}.warning(key, fmt::format("{} is ignored: it is not in GresTypes", value));
}

/// A rule may also be meant for a partition that scontrol creates.
void check_recovery_rules(const conf::Config& config, const conf::FlurmConf& own, const conf::Report& report) {
  const auto check_partitions = [&](const char* key, const std::string& list) {
    for (const std::string_view name : split_names(list))
      if (std::ranges::none_of(config.partitions, [&](const auto& each) { return each.name == name; }))
        report.warning(key, fmt::format("slurm.conf has no partition {}", name));
  };
  for (const conf::RetryRule& rule : own.retry_rules.defaults) check_partitions("RetryDefault", rule.partition);
  for (const conf::RetryRule& rule : own.retry_rules.maxima) check_partitions("RetryMax", rule.partition);
  const conf::RecoveryPolicy& policy = own.recovery_policy;
  for (const conf::IdleGpuRule& rule : policy.idle_gpus) check_partitions("IdleGpus", rule.partition);
  check_partitions("NodeCheck", policy.node_check.partition);
  const auto covers_all = [](const conf::IdleGpuRule& rule) { return rule.partition.empty() && rule.qos.empty(); };
  if (policy.idle_gpus.end() - std::ranges::find_if(policy.idle_gpus, covers_all) > 1)
    report.warning("IdleGpus", "a line covers all jobs, so the lines after it never apply");
  const std::string& program = policy.node_check.program;
  for (const std::string& path : {program, program.substr(0, program.rfind('/')), policy.node_check.output})
    if (struct stat file{}; stat(path.c_str(), &file) == 0 && (file.st_mode & S_IWOTH) != 0)
      report.warning("NodeCheck", fmt::format("any user can write to {}, which the check uses as SlurmdUser", path));
  if (policy.node_check.reboots && !conf::reboot_action(config))
    report.warning("NodeCheck", "reboot has no effect without RebootProgram in slurm.conf");
  if (!policy.idle_gpus.empty() && config.job_acct_gather_type == "jobacct_gather/none")
    report.warning("IdleGpus", "GPUs are not measured without JobAcctGatherType in slurm.conf");
}

/// As the controller reads it, and then the files that only nodes read.
void check_slurm_conf(const std::string& file, std::vector<Diagnostic>& out) {
  const std::string folder = file.substr(0, file.rfind('/') + 1);
  const auto loaded = site::load_config(file);
  if (!loaded) return conf::Report{out, file, 0}.error("", loaded.error().text);
  out.insert(out.end(), loaded->diagnostics.begin(), loaded->diagnostics.end());
  const auto flurm_conf = site::load_flurm_conf(folder + "flurm.conf", out);
  if (const auto& config = loaded->config) {
    const std::string* yaml = loaded->file("topology.yaml");
    if (const auto read = conf::read_topologies(*config, yaml, loaded->file("topology.conf"), out); !read)
      conf::Report{out, folder + (yaml ? "topology.yaml" : "topology.conf"), 0}.error("", read.error().text);
    conf::check_node_features(*config, {out, file, 0});
    check_plugstack(config->plugstack.empty() ? folder + "plugstack.conf" : config->plugstack, config->plugindir, out);
    if (flurm_conf) site::check_controllers(*config, *flurm_conf, {out, file, 0});
    if (flurm_conf) check_recovery_rules(*config, *flurm_conf, {out, folder + "flurm.conf", 0});
    if (flurm_conf) check_lua_version(*config, flurm_conf->lua, {out, file, 0});
    if (flurm_conf) check_certificate(flurm_conf->web, config->slurm_user_name, {out, folder + "flurm.conf", 0});
    if (flurm_conf && config->job_submit_plugins.contains("lua"))
      check_lua_syntax(flurm_conf->lua, {out, folder + "job_submit.lua", 0});
    if (conf::has_burst_buffers(*config)) check_lua_syntax({}, {out, folder + "burst_buffer.lua", 0});
    const std::string gather_file = folder + std::string(kGather);
    check_gather_conf(*config, read_conf(gather_file), gather_file, out);
    check_gres_names(*config, folder + "gres.conf", out);
    warn_of_permissions(*config, flurm_conf ? flurm_conf->web : conf::WebOptions(), file, out);
    const std::string cgroup_file = folder + "cgroup.conf";
    std::vector<Diagnostic> reported_below;
    if (const auto cgroup = conf::parse_cgroup_conf(read_conf(cgroup_file).value_or(""), cgroup_file, read_conf, reported_below))
      conf::check_confinement(*config, *cgroup, {out, file, 0});
  }
  for (const char* other : {"gres.conf", "cgroup.conf", "job_container.conf", "namespace.yaml", "oci.conf", "mpi.conf"})
    if (access((folder + other).c_str(), F_OK) == 0) check_file(folder + other, other, out);
  // Only SlurmUser and root can read it.
  if (access((folder + "slurmdbd.conf").c_str(), R_OK) == 0) check_file(folder + "slurmdbd.conf", "slurmdbd.conf", out);
}

/// Reads `file` with the reader for its kind, told by its name; slurm.conf is what has no other name. True for that.
bool check_file(const std::string& file, std::string_view name, std::vector<Diagnostic>& out) {
  auto text = read_conf(file);
  if (!text) {
    conf::Report{out, file, 0}.error("", text.error().text);
  } else if (name == "gres.conf") {
    (void)conf::parse_gres_conf(*text, file, read_conf, out);
  } else if (name == "cgroup.conf") {
    (void)conf::parse_cgroup_conf(*text, file, read_conf, out);
  } else if (name == "job_container.conf") {
    (void)conf::parse_job_container_conf(*text, "", file, read_conf, out);
  } else if (name == "namespace.yaml") {
    if (auto read = conf::parse_namespace_conf(*text, "", file, out); !read && !conf::has_errors(out))
      conf::Report{out, file, 0}.error("", read.error().text);
  } else if (name == "plugstack.conf") {
    const auto loaded = site::load_config(file.substr(0, file.size() - name.size()) + "slurm.conf");
    check_plugstack(file, loaded && loaded->config ? loaded->config->plugindir : "", out);
  } else if (name == "oci.conf") {
    (void)conf::parse_oci_conf(*text, file, read_conf, out);
  } else if (name == "mpi.conf") {
    (void)conf::parse_mpi_conf(*text, file, read_conf, out);
  } else if (name == kGather) {
    check_gather_conf(gather_plugins_of(*text, file), text, file, out);
  } else if (name.ends_with(".lua")) {
    if (const auto own = site::load_flurm_conf(file.substr(0, file.size() - name.size()) + "flurm.conf", out))
      check_lua_syntax(own->lua, {out, file, 0});
  } else if (name == "topology.conf") {
    (void)conf::parse_topology_conf(*text, file, read_conf, out);
  } else if (name == "topology.yaml") {  // it refers to the nodes of slurm.conf
    check_slurm_conf(file.substr(0, file.size() - name.size()) + "slurm.conf", out);
  } else if (name == "flurm.conf" || name == "flurm.extra") {
    const auto read = site::load_flurm_conf(file, out);
    if (read) check_certificate(read->web, "root", {out, file, 0});
    const auto beside = site::load_config(file.substr(0, file.size() - name.size()) + "slurm.conf");
    if (read && beside && beside->config) check_recovery_rules(*beside->config, *read, {out, file, 0});
  } else if (name.ends_with("slurmdbd.conf")) {
    if (const auto read = conf::parse_slurmdbd_conf(*text, file, read_conf, out)) warn_of_permissions(*read, file, out);
  } else if (name == "helpers.conf") {
    conf::parse_helpers_conf(*text, file, read_conf, out);
  } else if (name == "burst_buffer.conf") {
    conf::parse_burst_buffer_conf(*text, file, read_conf, out);
  } else if (!conf::is_companion(name)) {
    check_slurm_conf(file, out);
    return true;
  }
  return false;
}

/// What the site keeps and what it loses; the losses last, where they are seen.
void print_verdicts(const std::string& file) {
  constexpr std::size_t kWidth = 100;
  std::vector<Diagnostic> said_before;
  const conf::Lines read = conf::read_lines(read_conf(file).value_or(""), file, read_conf, said_before);
  std::map<std::pair<conf::Setting::State, std::string>, std::string> groups;
  for (const auto& [each, line] : conf::settings_in("slurm.conf", read.lines)) {
    std::string& names = groups[{each.state, each.verdict()}];
    const std::string name = each.within.empty() ? each.name : fmt::format("{}:{}", each.within, each.name);
    names += names.empty() || names.size() - names.rfind('\n') + name.size() > kWidth ? "\n  " : " ";
    names += name;
  }
  for (const auto& [verdict, names] : groups) std::printf("%s:%s\n", verdict.second.c_str(), names.c_str());
}

}  // namespace

int config_check(const std::string& file) {
  std::vector<Diagnostic> out;
  const std::string name = file.substr(file.rfind('/') + 1);
  if (check_file(file, name, out) && !conf::has_errors(out)) print_verdicts(file);
  if (conf::is_companion(name) && name != "topology.yaml") conf::check_file_support(name, file, read_conf, out);

  // In the order of lines, not of the passes over them.
  std::ranges::stable_sort(out, {}, [](const Diagnostic& d) { return std::tie(d.file, d.line); });
  std::size_t errors = 0;
  for (const Diagnostic& d : out) {
    std::printf("%s\n", conf::to_string(d).c_str());
    errors += d.severity == conf::Severity::error;
  }
  std::printf("%zu error%s, %zu warning%s\n", errors, errors == 1 ? "" : "s", out.size() - errors,
              out.size() - errors == 1 ? "" : "s");
  return errors == 0 ? 0 : 1;
}

}  // namespace flurm::cli
