// sim/faulty_launch.hpp — the requests of a node that cannot launch a job, as in noded/reporting/job_requeue.cpp.
#pragma once
#include <functional>
#include <string>

#include "io/loop.hpp"
#include "rpc/message.hpp"

namespace flurm::sim {

struct FaultyLaunch {
  io::Loop& loop;
  /// Tries each controller once.
  std::function<io::Task<Result<rpc::Response>>(wire::MsgType, std::string body)> call;
  std::string node;
  JobId job;
  std::uint32_t restart_count = 0;
};

/// Drains the node and has the job requeued. False if the controllers refuse, and flurmnd would cancel the job.
io::Task<bool> give_back(FaultyLaunch launch);

}  // namespace flurm::sim
