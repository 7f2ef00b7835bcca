// cli/support_bundle.hpp — `flurm support-bundle`: an archive to attach to a bug report.
#pragma once
#include <string>
#include "base/result.hpp"

namespace flurm::cli {

struct BundleOptions {
  std::string local_dir;
  std::string file;  ///< empty: a name with the current time
};

/// Collects what it can, and lists the rest in the archive. Errors: io (the archive exists or cannot be written).
Result<void> write_support_bundle(const BundleOptions& options);

}  // namespace flurm::cli
