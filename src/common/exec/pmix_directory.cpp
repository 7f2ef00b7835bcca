// exec/pmix_directory.cpp — see pmix_directory.hpp.
#include "exec/pmix_directory.hpp"

#include <filesystem>

#include "exec/remove_tree.hpp"
#include "exec/trusted_dir.hpp"

namespace flurm::exec {

std::string pmix_directory(const std::string& job_directory, const StepKey& key, std::uint32_t mpi_job_id) {
  return fmt::format("{}pmix.{}.{}", job_directory.substr(0, job_directory.rfind('/') + 1),
                     mpi_job_id != 0 ? mpi_job_id : key.job_id, key.step_id);
}

Result<void> make_pmix_directory(const std::string& path, const Identity& owner) {
  const auto make = [&]() -> Result<void> {
    const std::string name = std::filesystem::path(path).filename();
    FLURM_TRY(const TrustedDir spool, TrustedDir::open_configured(std::filesystem::path(path).parent_path()));
    if (!spool.remove_tree(name)) FLURM_TRY_VOID(spool.move_aside(name));
    FLURM_TRY(TrustedDir made, spool.claim_directory(name, 0700));
    return std::move(made).give_to({.uid = owner.uid, .gid = owner.gid});
  };
  if (const auto made = make(); !made) return fail(Errc::node_fork_failed, "PMIx: {}", made.error().text);
  return {};
}

Result<void> remove_pmix_directory(const std::string& path) { return remove_tree(path); }

}  // namespace flurm::exec
