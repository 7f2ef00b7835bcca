// replicated_log/storage.hpp — where the log touches a real disk and a thread. The simulation links its own in place of
// storage.cpp.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "io/loop.hpp"
#include "raft_driver/disk.hpp"
#include "wal/files.hpp"

namespace flurm::replog {

/// With Access::create it is made where it is missing. Errors: io.
Result<std::shared_ptr<wal::Folder>> open_folder(const std::string& path, wal::Access access);

/// Runs a member::Disk, so that neither the loop waits for a write nor a write for the loop's workers. Its own members
/// are for the loop's thread.
class DiskThread {
 public:
  /// write_us: how long the work took that is answered; 0 for what the disk did by itself.
  using OnAnswers = std::function<void(std::vector<member::Answer>, std::uint64_t write_us)>;
  /// `disk` is open, outlives this, and is touched by nobody else meanwhile. Answers come on the loop's thread.
  DiskThread(io::Loop& loop, member::Disk& disk, OnAnswers on_answers);
  /// Waits for the write that is under way. What has not begun is dropped, and nothing is answered any more.
  ~DiskThread();
  DiskThread(const DiskThread&) = delete;
  DiskThread& operator=(const DiskThread&) = delete;

  void give(std::vector<member::Work> work);

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

/// A thread for work on a file system that may hang, which must delay neither the loop's workers nor its end. Its
/// members are for the loop's thread.
class JobThread {
 public:
  explicit JobThread(io::Loop& loop);
  /// Does not wait for the job in progress, whose `done` is then not called.
  ~JobThread();
  JobThread(const JobThread&) = delete;
  JobThread& operator=(const JobThread&) = delete;

  /// One at a time. `work` must own what it uses; `done` follows on the loop's thread.
  void run(io::Callback work, io::Callback done);

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace flurm::replog
