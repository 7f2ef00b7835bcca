// sched/steps/step_place.cpp — see step_place.hpp. Nodes are chosen first, then tasks laid out on them, then cores taken.
#include "sched/steps/step_place.hpp"

#include <algorithm>
#include <numeric>
#include <unordered_map>

#include "base/hostlist.hpp"
#include "model/client_rules.hpp"
#include "model/job_size.hpp"
#include "sched/select/topology.hpp"
#include "sched/steps/step_cores.hpp"
#include "sched/steps/step_gres.hpp"
#include "sched/steps/task_layout.hpp"
#include "sched/types/cores.hpp"

namespace flurm::sched {
namespace {

/// Each run begins with its first node.
std::uint32_t next_node_of(const model::Job& job) { return job.next_step == 0 ? 0 : job.next_step_node; }

using model::NodeShare;
using model::StepUse;
namespace step_flag = model::step_flag;
namespace dist = model::task_dist;

/// A list may name a node for each of many tasks.
std::unordered_map<std::string_view, std::uint32_t> places_by_name(const StepView& view,
                                                                   const std::vector<NodeShare>& shares) {
  std::unordered_map<std::string_view, std::uint32_t> places;  // only ever looked up
  for (std::uint32_t i = 0; i < shares.size(); ++i) places.emplace(view.nodes.find(shares[i].node)->config.name, i);
  return places;
}

bool known_distribution(std::uint32_t task_dist) {
  const std::uint32_t base = task_dist & dist::base_mask;
  if (base == dist::plane || base == dist::arbitrary) return true;
  const std::uint32_t node = base & 0xf, socket = base >> 4 & 0xf, core = base >> 8 & 0xf;
  return base < 0x1000 && (node == dist::cyclic || node == dist::block) && socket <= 3 && core <= 3 &&
         (core == 0 || socket != 0);
}

/// The job's CPUs on a node, without the threads that it leaves idle.
std::uint32_t job_cpus_on(const StepView& view, const NodeShare& share) {
  const model::Node& node = *view.nodes.find(share.node);
  if (share.cores.empty() || job_threads_per_core(view.job, node) == node.config.threads) return share.cpus;
  return std::min<std::uint32_t>(share.cpus, count(share.cores) * job_threads_per_core(view.job, node));
}

using model::ClientRule;
bool follows(const StepView& view, ClientRule rule) { return model::follows(*view.job.request, rule); }

/// Whether a step is charged for the idle threads of its cores. They are not the job's if it was given single CPUs.
bool pays_for_idle_threads(const StepView& view, const NodeShare& share) {
  if (view.settings.cr_type & (cr_bit::core | cr_bit::socket) || view.settings.select_linear) return true;
  return !follows(view, ClientRule::step_idle_threads_are_free) &&
         share.cpus == count(share.cores) * view.nodes.find(share.node)->config.threads;
}

/// The CPUs that other steps hold.
std::uint32_t busy_cpus(const StepView& view, const NodeShare& share) {
  const StepUse& use = view.uses.on(share.node);
  std::uint32_t cpus = use.cpus;
  if (cpus != 0 && follows(view, ClientRule::step_holds_whole_cores) && !share.cores.empty()) {
    const std::uint32_t cores = std::max(count(share.cores), 1U);
    cpus = std::max(cpus, count(use.cores) * ((share.cpus + cores - 1) / cores));
  }
  return std::min<std::uint32_t>(cpus, share.cpus);
}

/// srun has multiplied tasks by their CPUs; 0 when the product tells nothing, or the job cannot hold all tasks that
/// way.
std::uint32_t cpus_per_task(const StepView& view, const model::StepRequest& request) {
  if (request.cpus_per_task != 0 && follows(view, ClientRule::step_states_cpus_per_task)) return request.cpus_per_task;
  if (request.num_tasks == kNoVal32) return std::max(request.cpu_count, 1u);
  if (request.cpu_count == 0 || request.cpu_count % request.num_tasks != 0) return 0;
  const std::uint32_t per_task = std::max<std::uint32_t>(request.cpu_count / request.num_tasks, 1);
  std::uint64_t fitting = 0;
  for (const NodeShare& share : view.job.allocation->shares) {
    if (per_task > job_cpus_on(view, share)) return 0;
    fitting += job_cpus_on(view, share) / per_task;
  }
  return fitting >= request.num_tasks ? per_task : 0;
}

bool one_task_per_core(const StepView& view) {
  const model::JobRequest& job = *view.job.request;
  if (follows(view, ClientRule::step_states_tasks_per_core)) return view.tasks_per_core == 1;
  return job.ntasks_per_core == 1 ||
         (job.ntasks_per_core == kNoVal16 && view.settings.cr_type & cr_bit::one_task_per_core);
}

/// Tasks a node takes without sharing CPUs.
std::uint32_t slots_on(const StepView& view, const model::StepRequest& r, const NodeShare& share,
                       std::uint32_t per_task) {
  const model::Node& node = *view.nodes.find(share.node);
  static const StepUse kUnused;
  const StepUse& use = r.flags & step_flag::overlap ? kUnused : view.uses.on(share.node);
  std::uint32_t cpus = share.cpus - (use.cpus != 0 ? busy_cpus(view, share) : 0);
  std::uint32_t each = std::max<std::uint32_t>(per_task, 1);
  if (one_thread_per_core(view, r)) {
    if (share.cpus > count(share.cores)) cpus = std::max<std::uint32_t>(cpus / node.config.threads, 1);
  } else if (one_task_per_core(view)) {
    each = std::max<std::uint32_t>(each, used_threads_per_core(view, r, node));
  }
  if (r.pn_min_memory & model::kMemoryPerCpu && view.settings.cr_type & cr_bit::memory) {
    const std::uint64_t left = share.memory_mib - std::min(share.memory_mib, use.memory_mib);
    cpus = static_cast<std::uint32_t>(std::min<std::uint64_t>(cpus, left / (r.pn_min_memory & ~model::kMemoryPerCpu)));
  }
  return cpus / each;
}

/// In which order the step looks at the job's nodes: block by block, or as else they lie together, from the unit on that
/// comes after the last step's. Nodes are known by their place in the job's allocation.
/// Source: slurm 26.05 src/stepmgr/stepmgr.c _next_node_inx(), _next_rank_start().
class NodeOrder {
 public:
  explicit NodeOrder(const StepView& view, bool is_relative = false) {
    order_.resize(view.job.allocation->shares.size());
    std::iota(order_.begin(), order_.end(), std::size_t{0});
    sort_by_rank(view);
    rotates_ = several_units_ || follows(view, ClientRule::steps_rotate);
    if (rotates_ && !is_relative && next_node_of(view.job) < order_.size()) first_ = next_node_of(view.job);
  }

