// replica/restore.hpp — a controller's data directory made from a backup: `flurmctld -R FILE`.
#pragma once
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "conf/flurm_conf.hpp"
#include "replica/membership.hpp"

namespace flurm::ctld {

struct RestoreRequest {
  std::uint32_t next_job_id = 0;  ///< 0: far beyond that of the backup
  bool holds = true;              ///< jobs that may have run since the backup
  bool dry_run = false;
};

/// The members are those that the configuration names now. Returns what was restored, for people. Errors: corrupt (the
/// backup; also a format that this release does not know), einval (there is a log already; another cluster's backup), io.
Result<std::string> restore_backup(std::string_view backup, const conf::Config& config,
                                   const conf::FlurmConf& flurm_conf, const Membership& membership,
                                   const RestoreRequest& request);

}  // namespace flurm::ctld
