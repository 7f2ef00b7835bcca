// cli/tar_archive.hpp — builds a small tar archive in memory.
#pragma once
#include <ctime>
#include <map>
#include <string>

namespace flurm::cli {

/// A ustar archive of `files`, by name, in `directory`; only the owner may read them. Names are cut to 100 bytes.
std::string tar_archive(const std::string& directory, const std::map<std::string, std::string>& files,
                        std::time_t time);

}  // namespace flurm::cli