  /// In the order of ranks, for the tasks.
  const std::vector<std::size_t>& all() const { return order_; }
  /// From where the step begins.
  std::vector<std::size_t> turn() const {
    std::vector<std::size_t> out = order_;
    std::ranges::rotate(out, out.begin() + static_cast<std::ptrdiff_t>(first_));
    return out;
  }
  /// Where the next step begins after one on these nodes.
  std::uint32_t after(const std::vector<bool>& picked) const {
    if (!rotates_) return 0;
    const std::size_t count = order_.size();
    std::size_t at = first_;
    for (std::size_t i = 0; i < count; ++i)
      if (picked[order_[(first_ + i) % count]]) at = (first_ + i) % count;
    std::size_t next = (at + 1) % count;
    while (several_units_ && unit(next) == unit(at)) next = (next + 1) % count;
    return static_cast<std::uint32_t>(next);
  }

 private:
  void sort_by_rank(const StepView& view) {
    const std::vector<NodeShare>& shares = view.job.allocation->shares;
    if (shares.size() < 2 || (view.settings.topologies.empty() && view.settings.switches.empty())) return;
    if (view.settings.cr_type & cr_bit::no_dist_topo_block && !view.settings.ranks_by_topology) return;
    const auto all = model::topologies_of(view.settings);
    const auto own = std::ranges::find(all, view.topology, &model::Topology::name);
    std::vector<std::string_view> names;
    for (const NodeShare& share : shares) names.push_back(view.nodes.find(share.node)->config.name);
    ranks_ = node_ranks(own == all.end() ? all.front() : *own, names);
    if (ranks_.empty()) return;
    std::ranges::stable_sort(order_, {}, [&](std::size_t i) { return ranks_[i]; });
    several_units_ = unit(0) != unit(order_.size() - 1);
  }
  std::uint32_t unit(std::size_t place) const { return ranks_[order_[place]] >> kRankUnitShift; }

  std::vector<std::size_t> order_;
  std::vector<std::uint32_t> ranks_;
  std::size_t first_ = 0;
  bool several_units_ = false, rotates_ = false;
};

/// The choice of nodes. Nodes are known by their place in the job's allocation.
class NodeChoice {
 public:
  /// `turn`: the order in which nodes are looked at.
  NodeChoice(const StepView& view, model::StepRequest& request, std::uint32_t per_task, const StepGres& gres,
             std::vector<std::size_t> turn)
      : view_(view),
        r_(request),
        shares_(view.job.allocation->shares),
        per_task_(per_task),
        gres_(gres),
        turn_(std::move(turn)) {}

  Result<std::vector<bool>> choose() {
    if (r_.max_nodes == 0) r_.max_nodes = static_cast<std::uint32_t>(shares_.size());
    if (r_.max_nodes < r_.min_nodes && r_.min_nodes != kInfinite32)
      return fail(Errc::invalid_node_count, "the minimum node count {} exceeds the maximum {}", r_.min_nodes,
                  r_.max_nodes);
    FLURM_TRY_VOID(look());
    if (r_.min_nodes == kInfinite32) {  // all there are
      if (r_.num_tasks == kNoVal32) {
        FLURM_TRY_VOID(count_tasks(available_));
      }
      return available_;
    }
    FLURM_TRY_VOID(take_named());
    if (follows(view_, ClientRule::step_prefers_gres_nodes) && size(picked_) == 0 && r_.relative == kNoVal16)
      gres_.keep_sufficient_nodes(available_, r_.min_nodes);
    FLURM_TRY_VOID(leave_out_idle_and_relative());
    if (r_.num_tasks == kNoVal32) {
      FLURM_TRY_VOID(count_tasks(free_for_many()));
    }
    FLURM_TRY_VOID(count_nodes_for_cpus());
    if (r_.min_nodes > 0) {
      FLURM_TRY_VOID(pick_nodes());
    }
    if (r_.cpu_count > 0) {
      FLURM_TRY_VOID(add_for_cpus());
    }
    return picked_;
  }

