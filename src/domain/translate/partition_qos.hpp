// translate/partition_qos.hpp — checks the QOS that the configuration names against accounting.
#pragma once
#include "acct/books.hpp"
#include "base/result.hpp"
#include "conf/config.hpp"

namespace flurm::ctld {

/// Every partition's QOS must exist in accounting. Errors: invalid_qos.
/// Source: slurm 22.05 src/slurmctld/read_config.c _build_single_partitionline_info().
Result<void> check_partition_qos(const conf::Config& config, const acct::Books& books);

/// The same for DefaultQOSList.
Result<void> check_default_qos_list(std::string_view list, const acct::Books& books);

/// What a reconfiguration requires: both of the above, and that the names in DenyQos and DenyAccounts exist.
/// Errors: invalid_qos, invalid_account.
Result<void> check_accounting_names(const conf::Config& config, std::string_view default_qos_list,
                                    const acct::Books& books);

}  // namespace flurm::ctld
