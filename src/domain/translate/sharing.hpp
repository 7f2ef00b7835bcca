// translate/sharing.hpp — with whom a job shares its nodes, as clients and programs are told.
#pragma once
#include <cstdint>
#include <string_view>

#include "state/cluster_state.hpp"

namespace flurm::ctld {

/// "OverSubscribe=… Exclusive=…" of a job (26.05).
struct Sharing {
  std::uint16_t oversubscribe = job_oversubscribe::no, exclusive = job_exclusive::none;

  std::string_view oversubscribe_word() const;  ///< SLURM_JOB_OVERSUBSCRIBE
  std::string_view exclusive_word() const;      ///< SLURM_JOB_EXCLUSIVE
};
Sharing sharing_of(const state::ClusterState& state, const model::Job& job);

/// The same in one number, which may also be unknown: job_shared (before 26.05).
std::uint16_t shown_shared(const state::ClusterState& state, const model::Job& job);

}  // namespace flurm::ctld
