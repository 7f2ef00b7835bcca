// model/tres_words.hpp — whether --tres-bind and --tres-freq (--gpu-bind, --gpu-freq) are in form.
#pragma once
#include <string_view>

#include "base/result.hpp"

namespace flurm::model {

/// "gres/gpu:map:0,1+gres/nic:closest"; before 23.11 "gpu:map_gpu:0,1". Empty: nothing is asked for. Errors:
/// invalid_tres. Source: slurm 26.05 src/common/tres_bind.c tres_bind_verify_cmdline().
Result<void> check_tres_binding(std::string_view text);

/// "gpu:medium,memory=high". Errors: invalid_tres. Source: slurm 26.05 src/common/tres_frequency.c.
Result<void> check_tres_frequency(std::string_view text);

/// The form of the CPUs and licenses in --tres-per-task: "cpu=2,license/cad:1". Errors: invalid_tres.
Result<void> check_tres_per_task(std::string_view text);

}  // namespace flurm::model
