// simulator/testing/job_options.hpp — for tests: a site with GPUs and the options of sbatch, drawn from a seed.
#pragma once
#include <algorithm>
#include <string>

#include "base/slurm_releases.hpp"
#include "model/testing/devices.hpp"
#include "simulator/testing/dice.hpp"
#include "wire/msg/job_desc.hpp"

namespace flurm::simulator::test {

/// Equal nodes. In both structs, 0 means that a setting or option is not given.
struct GpuSite {
  static constexpr std::uint32_t kNodes = 3, kMemoryMib = 16000;
  std::uint32_t sockets, cores, threads, max_nodes, max_cpus_per_node;
  bool has_affinity;
  std::string unit;

  explicit GpuSite(Dice& dice)
      : sockets(dice.one_of({1U, 2U, 2U})),
        cores(dice.one_of({2U, 4U})),
        threads(dice.one_of({1U, 2U})),
        max_nodes(dice.chance(20) ? 2 : 0),
        max_cpus_per_node(dice.chance(20) ? 4 : 0),
        has_affinity(dice.chance(70)),
        unit(dice.one_of({"Core", "Core", "CPU", "Socket"})) {}

  std::string slurm_conf() const {
    return fmt::format(
        "ClusterName=test\nSlurmctldHost=ctl\nSelectType=select/cons_tres\nSelectTypeParameters=CR_{}_Memory\n"
        "DefMemPerCPU=100\nGresTypes={}\nNodeName=n[1-{}] Sockets={} CoresPerSocket={} ThreadsPerCore={} RealMemory={} "
        "Gres={}\nPartitionName=main Nodes=ALL Default=YES{}{}\n",
        unit, model::test::kGresTypes, kNodes, sockets, cores, threads, kMemoryMib,
        model::test::configured_gres(sockets), max_nodes != 0 ? fmt::format(" MaxNodes={}", max_nodes) : "",
        max_cpus_per_node != 0 ? fmt::format(" MaxCPUsPerNode={}", max_cpus_per_node) : "");
  }
};

struct JobOptions {
  std::uint16_t client, tasks, min_nodes = 0, max_nodes = 0, cpus_per_task = 0, min_cpus, sockets_per_node;
  std::uint16_t gpus = 0, gpus_per_node = 0, gpus_per_task = 0, shards = 0, cpus_per_gpu = 0;
  std::uint64_t memory = 0, memory_per_cpu = 0, memory_per_gpu = 0;
  std::uint16_t required_node = 0, excluded_node = 0;
  bool is_exclusive, enforces_binding = false;

  explicit JobOptions(Dice& dice)
      : client(wire::kVersions[dice.below(wire::kVersions.size())]),
        tasks(dice.sometimes(100, 6)),
        min_cpus(dice.sometimes(10, 4)),
        sockets_per_node(dice.sometimes(5, 2)),
        is_exclusive(dice.chance(8)) {
    min_nodes = dice.sometimes(40, std::min<std::uint16_t>(tasks, GpuSite::kNodes));
    if (min_nodes != 0) max_nodes = dice.chance(70) ? min_nodes : std::min<std::uint16_t>(tasks, GpuSite::kNodes);
    if (dice.chance(75)) *dice.one_of({&gpus, &gpus_per_node, &gpus_per_task, &shards}) = dice.sometimes(100, 2);
    if (gpus != 0) gpus = std::max(dice.sometimes(100, 5), max_nodes);
    if (has_gpus()) cpus_per_gpu = dice.sometimes(25, 3);
    if (has_gpus()) enforces_binding = dice.chance(30);
    if (cpus_per_gpu == 0) cpus_per_task = dice.sometimes(40, 3);
    if (dice.chance(50))
      *dice.one_of({&memory, &memory_per_cpu, has_gpus() ? &memory_per_gpu : &memory}) = dice.one_of({500U, 3000U});
    if (dice.chance(15)) *dice.one_of({&required_node, &excluded_node}) = dice.sometimes(100, GpuSite::kNodes);
  }

  bool has_gpus() const { return gpus + gpus_per_node + gpus_per_task != 0; }

  std::string text() const {
    std::string out = fmt::format("sbatch of {}", wire::release_name(client));
    if (min_nodes != 0) out += fmt::format(" --nodes={}-{}", min_nodes, max_nodes);
    const auto add = [&](std::string_view option, std::uint64_t value) {
      if (value != 0) out += fmt::format(" --{}{}", option, value);
    };
    add("ntasks=", tasks);
    add("cpus-per-task=", cpus_per_task);
    add("mincpus=", min_cpus);
    add("sockets-per-node=", sockets_per_node);
    add("gpus=", gpus);
    add("gpus-per-node=", gpus_per_node);
    add("gpus-per-task=", gpus_per_task);
    add("gres=shard:", shards);
    add("cpus-per-gpu=", cpus_per_gpu);
    add("mem=", memory);
    add("mem-per-cpu=", memory_per_cpu);
    add("mem-per-gpu=", memory_per_gpu);
    add("nodelist=n", required_node);
    add("exclude=n", excluded_node);
    return out + (is_exclusive ? " --exclusive" : "") + (enforces_binding ? " --gres-flags=enforce-binding" : "");
  }

  /// Source: slurm 22.05, 26.05 src/common/slurm_opt.c slurm_opt_create_job_desc().
  wire::JobDesc desc() const {
    wire::JobDesc out;
    out.script = "#!/bin/sh";
    out.environment = {"HOME=/"};
    out.time_limit = 1;
    out.num_tasks = tasks;
    out.min_cpus = tasks * std::max<std::uint32_t>(cpus_per_task, 1);
    out.bitflags = model::job_bit::ntasks_set | (cpus_per_task != 0 ? model::job_bit::cpus_set : 0) |
                   (enforces_binding ? model::job_bit::gres_enforce_bind : 0);
    if (is_exclusive) out.shared = job_shared::none;
    const auto set = [](auto& field, auto value) {
      if (value != 0) field = value;
    };
    set(out.min_nodes, min_nodes);
    set(out.max_nodes, max_nodes);
    set(out.cpus_per_task, cpus_per_task);
    set(out.pn_min_cpus, std::max(min_cpus, cpus_per_task));
    set(out.sockets_per_node, sockets_per_node);
    set(out.pn_min_memory, memory_per_cpu != 0 ? memory_per_cpu | model::kMemoryPerCpu : memory);
    const auto set_text = [](auto& field, std::string_view prefix, std::uint64_t value) {
      if (value != 0) field = fmt::format("{}{}", prefix, value);
    };
    set_text(out.tres_per_job, "gres:gpu:", gpus);
    set_text(out.tres_per_node, "gres:gpu:", gpus_per_node);
    set_text(out.tres_per_node, "gres:shard:", shards);
    set_text(out.tres_per_task, "gres:gpu:", gpus_per_task);
    set_text(out.cpus_per_tres, "gres:gpu:", cpus_per_gpu);
    set_text(out.mem_per_tres, "gres:gpu:", memory_per_gpu);
    set_text(out.req_nodes, "n", required_node);
    set_text(out.exc_nodes, "n", excluded_node);
    return out;
  }
};

}  // namespace flurm::simulator::test
