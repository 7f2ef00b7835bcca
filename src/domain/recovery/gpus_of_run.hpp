// recovery/gpus_of_run.hpp — the text in which an attempt records its GPUs: "n3:2", or "n[1-2]:0-3;n5:1,3".
#pragma once
#include <string>
#include <string_view>

#include "base/persistent_map.hpp"
#include "model/gpus.hpp"
#include "model/job.hpp"

namespace flurm::recovery {

/// Nodes on which the run had the same numbers are listed together. Empty if it had no numbered GPU.
std::string gpus_of_run(const model::Allocation& allocation, const PersistentMap<model::Node>& nodes);

/// What a result of gpus_of_run() says of one node.
model::GpuNumbers gpus_on_node(std::string_view gpus_of_run, std::string_view node);

/// For people: "n3 (GPU 2)", or only the nodes of a run without GPUs.
std::string nodes_with_gpus(const std::string& nodes, std::string_view gpus_of_run);

/// Reads "0-1,3". Errors: einval.
Result<model::GpuNumbers> parse_gpu_list(std::string_view text);

}  // namespace flurm::recovery
