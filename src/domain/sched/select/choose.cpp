// sched/select/choose.cpp — picking nodes for one job.
#include "sched/select/choose.hpp"

#include <algorithm>
#include <memory>
#include <optional>

namespace flurm::sched {
namespace {

constexpr std::size_t kNone = static_cast<std::size_t>(-1);

/// Consecutive nodes of one weight, with what those not required offer.
struct Run {
  std::size_t first = 0, last = 0;
  std::size_t required = kNone;  // the first required node among them
  std::int64_t cpus = 0;
  std::uint32_t nodes = 0;
  std::uint64_t weight = 0;
};

/// What nodes offered before a part of it was kept back for the nodes still to come.
using KeptBack = std::vector<std::pair<std::size_t, std::uint32_t>>;

class Picker {
 public:
  /// `kept_back`: null to keep back one CPU for each node still to come, however wide cores and sockets are.
  Picker(const Choice& choice, Bitmap& nodes, std::vector<Offer>& offers, KeptBack* kept_back)
      : d_(*choice.demand),
        cluster_(*choice.cluster),
        choice_(choice),
        nodes_(nodes),
        offers_(offers),
        kept_back_(kept_back),
        picked_(nodes.size()),
        nodes_left_(std::max(choice.min_nodes, choice.wanted_nodes)),
        min_nodes_left_(choice.min_nodes),
        cpus_left_(choice.min_cpus),
        max_cpus_left_(d_.max_cpus != kNoVal32 ? d_.max_cpus : choice.min_cpus),
        max_nodes_left_(choice.max_nodes) {
    for (const model::GresRequest& wish : d_.gres) gres_left_.push_back(static_cast<std::int64_t>(wish.per_job));
  }

  bool pick() {
    if (!nodes_.has_at_least(choice_.min_nodes)) return false;
    if (choice_.required && !choice_.required->subset_of(nodes_)) return false;
    if ((d_.spread || (d_.least_loaded && d_.unit != Unit::node)) && d_.tasks != 0)
      max_nodes_left_ = std::min<std::int64_t>(max_nodes_left_, d_.tasks);
    if (d_.spreads_evenly() && !d_.whole_node) return finish(pick_evenly());
    if (d_.spreads_evenly() && d_.asked_max_nodes != 0 && !enough_gres()) nodes_left_ = max_nodes_left_;
    if (choice_.required && choice_.required->any()) {
      const std::optional<bool> settled = pick_required();
      if (settled) return finish(*settled);
    }
    if (d_.max_cpus != kNoVal32 && total_cpus_ > d_.max_cpus) return false;
    if (d_.spread) return finish(pick_in_order(by_weight()));
    if (d_.least_loaded && d_.unit != Unit::node) return finish(pick_least_loaded());
    if (d_.from_end) return finish(pick_from_end());
    return finish((takes_first_fit(d_) && pick_first_fit()) || pick_runs());
  }

 private:
  bool enough() const { return nodes_left_ <= 0 && cpus_left_ <= 0 && enough_gres(); }
  bool enough_gres() const {
    return std::ranges::all_of(gres_left_, [](std::int64_t left) { return left <= 0; });
  }
  /// It brings what is left to find of the counts for the whole job.
  bool has_gres_left(std::size_t i) const {
    for (std::size_t wish = 0; wish < gres_left_.size(); ++wish)
      if (gres_left_[wish] > static_cast<std::int64_t>(offers_[i].gres[wish])) return false;
    return true;
  }
  /// The wanted number of nodes may be missed as long as the least one is not.
  bool enough_nodes(std::int64_t available) const {
    std::int64_t needed = nodes_left_;
    if (choice_.wanted_nodes > choice_.min_nodes) needed += std::int64_t{choice_.min_nodes} - choice_.wanted_nodes;
    return available >= needed;
  }
  bool finish(bool success) {
    nodes_ = picked_;
    return success;
  }

  /// The CPUs that --cpus-per-gpu requires for the devices that the job will take on this node.
  std::int64_t cpus_of_gres(std::size_t i) const {
    std::int64_t cpus = 0;
    for (std::size_t wish = 0; wish < gres_left_.size() && d_.follows(ClientRule::device_cpus_on_their_node); ++wish) {
      const std::int64_t left = gres_left_[wish] - std::max<std::int64_t>(min_nodes_left_ - 1, 0);
      if (d_.gres[wish].per_task == 0)
        cpus =
            std::max(cpus, std::min(left, static_cast<std::int64_t>(offers_[i].gres[wish])) * d_.gres[wish].cpus_each);
    }
    return cpus;
  }

