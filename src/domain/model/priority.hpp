// model/priority.hpp — priority/multifactor: what makes up a job's priority. A function of the job, the cluster and the
// time, so it is computed where it is needed and stored nowhere. Source: slurm 22.05
// src/plugins/priority/multifactor/priority_multifactor.c.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/persistent_map.hpp"
#include "base/shared_map.hpp"
#include "base/types.hpp"
#include "model/job.hpp"
#include "model/node.hpp"
#include "model/partition.hpp"

namespace flurm::model {

namespace priority_flag = flurm::priority_flag;

/// What accounting has to say: of a job's association and of its QOS, by id; not weighted yet. Who is not there has 0.
struct AccountFactors {
  struct OfAssociation {
    double fair_share = 0, priority = 0;
  };
  SharedMap<std::uint32_t, OfAssociation> associations;
  std::map<std::uint32_t, double> qos;
};

/// What is the same for all jobs for a while.
class PriorityScale {
 public:
  /// Ages are those at the last whole PriorityCalcPeriod before `now`.
  PriorityScale(const Settings& settings, const PersistentMap<Node>& nodes,
                const std::vector<std::shared_ptr<const Partition>>& partitions, TimeS now,
                AccountFactors accounts = {});

  /// That moment: while it stays the same, so does the scale of the same cluster.
  static TimeS at(const PriorityRule& rule, TimeS now);

  /// PriorityWeightTRES: the plain ones first, then what else it names; empty where it is not set.
  const std::vector<std::pair<std::string, double>>& tres_weights() const { return tres_weights_; }

 private:
  friend struct PriorityFactors priority_factors(const PriorityScale&, const Job&, const Partition&);
  PriorityRule rule_;
  TimeS at_;
  std::string gres_types_;
  double nodes_ = 0, cpus_ = 0, top_job_factor_ = 0;
  struct OfPartition {
    std::vector<double> tres;  // in the order of the weights
    std::uint64_t node_memory_mib = 0;
  };
  std::map<std::string, OfPartition, std::less<>> partitions_;  // with weights
  AccountFactors accounts_;
  std::vector<std::pair<std::string, double>> tres_weights_;
};

/// Weighted.
struct PriorityFactors {
  double age = 0, association = 0, fair_share = 0, job_size = 0, partition = 0, qos = 0;
  std::vector<double> tres;  ///< in the order of the scale's weights
  std::int64_t site = 0, nice = 0;
  std::uint32_t reached = 0;  ///< INCR_ONLY: what all but these two count for at least

  /// Their sum; 1 at least, because 0 means held.
  std::uint32_t total() const;
};

PriorityFactors priority_factors(const PriorityScale& scale, const Job& job, const Partition& partition);

/// The priority that counts: 0 held; as set by an operator; else by all factors if `scale` is given
/// (priority/multifactor), or as it was when the job came (priority/basic).
std::uint32_t priority_of(const PriorityScale* scale, const Job& job, const Partition& partition);

}  // namespace flurm::model
