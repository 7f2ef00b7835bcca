// handlers/reservations/reservation_tres.hpp — TRES= and TRESPerNode=, which clients since 23.11 send as typed.
#pragma once
#include <vector>

#include "state/cluster_state.hpp"
#include "wire/msg/reservation.hpp"

namespace flurm::ctld {

/// Moves cores, nodes, licenses and burst buffers to their own fields of `request`, and returns the GRES.
/// Errors: invalid_tres, not_supported. Source: slurm 26.05 src/slurmctld/reservation.c _parse_tres_str().
Result<std::vector<model::GresCount>> expand_tres(const state::ClusterState& state, wire::UpdateReservation& request);

}  // namespace flurm::ctld
