// ctld/node_probe.hpp — `flurm nodes --test`: asks a node to register, and reports which step fails.
#pragma once
#include <string>
#include "ctld/control.hpp"
#include "handlers/context/controller.hpp"

namespace flurm::ctld {

io::Task<http::Response> probe_node(Controller& c, std::string name);

}  // namespace flurm::ctld
