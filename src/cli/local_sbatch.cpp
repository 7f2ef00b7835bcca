// cli/local_sbatch.cpp — see local_sbatch.hpp. Source of the variables: sbatch(1) of Slurm 26.05.
#include "cli/local_sbatch.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iterator>
#include <utility>

#include "cli/processes.hpp"
#include "cli/site.hpp"
#include "cli/slurm_release.hpp"
#include "exec/memory_file.hpp"
#include "exec/program.hpp"
#include "exec/run_program.hpp"

namespace flurm::cli {
namespace {

/// The memory options exclude each other, and one in the script or on the command line wins over a variable.
bool yields_to_other_memory_option(std::string_view option, std::string_view given) {
  const auto is_given = [&](std::string_view name) {
    return std::ranges::any_of(std::string_view("= \t'"),
                               [&](char next) { return given.contains(fmt::format("--{}{}", name, next)); });
  };
  constexpr std::string_view kMemoryOptions[] = {"mem", "mem-per-cpu", "mem-per-gpu"};
  return std::ranges::count(kMemoryOptions, option) != 0 &&
         std::ranges::any_of(kMemoryOptions,
                             [&](std::string_view other) { return other != option && is_given(other); });
}

}  // namespace

LocalSbatch::LocalSbatch(const std::string& local_dir)
    : program_(find_program("sbatch", "").value_or("")), environment_(exec::environment_and({})) {
  const Result<std::string> conf = slurm_conf_path(local_dir);
  // submit() may run in another directory.
  std::error_code error;
  if (!program_.empty()) program_ = std::filesystem::absolute(program_, error).string();
  if ((local_dir.empty() && std::getenv("SLURM_CONF") == nullptr) || !conf) return;
  std::erase_if(environment_, [](const std::string& each) { return each.starts_with("SLURM_CONF="); });
  environment_.push_back("SLURM_CONF=" + std::filesystem::absolute(*conf, error).string());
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

Result<std::string> LocalSbatch::submit(const std::vector<std::string>& arguments, std::string_view script,
                                        std::vector<std::string> environment) const {
  constexpr std::size_t kOutputBytesMax = 4096;
  if (program_.empty()) return fail(Errc::io, "sbatch is not in PATH, and a purged job needs it");
  const auto finds_cluster = [](const std::string& each) {
    return each.starts_with("SLURM_CONF=") || each.starts_with("SLURM_CONF_SERVER=") || each.starts_with("SLURM_JWT=");
  };
  std::erase_if(environment,
                [&](const std::string& each) { return finds_cluster(each) || each.starts_with("SBATCH_WAIT="); });
  std::ranges::copy_if(environment_, std::back_inserter(environment), finds_cluster);
  std::vector<std::string> argv{program_, "--parsable"};
  argv.insert(argv.end(), arguments.begin(), arguments.end());
  FLURM_TRY(const exec::Fd input, exec::sealed_file("script", script));
  FLURM_TRY(const exec::Fd output, exec::memory_file("sbatch"));
  FLURM_TRY(const exec::EndedProgram ended, exec::run_program({.program = program_,
                                                               .argv = std::move(argv),
                                                               .env = std::move(environment),
                                                               .stdin_fd = input.get(),
                                                               .stdout_fd = output.get(),
                                                               .stderr_fd = STDERR_FILENO}));
  const std::string printed = exec::script_output(output, kOutputBytesMax);
  std::string id = printed.substr(0, printed.find_first_not_of("0123456789"));
  if (ended.wait_status != 0) return fail(Errc::error, "sbatch has rejected the job");
  if (id.empty()) return fail(Errc::error, "sbatch has printed no job ID; see squeue for a new, held job");
  return id;
}

std::vector<std::string> sbatch_options_of_environment(std::string_view given) {
  static constexpr std::pair<const char*, const char*> kVariables[] = {
      {"SBATCH_ACCOUNT", "account"},
      {"SBATCH_ARRAY_INX", "array"},
      {"SBATCH_BATCH", "batch"},
      {"SBATCH_BURST_BUFFER", "bb"},
      {"SBATCH_CLUSTERS", "clusters"},
      {"SBATCH_CLUSTER_CONSTRAINT", "cluster-constraint"},
      {"SBATCH_CONSOLIDATE_SEGMENTS", "consolidate-segments"},
      {"SBATCH_CONSTRAINT", "constraint"},
      {"SBATCH_CORE_SPEC", "core-spec"},
      {"SBATCH_CPUS_PER_GPU", "cpus-per-gpu"},
      {"SBATCH_DELAY_BOOT", "delay-boot"},
      {"SBATCH_DISTRIBUTION", "distribution"},
      {"SBATCH_EXCLUSIVE", "exclusive"},
      {"SBATCH_GPUS", "gpus"},
      {"SBATCH_GPUS_PER_NODE", "gpus-per-node"},
      {"SBATCH_GPUS_PER_SOCKET", "gpus-per-socket"},
      {"SBATCH_GPUS_PER_TASK", "gpus-per-task"},
      {"SBATCH_GRES", "gres"},
      {"SBATCH_GRES_FLAGS", "gres-flags"},
      {"SBATCH_HINT", "hint"},
      {"SBATCH_JOB_NAME", "job-name"},
      {"SBATCH_MEM_PER_CPU", "mem-per-cpu"},
      {"SBATCH_MEM_PER_GPU", "mem-per-gpu"},
      {"SBATCH_MEM_PER_NODE", "mem"},
      {"SBATCH_NETWORK", "network"},
      {"SBATCH_NO_REQUEUE", "no-requeue"},
      {"SBATCH_OVERCOMMIT", "overcommit"},
      {"SBATCH_PARTITION", "partition"},
      {"SBATCH_QOS", "qos"},
      {"SBATCH_REQUEUE", "requeue"},
      {"SBATCH_REQ_SWITCH", "switches"},
      {"SBATCH_RESERVATION", "reservation"},
      {"SBATCH_SEGMENT_SIZE", "segment"},
      {"SBATCH_SPREAD_JOB", "spread-job"},
      {"SBATCH_SPREAD_SEGMENTS", "spread-segments"},
      {"SBATCH_THREADS_PER_CORE", "threads-per-core"},
      {"SBATCH_THREAD_SPEC", "thread-spec"},
      {"SBATCH_TIMELIMIT", "time"},
      {"SBATCH_TRES_PER_TASK", "tres-per-task"},
      {"SBATCH_USE_MIN_NODES", "use-min-nodes"},
      {"SBATCH_WCKEY", "wckey"},
      {"SLURM_CLUSTERS", "clusters"},
      {"SLURM_HINT", "hint"},
  };
  std::vector<std::string> options;
  for (const auto& [variable, option] : kVariables)
    if (const char* value = std::getenv(variable); value && !yields_to_other_memory_option(option, given))
      options.push_back(fmt::format("--{}={}", option, value));
  return options;
}

}  // namespace flurm::cli
