// dbd/slurmdbd/both_databases.hpp — what an import and an export have in common.
#pragma once
#include "conf/other_conf.hpp"
#include "store/store.hpp"

namespace flurm::dbd {

/// Opens flurmdbd's database; for an SQLite file, root becomes SlurmUser first.
/// Errors: einval, `theirs` is not another database on MySQL or MariaDB; those of Store::open().
Result<std::unique_ptr<store::Store>> open_beside_slurmdbd(const conf::SlurmdbdConf& ours,
                                                           const conf::SlurmdbdConf& theirs);

}  // namespace flurm::dbd
