// dbd/export/export.hpp — makes a slurmdbd's database equal to that of flurmdbd.
//
// It reads slurmdbd's tables to find the differences, and sends those as requests, so slurmdbd maintains its own
// schema.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>
#include "base/result.hpp"

namespace flurm::dbd {

struct ExportOptions {
  std::string to;           ///< slurmdbd's slurmdbd.conf
  std::string config_file;  ///< ours
  bool force = false;       ///< even if that undoes changes that were made in slurmdbd
};

struct ExportReport {
  std::map<std::string, std::uint64_t> counts;  ///< of what was sent, by kind
  std::vector<std::string> failures;            ///< what still differs
};

/// Blocks. slurmdbd must be running, and flurmdbd and the controllers stopped. It can be repeated.
/// Errors: einval (one of these conditions, or a configuration), db_connection, and those of the connection.
Result<ExportReport> export_to_slurmdbd(const ExportOptions& options);

}  // namespace flurm::dbd
