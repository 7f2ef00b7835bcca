// state/adoption.hpp — what slurmctld knew, in our terms: the content of the command Adopt.
#pragma once
#include <cstdint>
#include <vector>

#include "state/cluster_state.hpp"

namespace flurm::state {

struct Adoption {
  std::uint32_t next_job_id = 0;
};
void fields(codec::Archive& ar, Adoption& adoption);

}  // namespace flurm::state
