// translate/partition_qos.cpp — see partition_qos.hpp.
#include "translate/partition_qos.hpp"

namespace flurm::ctld {
namespace {

/// A misspelt name in these lists would open the partition.
Result<void> check_denied_names(const conf::Config& config, const acct::Books& books) {
  for (const conf::PartitionDef& partition : config.partitions) {
    for (const std::string_view name : conf::split_list(partition.deny_qos))
      if (const acct::Qos* qos = books.find_qos(std::string(name)); !qos || qos->deleted)
        return fail(Errc::invalid_qos, "partition {} has DenyQos={}, which does not exist", partition.name, name);
    for (const std::string_view name : conf::split_list(partition.deny_accounts))
      if (books.account_assocs(std::string(name)).empty())
        return fail(Errc::invalid_account, "partition {} has DenyAccounts={}, which does not exist", partition.name,
                    name);
  }
  return {};
}

}  // namespace

Result<void> check_partition_qos(const conf::Config& config, const acct::Books& books) {
  for (const conf::PartitionDef& partition : config.partitions) {
    const acct::Qos* qos = books.find_qos(partition.qos);
    if (!partition.qos.empty() && (!qos || qos->deleted))
      return fail(Errc::invalid_qos, "partition {0} has QOS={1}, which does not exist; run 'sacctmgr add qos {1}'",
                  partition.name, partition.qos);
  }
  return {};
}

Result<void> check_default_qos_list(std::string_view list, const acct::Books& books) {
  for (const std::string_view name : conf::split_list(list))
    if (const acct::Qos* qos = books.find_qos(name); !qos || qos->deleted)
      return fail(Errc::invalid_qos, "DefaultQOSList has QOS {0}, which does not exist; run 'sacctmgr add qos {0}'",
                  name);
  return {};
}

Result<void> check_accounting_names(const conf::Config& config, std::string_view default_qos_list,
                                    const acct::Books& books) {
  FLURM_TRY_VOID(check_partition_qos(config, books));
  FLURM_TRY_VOID(check_denied_names(config, books));
  return check_default_qos_list(default_qos_list, books);
}

}  // namespace flurm::ctld
