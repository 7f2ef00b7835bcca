// cli/local_sbatch.hpp — what only this host's sbatch knows about a request: its release, the options in its
// environment, and its own checks.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace flurm::cli {

class LocalSbatch {
 public:
  /// `local_dir` is that of a local cluster, or empty.
  explicit LocalSbatch(const std::string& local_dir);

  /// Such as "24.11"; empty if there is no sbatch.
  std::string release() const;
  /// At most one of them is set.
  struct Errors {
    std::string own{};         ///< sbatch has rejected the arguments before it asked the controller
    std::string controller{};  ///< also for a job that only has to wait, such as for a limit
  };
  /// Runs `sbatch --test-only`, which submits nothing.
  Errors test(const std::vector<std::string>& arguments, bool has_script) const;
  /// Submits `script` with `environment`, in which only what finds the cluster is replaced by ours. Returns the job's
  /// ID. The messages of sbatch go to our standard error.
  Result<std::string> submit(const std::vector<std::string>& arguments, std::string_view script,
                             std::vector<std::string> environment) const;

 private:
  std::string program_;
  std::vector<std::string> environment_;
};

/// The options that SBATCH_* variables stand for, as far as they decide a job's start. `given` has the options of
/// the script and the command line.
std::vector<std::string> sbatch_options_of_environment(std::string_view given);

}  // namespace flurm::cli
