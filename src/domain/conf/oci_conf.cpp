// conf/oci_conf.cpp — oci.conf(5): how containers are run.
#include "conf/key_file.hpp"
#include "conf/other_conf.hpp"

namespace flurm::conf {
namespace {

/// A boolean until 22.05.
Result<void> create_env_file(std::string_view value, OciConf& out) {
  out.env_file_separator = same_word(value, "newline") ? '\n' : '\0';
  out.create_env_file = same_word(value, "newline") || same_word(value, "null") || parse_bool(value).value_or(false);
  if (out.create_env_file || same_word(value, "disabled") || parse_bool(value)) return {};
  return fail(Errc::einval, "'{}' is not allowed; allowed: null, newline, disabled", value);
}

std::span<const Key<OciConf>> oci_keys() {
  using C = OciConf;
  static const Key<C> kKeys[] = {
      {.name = "ContainerPath", .field = &C::container_path},
      {.name = "CreateEnvFile", .custom = create_env_file},
      {.name = "DisableCleanup", .field = &C::disable_cleanup},
      {.name = "DisableHooks", .field = &C::disable_hooks},
      {.name = "EnvExclude", .field = &C::env_exclude},
      {.name = "IgnoreFileConfigJson", .field = &C::ignore_config_json},
      {.name = "MountSpoolDir", .field = &C::mount_spool_dir},
      {.name = "RunTimeEnvExclude", .field = &C::runtime_env_exclude},
      {.name = "RunTimeCreate", .field = &C::create},
      {.name = "RunTimeDelete", .field = &C::remove},
      {.name = "RunTimeKill", .field = &C::kill},
      {.name = "RunTimeQuery", .field = &C::query},
      {.name = "RunTimeRun", .field = &C::run},
      {.name = "RunTimeStart", .field = &C::start},
  };
  return kKeys;
}

/// Of what the other patterns may say, the container itself is not known yet.
bool names_a_place(std::string_view pattern) {
  if (!pattern.starts_with('/')) return false;
  for (std::size_t at = pattern.find('%'); at != pattern.npos; at = pattern.find('%', at + 2))
    if (at + 1 == pattern.size() || std::string_view("%jnstuU").find(pattern[at + 1]) == std::string_view::npos)
      return false;
  return true;
}

}  // namespace

Result<OciConf> parse_oci_conf(std::string_view text, const std::string& file, const IncludeText& include,
                               std::vector<Diagnostic>& out) {
  const std::size_t before = out.size();
  FLURM_TRY(OciConf conf, parse_key_file(oci_keys(), text, file, include, out));
  if (conf.run.empty() && (conf.create.empty() || conf.start.empty() || conf.query.empty()))
    Report{out, file}.error("RunTimeRun",
                            "is required unless RunTimeCreate, RunTimeStart and RunTimeQuery are all set");
  if (!conf.container_path.empty() && !names_a_place(conf.container_path))
    Report{out, file}.critical(
        "ContainerPath",
        fmt::format("'{}' is not allowed; allowed: a path that begins with /, with %%, %j, %n, %s, %t, %u and %U",
                    std::exchange(conf.container_path, {})));
  if (auto error = first_error(out, before); !error.empty()) return fail(Errc::einval, "{}", error);
  return conf;
}

}  // namespace flurm::conf
