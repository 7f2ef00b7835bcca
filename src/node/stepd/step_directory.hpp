// stepd/step_directory.hpp — the job's directory in the spool: batch script, control socket, state file.
#pragma once
#include <cstddef>
#include <string>

#include "base/result.hpp"
#include "exec/fd.hpp"
#include "exec/step_messages.hpp"
#include "stepd/spare_files.hpp"

namespace flurm::stepd {

/// Only we (and the user's group, to read) can enter the directory. Names are resolved against the open one; spare
/// files outlive that, and are renamed by path.
class StepDirectory {
 public:
  /// Makes or takes over the directory, and listens in it. spare: of this directory, and outlives the result; may be null.
  /// Errors: node_create_batch_dir.
  static Result<StepDirectory> open(const exec::StepLaunch& launch, SpareFiles* spare = nullptr);
  /// The listening socket, which only our own uid can connect to; once.
  exec::Fd take_listener() { return std::move(listener_); }

  bool forbids_execution() const;
  /// The script, owned and readable by the user alone; returns its path. Errors: node_create_batch_script.
  Result<std::string> write_script(const exec::StepLaunch& launch);
  /// The run begins: its order becomes the state file. Errors: node_credential_revoked (it was given up).
  Result<void> begin(const exec::StepKey& key);
  /// Writes the state file. Who reads it at that moment may see a torn one, and looks again. Errors: io.
  Result<void> write_state(const exec::StepState& state);
  /// Makes the state file survive a power loss. Blocks. Errors: io.
  Result<void> sync_state();
  void remove_script();
  /// Takes back all of the above, and the directory when that leaves it empty.
  void remove();
  /// In place of remove(): socket and state file become spare. listener: of take_listener().
  void leave_to(SpareFiles& spare, exec::Fd listener);

 private:
  StepDirectory(std::string path, exec::Fd fd, std::string base, SpareFiles* spare)
      : path_(std::move(path)), fd_(std::move(fd)), base_(std::move(base)), spare_(spare) {}
  static Result<StepDirectory> try_open(const exec::StepLaunch& launch, SpareFiles* spare);
  Result<void> listen();

  std::string path_;
  exec::Fd fd_, listener_;
  exec::Fd state_file_;
  std::size_t state_bytes_ = 0;  ///< in the state file
  std::string base_;  ///< "step_batch"
  SpareFiles* spare_;
};

}  // namespace flurm::stepd
