// replicated_log/shared_directory.hpp — what a member keeps in StateSaveLocation, the directory that Slurm's sites
// protect: the cluster's identity and, with one or two controllers, a copy of its log. Everything here blocks.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "replicated_log/identity.hpp"
#include "replicated_log/raft_log.hpp"
#include "wal/files.hpp"

namespace flurm::replog {

inline const std::string kClusterFile = "flurm-cluster";
/// The name of a single controller's copy. Each of two controllers appends a dot and its name.
inline constexpr std::string_view kCopyName = "flurm-copy";

/// nullopt: there is none. Errors: io, corrupt.
Result<std::optional<Identity>> read_cluster_file(const std::string& shared);
Result<void> write_cluster_file(const std::string& shared, const Identity& identity);

/// Opens the subdirectory `name`. Null: it does not exist. Errors: io.
Result<std::shared_ptr<wal::Folder>> find_directory(const std::string& shared, const std::string& name);
/// Leaves the copy empty. Its files replace those in its subdirectory `previous`. Errors: io.
Result<void> retire_copy(wal::Folder& copy);
/// Retires the copy `name` if it exists. Errors: io.
Result<void> retire_copy(const std::string& shared, const std::string& name);
/// Removes the cluster's identity and retires all copies, so that a new cluster can start. Errors: io.
Result<void> forget_cluster(const std::string& shared);

/// Call before the log is opened. Takes the log from the member's copy if the data directory is empty or older.
/// Returns the cluster that the shared directory names. Errors: outdated (that is a restored one, and the data
/// directory is not), einval (the data directory is that of another cluster, or in use), corrupt, io.
Result<std::optional<Identity>> compare_with_shared(const std::string& directory, const SharedOptions& shared);

}  // namespace flurm::replog
