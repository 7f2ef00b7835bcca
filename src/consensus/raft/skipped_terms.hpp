// raft/skipped_terms.hpp — a log that goes on without its former quorum skips many terms, so that it wins against all
// others. The term therefore counts these events.
#pragma once
#include <cstdint>

#include "raft/types.hpp"

namespace flurm::raft {

inline constexpr Term kTermsPerRecovery = 1'000'000, kTermsPerTakeover = 1'000 * kTermsPerRecovery;

inline std::uint64_t recoveries_before(Term term) { return term % kTermsPerTakeover / kTermsPerRecovery; }

/// A recovery or a takeover lies between the two.
inline bool supersedes(Term later, Term earlier) { return later / kTermsPerRecovery > earlier / kTermsPerRecovery; }

}  // namespace flurm::raft
