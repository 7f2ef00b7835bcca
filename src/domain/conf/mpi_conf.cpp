// conf/mpi_conf.cpp — see mpi_conf.hpp.
#include "conf/mpi_conf.hpp"

#include "conf/key_file.hpp"

namespace flurm::conf {
namespace {

Result<void> pmix_environment(std::string_view value, MpiConf& out) {
  out.env.clear();
  for (const std::string_view entry : split_list(value, ";")) {
    if (!entry.contains('=') || entry.starts_with('=')) return fail(Errc::einval, "'{}' is not NAME=VALUE", entry);
    out.env.emplace_back(entry);
  }
  return {};
}

}  // namespace

Result<MpiConf> parse_mpi_conf(std::string_view text, const std::string& file, const IncludeText& include,
                               std::vector<Diagnostic>& out) {
  static const Key<MpiConf> kMpiKeys[] = {
      {.name = "PMIxCliTmpDirBase", .field = &MpiConf::tmp_directory},
      {.name = "PMIxEnv", .custom = pmix_environment},
      {.name = "PMIxTimeout", .field = &MpiConf::timeout_s},
  };
  return parse_key_file<MpiConf>(kMpiKeys, text, file, include, out);
}

}  // namespace flurm::conf