  /// CPUs to count on here: no more than the job may have, less one core (of this node) for each node still to come.
  std::uint32_t limit(std::size_t i, std::uint32_t cpus) {
    if (d_.whole_node || cpus == 0) return cpus;
    if (d_.enforce_binding && d_.unit == Unit::socket && d_.follows(ClientRule::gres_keeps_whole_sockets) &&
        !d_.gres.empty() && d_.gres.front().cpus_each == 0)
      return cpus;
    const std::int64_t nodes = std::max<std::int64_t>(min_nodes_left_ - 1, 0);
    std::int64_t reserve = nodes;
    if (kept_back_) reserve *= cpus_per_core(d_, cluster_.node(index(i)));
    if (kept_back_ && d_.unit == Unit::socket) reserve *= cluster_.node(index(i)).cores;
    std::int64_t room = max_cpus_left_ - reserve;
    // If the later nodes take all that is reserved, the CPUs for part of a task would be missing in the end.
    if (const std::int64_t per_task = d_.cpus_per_task; !d_.overcommit && room > 0 && reserve > nodes * per_task)
      room = (room + per_task - 1) / per_task * per_task;
    if (cpus > room) {
      if (reserve > nodes) kept_back_->emplace_back(i, offers_[i].cpus);
      cpus = static_cast<std::uint32_t>(std::max<std::int64_t>({room, d_.cpus_per_node, cpus_of_gres(i)}));
      offers_[i].cpus = cpus;
    }
    return d_.follows(ClientRule::device_cpus_on_their_node) ? cpus : within_devices(i, cpus);
  }
  /// Where --cpus-per-gpu sizes the job, CPUs beyond those of this node's devices are left for the next nodes.
  std::uint32_t within_devices(std::size_t i, std::uint32_t cpus) const {
    if (d_.gres.size() != 1 || d_.gres.front().per_job * d_.gres.front().cpus_each < choice_.min_cpus) return cpus;
    return std::min<std::uint64_t>(
        cpus, std::max<std::uint64_t>(offers_[i].gres.front() * d_.gres.front().cpus_each, d_.cpus_per_node));
  }
  void take(std::size_t i, std::uint32_t cpus) {
    picked_.set(i);
    for (std::size_t wish = 0; wish < gres_left_.size(); ++wish)
      gres_left_[wish] -= static_cast<std::int64_t>(offers_[i].gres[wish]);
    total_cpus_ += cpus;
    // A task does not span nodes, so the CPUs for part of one bring the job no nearer to its size.
    const bool needs_whole_tasks = !d_.overcommit && d_.cpus_per_node >= d_.cpus_per_task &&
                                   std::uint64_t{d_.tasks} * d_.cpus_per_task >= choice_.min_cpus;
    if (needs_whole_tasks) cpus -= cpus % d_.cpus_per_task;
    cpus_left_ -= cpus;
    max_cpus_left_ -= cpus;
    --nodes_left_;
    --min_nodes_left_;
    --max_nodes_left_;
  }
  std::uint32_t usable(std::size_t i) const { return cpus_for_tasks(d_, offers_[i].cpus); }
  std::uint32_t usable_now(std::size_t i) {
    if (choice_.revise) choice_.revise(i, {gres_left_, min_nodes_left_, cpus_offered_max_});
    return usable(i);
  }
  std::uint32_t weight(std::size_t i) const { return choice_.weights ? cluster_.node(index(i)).weight : 0; }
  static NodeIndex index(std::size_t i) { return static_cast<NodeIndex>(i); }

  /// An answer when the required nodes alone settle the matter.
  std::optional<bool> pick_required() {
    if (choice_.required->count() > choice_.max_nodes) return false;
    bool lacking = false;
    choice_.required->for_each([&](std::size_t i) {
      if (lacking || max_nodes_left_ <= 0) return;
      const std::uint32_t cpus = limit(i, usable_now(i));
      lacking = cpus == 0;
      take(i, cpus);
    });
    if (lacking) return false;
    if (enough()) return true;
    if (max_nodes_left_ <= 0) return cpus_left_ <= 0 && min_nodes_left_ <= 0 && enough_gres();
    return std::nullopt;
  }

  std::vector<std::size_t> by_weight() const {
    std::vector<std::size_t> order;
    nodes_.for_each([&](std::size_t i) {
      if (!picked_.test(i)) order.push_back(i);
    });
    std::ranges::stable_sort(order, {}, [&](std::size_t i) { return weight(i); });
    return order;
  }

