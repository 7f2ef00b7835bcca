// cli/local_sbatch.cpp — see local_sbatch.hpp. Source of the variables: sbatch(1) of Slurm 26.05.
#include "cli/local_sbatch.hpp"

#include <algorithm>
#include <cstdlib>

#include "cli/processes.hpp"
#include "cli/site.hpp"
#include "cli/slurm_release.hpp"
#include "exec/program.hpp"
#include "exec/run_program.hpp"

namespace flurm::cli {

LocalSbatch::LocalSbatch(const std::string& local_dir)
    : program_(find_program("sbatch", "").value_or("")), environment_(exec::environment_and({})) {
  const Result<std::string> conf = slurm_conf_path(local_dir);
  if (local_dir.empty() || !conf) return;
  std::erase_if(environment_, [](const std::string& each) { return each.starts_with("SLURM_CONF="); });
  environment_.push_back("SLURM_CONF=" + *conf);
}

std::string LocalSbatch::release() const { return release_of_program(program_, environment_); }

LocalSbatch::Errors LocalSbatch::test(const std::vector<std::string>& arguments, bool has_script) const {
  if (program_.empty() || arguments.empty()) return {};
  std::vector<std::string> argv{program_, "--test-only"};
  if (!has_script) argv.emplace_back("--wrap=true");  // a later one wins
  argv.insert(argv.end(), arguments.begin(), arguments.end());
  const auto ended = exec::run_program({.program = program_, .argv = std::move(argv), .env = environment_},
                                       {.timeout_ms = 10'000, .output_bytes_max = 4096});
  if (!ended || ended->wait_status == 0) return {};
  const std::string& output = ended->output;
  const auto line_from = [&](std::size_t first) { return output.substr(first, output.find('\n', first) - first); };
  constexpr std::string_view kOfController = "allocation failure: ";
  if (const std::size_t at = output.find(kOfController); at != std::string::npos)
    return {.controller = line_from(at + kOfController.size())};
  const std::size_t error = std::min(output.find("sbatch: error"), output.find("sbatch: fatal"));
  return {.own = line_from(error == std::string::npos ? 0 : error)};
}

std::vector<std::string> sbatch_options_of_environment() {
  static constexpr std::pair<const char*, const char*> kVariables[] = {
      {"SBATCH_ACCOUNT", "account"},
      {"SBATCH_ARRAY_INX", "array"},
      {"SBATCH_CONSTRAINT", "constraint"},
      {"SBATCH_CPUS_PER_GPU", "cpus-per-gpu"},
      {"SBATCH_EXCLUSIVE", "exclusive"},
      {"SBATCH_GPUS", "gpus"},
      {"SBATCH_GPUS_PER_NODE", "gpus-per-node"},
      {"SBATCH_GPUS_PER_TASK", "gpus-per-task"},
      {"SBATCH_GRES", "gres"},
      {"SBATCH_JOB_NAME", "job-name"},
      {"SBATCH_PARTITION", "partition"},
      {"SBATCH_QOS", "qos"},
      {"SBATCH_RESERVATION", "reservation"},
      {"SBATCH_TIMELIMIT", "time"},
      {"SBATCH_WCKEY", "wckey"},
  };
  std::vector<std::string> options;
  for (const auto& [variable, option] : kVariables)
    if (const char* value = std::getenv(variable)) options.push_back(fmt::format("--{}={}", option, value));
  return options;
}

}  // namespace flurm::cli
