// conf/topology.hpp — the cluster's topologies out of topology.yaml, or of topology.conf and TopologyPlugin where there
// is no such file.
#pragma once
#include <string>
#include <vector>

#include "base/result.hpp"
#include "conf/config.hpp"
#include "conf/diagnostic.hpp"
#include "model/topology.hpp"

namespace flurm::conf {

/// The cluster's own first; none when nodes are chosen without regard to where they are. `yaml`, `conf`: the texts of
/// the files, or null. Errors: einval, where Slurm's controller ends as well; what is wrong is told in its words,
/// because tools search logs for them, also in `out`. Source: slurm 26.05 src/interfaces/topology.c topology_g_init(),
/// src/plugins/topology/*/*_record.c.
Result<std::vector<model::Topology>> read_topologies(const Config& config, const std::string* yaml,
                                                     const std::string* conf, std::vector<Diagnostic>& out);

}  // namespace flurm::conf
