// sched/steps/step_gres.cpp — see step_gres.hpp. (slurm 22.05 src/common/gres.c gres_step_state_validate(), _step_test();
// src/slurmctld/gres_ctld.c gres_ctld_step_alloc())
#include "sched/steps/step_gres.hpp"

#include <algorithm>
#include <utility>

#include "model/client_rules.hpp"
#include "model/gres.hpp"
#include "model/job_size.hpp"

namespace flurm::sched {
namespace {

using model::GresShare;
using model::GresRequest;

bool serves(const GresShare& share, const GresRequest& wish) {
  return share.name == wish.name && (wish.type.empty() || wish.type == share.type);
}

/// A step asks for no more than its job asked for. The texts of errors are for the user.
Result<void> check(const GresRequest& step, const std::vector<GresRequest>& job, std::uint32_t min_nodes) {
  const std::string kind = step.type.empty() ? step.name : step.name + ":" + step.type;
  if (job.empty()) return fail(Errc::invalid_gres, "The step requests {}, but its job has no generic resources", kind);
  const auto same = std::ranges::find_if(job, [&](const GresRequest& wish) {
    return wish.name == step.name && (step.type.empty() || step.type == wish.type);
  });
  if (same == job.end()) return fail(Errc::invalid_gres, "The step requests {}, but its job did not request it", kind);
  const struct {
    std::string_view of;
    std::uint64_t step, job;
  } counts[] = {{"CPUs per device", step.cpus_each, same->cpus_each},
                {"in total", step.per_job, same->per_job},
                {"per node", step.per_node, same->per_node},
                {"per socket", step.per_socket, same->per_socket},
                {"per task", step.per_task, same->per_task}};
  for (const auto& count : counts)
    if (count.job != 0 && count.step > count.job)
      return fail(Errc::invalid_gres, "The step requests more {} {} than its job ({} > {})", kind, count.of, count.step,
                  count.job);
  if (step.per_job != 0 && min_nodes != kInfinite32 && step.per_job < min_nodes)
    return fail(Errc::invalid_gres, "The step requests {} {} for {} nodes, but needs at least one per node",
                step.per_job, kind, min_nodes);
  return {};
}

/// What steps may ask for. An allocation has more than the request with --exclusive.
Result<std::vector<GresRequest>> limits_of_steps(const StepView& view, const GresRequest& step) {
  if (!model::follows(*view.job.request, model::ClientRule::step_gres_within_allocation))
    return model::gres_requests(*view.job.request, view.settings.gres_types);
  GresRequest held{.name = step.name, .type = step.type};
  for (const model::NodeShare& share : view.job.allocation->shares)
    for (const GresShare& given : share.gres) {
      if (!serves(given, step)) continue;
      if (given.count == model::kNeverUsedUp) return std::vector{step};
      held.per_job += given.count;
    }
  if (held.per_job == 0) return fail(Errc::invalid_gres, "The step requests {}, but its job has no such resource", step.name);
  return std::vector{held};
}

/// Adds up to `count` of the job's shares to `mine`, from its first devices.
void take_shares(const GresShare& of_job, std::span<const GresShare> of_others, std::uint64_t count, GresShare& mine) {
  for (std::uint32_t device = 0; device < of_job.device_count; ++device) {
    const std::uint64_t all = of_job.shares_on(device), used = model::shares_in_use(of_others, of_job, device);
    mine.add_shares(device, std::min(count - mine.count, all - std::min(all, used)));
  }
  // Shares that were taken over without their count per device may not divide evenly.
  if (of_job.per_device.empty() && mine.count < count)
    mine = {of_job.name, of_job.type, count, of_job.device_count, of_job.devices};
}

/// The total of something that goes with each device.
std::uint64_t sum_for(const std::vector<GresRequest>& wishes, const std::vector<GresShare>& taken, auto each) {
  std::uint64_t sum = 0;
  for (const GresRequest& wish : wishes)
    for (const GresShare& share : taken)
      if (serves(share, wish)) sum += wish.*each * share.used_up();
  return sum;
}

}  // namespace

Result<StepGres> StepGres::make(const StepView& view, const model::StepRequest& r) {
  StepGres out(view);
  FLURM_TRY(out.wishes_, model::gres_requests({.per_job = r.tres_per_step,
                                             .per_node = r.tres_per_node,
                                             .per_socket = r.tres_per_socket,
                                             .per_task = r.tres_per_task,
                                             .cpus_each = r.cpus_per_tres,
                                             .memory_each = r.mem_per_tres,
                                             .tasks_each = r.ntasks_per_tres},
                                            view.settings.gres_types));
  std::erase_if(out.wishes_, [](const GresRequest& wish) {
    return !wish.per_job && !wish.per_node && !wish.per_socket && !wish.per_task;
  });
  if (out.wishes_.empty()) return out;
  const bool by_allocation = model::follows(*view.job.request, model::ClientRule::step_gres_within_allocation);
  for (const GresRequest& wish : out.wishes_) {
    FLURM_TRY(const std::vector<GresRequest> job, limits_of_steps(view, wish));
    FLURM_TRY_VOID(check(wish, job, by_allocation ? 1 : r.min_nodes));
    if (r.num_tasks != kNoVal32 && by_allocation && job.front().per_job != 0 &&
        wish.per_task > job.front().per_job / r.num_tasks)
      return fail(Errc::invalid_gres, "The step's {} tasks need more {} than its job has", r.num_tasks, wish.name);
  }
  out.overlap_ = r.flags & model::step_flag::overlap;
  out.total_.resize(out.wishes_.size());
  return out;
}

/// Devices, and how many in all, that other steps have of a share of the job.
std::vector<std::uint64_t> StepGres::used(const model::NodeShare& share, const GresShare& of,
                                          std::uint64_t& count) const {
  std::vector<std::uint64_t> mask(of.devices.size());
  for (const GresShare& held : view_->uses.on(share.node).gres) {
    if (held.name != of.name || held.type != of.type) continue;
    count += held.count;
    for (std::size_t w = 0; w < mask.size() && w < held.devices.size(); ++w) mask[w] |= held.devices[w];
  }
  return mask;
}

std::uint64_t StepGres::count_on(const model::NodeShare& share, const GresRequest& wish, bool ever) const {
  std::uint64_t sum = 0;
  for (const GresShare& given : share.gres) {
    if (!serves(given, wish)) continue;
    if (given.count == model::kNeverUsedUp) return given.count;
    std::uint64_t held = 0;
    if (!ever && !overlap_) used(share, given, held);
    sum += given.count - std::min(given.count, held);
  }
  return sum;
}

bool StepGres::enough_on(const model::NodeShare& share, bool alone, bool ever) const {
  return std::ranges::all_of(wishes_, [&](const GresRequest& wish) {
    std::uint64_t least = std::max<std::uint64_t>({wish.per_node, wish.per_socket, wish.per_task, 1});
    if (alone) least = std::max(least, wish.per_job);
    return count_on(share, wish, ever) >= least;
  });
}

std::uint32_t StepGres::tasks_on(const model::NodeShare& share, bool ever) const {
  std::uint64_t tasks = kNoVal32;
  for (const GresRequest& wish : wishes_)
    if (wish.per_task != 0) tasks = std::min(tasks, count_on(share, wish, ever) / wish.per_task);
  return static_cast<std::uint32_t>(tasks);
}

Result<std::vector<GresShare>> StepGres::take(const model::NodeShare& share, const std::vector<std::uint64_t>& cores,
                                              std::uint32_t tasks, std::uint32_t nodes_left) {
  std::vector<GresShare> out;
  const model::Node& node = *view_->nodes.find(share.node);
  const auto pools =
      model::gres_pools(view_->settings.gres_types, node.config.gres, node.gres_reported, node.core_count());
  const auto is_near = [&](const GresShare& given, std::uint32_t device) {
    for (const model::GresPool& pool : pools)
      for (const model::GresGroup& group : pool.groups)
        if (pool.name == given.name && device >= group.first && device < group.first + group.devices) {
          for (std::size_t w = 0; w < group.cores.size() && w < cores.size(); ++w)
            if (group.cores[w] & cores[w]) return true;
          return group.cores.empty() || cores.empty();
        }
    return true;
  };
  for (std::size_t i = 0; i < wishes_.size(); ++i) {
    const GresRequest& wish = wishes_[i];
    std::uint64_t needed = 0;
    if (wish.per_node != 0) {
      needed = wish.per_node;
    } else if (wish.per_task != 0) {
      needed = wish.per_task * tasks;
    } else if (wish.per_job != 0) {  // the rest on the last node; before it, one is left for each node to come
      const std::uint64_t left = wish.per_job - std::min(wish.per_job, total_[i]);
      const std::uint64_t others = nodes_left - 1;
      needed = others == 0 ? left : std::min(count_on(share, wish, false), left > others ? left - others : left);
      // An overlapping step leaves as many as it can to its last node.
      const std::vector<model::NodeShare>& all = view_->job.allocation->shares;
      if (overlap_ && others != 0 && all[all.size() - nodes_left].node == share.node) {
        const std::uint64_t later = model::count32(count_on(all.back(), wish, false), 1) + others - 1;
        needed = std::min(needed, left > later ? left - later : 1);
      }
    } else {
      needed = count_on(share, wish, false);
    }
    for (const GresShare& given : share.gres) {
      if (!serves(given, wish) || needed == 0) continue;
      if (given.count == model::kNeverUsedUp) {
        total_[i] += std::exchange(needed, 0);
        out.push_back(given);
        break;
      }
      std::uint64_t held = 0;
      const std::vector<std::uint64_t> taken =
          overlap_ ? std::vector<std::uint64_t>(given.devices.size()) : used(share, given, held);
      if (overlap_) held = 0;
      GresShare mine{given.name, given.type, 0, given.device_count, {}};
      std::uint64_t count = std::min(needed, given.count - std::min(given.count, held));
      if (given.device_count == 0) {
        mine.count = count;
      } else if (model::is_shared_gres(given.name)) {
        const std::span<const GresShare> of_others = view_->uses.on(share.node).gres;
        take_shares(given, overlap_ ? of_others.first(0) : of_others, count, mine);
      } else {
        for (const bool near : {true, false})
          for (std::uint32_t device = 0; device < given.device_count && mine.count < count; ++device) {
            if (!model::has_device(given.devices, device) || model::has_device(taken, device) ||
                model::has_device(mine.devices, device) || (near && !is_near(given, device)))
              continue;
            model::set_device(mine.devices, device);
            ++mine.count;
          }
      }
      needed -= mine.count;
      total_[i] += mine.count;
      if (mine.count != 0) out.push_back(std::move(mine));
    }
    if (needed == 0) continue;
    std::uint64_t ever = count_on(share, wish, true);
    if (wish.per_task != 0 && ever < wish.per_task * tasks)
      return fail(Errc::insufficient_gres, "{} {} is not enough for {} tasks", ever, wish.name, tasks);
    const auto has_steps = [&](const model::NodeShare& each) { return view_->uses.on(each.node).steps != 0; };
    if (std::ranges::none_of(view_->job.allocation->shares, has_steps))
      return fail(Errc::invalid_gres, "The step needs {} more {} than its job has on its nodes", needed, wish.name);
    return fail(Errc::nodes_busy, "waiting for {} more {}", needed, wish.name);
  }
  return out;
}

std::vector<std::uint64_t> StepGres::cores_near(const model::Node& node, const std::vector<GresShare>& taken) const {
  std::vector<std::uint64_t> cores;
  const auto add = [&](const model::GresGroup& group, const GresShare& share) {
    cores.resize(std::max(cores.size(), group.cores.size()));
    for (std::uint32_t device = group.first; device < group.first + group.devices; ++device)
      for (std::size_t w = 0; w < group.cores.size() && model::has_device(share.devices, device); ++w)
        cores[w] |= group.cores[w];
  };
  for (const auto& pool :
       model::gres_pools(view_->settings.gres_types, node.config.gres, node.gres_reported, node.core_count()))
    for (const GresShare& share : taken)
      if (share.name == pool.name)
        for (const model::GresGroup& group : pool.groups) add(group, share);
  return cores;
}

void StepGres::keep_sufficient_nodes(std::vector<bool>& nodes, std::uint32_t least) const {
  for (const GresRequest& wish : wishes_) {
    if (wish.per_job == 0 || least == 0) continue;
    std::vector<std::pair<std::size_t, std::uint64_t>> counts;
    for (std::size_t i = 0; i < nodes.size(); ++i)
      if (nodes[i]) counts.emplace_back(i, count_on(view_->job.allocation->shares[i], wish, false));
    const std::uint64_t part = (wish.per_job + least - 1) / least;
    std::ranges::stable_sort(counts, std::ranges::greater(),
                             [&](const auto& each) { return std::min(each.second, part); });
    std::uint64_t missing = wish.per_job;
    for (std::size_t k = 0; k < counts.size(); ++k) {
      if (missing == 0 && k >= least) nodes[counts[k].first] = false;
      missing -= std::min(missing, counts[k].second);
    }
  }
}

bool StepGres::brings_cpus() const {
  return std::ranges::any_of(wishes_, [](const GresRequest& wish) { return wish.cpus_each != 0; });
}

std::uint64_t StepGres::cpus_for(const std::vector<GresShare>& taken) const {
  return sum_for(wishes_, taken, &GresRequest::cpus_each);
}

std::uint32_t StepGres::implied_tasks(std::uint32_t nodes) const {
  std::uint64_t tasks = 0;
  for (const GresRequest& wish : wishes_)
    if (wish.name == "gpu")
      tasks += model::count32(wish.tasks_each, wish.per_job != 0 ? wish.per_job : model::count32(wish.per_node, nodes));
  return model::count32(tasks, 1);
}

std::uint64_t StepGres::memory_for(const std::vector<GresShare>& taken) const {
  return sum_for(wishes_, taken, &GresRequest::memory_each_mib);
}

}  // namespace flurm::sched