  /// False if the step has named all its nodes, or takes all there are.
  bool took_turns() const { return took_turns_; }

 private:
  using Set = std::vector<bool>;

  static std::uint32_t size(const Set& set) {
    return static_cast<std::uint32_t>(std::count(set.begin(), set.end(), true));
  }
  const model::Node& node(std::size_t i) const { return *view_.nodes.find(shares_[i].node); }

  Result<Set> named(const std::string& text) const {
    auto names = expand_hosts(text);
    if (!names) return fail(Errc::invalid_node_name, "{}", names.error().text);
    Set out(shares_.size());
    const auto places = places_by_name(view_, shares_);
    for (const std::string& name : *names) {
      const auto at = places.find(name);
      if (at == places.end())
        return fail(Errc::requested_node_config_unavailable, "node {} is not allocated to the job", name);
      out[at->second] = true;
    }
    return out;
  }

  /// Names that are not the job's do no harm here.
  Result<Set> excluded() const {
    Set out(shares_.size());
    if (r_.exc_nodes.empty()) return out;
    const auto names = HostSet::parse(r_.exc_nodes);
    if (!names) return fail(Errc::invalid_node_name, "{}", names.error().text);
    for (std::size_t i = 0; i < shares_.size(); ++i) out[i] = names->contains(node(i).config.name);
    return out;
  }

  bool has_feature(std::size_t i) const {
    if (r_.features.empty() || r_.features == view_.job.request->features) return true;
    std::string_view rest = node(i).features_active;
    while (!rest.empty()) {
      const std::size_t comma = std::min(rest.find(','), rest.size());
      if (rest.substr(0, comma) == r_.features) return true;
      rest.remove_prefix(std::min(comma + 1, rest.size()));
    }
    return false;
  }

  /// What every node can give now, and how much of the rest other steps hold.
  Result<void> look() {
    available_.assign(shares_.size(), false);
    usable_.assign(shares_.size(), 0);
    if (std::ranges::none_of(turn_, [&](std::size_t i) { return has_feature(i); }))
      return fail(Errc::invalid_feature, "no node of the job has the feature {}", r_.features);
    FLURM_TRY(const Set out, excluded());
    if (!r_.node_list.empty()) {
      FLURM_TRY(const Set wanted, named(r_.node_list));
      for (std::size_t i = 0; i < shares_.size(); ++i)
        if (wanted[i] && out[i])
          return fail(Errc::requested_node_config_unavailable, "node {} is both requested and excluded",
                      node(i).config.name);
    }
    const bool overlap = r_.flags & step_flag::overlap, whole = r_.flags & step_flag::whole;
    for (std::size_t i = 0; i < shares_.size(); ++i) {
      if (node(i).base == model::NodeBase::down) {
        some_down_ = true;
        continue;
      }
      if (out[i] || !has_feature(i)) continue;
      const StepUse& use = use_of(i);
      usable_[i] = shares_[i].cpus;
      if (!overlap) {
        usable_[i] = whole && use.cpus > 0 ? 0 : usable_[i] - busy_cpus(view_, shares_[i]);
        blocked_cpus_ += busy_cpus(view_, shares_[i]);
        if (usable_[i] == 0) ++blocked_nodes_;
      }
      if (usable_[i] == 0) continue;
      FLURM_TRY(available_[i], has_memory(i, overlap ? 0 : use.memory_mib));
      if (!gres_.enough_on(shares_[i], has_one_node(), true)) ++gres_lacking_;
      if (available_[i] && gres_.wanted()) {
        FLURM_TRY(available_[i], has_gres(i));
      }
    }
    if (gres_lacking_ > 0 && std::uint64_t{gres_lacking_} + std::max(r_.min_nodes, 1U) > shares_.size())
      return fail(Errc::invalid_gres, "The step requests more generic resources than its job has on its nodes");
    return {};
  }

  bool needs_all_nodes() const { return r_.min_nodes == kInfinite32 || r_.min_nodes == shares_.size(); }
  bool has_one_node() const { return r_.max_nodes == 1 || shares_.size() == 1; }

  /// Whether the node has enough of generic resources, now and at all.
  Result<bool> has_gres(std::size_t i) {
    const bool alone = has_one_node();
    const std::uint32_t per_task = std::max<std::uint32_t>(per_task_, 1);
    const std::uint32_t ever = std::min(usable_[i], model::count32(gres_.tasks_on(shares_[i], true), per_task));
    const std::uint32_t tasks = gres_.enough_on(shares_[i], alone, false) ? gres_.tasks_on(shares_[i], false) : 0;
    usable_[i] = static_cast<std::uint32_t>(std::min<std::uint64_t>(usable_[i], std::uint64_t{tasks} * per_task));
    memory_blocked_cpus_ += ever - usable_[i];
    if (usable_[i] / per_task > 0) return true;
    const bool possible = gres_.enough_on(shares_[i], alone, true);
    if (possible && needs_all_nodes() && ever < per_task && r_.cpu_count > view_.job.allocation->total_cpus())
      return fail(Errc::invalid_gres, "The step requests more CPUs with its generic resources than its job has");
    if (needs_all_nodes())
      return fail(possible ? Errc::nodes_busy : Errc::invalid_gres,
                  "The step requests more generic resources than its job has on {}", node(i).config.name);
    ++memory_blocked_nodes_;
    return false;
  }

