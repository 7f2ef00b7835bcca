// conf/confinement.hpp — what slurm.conf and cgroup.conf together ask of a node's cgroups.
#pragma once
#include "conf/config.hpp"
#include "conf/diagnostic.hpp"
#include "conf/other_conf.hpp"

namespace flurm::conf {

struct Confinement {
  bool cores = false, memory = false, devices = false;  ///< limits; memory includes swap
  bool tracking = false;                                ///< proctrack/cgroup
  bool accounting = false;                              ///< jobacct_gather/cgroup

  bool has_limits() const { return cores || memory || devices; }
  bool uses_cgroups() const { return has_limits() || tracking || accounting; }
};
Confinement confinement_of(const Config& config, const CgroupConf& cgroup);

/// Warns about settings that have no effect because another one is missing.
void check_confinement(const Config& config, const CgroupConf& cgroup, const Report& report);

}  // namespace flurm::conf
