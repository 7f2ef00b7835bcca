// conf/mpi_conf.hpp — mpi.conf(5).
#pragma once
#include <cstdint>
#include <string>
#include <vector>
#include "conf/lines.hpp"

namespace flurm::conf {

struct MpiConf {
  std::vector<std::string> env;  ///< NAME=VALUE, for the tasks and the PMIx server
  std::string tmp_directory;     ///< empty: TmpFS
  std::uint32_t timeout_s = 0;   ///< of a fence; 0: none
};

/// Errors: einval, with the first of the diagnostics.
Result<MpiConf> parse_mpi_conf(std::string_view text, const std::string& file, const IncludeText& include,
                               std::vector<Diagnostic>& out);

}  // namespace flurm::conf