  /// Once no other step uses its CPUs and memory.
  bool can_hold_a_task(const model::NodeShare& share) const {
    const std::uint32_t per_task = std::max<std::uint32_t>(per_task_, 1);
    const std::uint32_t units = r_.pn_min_memory & model::kMemoryPerCpu ? per_task : 1;
    return share.cpus >= per_task && share.memory_mib / units >= (r_.pn_min_memory & ~model::kMemoryPerCpu);
  }

  Result<bool> has_memory(std::size_t i, std::uint64_t used) {
    if (r_.pn_min_memory == 0 || !(view_.settings.cr_type & cr_bit::memory)) return true;
    const std::uint64_t given = shares_[i].memory_mib, left = given - std::min(given, used);
    std::uint64_t cpus_ever = usable_[i], cpus_now = usable_[i];
    if (r_.pn_min_memory & model::kMemoryPerCpu) {
      const std::uint64_t each = r_.pn_min_memory & ~model::kMemoryPerCpu;
      cpus_ever = std::min(cpus_ever, given / each);
      cpus_now = std::min(cpus_now, left / each);
    } else {
      if (given < r_.pn_min_memory) cpus_ever = 0;
      if (left < r_.pn_min_memory) cpus_now = 0;
    }
    usable_[i] = static_cast<std::uint32_t>(cpus_now);
    memory_blocked_cpus_ += static_cast<std::uint32_t>(cpus_ever - std::min(cpus_ever, cpus_now));
    const std::uint32_t per_task = std::max<std::uint32_t>(per_task_, 1);
    if (cpus_now / per_task > 0) return true;
    if (needs_all_nodes())
      return fail(can_hold_a_task(shares_[i]) ? Errc::nodes_busy : Errc::invalid_task_memory, "not enough memory on {}",
                  node(i).config.name);
    ++memory_blocked_nodes_;
    return false;
  }

  const StepUse& use_of(std::size_t i) const { return view_.uses.on(shares_[i].node); }

  Result<void> take_named() {
    picked_.assign(shares_.size(), false);
    if (r_.node_list.empty()) return {};
    FLURM_TRY(const Set wanted, named(r_.node_list));
    for (std::size_t i = 0; i < shares_.size(); ++i)
      if (wanted[i] && !available_[i])
        return fail(blocked_nodes_ > 0 || memory_blocked_nodes_ > 0 ? Errc::nodes_busy : Errc::invalid_task_memory,
                    "requested node {} is not available", node(i).config.name);
    const std::uint32_t count = size(wanted);
    if ((r_.task_dist & dist::base_mask) == dist::arbitrary) r_.min_nodes = count;
    if (count > r_.max_nodes)
      return fail(Errc::requested_node_config_unavailable,
                  "the node list has {} nodes, but the maximum node count is {}", count, r_.max_nodes);
    if ((r_.task_dist & dist::base_mask) == dist::arbitrary) r_.max_nodes = count;
    if (r_.min_nodes > 0 && count > r_.min_nodes) {  // any of them
      available_ = wanted;
      return {};
    }
    picked_ = wanted;
    for (std::size_t i = 0; i < shares_.size(); ++i)
      if (wanted[i]) available_[i] = false;
    return {};
  }

  Result<void> leave_out_idle_and_relative() {
    idle_.assign(shares_.size(), false);
    if (r_.relative != kNoVal16) {
      if (r_.relative > shares_.size())
        return fail(Errc::requested_node_config_unavailable, "--relative={} is out of range: the job has {} nodes",
                    r_.relative, shares_.size());
      std::fill_n(available_.begin(), r_.relative, false);
      return {};
    }
    for (std::size_t i = 0; i < shares_.size(); ++i) idle_[i] = available_[i] && use_of(i).steps == 0;
    return {};
  }

  /// Nodes to fill with tasks: those without other steps, and those that are asked for.
  Set free_for_many() const {
    Set out = r_.relative != kNoVal16 || r_.flags & step_flag::overlap ? available_ : idle_;
    for (std::size_t i = 0; i < out.size(); ++i) out[i] = out[i] || picked_[i];
    return out;
  }

  /// "srun -c2" without a number of tasks: as many as the nodes hold.
  /// Source: slurm 24.11 src/stepmgr/stepmgr.c _set_max_num_tasks().
  Result<void> count_tasks(const Set& on) {
    if (r_.min_nodes != kInfinite32 && size(on) < r_.min_nodes)
      return fail(Errc::nodes_busy, "fewer than {} nodes are free", r_.min_nodes);
    std::vector<std::uint32_t> tasks;
    for (std::size_t i = 0; i < shares_.size(); ++i)
      if (on[i])
        tasks.push_back(std::min(slots_on(view_, r_, shares_[i], per_task_),
                                 gres_.wanted() ? gres_.tasks_on(shares_[i], false) : kNoVal32));
    std::ranges::sort(tasks, std::ranges::greater());
    if (tasks.size() > r_.max_nodes) tasks.resize(r_.max_nodes);
    r_.num_tasks = std::accumulate(tasks.begin(), tasks.end(), 0u);
    if (r_.num_tasks == 0)
      return fail(Errc::too_many_requested_cpus, "no node has {} CPUs available for one task", per_task_);
    r_.cpu_count = r_.num_tasks * per_task_;
    return {};
  }

