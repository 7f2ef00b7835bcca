// dbd/maintenance/archive_path.hpp — where an archive is, and which places a request may name.
#pragma once
#include <string>
#include "base/result.hpp"
#include "exec/fd.hpp"

namespace flurm::dbd {

/// An archive, or a directory for archives.
class ArchivePath {
 public:
  ArchivePath() = default;
  /// From slurmdbd.conf, root or SlurmUser.
  static ArchivePath trusted(std::string path);
  /// From anybody else, who may be able to create links in `archive_dir`. Errors: access_denied, if it is outside.
  static Result<ArchivePath> within(const std::string& archive_dir, const std::string& path);

  std::string text() const;
  /// Opens it with O_PATH, and follows no link below ArchiveDir. Errors: the value of errno.
  Result<exec::Fd> locate() const;

 private:
  std::string trusted_, below_;
};

}  // namespace flurm::dbd
