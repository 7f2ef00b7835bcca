// model/priority.cpp — see priority.hpp.
#include "model/priority.hpp"

#include <algorithm>
#include <cmath>

#include "base/words.hpp"
#include "model/tres.hpp"

namespace flurm::model {
namespace {

/// The plain resources first; empty where nothing is weighed.
std::vector<std::pair<std::string, double>> read_weights(std::string_view text) {
  std::vector<std::pair<std::string, double>> out;
  const auto given = tres_weights(text);
  if (given.empty()) return out;
  for (std::string_view plain : kPlainTres) out.emplace_back(plain, 0);
  for (const auto& [name, weight] : given) {
    const auto same = [&](const auto& each) { return same_word(each.first, name); };
    const auto known = std::ranges::find_if(out, same);
    if (known != out.end()) {
      known->second = weight;
    } else {
      std::string own(name);  // "GRES/gpu": kinds are small in the books
      for (std::size_t i = 0; i < std::min(own.find('/'), own.size()); ++i) own[i] = lower_letter(own[i]);
      out.emplace_back(std::move(own), weight);
    }
  }
  return out;
}

/// In the order of the weights.
std::vector<double> counts(const std::vector<std::pair<std::string, double>>& weights, const Amounts& amounts,
                           const Partition& partition, std::uint16_t flags) {
  std::vector<double> out;
  for (const auto& [name, weight] : weights) {
    const bool bills = name == "billing";
    out.push_back(weight == 0 ? 0
                  : bills     ? std::floor(billing(amounts, &partition, flags))
                              : static_cast<double>(count_of(amounts, name)));
  }
  return out;
}

double share(double part, double whole) { return whole > 0 ? part / whole : 0; }

}  // namespace

TimeS PriorityScale::at(const PriorityRule& rule, TimeS now) {
  return now - now.v % std::max<std::int64_t>(rule.calc_period_s, 1);
}

PriorityScale::PriorityScale(const Settings& settings, const PersistentMap<Node>& nodes,
                             const std::vector<std::shared_ptr<const Partition>>& partitions, TimeS now,
                             AccountFactors accounts)
    : rule_(settings.priority),
      at_(at(rule_, now)),
      gres_types_(settings.gres_types),
      accounts_(std::move(accounts)),
      tres_weights_(read_weights(rule_.tres)) {
  nodes.for_each([&](std::uint64_t, const auto& node) {
    nodes_ += 1;
    cpus_ += node->config.cpus;
    return true;
  });
  for (const auto& partition : partitions) {
    top_job_factor_ = std::max<double>(top_job_factor_, partition->priority_job_factor);
    if (!tres_weights_.empty())
      partitions_[partition->name] = {counts(tres_weights_, configured_amounts(*partition, nodes, settings),
                                             *partition, rule_.flags),
                                      memory_of_a_node(&*partition, nodes)};
  }
}

PriorityFactors priority_factors(const PriorityScale& scale, const Job& job, const Partition& partition) {
  const PriorityRule& rule = scale.rule_;
  const JobRequest& request = *job.request;
  const double nodes = request.min_nodes;
  double cpus = request.max_cpus != kNoVal32 ? request.max_cpus : request.min_cpus;
  PriorityFactors out;
  out.site = std::int64_t{request.site_factor} - kNiceOffset;
  out.nice = std::int64_t{request.nice} - kNiceOffset;
  if (rule.flags & priority_flag::incr_only)
    for (const PriorityReached& each : job.priority_reached)
      if (each.partition == partition.name) out.reached = each.sum;

  // Of a job that has begun it stays what it was then.
  const TimeS at = job.state.pending() || !job.start_time ? scale.at_ : std::min(scale.at_, job.start_time);
  const TimeS since = rule.flags & priority_flag::accrue_always ? job.submit_time : job.accrue_time;
  if (rule.age && since && at > since) {
    const auto waited = static_cast<double>(at.v - since.v);
    out.age = rule.age * (waited < rule.max_age_s ? share(waited, rule.max_age_s) : 1.0);
  }
  if (const AccountFactors::OfAssociation* of = scale.accounts_.associations.find(job.assoc)) {
    out.fair_share = rule.fair_share * of->fair_share;
    out.association = rule.association * of->priority;
  }
  if (auto of = scale.accounts_.qos.find(job.qos); of != scale.accounts_.qos.end()) out.qos = rule.qos * of->second;
  if (rule.job_size) {
    // As in Slurm, an exclusive job counts with all CPUs of its nodes from the first recalculation on.
    const bool exclusive = request.shared == job_shared::none || partition.max_share == 0;
    if (rule.counts_whole_nodes && exclusive && PriorityScale::at(rule, at) > job.submit_time)
      cpus = std::max(cpus, nodes * share(partition.total_cpus, partition.total_nodes));
    double size = (share(nodes, scale.nodes_) + share(cpus, scale.cpus_)) / 2;
    if (rule.flags & priority_flag::size_relative) {
      const std::uint32_t limit = job.time_limit != kNoVal32 ? job.time_limit : partition.max_time;
      size = share(std::max(nodes * share(scale.cpus_, scale.nodes_), cpus), scale.cpus_) / std::max(limit, 1u);
    }
    out.job_size = rule.job_size * std::clamp(rule.favor_small ? 1 - size : size, 0.0, 1.0);
  }
  if (partition.priority_job_factor)
    out.partition = rule.partition * (rule.flags & priority_flag::no_normal_partition
                                          ? partition.priority_job_factor
                                          : share(partition.priority_job_factor, scale.top_job_factor_));
  if (const auto whole = scale.partitions_.find(partition.name); whole != scale.partitions_.end()) {
    const Amounts asked = asked_amounts(request, scale.gres_types_, whole->second.node_memory_mib);
    out.tres = counts(scale.tres_weights_, asked, partition, rule.flags);
    for (std::size_t i = 0; i < out.tres.size(); ++i)
      out.tres[i] = scale.tres_weights_[i].second *
                    (rule.flags & priority_flag::no_normal_tres ? out.tres[i] : share(out.tres[i], whole->second.tres[i]));
  }
  return out;
}

std::uint32_t PriorityFactors::total() const {
  double sum = age + association + fair_share + job_size + partition + qos + static_cast<double>(site - nice);
  for (const double one : tres) sum += one;
  if (reached != 0) sum = std::max(sum, static_cast<double>(reached + site - nice));
  return static_cast<std::uint32_t>(std::clamp(sum, 1.0, 4294967295.0));
}

std::uint32_t priority_of(const PriorityScale* scale, const Job& job, const Partition& partition) {
  if (!scale || job.priority == 0 || job.direct_set_priority) return job.priority;
  return priority_factors(*scale, job, partition).total();
}

}  // namespace flurm::model
