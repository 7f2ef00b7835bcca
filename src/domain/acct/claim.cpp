// acct/claim.cpp — see claim.hpp.
#include "acct/claim.hpp"

#include <algorithm>

#include "base/words.hpp"
#include "fmt/core.h"
#include "model/licenses.hpp"

namespace flurm::acct {
TresCounts count_tres(const Books& books, const model::Amounts& amounts, const model::Partition* partition,
                      std::uint16_t priority_flags) {
  TresCounts counts;
  if (amounts.cpus) counts[tres_cpu] = amounts.cpus;
  if (amounts.memory_mib) counts[tres_mem] = amounts.memory_mib;
  if (amounts.nodes) counts[tres_node] = amounts.nodes;
  for (auto at = books.tres.rows().lower_bound(tres_first_dynamic); at != books.tres.rows().end(); ++at) {
    std::uint64_t count = 0;
    if (at->second->type == "gres") count = model::gres_count(amounts.gres, at->second->name);
    if (at->second->type == "license") count = model::license_count(amounts.licenses, at->second->name);
    if (at->second->type == "bb" && at->second->name == "lua") count = amounts.buffer_mib;
    if (count) counts[at->first] = count;
  }
  counts[tres_billing] = static_cast<std::uint64_t>(model::billing(amounts, partition, priority_flags));
  return counts;
}

std::uint32_t partition_qos(const Books& books, const model::Partition* partition) {
  if (!partition || partition->qos.empty()) return 0;
  const Qos* qos = books.find_qos(partition->qos);
  return qos && !qos->deleted ? qos->id : 0;
}

Errc admits(const Books& books, const model::Partition& partition, std::uint32_t assoc_id, std::uint32_t qos_id) {
  const auto restricts = [](const std::string& list) { return !list.empty() && !same_word(list, "all"); };
  const auto lists = [](const std::string& list, std::string_view name) {
    const auto names = split_names(list);
    return std::ranges::find(names, name) != names.end();
  };
  const Assoc* assoc = books.assocs().find(assoc_id);
  if (restricts(partition.allow_accounts)) {
    if (!assoc || !lists(partition.allow_accounts, assoc->account)) return Errc::invalid_account;
  } else if (!partition.deny_accounts.empty() && assoc && lists(partition.deny_accounts, assoc->account)) {
    return Errc::invalid_account;
  }
  if (books.qos.size() == 0) return Errc::success;  // names of QOS mean nothing
  const Qos* qos = books.qos.find(qos_id);
  if (restricts(partition.allow_qos)) {
    if (!qos || !lists(partition.allow_qos, qos->name)) return Errc::invalid_qos;
  } else if (!partition.deny_qos.empty() && qos && lists(partition.deny_qos, qos->name)) {
    return Errc::invalid_qos;
  }
  return Errc::success;
}

std::string why_not_admitted(const Books& books, const model::Partition& partition, std::uint32_t assoc_id,
                             std::uint32_t qos_id) {
  const auto sentence = [&](std::string_view what, const std::string& allowed, const std::string& denied,
                            const std::string* own) {
    if (!own)
      return fmt::format("Job's {} not known, so it can't use this partition ({} allows {})", what, partition.name,
                         allowed);
    return allowed.empty() ? fmt::format("Job's {} not permitted to use this partition ({} denies {} including {})",
                                         what, partition.name, denied, *own)
                           : fmt::format("Job's {} not permitted to use this partition ({} allows {} not {})", what,
                                         partition.name, allowed, *own);
  };
  switch (admits(books, partition, assoc_id, qos_id)) {
    case Errc::invalid_account: {
      const Assoc* assoc = books.assocs().find(assoc_id);
      return sentence("account", partition.allow_accounts, partition.deny_accounts, assoc ? &assoc->account : nullptr);
    }
    case Errc::invalid_qos: {
      const Qos* qos = books.qos.find(qos_id);
      return sentence("QOS", partition.allow_qos, partition.deny_qos, qos ? &qos->name : nullptr);
    }
    default:
      return {};
  }
}

std::uint32_t qos_flags(const Books& books, std::uint32_t id) {
  const Qos* qos = books.qos.find_live(id);
  return qos ? qos->flags : 0;
}

Claimant claimant(const model::Job& job, std::uint32_t partition_qos) {
  return {.assoc = job.assoc,
          .qos = job.qos,
          .partition_qos = partition_qos,
          .user = job.request->user_id,
          .tasks = job.pending_count(),
          .time_limit = job.time_limit,
          .tres = {},
          .nodes = {},
          .overridden = job.limits_overridden};
}

std::int64_t remaining_s(const model::Job& job, TimeS now) {
  if (job.time_limit == kInfinite32 || job.time_limit == kNoVal32) return -1;
  return std::max<std::int64_t>(0, std::int64_t{job.time_limit} * 60 - job.run_time(now));
}

Claimant holder(const Books& books, const model::Job& job, const model::Settings& settings,
                const model::Partition* partition) {
  Claimant out = claimant(job, partition_qos(books, partition));
  if (!job.allocation) return out;  // it gave all its nodes to another job
  out.tres = count_tres(books, model::held_amounts(job), partition, settings.priority.flags);
  for (const model::NodeShare& share : job.allocation->shares) out.nodes.push_back(share.node);
  return out;
}

}  // namespace flurm::acct
