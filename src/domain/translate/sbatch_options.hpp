// translate/sbatch_options.hpp — those options of sbatch that decide where and when a job can start.
#pragma once
#include <string>
#include <vector>

#include "base/result.hpp"
#include "wire/msg/job_desc.hpp"

namespace flurm::ctld {

struct SbatchOptions {
  wire::JobDesc job;                 ///< as sbatch would send it; its script has only the directives
  std::vector<std::string> ignored;  ///< the names of other options, unless they are known to make no difference
};

/// Each line has options, quoted as in a script, and may begin with #SBATCH. Later ones win. #FLURM lines are
/// passed on. `now` is for --begin and --deadline. Errors: einval.
Result<SbatchOptions> parse_sbatch_options(std::string_view text, TimeS now = {});

}  // namespace flurm::ctld