  bool pick_in_order(const std::vector<std::size_t>& order) {
    for (std::size_t i : order) {
      if (max_nodes_left_ <= 0) break;
      const std::uint32_t offered = usable_now(i), cpus = limit(i, offered);
      if (cpus == 0) continue;
      const bool limits_others =
          d_.least_loaded && !d_.spread && !d_.follows(ClientRule::least_loaded_limits_one_node) && !choice_.retries;
      if (limits_others && cpus < offered && cpus_offered_max_ == kNoVal32) cpus_offered_max_ = cpus;
      take(i, cpus);
      if (enough()) return true;
    }
    return cpus_left_ <= 0 && min_nodes_left_ <= 0 && enough_gres();
  }

  /// The nodes of --spread-job: the required ones, then as many as it wants, and more while CPUs are missing.
  std::vector<std::size_t> nodes_to_spread_over() const {
    std::vector<std::size_t> order = by_weight(), out;
    const auto required = [&](std::size_t i) { return choice_.required && choice_.required->test(i); };
    std::ranges::stable_partition(order, required);
    std::int64_t cpus = 0;
    for (const std::size_t i : order) {
      if (std::ssize(out) >= max_nodes_left_ || (std::ssize(out) >= nodes_left_ && cpus >= cpus_left_ && enough_gres()))
        break;
      if (usable(i) == 0 && required(i)) return {};
      if (usable(i) != 0) out.push_back(i);
      cpus += usable(i);
    }
    std::ranges::sort(out);
    return out;
  }

  /// Counts on one task after the other on all of them in turn.
  bool pick_evenly() {
    const std::vector<std::size_t> nodes = nodes_to_spread_over();
    std::vector<std::uint32_t> cpus(nodes.size());
    for (std::int64_t left = cpus_left_, before = 0; left > 0 && std::exchange(before, left) != left;)
      for (std::size_t k = 0; k < nodes.size() && left > 0; ++k) {
        if (cpus[k] + d_.cpus_per_task > usable(nodes[k])) continue;
        cpus[k] += d_.cpus_per_task;
        left -= d_.cpus_per_task;
      }
    const bool counts_gres = !enough_gres();
    for (std::size_t k = 0; k < nodes.size(); ++k) {
      const std::uint32_t here = limit(
          nodes[k],
          std::max<std::uint32_t>({cpus[k], d_.cpus_per_node, static_cast<std::uint32_t>(cpus_of_gres(nodes[k]))}));
      if (counts_gres) offers_[nodes[k]].cpus = here;
      take(nodes[k], here);
    }
    return cpus_left_ <= 0 && min_nodes_left_ <= 0 && enough_gres();
  }

  /// Of each weight, those with the greatest part of their CPUs free first.
  bool pick_least_loaded() {
    std::vector<std::size_t> order = by_weight();
    const auto load = [&](std::size_t a, std::size_t b) {
      const NodeInfo &x = cluster_.node(index(a)), &y = cluster_.node(index(b));
      if (x.weight != y.weight) return x.weight < y.weight;
      return std::uint64_t{offers_[a].max_cpus} * y.cpus > std::uint64_t{offers_[b].max_cpus} * x.cpus;
    };
    std::ranges::stable_sort(order, load);
    return pick_in_order(order);
  }

  /// Of each weight, the last ones first.
  bool pick_from_end() {
    std::vector<std::size_t> order = by_weight();
    std::ranges::reverse(order);
    std::ranges::stable_sort(order, {}, [&](std::size_t i) { return weight(i); });
    return pick_in_order(order);
  }

  bool pick_first_fit() {
    if (nodes_left_ != 1) return false;
    std::size_t best = kNone;
    nodes_.for_each([&](std::size_t i) {
      const bool better = best == kNone || weight(i) < weight(best);
      if (better && !picked_.test(i) && usable(i) >= std::max<std::int64_t>(cpus_left_, 1) && has_gres_left(i))
        best = i;
    });
    if (best != kNone) take(best, limit(best, usable(best)));
    return best != kNone;
  }

