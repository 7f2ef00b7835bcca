// acct/promotion.cpp — see promotion.hpp.
#include "acct/promotion.hpp"

#include <algorithm>

#include "acct/account_lists.hpp"
#include "acct/claim.hpp"
#include "base/words.hpp"

namespace flurm::acct {
namespace {

/// The job's present QOS may have freed it of a limit of its partition, and `qos` may not.
bool loses_exemption(const Books& books, const model::Job& job, const model::Partition& partition, const Qos& qos) {
  const std::uint32_t lost = qos_flags(books, job.qos) & ~qos.flags;
  const std::size_t nodes = job.allocation->shares.size();
  return (lost & qos_flag::part_time_limit && job.time_limit > partition.max_time) ||
         (lost & qos_flag::part_max_node && nodes > partition.max_nodes) ||
         (lost & qos_flag::part_min_node && nodes < partition.min_nodes);
}

}  // namespace

std::vector<const Qos*> lenders_of(const Books& books, const model::Job& job) {
  std::vector<const Qos*> lenders;
  for (const std::string_view name : split_names(job.request->qos_list)) {
    const Qos* qos = books.find_qos(name);
    if (qos && qos->id == job.qos) return lenders;
    if (qos && !qos->deleted && qos->preempt.contains(job.qos)) lenders.push_back(qos);
  }
  return {};
}

bool may_borrow(const Books& books, const model::Job& job) {
  const Qos* own = books.qos.find_live(job.qos);
  return own && std::ranges::any_of(split_names(job.request->qos_list), [&](std::string_view name) {
           const Qos* other = books.find_qos(name);
           return other && other != own && own->preempt.contains(other->id);
         });
}

std::vector<const Qos*> promotion_targets(const Books& books, const model::Settings& settings, const model::Job& job,
                                          const model::Partition& partition, const model::Reservation* reservation) {
  const bool is_steady = job.state.running() && !job.state.has(model::job_flag::configuring) && !job.preempt_time;
  const Assoc* assoc = books.assocs().find_live(job.assoc);
  if (!preempts_by_qos(settings) || !is_steady || job.het || !job.allocation || !assoc) return {};
  const std::uint32_t admitted_assoc = assoc_for_partition(books, partition, job.assoc, *job.request);
  const auto is_closed = [&](const Qos* qos) {
    if (settings.enforce & model::enforce_flag::qos && std::ranges::count(assoc->qos, qos->id) == 0) return true;
    if (reservation ? !reservation->admits_qos(qos->name) : (qos->flags & qos_flag::req_resv) != 0) return true;
    const bool needs_fair_share = qos->flags & qos_flag::enforce_usage_thres && qos->usage_thres != Qos::kNoFactor;
    return needs_fair_share || admits(books, partition, admitted_assoc, qos->id) != Errc::success ||
           loses_exemption(books, job, partition, *qos);
  };
  std::vector<const Qos*> targets = lenders_of(books, job);
  std::erase_if(targets, is_closed);
  return targets;
}

}  // namespace flurm::acct
