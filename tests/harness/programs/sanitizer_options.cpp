// tests/harness/programs/sanitizer_options.cpp — linked into every program of a sanitized build.
//
// Daemons close their standard error and clear their children's environment, so a report could go unnoticed. Under
// sandbox.py, reports go to a directory that it inspects.
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

// die_after_fork: replicated_log_test forks children that start threads.
#define FLURM_COMMON_OPTIONS "halt_on_error=1:print_stacktrace=1:print_suppressions=0:die_after_fork=0"

namespace {

/// Runs before the sanitizer is initialized, so it must not call a function that the sanitizer intercepts.
const char* default_options() {
  const bool collected = syscall(SYS_faccessat, AT_FDCWD, FLURM_REPORTS "/collect", F_OK) == 0;
  return collected ? FLURM_COMMON_OPTIONS ":log_path='" FLURM_REPORTS "/report'" : FLURM_COMMON_OPTIONS;
}

}  // namespace

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the sanitizers call these
extern "C" const char* __asan_default_options() { return default_options(); }
extern "C" const char* __ubsan_default_options() { return default_options(); }
extern "C" const char* __tsan_default_options() { return default_options(); }
/// OpenPMIx does not free everything when it is finalized.
extern "C" const char* __lsan_default_suppressions() { return "leak:libpmix.so"; }
/// TSan sees neither libuv's close, which is a raw system call, nor the write-ahead log's openat(). So it takes a log
/// file for the socket that had its number. OpenPMIx's listener thread closes the pipe that woke it.
extern "C" const char* __tsan_default_suppressions() {
  return "race:wal/posix_files.cpp\nrace:pmix_ptl_base_stop_listening";
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
