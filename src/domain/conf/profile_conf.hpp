// conf/profile_conf.hpp — which series a profile can have, and where HDF5 files go.
#pragma once
#include "conf/config.hpp"
#include "conf/other_conf.hpp"

namespace flurm::conf {

struct ProfileConf {
  std::string hdf5_directory;  ///< empty: no HDF5 files
  std::uint32_t hdf5_default = kProfileNone;
  bool lustre = false;
  std::uint32_t ofed_port = 0;  ///< 0: InfiniBand is not sampled
  std::vector<std::string> interfaces;
};

inline bool writes_hdf5(const Config& config) { return config.acct_gather_profile_type.ends_with("hdf5"); }

/// Reads the keys of acct_gather.conf for the plugins that `config` names.
Result<ProfileConf> parse_profile_conf(const Config& config, std::string_view text, const std::string& file,
                                       const IncludeText& include, std::vector<Diagnostic>& out);

}  // namespace flurm::conf
