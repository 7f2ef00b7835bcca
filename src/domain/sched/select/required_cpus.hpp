// sched/select/required_cpus.hpp — the CPUs that a job's options require on a node once its devices are chosen.
//
// Cores are distributed by tasks, before the devices are known. That can leave a node short of --mincpus, of
// --cpus-per-gpu, or of a core near a device with enforce-binding.
#pragma once
#include <vector>

#include "sched/select/distribute.hpp"

namespace flurm::sched {

bool has_required_cpus(const Demand& demand, const NodeInfo& node, const std::vector<model::GresShare>& devices,
                       const Chosen& chosen);

/// Adds what is missing from `free`, as far as that goes.
void add_required_cpus(const Demand& demand, const NodeInfo& node, const std::vector<model::GresShare>& devices,
                       ConstCores free, Chosen& chosen);

}  // namespace flurm::sched
