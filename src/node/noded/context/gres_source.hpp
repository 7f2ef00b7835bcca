// noded/context/gres_source.hpp — what a node's GRES are made from, so that GPUs can be exchanged without a
// reconfiguration.
#pragma once
#include <string>
#include <vector>

#include "conf/other_conf.hpp"
#include "noded/resources/gpu_detection.hpp"
#include "noded/resources/gres.hpp"

namespace flurm::noded {

struct NodeSetup;

struct GresSource {
  conf::GresConf conf;
  std::string file;          ///< the path of gres.conf
  std::string configured;    ///< the node's Gres
  std::string autodetect;    ///< empty: no driver is asked
  std::string dynamic_line;  ///< to which the detected GPUs are added; empty: they are configured
  DetectedGpus detected;     ///< when the files were read
};

struct ResolvedGres {
  NodeResources resources;
  std::string dynamic_line;
  bool lacks_gpus = false;  ///< more are configured
};

/// Errors: io (a device file does not exist).
Result<ResolvedGres> resolve_gres(const GresSource& source, const NodeSetup& setup, DetectedGpus gpus,
                                  std::vector<conf::Diagnostic>& problems);

/// The value of Gres= in a NodeName line.
std::string gres_of_line(const std::string& line);
/// The line with these GPUs added to its Gres=.
std::string line_with_gpus(std::string line, const DetectedGpus& gpus);

}  // namespace flurm::noded
