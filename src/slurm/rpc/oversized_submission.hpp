// rpc/oversized_submission.hpp — tells sbatch why a request that exceeds the frame limit is refused.
#pragma once
#include <cstdint>
#include <string>

#include "io/stream.hpp"

namespace flurm::rpc {

/// For a frame that read_frame() has refused for its length, and that begins in `buffer`. If it is the submission of a
/// batch job, discards the rest, which the client sends before it reads, and responds. Clients before 23.02 get no
/// response, because they need a credential with it, and the sender is not authenticated.
io::Task<void> refuse_oversized_submission(io::Stream& stream, std::string& buffer, std::uint32_t bytes_max,
                                           io::Deadline deadline);

}  // namespace flurm::rpc
