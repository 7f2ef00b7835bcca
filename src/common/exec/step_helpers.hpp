// exec/step_helpers.hpp — what a step's supervisor and its helpers tell each other: its PMIx server (flurmpmix) and the
// forwarder of its user's display (flurmx11).
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "exec/step_launch.hpp"

namespace flurm::exec {

/// The display on this node.
struct X11Ready {
  std::uint16_t display = 0;
  std::string xauthority;  ///< file with the key
  std::string error;       ///< why there is none
};

/// The first thing the PMIx server gets.
struct PmixSetup {
  StepPmix step;
  std::uint32_t node_rank = 0;
  std::string directory;  ///< the user's, for the server's own files
};
/// Its answer, when tasks may be started.
struct PmixTask {
  std::vector<std::string> env;  ///< NAME=VALUE
};
struct PmixReady {
  std::vector<PmixTask> tasks;  ///< of this node, by local id
  std::string error;            ///< why there are none
};
struct PmixAbort {
  std::uint32_t task = 0;
  std::int32_t status = 0;
  std::string text;
};

void fields(codec::Archive& ar, X11Ready& m);
void fields(codec::Archive& ar, PmixSetup& m);
void fields(codec::Archive& ar, PmixTask& m);
void fields(codec::Archive& ar, PmixReady& m);
void fields(codec::Archive& ar, PmixAbort& m);

}  // namespace flurm::exec
