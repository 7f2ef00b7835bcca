// conf/leniency.hpp — what Slurm corrects in slurm.conf instead of refusing the file. Sites have run with such lines
// for years, so FLURM reads them the same way and says what it made of them. Internal to conf/.
#pragma once
#include <vector>

#include "conf/lines.hpp"

namespace flurm::conf {

/// Replaces or removes those values, each with a diagnostic in `out`: a critical error if a rule would be lost.
/// Everything else that is wrong stays for the readers to refuse.
/// Source: slurm 22.05 src/common/read_config.c.
void correct_as_slurm(std::vector<Line>& lines, std::vector<Diagnostic>& out);

}  // namespace flurm::conf
