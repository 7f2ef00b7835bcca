// simulator/allocation_test.cpp — every allocation satisfies its job's options, for clients of each release.
//
// The rules are those of tests/harness/differential/allocation.py. FLURM_SEEDS=5000 runs more; FLURM_SEED=17 runs one.
#include <gtest/gtest.h>

#include <iostream>
#include <set>

#include "base/testing/seeds.hpp"
#include "fmt/ranges.h"
#include "simulator/testing/cluster.hpp"
#include "simulator/testing/job_options.hpp"
#include "state/format.hpp"

namespace flurm::simulator::test {
namespace {

std::uint64_t count_of(const model::NodeShare& share, std::string_view gres) {
  std::uint64_t count = 0;
  for (const model::GresShare& each : share.gres) count += each.name == gres ? each.count : 0;
  return count;
}

class AllocationRules {
 public:
  AllocationRules(const GpuSite& site, const JobOptions& job, const model::Allocation& allocation)
      : site_(site), job_(job), shares_(allocation.shares) {}

  std::vector<std::string_view> broken() {
    check_nodes();
    std::uint64_t room = 0, gpus = 0, memory = 0;
    for (const model::NodeShare& share : shares_) {
      check_share(share);
      room += room_for_tasks(share);
      gpus += count_of(share, "gpu");
      memory += share.memory_mib;
    }
    require("room for tasks", room >= job_.tasks);
    require("GRES", gpus >= job_.gpus);
    require("only requested GPUs", job_.is_exclusive || gpus <= requested_gpus());
    require("memory", memory >= job_.memory_per_cpu * job_.tasks * task_cpus());
    return {broken_.begin(), broken_.end()};
  }

 private:
  void require(std::string_view rule, bool holds) {
    if (!holds) broken_.insert(rule);
  }
  std::uint64_t task_cpus() const { return std::max<std::uint64_t>(job_.cpus_per_task, 1); }
  std::uint64_t room_for_tasks(const model::NodeShare& share) const {
    const std::uint64_t by_cpus = share.cpus / task_cpus();
    return job_.gpus_per_task == 0 ? by_cpus : std::min(by_cpus, count_of(share, "gpu") / job_.gpus_per_task);
  }
  /// Each node gets at least one of --gpus.
  std::uint64_t requested_gpus() const {
    if (job_.gpus != 0) return std::max<std::uint64_t>(job_.gpus, shares_.size());
    return job_.gpus_per_node * shares_.size() + std::uint64_t{job_.gpus_per_task} * job_.tasks;
  }

  void check_nodes() {
    const auto has_node = [&](std::uint16_t number) {
      return std::ranges::count(shares_, number - 1U, &model::NodeShare::node) != 0;
    };
    require("node count",
            shares_.size() >= job_.min_nodes && shares_.size() <= (job_.max_nodes != 0 ? job_.max_nodes : job_.tasks));
    require("allowed nodes", (job_.required_node == 0 || has_node(job_.required_node)) &&
                                 (job_.excluded_node == 0 || !has_node(job_.excluded_node)));
    require("limits", site_.max_nodes == 0 || shares_.size() <= site_.max_nodes);
    require("hardware", job_.sockets_per_node <= site_.sockets);
  }

  bool has_cores_near_gpus(const model::NodeShare& share) const {
    const std::uint64_t socket_cores = (std::uint64_t{1} << site_.cores) - 1;
    for (const model::GresShare& gres : share.gres)
      for (std::uint32_t gpu = 0; gpu < gres.device_count; ++gpu)
        if (model::has_device(gres.devices, gpu) &&
            (share.cores.front() >> gpu / model::test::kGpusPerSocket * site_.cores & socket_cores) == 0)
          return false;
    return true;
  }

  void check_share(const model::NodeShare& share) {
    const std::uint64_t gpus = count_of(share, "gpu"), cores = model::device_count(share.cores);
    require("room for tasks", room_for_tasks(share) > 0);
    require("GRES", gpus >= job_.gpus_per_node && count_of(share, "shard") >= job_.shards);
    require("CPUs of GPUs", job_.is_exclusive || share.cpus >= gpus * job_.cpus_per_gpu);
    require("cores near GPUs", !site_.has_affinity || !job_.enforces_binding || has_cores_near_gpus(share));
    require("memory", std::max(job_.memory, job_.memory_per_gpu * gpus) <= share.memory_mib &&
                          share.memory_mib <= GpuSite::kMemoryMib);
    require("mincpus", share.cpus >= job_.min_cpus);
    require("hardware", share.cpus <= cores * site_.threads &&
                            (!job_.is_exclusive || cores == std::uint64_t{site_.sockets} * site_.cores));
    // MaxCPUsPerNode does not count the unused CPUs of a job's sockets.
    require("limits", site_.max_cpus_per_node == 0 || site_.unit == "Socket" || share.cpus <= site_.max_cpus_per_node);
  }

  const GpuSite& site_;
  const JobOptions& job_;
  const std::vector<model::NodeShare>& shares_;
  std::set<std::string_view> broken_;
};

std::string allocation_text(const model::Allocation& allocation) {
  std::string text;
  for (const model::NodeShare& share : allocation.shares) {
    text += fmt::format("\n  n{}: {} CPUs, cores {}, {} MiB", share.node + 1, share.cpus,
                        model::device_list(share.cores), share.memory_mib);
    for (const model::GresShare& gres : share.gres) text += ", " + model::gres_share_text(gres);
  }
  return text;
}

/// Returns how many jobs have started.
std::size_t check_allocations(std::uint64_t seed) {
  constexpr int kJobs = 40;
  Dice dice(seed);
  const GpuSite site(dice);
  SCOPED_TRACE(fmt::format("seed {}, affinity {}\n{}", seed, site.has_affinity, site.slurm_conf()));
  Cluster cluster(site.slurm_conf(), state::kFormat,
                  model::test::reported_gres(site.sockets, site.cores, site.has_affinity));
  std::vector<JobOptions> jobs;
  std::set<JobId> started;
  for (int number = 0; number < kJobs; ++number) {
    wire::JobDesc desc = jobs.emplace_back(dice).desc();
    desc.name = std::to_string(number);
    desc.user_id = desc.group_id = Cluster::kUser;
    cluster.submit({desc}, jobs.back().client);
    cluster.step(10);
    model::test::DeviceUse devices;
    cluster.state().active.for_each([&](std::uint64_t, const auto& job) {
      if (!job->state.running()) return true;
      const JobOptions& options = jobs[std::stoul(job->request->name.str())];
      for (const model::NodeShare& share : job->allocation->shares) EXPECT_TRUE(devices.add(share)) << options.text();
      if (!started.insert(job->id).second) return true;
      const auto broken = AllocationRules(site, options, *job->allocation).broken();
      EXPECT_EQ(fmt::format("{}", fmt::join(broken, ", ")), "") << options.text() << allocation_text(*job->allocation);
      return true;
    });
  }
  return started.size();
}

TEST(Allocations, satisfy_the_options_of_their_jobs) {
  const std::uint64_t only = number_in("FLURM_SEED", 0), seeds = only != 0 ? 1 : count_of_seeds(300);
  std::size_t started = 0;
  for (std::uint64_t i = 0; i < seeds; ++i) started += check_allocations(only != 0 ? only : i + 1);
  std::cout << seeds << " seeds: " << started << " allocations\n";
  EXPECT_GT(started, seeds * 5) << "too few jobs start for the rules to mean anything";
}

}  // namespace
}  // namespace flurm::simulator::test