  /// Where all nodes gave the same number of CPUs, a number of CPUs is a number of nodes.
  Result<void> count_nodes_for_cpus() {
    const std::uint32_t each = job_cpus_on(view_, shares_.front());
    const bool same =
        std::ranges::all_of(shares_, [&](const NodeShare& share) { return job_cpus_on(view_, share) == each; });
    if (r_.cpu_count == 0 || each == 0 || !same) return {};
    std::uint32_t cpus = r_.cpu_count;
    const std::uint32_t threads = node(0).config.threads;
    const std::uint32_t used =
        r_.threads_per_core != kNoVal16 && r_.threads_per_core != 0 ? r_.threads_per_core : threads;
    if (used < job_threads_per_core(view_.job, node(0)) && used < threads) cpus = (cpus + used - 1) / used * threads;
    r_.min_nodes = std::max(r_.min_nodes, (cpus + each - 1) / each);
    if (r_.task_dist & dist::pack_nodes) r_.max_nodes = r_.min_nodes;
    if (r_.max_nodes < r_.min_nodes)
      return fail(Errc::too_many_requested_cpus, "{} CPUs require {} nodes, but the maximum node count is {}",
                  r_.cpu_count, r_.min_nodes, r_.max_nodes);
    return {};
  }

  /// Idle nodes first, then the others. More than the least number where the most allows.
  Result<void> pick_nodes() {
    if (size(available_) + size(picked_) < r_.min_nodes)
      return fail(Errc::nodes_busy, "fewer than {} nodes are free", r_.min_nodes);
    std::uint32_t needed = r_.min_nodes - std::min(r_.min_nodes, size(picked_));
    if (needed == 0) return {};
    if (size(idle_) >= needed && pick_from(idle_)) return {};
    if (size(available_) >= needed && pick_from(available_)) return {};
    return nothing_fits(size(available_) + size(picked_));
  }

  bool pick_from(const Set& set) {
    const std::uint32_t have = size(picked_);
    std::uint32_t target = r_.max_nodes > r_.min_nodes && r_.max_nodes != kNoVal32 ? r_.max_nodes : r_.min_nodes;
    target = std::min(target - std::min(target, have), size(set));
    std::uint32_t cpus = r_.cpu_count;
    for (std::size_t i = 0; i < shares_.size(); ++i)
      if (picked_[i]) cpus -= std::min(cpus, usable_[i]);
    const auto chosen = nodes_with(set, target, cpus);
    if (!chosen) return false;
    took_turns_ = true;
    for (std::size_t i = 0; i < shares_.size(); ++i)
      if ((*chosen)[i]) {
        picked_[i] = true;
        available_[i] = false;
      }
    return true;
  }

  /// `count` nodes of the set with so many CPUs together: the first ones that have their part of them, then the largest
  /// of the others.
  std::optional<Set> nodes_with(const Set& set, std::uint32_t count, std::uint32_t cpus) const {
    if (count == 0) return std::nullopt;
    const std::uint32_t part = cpus > count ? (cpus + count - 1) / count : 0;
    std::vector<std::size_t> order;
    std::ranges::copy_if(turn_, std::back_inserter(order), [&](std::size_t i) { return set[i]; });
    if (part > 0)
      std::ranges::stable_sort(
          order, [&](std::size_t a, std::size_t b) { return std::min(usable_[a], part) > std::min(usable_[b], part); });
    if (order.size() < count) return std::nullopt;
    Set out(shares_.size());
    std::uint64_t sum = 0;
    for (std::size_t k = 0; k < count; ++k) {
      out[order[k]] = true;
      sum += usable_[order[k]];
    }
    if (part > 0 && sum < cpus) return std::nullopt;
    return out;
  }

  Result<void> add_for_cpus() {
    std::uint64_t cpus = 0;
    for (std::size_t i = 0; i < shares_.size(); ++i)
      if (picked_[i]) cpus += usable_[i];
    std::uint32_t count = size(picked_);
    for (const std::size_t i : turn_)
      if (available_[i] && cpus < r_.cpu_count && count < r_.max_nodes) {
        picked_[i] = true;
        ++count;
        cpus += usable_[i];
      }
    if (cpus >= r_.cpu_count) return {};
    if (r_.cpu_count <= cpus + memory_blocked_cpus_ + blocked_cpus_)
      return fail(Errc::nodes_busy, "fewer than {} CPUs are free", r_.cpu_count);
    if (some_down_) return fail(Errc::nodes_busy, "a node of the job is down");
    return fail(Errc::requested_node_config_unavailable, "{} CPUs requested, but only {} are available", r_.cpu_count,
                cpus);
  }

  Result<void> nothing_fits(std::uint32_t nodes) const {
    if (r_.max_nodes <= nodes && memory_blocked_cpus_ == 0 && blocked_cpus_ == 0)
      return fail(Errc::too_many_requested_cpus, "cannot allocate {} CPUs on {} nodes", r_.cpu_count, r_.max_nodes);
    if (memory_blocked_cpus_ > 0 || r_.min_nodes <= nodes + memory_blocked_nodes_ + blocked_nodes_ || some_down_)
      return fail(Errc::nodes_busy, "cannot allocate {} CPUs on {} nodes", r_.cpu_count, r_.min_nodes);
    return fail(Errc::requested_node_config_unavailable, "cannot allocate {} CPUs on {} nodes", r_.cpu_count,
                r_.min_nodes);
  }

