// acct/claim.hpp — what a job asks for and what it holds, counted by the TRES of the books.
#pragma once
#include <span>
#include <string_view>

#include "acct/policy.hpp"
#include "base/result.hpp"
#include "model/tres.hpp"

namespace flurm::acct {

/// Counts by TRES id, with what the partition bills for them, rounded down. Generic resources, licenses and buffers count
/// where the books have a TRES for them. `priority_flags`: PriorityFlags.
TresCounts count_tres(const Books& books, const model::Amounts& amounts, const model::Partition* partition,
                      std::uint16_t priority_flags);

/// The id of the partition's QOS; 0: it has none.
std::uint32_t partition_qos(const Books& books, const model::Partition* partition);

/// Whether the partition lets the account and the QOS in (AllowAccounts, DenyAccounts, AllowQos, DenyQos), which are
/// those of the association and QOS of these ids. An account is known only with accounting. Returns success,
/// invalid_account or invalid_qos. Source: slurm 22.05 src/slurmctld/partition_mgr.c part_policy_valid_acct(),
/// part_policy_valid_qos().
Errc admits(const Books& books, const model::Partition& partition, std::uint32_t assoc, std::uint32_t qos);

/// The same as a sentence, as Slurm says it; empty when it lets them in.
std::string why_not_admitted(const Books& books, const model::Partition& partition, std::uint32_t assoc,
                             std::uint32_t qos);

/// Flags of the QOS that let its jobs go beyond a partition's limits; `id` 0: none.
std::uint32_t qos_flags(const Books& books, std::uint32_t id);

/// The TRES for each bit of Job::limits_overridden that has one.
inline constexpr std::pair<std::uint8_t, TresId> kOverriddenTres[] = {{model::limit_override::cpus, tres_cpu},
                                                                      {model::limit_override::nodes, tres_node},
                                                                      {model::limit_override::memory, tres_mem}};

/// The job as limits see it, without its TRES.
Claimant claimant(const model::Job& job, std::uint32_t partition_qos);
/// A job that holds nodes, with them and what it holds of them.
Claimant holder(const Books& books, const model::Job& job, const model::Settings& settings,
                const model::Partition* partition);

inline bool counts_as_running(const model::Job& job) { return job.state.running() || job.state.suspended(); }
/// Until its time limit; -1: it has none.
std::int64_t remaining_s(const model::Job& job, TimeS now);

/// Calls `visit(holder, remaining_s)` for what runs. `partition_named`: look-up by name, null for none.
template <class PartitionNamed, class Visit>
void for_each_holder(const Books& books, const PersistentMap<model::Job>& active, const model::Settings& settings,
                     TimeS now, PartitionNamed&& partition_named, Visit&& visit) {
  active.for_each([&](std::uint64_t, const auto& job) {
    if (counts_as_running(*job))
      visit(holder(books, *job, settings, partition_named(job->partition)), remaining_s(*job, now));
    return true;
  });
}

/// What runs, as limits count it.
template <class PartitionNamed>
void begin_active(Policy& policy, const Books& books, const PersistentMap<model::Job>& active,
                  const model::Settings& settings, TimeS now, PartitionNamed&& partition_named) {
  for_each_holder(books, active, settings, now, partition_named,
                  [&](const Claimant& claim, std::int64_t left_s) { policy.begin(claim, left_s); });
}

}  // namespace flurm::acct
