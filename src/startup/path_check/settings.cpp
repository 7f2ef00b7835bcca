// path_check/settings.cpp — see settings.hpp.
#include "path_check/settings.hpp"

#include <filesystem>
#include <initializer_list>
#include <string_view>
#include <utility>

#include "conf/power.hpp"
#include "exec/plugstack.hpp"

namespace flurm::path_check {
namespace {

using Paths = std::vector<ConfiguredPath>;
using enum ConfiguredPath::Rule;

std::filesystem::path absolute_path(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::absolute(path, ignored);
}

/// A value has one path per line.
void add_keys(Paths& paths, std::initializer_list<std::pair<const char*, std::string_view>> settings) {
  for (const auto& [key, value] : settings)
    for (const std::string_view path : conf::split_list(value, "\n")) paths.push_back({key, std::string(path)});
}

void add_files(Paths& paths, const std::string& conf_file, std::initializer_list<const char*> beside) {
  const std::filesystem::path file = absolute_path(conf_file);
  paths.push_back({"slurm.conf", file});
  for (const char* name : beside) paths.push_back({name, file.parent_path() / name, not_writable_if_exists});
}

void add_power_actions(Paths& paths, const conf::Config& config, bool on_node) {
  const auto add = [&](const char* key, const conf::PowerAction& action) {
    if (action.on_node == on_node && !action.argv.empty()) paths.push_back({key, action.argv.front()});
  };
  for (const conf::PowerAction& action : config.power_actions) add("PowerAction", action);
  if (const auto reboot = conf::reboot_action(config); reboot && reboot->name.empty()) add("RebootProgram", *reboot);
}

void add_plugins(Paths& paths, const conf::Config& config, const std::string& conf_file) {
  const std::string file = config.plugstack.empty()
                               ? (absolute_path(conf_file).parent_path() / "plugstack.conf").string()
                               : config.plugstack;
  paths.push_back({"plugstack.conf", file, not_writable_if_exists});
  std::vector<std::string> reported_elsewhere;
  const std::string directories = config.plugindir.empty() ? exec::default_plugin_dir() : config.plugindir;
  for (const auto& entry :
       exec::read_plugstack(file, reported_elsewhere).value_or(std::vector<exec::PlugstackEntry>())) {
    paths.push_back({"plugstack.conf", entry.file});
    paths.push_back({"plugstack.conf", exec::find_plugin(entry.plugin, directories)});
  }
}

}  // namespace

Paths paths_of_node(const conf::Config& config, const std::string& conf_file, const NodePaths& node) {
  Paths paths;
  add_files(paths, conf_file,
            {"acct_gather.conf", "cgroup.conf", "gres.conf", "helpers.conf", "job_container.conf", "mpi.conf",
             "namespace.yaml", "oci.conf"});
  const conf::JobContainerConf& container = node.job_container;
  add_keys(paths, {{"SlurmdSpoolDir", node.spool_directory},
                   {"Prolog", config.prolog},
                   {"Epilog", config.epilog},
                   {"TaskProlog", config.task_prolog},
                   {"TaskEpilog", config.task_epilog},
                   {"SrunProlog", config.srun_prolog},
                   {"SrunEpilog", config.srun_epilog},
                   {"HealthCheckProgram", config.health_check_program},
                   {"UnkillableStepProgram", config.unkillable_program},
                   {"BasePath", container.base_path},
                   {"InitScript", container.init_script},
                   {"CloneNSScript", container.clone_script},
                   {"CloneNSEpilog", container.clone_epilog},
                   {"user_ns_script", container.user_script}});
  for (const conf::PrivateMount& mount : container.mounts) paths.push_back({"base_path", mount.base_path});
  for (const conf::HelpersConf::Feature& feature : config.helpers.features) paths.push_back({"Helper", feature.helper});
  paths.push_back({"ProfileHDF5Dir", node.hdf5_directory, may_be_sticky});  // as it must be where root is squashed
  add_power_actions(paths, config, true);
  add_plugins(paths, config, conf_file);
  return paths;
}

Paths paths_of_controller(const conf::Config& config, const std::string& conf_file, const conf::WebOptions& web) {
  Paths paths;
  add_files(paths, conf_file, {"flurm.conf", "job_submit.lua", "burst_buffer.lua"});
  add_keys(paths, {{"StateSaveLocation", config.state_save_location},
                   {"PrologSlurmctld", config.prolog_slurmctld},
                   {"EpilogSlurmctld", config.epilog_slurmctld},
                   {"MailProg", config.mail_prog},
                   {"ResumeProgram", config.resume_program},
                   {"ResumeFailProgram", config.resume_fail_program},
                   {"SuspendProgram", config.suspend_program},
                   {"ResvProlog", config.resv_prolog},
                   {"ResvEpilog", config.resv_epilog},
                   {"SlurmctldPrimaryOnProg", config.slurmctld_primary_on_prog},
                   {"SlurmctldPrimaryOffProg", config.slurmctld_primary_off_prog},
                   {"JobCompPassScript", config.job_comp_pass_script}});
  if (config.job_comp_type == "jobcomp/script") paths.push_back({"JobCompLoc", config.job_comp_loc});
  paths.push_back({"HttpKeyFile", web.key_file, not_readable});
  add_power_actions(paths, config, false);
  return paths;
}

Paths paths_of_accounting(const conf::SlurmdbdConf& conf, const std::string& conf_file,
                          const std::vector<conf::Line>& lines) {
  Paths paths{{"slurmdbd.conf", absolute_path(conf_file)}};
  for (const conf::Line& line : lines)
    for (const auto& [key, value] : line.pairs)
      if (conf::same_word(key, "StoragePass") && !value.empty())
        paths.push_back({"StoragePass", absolute_path(line.file), not_readable});
  add_keys(paths, {{"ArchiveScript", conf.archive_script}, {"StoragePassScript", conf.storage_pass_script}});
  if (conf.storage_type.ends_with("/sqlite")) paths.push_back({"StorageLoc", conf.storage_loc});
  return paths;
}

}  // namespace flurm::path_check
