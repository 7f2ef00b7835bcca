// sched/timeline/inventory.cpp — what differs from the last view, node by node.
#include "sched/timeline/inventory.hpp"

#include <algorithm>

#include "base/crash_context.hpp"
#include "sched/select/place.hpp"
#include "sched/types/fetch_ahead.hpp"

namespace flurm::sched {
namespace {

std::int64_t limit_s(const model::Job& job, const Cluster& cluster) {
  return duration_s(job.time_limit, cluster.partition_named(job.partition));
}

/// When a job will let go of what it holds. One past its end, or ending, will any moment: at the next full minute, so
/// that plans stay as they are in between.
TimeS end_of(const model::Job& job, const Cluster& cluster, TimeS now) {
  const TimeS soon{(now.v / 60 + 1) * 60};
  if (job.state.completing()) return soon;
  const TimeS end = job.end_time ? job.end_time : job.start_time + limit_s(job, cluster);
  return end > now ? end : soon;
}

/// A job that outlasts its soft limit is expected to take half of the time that it has left, again and again.
TimeS expected_end(TimeS soft, TimeS hard, TimeS now) {
  while (soft <= now && hard - soft > 60) soft = soft + (hard - soft) / 2;
  return soft > now ? std::min(soft, hard) : hard;
}

/// All of a node that Cluster is made of, but for its weight. One that sleeps loses the features it was booted with.
bool same_hardware(const model::Node& a, const model::Node& b) {
  return a.removed == b.removed && a.features_active == b.features_active && a.config == b.config &&
         a.may_have_epilog == b.may_have_epilog &&
         (a.health == b.health || model::gpus_out_of_service(a) == model::gpus_out_of_service(b)) &&
         a.gres_reported == b.gres_reported && (a.features_active.empty() || a.asleep() == b.asleep());
}

}  // namespace

std::int64_t duration_s(std::uint32_t time_limit, const model::Partition* partition) {
  if (time_limit == kNoVal32 && partition)
    time_limit = partition->default_time != kNoVal32 ? partition->default_time : partition->max_time;
  if (time_limit == kNoVal32 || time_limit == kInfinite32) return kWithoutLimitS;
  return std::max<std::int64_t>(time_limit, 1) * 60;
}

LicensePool::LicensePool(const model::Licenses& configured) {
  for (const auto& [name, count] : configured) counts_[name].total = count;
}

std::int64_t LicensePool::available(std::string_view name) const {
  const auto found = counts_.find(name);
  return found == counts_.end() ? 0 : static_cast<std::int64_t>(found->second.total - found->second.used);
}

void LicensePool::take(const model::Licenses& licenses) {
  for (const auto& [name, count] : licenses) counts_[name].used += count;
}

void LicensePool::take(std::string_view text) { take(model::licenses_of(text)); }

void LicensePool::give_back(std::string_view text) {
  for (const auto& [name, count] : model::licenses_of(text)) counts_[name].used -= count;
}

bool Inventory::update_cluster(const View& view) {
  const bool same = cluster_ && same_cluster(view) && view.barred_users == last_.barred_users;
  if (!same) rebuild(view);
  last_.settings = view.settings;
  last_.nodes = view.nodes;
  last_.partitions = view.partitions;
  if (!same) last_.barred_users = view.barred_users;
  return !same;
}

bool Inventory::update_reservations(const View& view) {
  if (view.reservations == last_.reservations) return false;
  last_.reservations = view.reservations;
  return true;
}

void Inventory::update_use(const View& view, TimeS now) {
  bool changed = false;
  std::vector<const model::Job*> coming;
  PersistentMap<model::Job>::diff(last_.active, view.active, [&](std::uint64_t, const auto& before, const auto& after) {
    if (before) remove(*before);
    if (after) coming.push_back(after.get());
    changed = true;
  });
  for_each_fetched(coming, [&](const model::Job& job) { add(job, now); });
  last_.active = view.active;
  if (no_end_before_ <= now) touch_outdated(now);
  touched_.for_each([&](std::size_t node) { recount(static_cast<NodeIndex>(node), now); });
  touched_.clear_all();
  if (!changed || !usage_->counts_partitions()) return;
  usage_->clear_partitions();
  for (const auto& [id, held] : held_) usage_->add_to_partition(held.holding);
}

std::vector<Timeline> Inventory::predicted_timelines(const std::function<TimeS(const model::Job&)>& predicted_end,
                                                     const Bitmap& firm, TimeS now) const {
  std::vector<std::vector<HeldShare>> by_node(cluster_->size());
  for (const auto& [id, held] : held_) {
    const TimeS until = std::max(expected_end(predicted_end(*last_.active.find(id)), held.until, now), now + 1);
    for (std::uint32_t share = 0; share < held.holding.shares.size(); ++share)
      by_node[held.holding.shares[share].node].push_back({&held.holding, share, until});
  }
  std::vector<Timeline> lines;
  lines.reserve(by_node.size());
  for (NodeIndex node = 0; node < by_node.size(); ++node)
    lines.push_back(firm.test(node) ? timelines_[node] : make_timeline(*cluster_, node, by_node[node]));
  return lines;
}

Usage& Inventory::lend_usage() {
  if (lent_)
    lent_->follow(*usage_, recounted_);
  else
    lent_ = std::make_unique<Usage>(*usage_);
  recounted_.clear_all();
  return *lent_;
}

/// Compares nodes by identity first; a node in use changes with every job, but seldom what it is.
bool Inventory::same_cluster(const View& view) {
  if (view.partitions != last_.partitions || view.settings != last_.settings) return false;
  bool same = true, same_weights = true;
  PersistentMap<model::Node>::diff(last_.nodes, view.nodes, [&](std::uint64_t, const auto& before, const auto& after) {
    if (!before || !after || !same_hardware(*before, *after) ||
        (view.settings.extra_constraints && before->extra != after->extra)) {
      same = false;
      return;
    }
    same_weights = same_weights && wake_cost(*before) == wake_cost(*after);
    if (const NodeIndex node = cluster_->index_of(after->id);
        node != kNoNode && !cluster_->node(node).has_outdated_gres && after->usable() != usable_.test(node)) {
      if (after->usable())
        usable_.set(node);
      else
        usable_.clear(node);
    }
  });
  if (same && !same_weights) {
    cluster_->weigh(view);
    for (std::uint32_t& version : versions_) ++version;
  }
  return same;
}

void Inventory::rebuild(const View& view) {
  last_.active = {};
  held_.clear();
  running_tasks_.clear();
  cluster_ = std::make_unique<Cluster>(view);
  usable_ = cluster_->usable();
  usage_ = std::make_unique<Usage>(*cluster_);
  lent_.reset();
  recounted_ = Bitmap(cluster_->size());
  licenses_ = LicensePool(cluster_->licenses());
  on_node_.assign(cluster_->size(), {});
  timelines_.assign(cluster_->size(), {});
  versions_.assign(cluster_->size(), 0);
  first_end_.assign(cluster_->size(), kNever);
  known_until_.assign(cluster_->size(), kNever);
  no_end_before_ = kNever;
  touched_ = Bitmap(cluster_->size());
  touched_.set_all();
}

void Inventory::add(const model::Job& job, TimeS now) {
  const crash::JobScope scope(job.id.v);
  count(job, true);
  const bool without_limit = !job.state.completing() && limit_s(job, *cluster_) >= kWithoutLimitS;
  const bool soft = last_.settings.time_min_as_soft_limit && job.request->time_min != 0 && !job.state.completing();
  const auto at = held_.try_emplace(  // mostly it is the youngest
      held_.end(), job.id.v,
      Held{job.id, holding_of(job, *cluster_), end_of(job, *cluster_, now), without_limit && !soft,
           soft ? job.start_time + std::int64_t{job.request->time_min} * 60 : TimeS{}});
  const Held& held = at->second;
  if (held.holding.user_exclusive) usage_->count_owner(true);
  if (held.holding.whole_units) usage_->count_unit_holder(true);
  for (std::uint32_t share = 0; share < held.holding.shares.size(); ++share) {
    const NodeIndex node = held.holding.shares[share].node;
    on_node_[node].push_back({&held, share});
    touched_.set(node);
  }
}

void Inventory::remove(const model::Job& job) {
  count(job, false);
  const auto at = held_.find(job.id.v);
  if (at->second.holding.user_exclusive) usage_->count_owner(false);
  if (at->second.holding.whole_units) usage_->count_unit_holder(false);
  for (const Share& share : at->second.holding.shares) {
    std::erase_if(on_node_[share.node], [&](const OnNode& on) { return on.held == &at->second; });
    touched_.set(share.node);
  }
  held_.erase(at);
}

void Inventory::count(const model::Job& job, bool running) {
  if (job.state.completing()) return;
  for (const std::string* list : {&job.licenses(), &job.layer_licenses()})
    running ? licenses_.take(*list) : licenses_.give_back(*list);
  if (job.array) running_tasks_[job.array->array_job.v] += running ? 1u : ~0u;
}

void Inventory::touch_outdated(TimeS now) {
  no_end_before_ = kNever;
  for (NodeIndex node = 0; node < first_end_.size(); ++node) {
    if (first_end_[node] <= now)
      touched_.set(node);
    else
      no_end_before_ = std::min(no_end_before_, first_end_[node]);
  }
}

void Inventory::recount(NodeIndex node, TimeS now) {
  recounted_.set(node);
  ++versions_[node];
  usage_->clear(node);
  of_node_.clear();
  first_end_[node] = known_until_[node] = kNever;
  const TimeS soon{(now.v / 60 + 1) * 60};
  for (const OnNode& on : on_node_[node]) {
    usage_->add_to_node(on.held->holding, on.held->holding.shares[on.share]);
    const TimeS end = on.held->soft_until ? expected_end(on.held->soft_until, on.held->until, now) : on.held->until;
    const TimeS until = end > now ? end : soon;
    first_end_[node] = std::min(first_end_[node], until);
    if (on.held->without_limit) known_until_[node] = std::min(known_until_[node], until);
    of_node_.push_back({&on.held->holding, on.share, until});
  }
  no_end_before_ = std::min(no_end_before_, first_end_[node]);
  timelines_[node] = make_timeline(*cluster_, node, of_node_);
}

}  // namespace flurm::sched