  void build_runs() {
    constexpr std::size_t kUsualRuns = 16;
    runs_.reserve(kUsualRuns);
    cpus_ = std::make_unique_for_overwrite<std::uint32_t[]>(nodes_.size());
    Run run;
    bool open = false, weighed = false;
    const auto close = [&](std::size_t last) {
      if (run.nodes != 0) {
        run.last = last;
        runs_.push_back(run);
      }
      run = {};
      open = weighed = false;
    };
    for (std::size_t i = nodes_.first(); i < nodes_.size(); i = open ? i + 1 : nodes_.first(i + 1)) {
      const bool required = choice_.required && choice_.required->test(i);
      cpus_[i] = nodes_.test(i) && !required ? (total_cpus_ != 0 ? usable_now(i) : usable(i)) : 0;
      if (!nodes_.test(i) || (!required && cpus_[i] == 0)) {
        if (open) close(i - 1);
        continue;
      }
      // Among nodes of equal weight, those with more usable GPUs come first.
      const std::uint64_t weight = std::uint64_t{this->weight(i)} << 8 | (0xffU - offers_[i].near_gpus);
      if (weighed && weight != run.weight && !d_.contiguous) close(i - 1);
      if (!open || run.nodes == 0) run.first = i;
      open = true;
      if (required) {
        if (run.required == kNone) run.required = i;
        continue;
      }
      run.cpus += cpus_[i];
      ++run.nodes;
      run.weight = weight;
      weighed = true;
    }
    if (open) close(nodes_.size() - 1);
  }

  bool run_has_gres(const Run& run) const {
    for (std::size_t wish = 0; wish < gres_left_.size(); ++wish) {
      std::int64_t sum = 0;
      for (std::size_t i = run.first; i <= run.last; ++i)
        if (cpus_[i] != 0) sum += static_cast<std::int64_t>(offers_[i].gres[wish]);
      if (sum < gres_left_[wish]) return false;
    }
    return true;
  }

  /// The run to take from next; null when there is none.
  Run* best_run() {
    Run* best = nullptr;
    bool best_suffices = false;
    for (std::size_t r = 0; r < runs_.size(); ++r) {
      Run& run = runs_[r];
      if (run.nodes == 0) continue;
      const bool near_required = d_.contiguous && choice_.required && choice_.required->any();
      if (near_required && run.required == kNone) continue;
      const bool suffices = run.cpus >= cpus_left_ && enough_nodes(run.nodes) && run_has_gres(run);
      bool better = !best || (best->required == kNone && run.required != kNone) || run.weight < best->weight;
      if (!better && run.weight == best->weight)
        better = (suffices && (!best_suffices || run.cpus < best->cpus)) || (!suffices && run.cpus > best->cpus);
      if (!better && d_.contiguous && suffices && !best_suffices) better = true;
      if (better) {
        best = &run;
        best_suffices = suffices;
      }
      if (near_required && std::any_of(runs_.begin() + static_cast<std::ptrdiff_t>(r) + 1, runs_.end(),
                                       [](const Run& other) { return other.required != kNone; }))
        return nullptr;  // the required nodes do not lie together
    }
    return d_.contiguous && best && !best_suffices ? nullptr : best;
  }

  bool take_if_wanted(std::size_t i) {
    if (max_nodes_left_ <= 0 || enough()) return false;
    if (!picked_.test(i) && cpus_[i] != 0) take(i, limit(i, cpus_[i]));
    return true;
  }
  /// Up from the first required node, then down from it.
  void take_around_required(const Run& run) {
    for (std::size_t i = run.required; i <= run.last; ++i)
      if (!take_if_wanted(i)) break;
    for (std::size_t i = run.required; i-- > run.first;)
      if (!take_if_wanted(i)) break;
  }
  void take_from(const Run& run) {
    if (nodes_left_ <= 1) {  // the one node that fits tightest, when one suffices
      std::size_t best = kNone;
      for (std::size_t i = run.first; i <= run.last; ++i) {
        if (picked_.test(i) || cpus_[i] == 0 || cpus_[i] < cpus_left_ || !has_gres_left(i)) continue;
        if (best == kNone || cpus_[i] < cpus_[best]) best = i;
        if (cpus_[best] == cpus_left_) break;
      }
      if (best != kNone)
        for (std::size_t i = run.first; i <= run.last; ++i)
          if (i != best) cpus_[i] = 0;
    }
    for (std::size_t i = run.first; i <= run.last; ++i) {
      const bool last = max_nodes_left_ == 1;  // it must bring all that lacks
      if (last && (cpus_[i] < cpus_left_ || (cpus_[i] != 0 && !has_gres_left(i)))) continue;
      if (!take_if_wanted(i)) break;
    }
  }

  bool pick_runs() {
    build_runs();
    while (max_nodes_left_ > 0) {
      Run* run = best_run();
      if (!run) break;
      if (run->required != kNone)
        take_around_required(*run);
      else
        take_from(*run);
      if (enough()) return true;
      run->nodes = 0;
      run->cpus = 0;
    }
    return cpus_left_ <= 0 && enough_nodes(0) && enough_gres();
  }

