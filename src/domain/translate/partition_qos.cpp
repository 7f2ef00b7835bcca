// translate/partition_qos.cpp — see partition_qos.hpp.
#include "translate/partition_qos.hpp"

#include "base/slurm_numbers.hpp"

namespace flurm::ctld {

Result<void> check_partition_qos(const conf::Config& config, const acct::Books& books) {
  if (!(config.accounting_storage_enforce & enforce_flag::qos)) return {};
  for (const conf::PartitionDef& partition : config.partitions) {
    const acct::Qos* qos = books.find_qos(partition.qos);
    if (!partition.qos.empty() && (!qos || qos->deleted))
      return fail(Errc::invalid_qos, "partition {0} has QOS={1}, which does not exist; run 'sacctmgr add qos {1}'",
                  partition.name, partition.qos);
  }
  return {};
}

}  // namespace flurm::ctld
