// acct/running.hpp — what runs, as limits count it, brought from one state to the next by the jobs that differ.
//
// The planner asks in every pass, and to count ten thousand jobs anew would take longer than all the rest of it.
// The order of the hashed maps decides nothing.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "acct/policy.hpp"
#include "model/job.hpp"
#include "model/partition.hpp"

namespace flurm::acct {

/// The jobs that count under one scope_key().
class RunningJobs {
 public:
  std::uint32_t count() const { return static_cast<std::uint32_t>(jobs_.size()); }
  bool has(JobId job) const { return jobs_.contains(job.v); }
  /// A node counts once, however many of them are on it.
  std::uint64_t held(std::uint32_t tres) const;
  bool has_node(std::uint32_t node) const { return nodes_.contains(node); }
  /// Each node, and how many of the jobs have it.
  const std::unordered_map<std::uint32_t, std::uint32_t>& nodes() const { return nodes_; }
  /// As InUse::tres_run_s. It changes with the time, so it is summed up once a second, and only where a limit asks.
  std::uint64_t still_to_run_s(std::uint32_t tres, TimeS now) const;

 private:
  friend class Running;
  struct Counted {
    std::shared_ptr<const model::Job> job;
    Claimant claim;
    double usage_factor = 1;
  };
  void sum_up(const Counted& counted, bool more) const;
  void add(const Counted& counted);
  void remove(const Counted& counted);

  std::map<std::uint32_t, const Counted*> jobs_;  // by id
  TresCounts held_;
  std::unordered_map<std::uint32_t, std::uint32_t> nodes_;  // and how many of the jobs have each
  mutable TresCounts to_run_s_;
  mutable std::optional<TimeS> summed_at_;
};

class Running {
 public:
  using PartitionNamed = std::function<const model::Partition*(std::string_view)>;

  /// While it exists, the jobs that it has removed count under no scope. update() must not be called meanwhile.
  class Without {
   public:
    explicit Without(Running& running) : running_(running) {}
    Without(const Without&) = delete;
    Without& operator=(const Without&) = delete;
    ~Without();

    /// It ignores a job that does not count.
    void remove(JobId job);
    void put_back(JobId job);

   private:
    Running& running_;
    std::set<std::uint32_t> removed_;
  };

  Running() = default;
  Running(const Running&) = delete;
  Running& operator=(const Running&) = delete;

  /// Settings and partitions are those of the call before; after a change of them, clear() first.
  void update(const std::shared_ptr<const Books>& books, const PersistentMap<model::Job>& active,
              const model::Settings& settings, const PartitionNamed& partition_named);
  void clear();
  /// Null: nothing runs there.
  const RunningJobs* under(std::uint64_t scope) const;

 private:
  void remove(std::uint32_t id);
  void add_to_scopes(const RunningJobs::Counted& counted);
  void remove_from_scopes(const RunningJobs::Counted& counted);

  std::shared_ptr<const Books> books_;
  PersistentMap<model::Job> active_;
  std::unordered_map<std::uint32_t, RunningJobs::Counted> counted_;  // by id
  std::unordered_map<std::uint64_t, RunningJobs> by_scope_;
};

}  // namespace flurm::acct
