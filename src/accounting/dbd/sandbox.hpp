// dbd/sandbox.hpp — fits the sandbox of flurmdbd's systemd unit to the configuration (docs/operate/security.md).
#pragma once
#include <map>
#include <string>
#include "base/result.hpp"
#include "conf/other_conf.hpp"
#include "daemon/begin.hpp"

namespace flurm::dbd {

/// The text of each drop-in by its file name; empty for one that is not needed. No text of the configuration is
/// copied into them.
using DropIns = std::map<std::string, std::string>;

/// What the configuration needs beyond packaging/systemd/flurmdbd-strict.conf. `is_prepared`: the daemon's files exist,
/// and belong to SlurmUser.
DropIns sandbox_exceptions(const conf::SlurmdbdConf& conf, const daemon::Manner& manner, const daemon::Needs& needs,
                           bool is_prepared);

/// Writes them below /run, and reloads systemd if they have changed. Errors: einval (the unit's name), io.
Result<void> install_drop_ins(const std::string& unit, const DropIns& drop_ins);

}  // namespace flurm::dbd