  const StepView& view_;
  model::StepRequest& r_;
  const std::vector<NodeShare>& shares_;
  const std::uint32_t per_task_;
  const StepGres& gres_;
  const std::vector<std::size_t> turn_;
  Set available_, idle_, picked_;
  std::vector<std::uint32_t> usable_;  // CPUs
  std::uint32_t blocked_nodes_ = 0, blocked_cpus_ = 0, memory_blocked_nodes_ = 0, memory_blocked_cpus_ = 0;
  std::uint32_t gres_lacking_ = 0;  // nodes that never have enough
  bool some_down_ = false, took_turns_ = false;
};

/// "srun -w n1,n1,n2 -m arbitrary": the chosen node of each task.
Result<std::vector<std::uint32_t>> nodes_of_tasks(const StepView& view, const model::StepRequest& r,
                                                  const std::vector<NodeShare>& chosen) {
  FLURM_TRY(const auto names, expand_hosts(r.node_list));
  std::vector<std::uint32_t> out;
  const auto places = places_by_name(view, chosen);
  for (const std::string& name : names) {
    const auto at = places.find(name);
    if (at == places.end())
      return fail(Errc::requested_node_config_unavailable, "node {} is not allocated to the step", name);
    out.push_back(at->second);
  }
  return out;
}

/// The chosen nodes' places among themselves: tasks go to them by rank where nodes are filled one after the other.
std::vector<std::size_t> places_by_rank(const std::vector<std::size_t>& order, const std::vector<bool>& picked, bool by_rank) {
  std::vector<std::size_t> place(picked.size()), out;
  std::size_t count = 0;
  for (std::size_t i = 0; i < picked.size(); ++i)
    if (picked[i]) place[i] = count++;
  if (by_rank) {
    for (const std::size_t i : order)
      if (picked[i]) out.push_back(place[i]);
  } else {
    for (std::size_t i = 0; i < count; ++i) out.push_back(i);
  }
  return out;
}

std::uint64_t memory_of(const StepView& view, const model::StepRequest& r, const NodeShare& share, std::uint32_t cpus,
                        const model::Node& node) {
  if (!(view.settings.cr_type & cr_bit::memory)) return 0;
  if (r.pn_min_memory == 0) return share.memory_mib;
  if (!(r.pn_min_memory & model::kMemoryPerCpu)) return r.pn_min_memory;
  const std::uint32_t used = used_threads_per_core(view, r, node), threads = node.config.threads;
  if (r.flags & step_flag::whole && used < threads) cpus = (cpus + threads - 1) / threads * used;
  return (r.pn_min_memory & ~model::kMemoryPerCpu) * cpus;
}

/// srun --external-launcher: one task on each node, with all that the job has there. No other step is kept out.
Result<model::StepPlacement> place_launcher(const StepView& view, model::StepRequest r) {
  r.flags |= step_flag::overlap;
  r.num_tasks = 1;  // not to be counted from the CPUs
  FLURM_TRY(const StepGres gres, StepGres::make(view, r));
  const NodeOrder order(view);
  FLURM_TRY(const std::vector<bool> picked, NodeChoice(view, r, 0, gres, order.turn()).choose());
  model::StepPlacement out;
  out.counts_cpus = out.counts_memory = false;
  out.next_node = order.after(picked);
  for (std::size_t i = 0; i < picked.size(); ++i) {
    if (!picked[i]) continue;
    const NodeShare& all = view.job.allocation->shares[i];
    out.shares.push_back({.node = all.node,
                          .cpus = all.cpus,
                          .memory_mib = all.memory_mib,
                          .cores = all.cores,
                          .tasks = {out.num_tasks++},
                          .gres = all.gres});
    out.cpu_count += all.cpus;
  }
  if (out.shares.empty()) return fail(Errc::requested_node_config_unavailable, "no node of the job matches the step");
  return out;
}

/// srun --ntasks-per-core: the CPUs of a task are rounded up to its part of a core, if the job has enough for that.
std::uint32_t padded_cpus(const StepView& view, const model::StepRequest& r, const NodeShare& share,
                          std::uint32_t tasks, std::uint32_t per_task) {
  if (view.tasks_per_core == 0) return per_task;
  const std::uint32_t part = std::max(cpus_per_core(view, r, *view.nodes.find(share.node)) / view.tasks_per_core, 1u);
  const std::uint32_t padded = (per_task + part - 1) / part * part;
  return tasks * padded <= share.cpus ? padded : per_task;
}

/// --cpus-per-gpu: makes `wish` one block of the GPUs' `cpus`, with at least one per task. Returns the CPUs per task.
Result<std::uint16_t> size_by_gpus(const StepView& view, const model::StepRequest& r, const NodeShare& share,
                                   std::uint64_t cpus, CoreWish& wish) {
  const std::uint32_t tasks = std::max<std::uint32_t>(wish.tasks, 1);
  // In a step that has the whole job, tasks can share CPUs.
  const std::uint32_t least = wish.all ? std::min<std::uint32_t>(tasks, share.cpus) : tasks;
  const std::uint32_t total = std::max(model::count32(cpus, 1), least);
  if (total > share.cpus && !wish.overcommit)
    return fail(Errc::too_many_requested_cpus, "the GPUs require {} CPUs, more than the job has on {}", total,
                view.nodes.find(share.node)->config.name);
  const std::uint32_t per_task = std::max(total / tasks, 1U), padded = padded_cpus(view, r, share, tasks, per_task);
  wish.tasks = 1;
  wish.cpus_per_task = padded > per_task ? padded * tasks : total;
  return static_cast<std::uint16_t>(padded);
}

/// Adds to `out` what the step takes on one node. `nodes_left` includes this one.
Result<void> add_share(const StepView& view, const model::StepRequest& r, const NodeShare& share,
                       std::vector<std::uint32_t> tasks, std::size_t nodes_left, bool requests_all_cpus, StepGres& gres,
                       model::StepPlacement& out) {
  const model::Node& node = *view.nodes.find(share.node);
  const bool whole = r.flags & step_flag::whole, overcommit = r.flags & step_flag::overcommit;
  const auto count = static_cast<std::uint32_t>(tasks.size()), left = static_cast<std::uint32_t>(nodes_left);
  const bool by_cores = view.settings.cr_type & (cr_bit::core | cr_bit::socket) && !share.cores.empty();
  if (!whole && !overcommit && by_cores && view.tasks_per_core == 1 && cpus_per_core(view, r, node) > 1 &&
      count > sched::count(share.cores))
    return fail(Errc::too_many_requested_cpus, "the job has fewer than {} cores on {}", count, node.config.name);
  model::StepShare& mine = out.shares.emplace_back();
  mine.node = share.node;
  mine.tasks = std::move(tasks);
  const std::uint32_t used = used_threads_per_core(view, r, node);
  const bool idles_threads =
      follows(view, ClientRule::step_threads_select_cores) && used < job_threads_per_core(view.job, node);
  CoreWish wish{.tasks = count,
                .cpus_per_task = padded_cpus(view, r, share, count, out.cpus_per_task),
                .tasks_share_cores = follows(view, ClientRule::step_tasks_share_cores),
                .all = whole || (!overcommit && !idles_threads && requests_all_cpus),
                .overcommit = overcommit,
                .shares = (r.flags & step_flag::overlap) != 0,
                .task_dist = r.task_dist,
                .cpus_per_core = cpus_per_core(view, r, node)};
  if (gres.wanted()) {
    FLURM_TRY(mine.gres, gres.take(share, idle_cores(share, view.uses.on(share.node)), count, left));
    wish.only_near = whole && view.job.request->bitflags & model::job_bit::gres_enforce_bind && !requests_all_cpus;
    if (!wish.all || wish.only_near) wish.near = gres.cores_near(node, mine.gres);
  }
  if (gres.brings_cpus() && follows(view, ClientRule::step_sized_by_gpus)) {
    FLURM_TRY(mine.cpus_per_task, size_by_gpus(view, r, share, gres.cpus_for(mine.gres), wish));
  }
  const std::uint32_t asked = whole ? share.cpus : wish.tasks * wish.cpus_per_task;
  std::uint32_t cpus = asked;
  if (!whole && used < node.config.threads && pays_for_idle_threads(view, share))
    cpus = (cpus + used - 1) / used * node.config.threads;
  mine.cpus = static_cast<std::uint16_t>(std::min<std::uint32_t>(cpus, 0xffff));
  out.cpu_count += mine.cpus;
  // With --overcommit, or without --exact, a step can have more CPUs than its job has memory for.
  mine.memory_mib = std::min(memory_of(view, r, share, asked, node), share.memory_mib);
  if (overcommit && !wish.all && !wish.shares && !share.cores.empty() &&
      follows(view, ClientRule::step_overcommits_own_cores)) {
    const std::uint32_t idle = sched::count(idle_cores(share, view.uses.on(share.node)));
    if (idle == 0) return fail(Errc::nodes_busy, "no core is free on {}", node.config.name);
    if (wish.cpus_per_task == 0) wish.tasks = std::min(wish.tasks, idle);
  }
  FLURM_TRY(mine.cores, take_cores(node.config, share, view.uses.on(share.node), wish));
  if (const std::uint64_t memory = gres.memory_for(mine.gres);
      memory != 0 && r.pn_min_memory == 0 && view.settings.cr_type & cr_bit::memory) {
    mine.memory_mib = memory;
    out.counts_memory = out.counts_cpus;
  }
  return {};
}

}  // namespace

Result<model::StepPlacement> place_step(const StepView& view, model::StepRequest r) {
  if (r.flags & kExternalLauncher) return place_launcher(view, std::move(r));
  const model::Allocation& allocation = *view.job.allocation;
  if (r.threads_per_core != kNoVal16) {
    std::uint32_t most = 0;
    for (const NodeShare& share : allocation.shares)
      most = std::max(most, job_threads_per_core(view.job, *view.nodes.find(share.node)));
    if (r.threads_per_core > most)
      return fail(Errc::bad_thread_per_core, "--threads-per-core={} exceeds the job's {}", r.threads_per_core, most);
  }
  if (r.pn_min_memory == model::kMemoryPerCpu || r.pn_min_memory == kNoVal64) r.pn_min_memory = 0;
  // srun inherits the job's first size from its environment.
  if (allocation.reduced_memory_mib != 0 && r.pn_min_memory > allocation.reduced_memory_mib) r.pn_min_memory = 0;
  if ((r.task_dist & dist::base_mask) == dist::unknown && r.pn_min_memory == 0)
    r.task_dist = (r.task_dist & ~dist::base_mask) | dist::block;
  if (!known_distribution(r.task_dist)) return fail(Errc::bad_dist, "unknown task distribution {:#x}", r.task_dist);
  if (r.num_tasks == 0) return fail(Errc::bad_task_count, "the task count is 0");

  model::StepPlacement out;
  if (r.flags & step_flag::overcommit && r.num_tasks != kNoVal32) r.cpu_count = 0;
  out.cpus_per_task = static_cast<std::uint16_t>(std::min(cpus_per_task(view, r), 0xffffu));
  out.counts_cpus = !(r.flags & step_flag::overlap);
  out.counts_memory = out.counts_cpus && r.pn_min_memory != 0;
  const auto lacks_memory = [&](const NodeShare& share) {
    return share.memory_mib < (r.pn_min_memory & ~model::kMemoryPerCpu);
  };
  if (view.settings.cr_type & cr_bit::memory && std::ranges::all_of(allocation.shares, lacks_memory))
    return fail(Errc::invalid_task_memory, "the job has too little memory on each of its nodes");

  FLURM_TRY(StepGres gres, StepGres::make(view, r));
  // srun leaves the CPUs to --cpus-per-gpu even if the step has no GPUs.
  if (out.cpus_per_task == 0 && !r.cpus_per_tres.empty() && !gres.wanted()) out.cpus_per_task = 1;
  const std::uint32_t gpu_nodes = follows(view, ClientRule::step_tasks_from_all_gpus) ? r.min_nodes : 1;
  if (const std::uint32_t tasks = gres.implied_tasks(gpu_nodes); tasks > r.num_tasks) {
    r.num_tasks = tasks;
    r.cpu_count = model::count32(tasks, out.cpus_per_task);
  }
  const NodeOrder order(view, r.relative != kNoVal16);
  NodeChoice choice(view, r, out.cpus_per_task, gres, order.turn());
  FLURM_TRY(const std::vector<bool> picked, choice.choose());
  out.next_node = choice.took_turns() ? order.after(picked) : r.min_nodes == kInfinite32 ? 0 : next_node_of(view.job);
  std::vector<NodeShare> chosen;
  for (std::size_t i = 0; i < picked.size(); ++i)
    if (picked[i]) chosen.push_back(allocation.shares[i]);
  if (chosen.empty()) return fail(Errc::nodes_busy, "no node of the job is free");
  out.num_tasks = r.num_tasks;  // counted by now
  if (out.num_tasks > std::uint64_t{chosen.size()} * view.settings.max_tasks_per_node)
    return fail(Errc::bad_task_count, "{} tasks on {} nodes exceed MaxTasksPerNode", out.num_tasks, chosen.size());

  TaskLayoutRequest layout{.slots = {},
                           .num_tasks = out.num_tasks,
                           .task_dist = r.task_dist,
                           .plane_size = r.plane_size,
                           .pack_nodes = (view.settings.cr_type & cr_bit::pack_nodes) != 0,
                           .node_of_task = {}};
  for (const NodeShare& share : chosen)
    layout.slots.push_back(
        std::min(slots_on(view, r, share, out.cpus_per_task), gres.wanted() ? gres.tasks_on(share, false) : kNoVal32));
  if ((r.task_dist & dist::base_mask) == dist::arbitrary) {
    FLURM_TRY(layout.node_of_task, nodes_of_tasks(view, r, chosen));
  }
  const std::uint32_t base = r.task_dist & dist::base_mask;
  const bool one_by_one = (base & dist::node_mask) != dist::cyclic && base != dist::arbitrary && base != dist::plane;
  const auto ranked =
      places_by_rank(order.all(), picked, one_by_one || (view.settings.ranks_by_topology && base != dist::arbitrary));
  const std::vector<std::uint32_t> slots = layout.slots;
  for (std::size_t i = 0; i < ranked.size(); ++i) layout.slots[i] = slots[ranked[i]];
  FLURM_TRY(auto laid_out, lay_out_tasks(layout));
  if (std::ranges::any_of(laid_out, [](const auto& of_node) { return of_node.empty(); }))
    return fail(Errc::bad_task_count, "{} tasks cannot use the CPUs of {} nodes", out.num_tasks, chosen.size());
  std::vector<std::vector<std::uint32_t>> tasks(laid_out.size());
  for (std::size_t i = 0; i < ranked.size(); ++i) tasks[ranked[i]] = std::move(laid_out[i]);

  const bool requests_all_cpus = r.cpu_count == allocation.total_cpus();
  for (std::size_t i = 0; i < chosen.size(); ++i) {
    FLURM_TRY_VOID(add_share(view, r, chosen[i], std::move(tasks[i]), chosen.size() - i, requests_all_cpus, gres, out));
  }
  // The rule by which the state will take it: what it would refuse is not proposed.
  if (model::fits(allocation, view.uses, r, out, (view.settings.cr_type & cr_bit::memory) != 0)) return out;
  const auto has_steps = [&](const NodeShare& share) { return view.uses.on(share.node).steps != 0; };
  if (std::ranges::any_of(allocation.shares, has_steps))
    return fail(Errc::nodes_busy, "the required cores or memory are in use");
  return fail(Errc::too_many_requested_cpus, "the step needs more CPUs or memory on a node than its job has there");
}

model::StepPlacement interactive_placement(const model::Job& job) {
  model::StepPlacement out;
  const NodeShare& first = job.allocation->shares.front();
  out.num_tasks = 1;
  out.counts_cpus = out.counts_memory = false;
  out.shares.push_back({.node = first.node, .cpus = 0, .memory_mib = 0, .cores = first.cores, .tasks = {0}});
  return out;
}

}  // namespace flurm::sched
