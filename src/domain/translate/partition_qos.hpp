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

/// The same for DenyQos and DenyAccounts, where a misspelt name opens the partition. Errors also: invalid_account.
Result<void> check_denied_names(const conf::Config& config, const acct::Books& books);

}  // namespace flurm::ctld
