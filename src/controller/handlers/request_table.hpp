// handlers/request_table.hpp — every request that the controller takes: who may send it, and what answers it.
#pragma once
#include <vector>

#include "handlers/context/controller.hpp"
#include "rpc/request_table.hpp"

namespace flurm::ctld {

/// Carries out one request. Answers always; what it does not know gets the error a Slurm server gives.
io::Task<Answer> dispatch(Controller& controller, Call call);

/// The table as documentation has it.
std::vector<rpc::RequestFacts> request_facts();

}  // namespace flurm::ctld
