// noded/future_node.hpp — flurmnd -F: the controller says which of the FUTURE nodes this machine becomes.
#pragma once
#include <string>

#include "base/result.hpp"

namespace flurm::noded {

/// Blocks. The node has this machine's sockets, cores and threads, and `feature` unless that is empty. A host that
/// has a node already gets the same again.
/// Errors: invalid_node_name (none is left), communications_connection (no controller answers), einval, io.
Result<std::string> ask_for_future_node(const std::string& conf_file, const std::string& feature);

}  // namespace flurm::noded
