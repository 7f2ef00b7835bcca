// stepd/spare_files.hpp — the sockets and the state file of a step, kept for the next step of its job.
//
// To make and remove three files and their directory is a good part of what a short step costs its supervisor. So a
// supervisor that stays renames them, to names in the job's directory under which nobody looks for a step, and back.
#pragma once
#include <array>
#include <cstdint>
#include <string>
#include <utility>

#include "exec/fd.hpp"

namespace flurm::stepd {

class SpareFiles {
 public:
  enum class Kind : std::uint8_t { control_socket, slurm_socket, state };

  /// `directory`: the job's.
  explicit SpareFiles(std::string directory) : directory_(std::move(directory)) {}
  SpareFiles(const SpareFiles&) = delete;
  SpareFiles& operator=(const SpareFiles&) = delete;
  /// Removes what it has, and the directory if that leaves it empty.
  ~SpareFiles();

  const std::string& directory() const { return directory_; }
  /// `file` is open at `path`, or none; that name is gone afterwards. What cannot be kept is removed.
  void keep(Kind kind, exec::Fd file, const std::string& path);
  /// The kept one, now at `path`: an empty file, or a socket that listens and that nobody has called. Else none.
  exec::Fd take(Kind kind, const std::string& path);

 private:
  struct Kept {
    exec::Fd file;
    std::string path;
  };

  std::string directory_;
  std::array<Kept, 3> kept_;  ///< by kind
};

}  // namespace flurm::stepd
