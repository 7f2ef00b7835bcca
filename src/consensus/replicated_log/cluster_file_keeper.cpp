// replicated_log/cluster_file_keeper.cpp — see cluster_file_keeper.hpp.
#include "replicated_log/cluster_file_keeper.hpp"

#include <memory>

#include "io/clock.hpp"
#include "replicated_log/shared_directory.hpp"

namespace flurm::replog {
namespace {

Result<void> keep_cluster_file(const SharedOptions& shared, const Identity& identity, bool replaces_other) {
  const Result<std::optional<Identity>> found = read_cluster_file(shared.path);
  if (found && *found && !replaces_other && !identity.matches(**found))
    return fail(Errc::einval,
                "StateSaveLocation names another cluster, so this controller would not start again: correct the "
                "setting, or remove {}/{}",
                shared.path, kClusterFile);
  if (found != identity) FLURM_TRY_VOID(write_cluster_file(shared.path, identity));
  // They would grow stale, and be used if the configuration were changed back.
  for (const std::string& name : shared.unused_copies) FLURM_TRY_VOID(retire_copy(shared.path, name));
  return {};
}

}  // namespace

void ClusterFileKeeper::look(const Identity& identity) {
  constexpr std::uint64_t kCheckMs = 30'000, kRetryMs = 2'000;
  if (is_busy_ || io::monotonic_ms() < check_at_ms_) return;
  is_busy_ = true;
  const auto result = std::make_shared<Result<void>>();
  thread_.run([result, shared = shared_, identity,
               replaces = replaces_other_] { *result = keep_cluster_file(shared, identity, replaces); },
              [this, result] {
                is_busy_ = false;
                check_at_ms_ = io::monotonic_ms() + (*result ? kCheckMs : kRetryMs);
                if (*result) replaces_other_ = false;
                // Three or more controllers need no such directory, and fewer report it as that of their copies.
                if (*result || result->error().code != Errc::einval)
                  problem_.clear();
                else
                  problem_.set({result->error().text});
              });
}

}  // namespace flurm::replog
