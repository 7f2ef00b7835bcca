// noded/predecessor.cpp — see predecessor.hpp.
#include "noded/predecessor.hpp"

#include <unistd.h>
#include <csignal>
#include <filesystem>
#include <sstream>

#include "exec/process_handle.hpp"

namespace flurm::noded {
namespace {

bool has_file_open(pid_t pid, const std::string& file) {
  namespace fs = std::filesystem;
  std::error_code error;
  for (fs::directory_iterator fd("/proc/" + std::to_string(pid) + "/fd", error), end; fd != end; fd.increment(error))
    if (fs::equivalent(fd->path(), file, error)) return true;
  return false;
}

}  // namespace

void stop_predecessor(const std::string& pid_file, const std::string& lock_file) {
  constexpr int kPolls = 600, kPauseUs = 50'000;
  pid_t pid = 0;
  std::istringstream(exec::read_file(pid_file, 64).value_or("")) >> pid;
  const exec::ProcessHandle process = exec::ProcessHandle::open(pid);
  if (!has_file_open(pid, lock_file) || !process.signal(SIGTERM)) return;
  for (int polls = 0; polls < kPolls && has_file_open(pid, lock_file); ++polls) usleep(kPauseUs);
}

}  // namespace flurm::noded
