// exec/job_directory.cpp — see job_directory.hpp.
#include "exec/job_directory.hpp"

namespace flurm::exec {
namespace {

Result<TrustedDir> open_spool_of(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return TrustedDir::open_configured(slash == std::string::npos ? "." : path.substr(0, slash == 0 ? 1 : slash));
}

std::string job_directory_name(const std::string& path) { return path.substr(path.rfind('/') + 1); }

}  // namespace

Result<TrustedDir> open_job_directory(const std::string& path) {
  FLURM_TRY(const TrustedDir spool, open_spool_of(path));
  return spool.subdirectory(job_directory_name(path));
}

Result<TrustedDir> claim_job_directory(const std::string& path) {
  FLURM_TRY(const TrustedDir spool, open_spool_of(path));
  return spool.claim_directory(job_directory_name(path), 0750);
}

}  // namespace flurm::exec