  const Demand& d_;
  const Cluster& cluster_;
  const Choice& choice_;
  Bitmap& nodes_;
  std::vector<Offer>& offers_;
  KeptBack* kept_back_;
  Bitmap picked_;
  std::uint32_t cpus_offered_max_ = kNoVal32;
  std::vector<Run> runs_;
  std::unique_ptr<std::uint32_t[]> cpus_;  // by node, those not yet taken; set within runs only
  std::vector<std::int64_t> gres_left_;    // by wish: what the whole job still lacks
  std::int64_t nodes_left_, min_nodes_left_, cpus_left_, max_cpus_left_, max_nodes_left_, total_cpus_ = 0;
};

bool choose(const Choice& choice, Bitmap& nodes, std::vector<Offer>& offers, KeptBack* kept_back) {
  Bitmap left = nodes;
  if (Picker(choice, nodes, offers, kept_back).pick()) return true;
  if (!choice.retries) return false;

  // Nodes that offer little may have been taken in the place of ones that offer more: try without them.
  std::size_t count = left.count();
  std::uint32_t most = 0;
  left.for_each([&](std::size_t i) { most = std::max(most, offers[i].cpus); });
  for (std::uint32_t least = 1; count > choice.min_nodes && least < most; ++least) {
    bool changed = false;
    left.for_each([&](std::size_t i) {
      if (count <= choice.min_nodes || offers[i].cpus > least || (choice.required && choice.required->test(i))) return;
      left.clear(i);
      --count;
      changed = true;
    });
    if (!changed) continue;
    nodes = left;
    if (Picker(choice, nodes, offers, kept_back).pick()) return true;
  }
  return false;
}

}  // namespace

bool choose_nodes(const Choice& asked, Bitmap& nodes, std::vector<Offer>& offers) {
  Choice choice = asked;
  const Demand& d = *choice.demand;
  if (choice.ask) choice.ask(nodes);
  bool lacking = false;
  nodes.for_each([&](std::size_t i) {
    if (offers[i].cpus != 0 && !is_too_much(d, offers[i].cpus)) return;
    lacking = lacking || (choice.required && choice.required->test(i));
    nodes.clear(i);
  });
  if (lacking) return false;
  // The tasks that follow from GPUs per node are those of the minimum node count.
  const bool tasks_grow =
      d.tasks_by_gres && !d.follows(ClientRule::tasks_imply_max_nodes) && d.gres.front().per_node != 0;
  if (d.tasks != 0 && d.tasks_per_node == 0 && !(tasks_grow && choice.retries) && choice.max_nodes > d.tasks)
    choice.max_nodes = std::max(d.tasks, choice.min_nodes);

  const Bitmap all = nodes;
  KeptBack kept_back;
  if (choose(choice, nodes, offers, &kept_back)) return true;
  // A node with wide cores may have kept back more than a node with narrow ones can give: Slurm leaves it at that.
  if (kept_back.empty() || !choice.retries) return false;
  // Whole sockets for the additional CPUs could exceed MaxCPUsPerNode.
  if (d.unit == Unit::socket && d.partition_cpus_per_node_max != kInfinite32) return false;
  for (std::size_t i = kept_back.size(); i-- > 0;) offers[kept_back[i].first].cpus = kept_back[i].second;
  nodes = all;
  return choose(choice, nodes, offers, nullptr);
}

std::uint64_t cpus_at_most(const Choice& choice, const Bitmap& some, const std::vector<Offer>& offers) {
  if (choice.ask) choice.ask(some);
  std::uint64_t cpus = 0;
  some.for_each([&](std::size_t i) { cpus += std::max<std::uint32_t>(offers[i].cpus, choice.demand->cpus_per_node); });
  return cpus;
}

bool choose_among(const Choice& choice, const Bitmap& some, Bitmap& nodes, std::vector<Offer>& offers) {
  if (!some.has_at_least(choice.min_nodes) || (choice.required && !choice.required->subset_of(some))) return false;
  if (cpus_at_most(choice, some, offers) < choice.min_cpus) return false;
  Bitmap chosen = some;
  std::vector<std::uint32_t> offered;
  some.for_each([&](std::size_t i) { offered.push_back(offers[i].cpus); });
  if (choose_nodes(choice, chosen, offers) && chosen.count() <= choice.max_nodes) {
    nodes = std::move(chosen);
    return true;
  }
  some.for_each([&, next = offered.begin()](std::size_t i) mutable { offers[i].cpus = *next++; });
  return false;
}

}  // namespace flurm::sched
