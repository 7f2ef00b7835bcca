// conf/oci_conf.cpp — oci.conf(5): how containers are run.
#include "conf/key_file.hpp"
#include "conf/other_conf.hpp"

namespace flurm::conf {
namespace {

std::span<const Key<OciConf>> oci_keys() {
  using C = OciConf;
  constexpr Support kUsed = Support::acted;
  static const Key<C> kKeys[] = {
      {.name = "ContainerPath", .support = kUsed, .field = &C::container_path},
      {.name = "CreateEnvFile", .support = kUsed, .field = &C::create_env_file},
      {.name = "RunTimeCreate", .support = kUsed, .field = &C::create},
      {.name = "RunTimeDelete", .support = kUsed, .field = &C::remove},
      {.name = "RunTimeKill", .support = kUsed, .field = &C::kill},
      {.name = "RunTimeQuery", .support = kUsed, .field = &C::query},
      {.name = "RunTimeRun", .support = kUsed, .field = &C::run},
      {.name = "RunTimeStart", .support = kUsed, .field = &C::start},
  };
  return kKeys;
}

constexpr std::string_view kOciWithoutEffect[] = {
    "DebugFlags",    "DisableCleanup",    "DisableHooks", "EnvExclude", "FileDebug",  "IgnoreFileConfigJson",
    "MountSpoolDir", "RunTimeEnvExclude", "SrunArgs",     "SrunPath",   "StdIODebug", "SyslogDebug"};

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
  const KeyFile<OciConf> kind{.name = "oci.conf",
                              .keys = oci_keys(),
                              .without_effect = kOciWithoutEffect,
                              .why = "is accepted but has no effect in FLURM yet"};
  FLURM_TRY(OciConf conf, parse_key_file(kind, text, file, include, out));
  if (conf.run.empty() && (conf.create.empty() || conf.start.empty() || conf.query.empty()))
    Report{out, file}.error("RunTimeRun",
                            "is required unless RunTimeCreate, RunTimeStart and RunTimeQuery are all set");
  if (!conf.container_path.empty() && !names_a_place(conf.container_path))
    Report{out, file}.error("ContainerPath",
                            fmt::format("'{}' is not allowed; allowed: a path that begins with /, with "
                                        "%%, %j, %n, %s, %t, %u and %U",
                                        conf.container_path));
  if (auto error = first_error(out, before); !error.empty()) return fail(Errc::einval, "{}", error);
  return conf;
}

}  // namespace flurm::conf
