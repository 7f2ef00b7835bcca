// translate/request_variables.hpp — the variables by which a batch job's options reach the srun in its script.
#pragma once
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/job.hpp"

namespace flurm::ctld {

/// Names and values. sbatch before 24.05 exports them itself; later ones leave most of them to the controller.
/// Source: slurm 26.05 src/slurmctld/job_scheduler.c _set_job_env().
std::vector<std::pair<std::string_view, std::string>> request_variables(const model::JobRequest& request);

/// Appends the range of the job's array, if it has one.
void add_array_variables(std::vector<std::string>& environment, const model::Job& job);

}  // namespace flurm::ctld
