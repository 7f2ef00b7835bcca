// handlers/admin/web_pages.hpp — what the controller tells by HTTP on the port of Slurm's programs, as slurmctld does
// from 25.11 on: whether it lives, and its metrics.
#pragma once
#include <functional>
#include <string>

#include "handlers/context/controller.hpp"
#include "rpc/web.hpp"
#include "wire/msg/stats.hpp"

namespace flurm::ctld {

/// Loop thread. What is returned makes the page, on any thread.
rpc::MakePage web_page(Controller& c, const std::string& path);

/// What sdiag shows.
wire::StatsResponse statistics(const Controller& c);

}  // namespace flurm::ctld
