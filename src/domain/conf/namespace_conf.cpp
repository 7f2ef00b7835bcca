// conf/namespace_conf.cpp — namespace.yaml(5), as one node reads it.
#include <algorithm>

#include "base/hostlist.hpp"
#include "conf/other_conf.hpp"
#include "conf/support_table.hpp"
#include "conf/values.hpp"
#include "conf/yaml.hpp"

namespace flurm::conf {
namespace {

Result<bool> namespace_flag(const Yaml& value) {
  const auto flag = yaml_bool(value.text);
  return flag && value.kind < Yaml::Kind::list ? Result<bool>(*flag) : parse_bool(value.text);
}

Result<void> take_directory(JobContainerConf& conf, std::string_view path) {
  if (!path.starts_with('/') || path == "/")
    return fail(Errc::einval, "'{}' cannot be a private directory; allowed: an absolute path other than /", path);
  conf.directories.emplace_back(path);
  return {};
}

Result<void> take_path(std::string& path, const Yaml& value) {
  if (!value.text.starts_with('/') && value.text != "none") return fail(Errc::einval, "must begin with '/'");
  path = value.text == "none" ? "" : value.text;
  return {};
}

Result<void> take_mount(JobContainerConf& conf, const Yaml& entry) {
  const Yaml* path = entry.find("path");
  if (!path) return fail(Errc::einval, "needs a path");
  FLURM_TRY_VOID(take_directory(conf, path->text));
  PrivateMount& mount = conf.mounts.emplace_back();
  if (const Yaml* options = entry.find("options")) mount.options = options->text;
  if (const Yaml* tmpfs = entry.find("tmpfs")) {
    FLURM_TRY(mount.tmpfs, namespace_flag(*tmpfs));
  }
  const Yaml* base = entry.find("base_path");
  return base ? take_path(mount.base_path, *base) : Result<void>{};
}

/// A list, or a string with commas. The support table reports unknown flags.
void take_clone_flags(JobContainerConf& conf, const Yaml& value) {
  std::string flags = value.text;
  for (const Yaml& each : value.items) flags += "," + each.text;
  conf.pid_namespace = conf.user_namespace = false;
  for (const std::string_view flag : split_list(flags, ", ")) {
    conf.pid_namespace |= same_word(flag, "CLONE_NEWPID");
    conf.user_namespace |= same_word(flag, "CLONE_NEWUSER");
  }
}

bool has_entries(const Yaml& value) { return value.kind != Yaml::Kind::null && value.kind != Yaml::Kind::dictionary; }

Result<void> take(JobContainerConf& conf, const std::string& key, const Yaml& value) {
  if (key == "base_path") return take_path(conf.base_path, value);
  if (key == "init_script") return take_path(conf.init_script, value);
  if (key == "clone_ns_script") return take_path(conf.clone_script, value);
  if (key == "clone_ns_epilog") return take_path(conf.clone_epilog, value);
  if (key == "user_ns_script") return take_path(conf.user_script, value);
  if (key == "clone_ns_flags") {
    take_clone_flags(conf, value);
  } else if (key == "auto_base_path") {
    FLURM_TRY(conf.auto_base_path, namespace_flag(value));
  } else if (key == "shared") {
    FLURM_TRY(conf.shared, namespace_flag(value));
  } else if (key == "clone_ns_script_wait" || key == "clone_ns_epilog_wait") {
    FLURM_TRY(const std::uint64_t seconds, parse_number(value.text, 0, kNoVal32));
    (key == "clone_ns_script_wait" ? conf.clone_script_wait_s : conf.clone_epilog_wait_s) =
        static_cast<std::uint32_t>(seconds);
  } else if ((key == "dirs" || key == "dir_confs") && has_entries(value)) {
    conf.directories.clear();
    conf.mounts.clear();
    for (const std::string_view directory : split_list(value.text)) FLURM_TRY_VOID(take_directory(conf, directory));
    for (const Yaml& each : value.items) FLURM_TRY_VOID(take_mount(conf, each));
  }
  return {};
}

bool names(const Yaml* nodes, std::string_view node_name) {
  if (!nodes) return false;
  std::vector<Yaml> all = nodes->items;
  if (nodes->kind != Yaml::Kind::list) all.push_back(*nodes);
  return std::ranges::any_of(all, [&](const Yaml& each) {
    const auto set = HostSet::parse(each.text);
    return set && set->contains(node_name);
  });
}

/// The key that `key` belongs under; "" for the top level. What is valid under options is also valid under defaults.
std::string_view parent_of(std::string_view key) {
  if (key == "defaults" || key == "node_confs") return "";
  return key == "nodes" || key == "options" ? "node_confs" : "options";
}

void check_node_entry(const Yaml& entry, const Report& report) {
  const Yaml* nodes = entry.find("nodes");
  if (!nodes || (nodes->text.empty() && nodes->items.empty()))
    return report.critical("node_confs", "an entry needs 'nodes:'");
  for (const Yaml& each : nodes->items.empty() ? std::vector{*nodes} : nodes->items)
    if (const auto set = HostSet::parse(each.text); !set)
      report.at(report.file, nodes->line).critical("nodes", set.error().text);
}

/// A wrong indentation or a missing '-' is still valid YAML. The support table reports unknown keys.
void check_layout(const Yaml& mapping, std::string_view parent, const Report& of_file) {
  for (const auto& [key, value] : mapping.members) {
    const Report report = of_file.at(of_file.file, value.line);
    if (value.kind == Yaml::Kind::null || key == "disable_bpf_token" || !find_setting("namespace.yaml", "", key))
      continue;
    const bool takes_options = key == "defaults" || key == "options";
    if (parent_of(key) != parent) {
      report.critical(key, "does not belong at this level; check its indentation");
    } else if (takes_options != (value.kind == Yaml::Kind::dictionary) ||
               (key == "node_confs" && value.kind != Yaml::Kind::list)) {
      report.critical(key, fmt::format("cannot be a {}; check for a missing or extra '-'", kind_name(value.kind)));
    } else if (takes_options) {
      check_layout(value, "options", report);
    } else if (key == "node_confs") {
      for (const Yaml& entry : value.items) {
        check_node_entry(entry, report);
        check_layout(entry, key, report);
      }
    }
  }
}

}  // namespace

Result<JobContainerConf> parse_namespace_conf(std::string_view text, std::string_view node_name,
                                              const std::string& file, std::vector<Diagnostic>& out) {
  const std::size_t before = out.size();
  JobContainerConf conf;
  const auto whole = parse_yaml(text);
  if (!whole) return fail(Errc::einval, "{}: {}", file, whole.error().text);
  if (whole->kind != Yaml::Kind::null && whole->kind != Yaml::Kind::dictionary)
    return fail(Errc::einval, "{}: expected a mapping with 'defaults:' or 'node_confs:'", file);
  check_layout(*whole, "", {out, file, 0});
  const auto take_all = [&](const Yaml* options) {
    if (!options) return;
    for (const auto& [key, value] : options->members) {
      const Report report{out, file, value.line};
      if (key == "dirs" && !conf.mounts.empty()) continue;  // dir_confs takes precedence
      if (auto taken = take(conf, key, value); !taken) report.error(key, taken.error().text);
    }
  };
  take_all(whole->find("defaults"));
  if (const Yaml* nodes = whole->find("node_confs")) {
    for (const Yaml& each : nodes->items) {
      if (!node_name.empty() && !names(each.find("nodes"), node_name)) continue;
      take_all(each.find("options"));
      if (!node_name.empty()) break;  // the first entry of a node counts (slurm 26.05 read_nsconf.c)
    }
  }
  // As in Slurm, unless plugins would then see a /proc without the step daemon.
  conf.entire_step = !conf.pid_namespace;
  if (auto error = first_error(out, before); !error.empty()) return fail(Errc::einval, "{}", error);
  return conf;
}

}  // namespace flurm::conf
