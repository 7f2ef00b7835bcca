// sim/federation_checks.hpp — invariants across clusters. A check returns the violation, or an empty string.
#pragma once
#include "sim/member_cluster.hpp"

namespace flurm::sim {

/// Every cluster has a leader that reaches all siblings and has nothing left to send them.
std::string check_links(const MemberClusters& clusters);
/// No job or copy is pending, locked or running.
std::string check_drained(const MemberClusters& clusters, const Ledger& ledger);
/// Every acknowledged job completed once, on a cluster that it allowed, unless its user cancelled it.
/// Requires that check_drained() passes.
std::string check_runs(const MemberClusters& clusters, const Ledger& ledger);

/// Runs that began on a cluster other than the job's origin.
std::uint64_t count_remote_runs(const MemberClusters& clusters, const Ledger& ledger);
/// The links, jobs and runs, one per line.
std::string describe_federation(const MemberClusters& clusters, const Ledger& ledger);

}  // namespace flurm::sim
