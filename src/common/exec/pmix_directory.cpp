// exec/pmix_directory.cpp — see pmix_directory.hpp.
#include "exec/pmix_directory.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

namespace flurm::exec {

std::string pmix_directory(const std::string& job_directory, const StepKey& key, std::uint32_t mpi_job_id) {
  return fmt::format("{}pmix.{}.{}", job_directory.substr(0, job_directory.rfind('/') + 1),
                     mpi_job_id != 0 ? mpi_job_id : key.job_id, key.step_id);
}

Result<void> make_pmix_directory(const std::string& path, const Identity& owner) {
  remove_pmix_directory(path);
  if (mkdir(path.c_str(), 0700) != 0 || (geteuid() == 0 && lchown(path.c_str(), owner.uid, owner.gid) != 0))
    return fail(Errc::node_fork_failed, "PMIx: {}: {}", path, std::strerror(errno));
  return {};
}

void remove_pmix_directory(const std::string& path) {
  std::error_code ignored;
  std::filesystem::remove_all(path, ignored);  // follows no links
}

}  // namespace flurm::exec
