// conf/namespace_conf.cpp — namespace.yaml(5), as one node reads it.
#include <algorithm>

#include "base/hostlist.hpp"
#include "conf/other_conf.hpp"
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

Result<void> take(JobContainerConf& conf, const std::string& key, const Yaml& value, const Report& report) {
  if (key == "auto_base_path") {
    FLURM_TRY(conf.auto_base_path, namespace_flag(value));
  } else if (key == "shared") {
    FLURM_TRY(conf.shared, namespace_flag(value));
  } else if (key == "base_path" || key == "init_script") {
    if (!value.text.starts_with('/') && value.text != "none") return fail(Errc::einval, "must begin with '/'");
    (key == "base_path" ? conf.base_path : conf.init_script) = value.text == "none" ? "" : value.text;
  } else if (key == "dirs") {
    conf.directories.clear();
    for (const std::string_view directory : split_list(value.text)) FLURM_TRY_VOID(take_directory(conf, directory));
  } else if (key == "dir_confs") {
    conf.directories.clear();
    for (const Yaml& each : value.items) {
      const Yaml* path = each.find("path");
      if (!path) return fail(Errc::einval, "needs a path");
      if (path->text.contains('%'))
        report.warning(key, fmt::format("{} is not made private: patterns are not implemented", path->text));
      else
        FLURM_TRY_VOID(take_directory(conf, path->text));
    }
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

}  // namespace

Result<JobContainerConf> parse_namespace_conf(std::string_view text, std::string_view node_name,
                                              const std::string& file, std::vector<Diagnostic>& out) {
  const std::size_t before = out.size();
  JobContainerConf conf;
  const auto whole = parse_yaml(text);
  if (!whole) return fail(Errc::einval, "{}: {}", file, whole.error().text);
  if (whole->kind != Yaml::Kind::null && whole->kind != Yaml::Kind::dictionary)
    return fail(Errc::einval, "{}: expected a mapping with 'defaults:' or 'node_confs:'", file);
  const auto take_all = [&](const Yaml* options) {
    for (const auto& [key, value] : options ? options->members : std::vector<Yaml::Member>{}) {
      const Report report{out, file, value.line};
      if (auto taken = take(conf, key, value, report); !taken) report.error(key, taken.error().text);
    }
  };
  take_all(whole->find("defaults"));
  if (const Yaml* nodes = whole->find("node_confs"))
    for (const Yaml& each : nodes->items)
      if (names(each.find("nodes"), node_name)) take_all(each.find("options"));
  if (auto error = first_error(out, before); !error.empty()) return fail(Errc::einval, "{}", error);
  return conf;
}

}  // namespace flurm::conf
