// wal/posix_files.hpp — the log's folder on a real file system.
#pragma once
#include <memory>
#include <string>

#include "base/result.hpp"
#include "wal/files.hpp"

namespace flurm::wal {

/// With Access::create it makes the folder if it is missing (its parent has to be there), for its owner alone. Errors:
/// io.
Result<std::unique_ptr<Folder>> open_posix_folder(const std::string& path, Access access = Access::create);

}  // namespace flurm::wal
