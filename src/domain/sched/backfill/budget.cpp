// sched/backfill/budget.cpp — see budget.hpp.
#include "sched/backfill/budget.hpp"

#include <algorithm>

namespace flurm::sched {

std::uint32_t Budget::group_of(std::uint32_t partition, std::uint32_t user) {
  if (!groups_.empty() && groups_[last_group_].partition == partition && groups_[last_group_].user == user)
    return last_group_;
  const auto [at, is_new] =
      group_index_.try_emplace(std::uint64_t{partition} << 32 | user, static_cast<std::uint32_t>(groups_.size()));
  if (is_new) {
    groups_.push_back({.partition = partition, .user = user});
    ++partitions_[partition].users;
  }
  return last_group_ = at->second;
}

Budget::Ticket Budget::enroll(const QueuedJob& job, std::uint32_t partition) {
  const std::uint32_t group = group_of(partition, job.user);
  const auto for_each_counter = [&](const auto& visit) {
    visit(groups_[group].tasks, options_.bf_max_job_user_part);
    visit(partitions_[partition].tasks, options_.bf_max_job_part);
    if (options_.bf_max_job_assoc != 0 && job.assoc != 0)
      visit(assoc_tasks_[job.assoc], options_.bf_max_job_assoc);
    else if (options_.bf_max_job_user != 0)
      visit(user_tasks_[job.user], options_.bf_max_job_user);
  };
  std::uint32_t tasks = std::max(std::min(job.tasks, options_.bf_max_job_array_resv), 1U);
  for_each_counter([&](std::uint32_t count, std::uint32_t limit) {
    if (limit != 0) tasks = std::min(tasks, limit - count);
  });
  for_each_counter([&](std::uint32_t& count, std::uint32_t) { count += tasks; });
  return {.group = group, .tasks = tasks};
}

void Budget::divide() {
  constexpr std::uint32_t kProbes = 5000, kProbesPerGroupMin = 8;
  if (groups_.empty()) return;
  probes_per_group_ = std::max(kProbes / static_cast<std::uint32_t>(groups_.size()), kProbesPerGroupMin);
  const auto in_use = static_cast<std::uint32_t>(
      std::ranges::count_if(partitions_, [](const PartitionShare& each) { return each.users != 0; }));
  std::uint32_t left = common_plans_ / 2;
  const std::uint32_t per_partition = std::max(left / std::max(in_use, 1U), 1U);
  for (Group& group : groups_) {
    PartitionShare& partition = partitions_[group.partition];
    group.plans =
        std::min({std::max(per_partition / partition.users, 1U), group.tasks, per_partition - partition.plans, left});
    partition.plans += group.plans;
    left -= group.plans;
    common_plans_ -= group.plans;
  }
}

std::uint32_t Budget::plans_for(const Ticket& ticket) const {
  const Group& group = groups_[ticket.group];
  const std::uint32_t plans = std::min(ticket.tasks, group.plans + common_plans_),
                      limit = options_.bf_job_part_count_reserve;
  return limit == 0 ? plans : std::min(plans, limit - partitions_[group.partition].reservations);
}

void Budget::charge_plans(const Ticket& ticket, std::uint32_t plans, std::uint32_t reservations) {
  Group& group = groups_[ticket.group];
  const std::uint32_t own = std::min(plans, group.plans);
  group.plans -= own;
  common_plans_ -= std::min(plans - own, common_plans_);
  partitions_[group.partition].reservations += reservations;
}

}  // namespace flurm::sched
