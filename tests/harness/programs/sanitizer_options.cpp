// tests/harness/programs/sanitizer_options.cpp — linked into every program of a sanitized build.
//
// Daemons close their standard error and clear their children's environment, so a report could go unnoticed. Under
// sandbox.py, reports go to a directory that it inspects.
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdarg>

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
/// OpenPMIx's listener thread closes the pipe that woke it.
extern "C" const char* __tsan_default_suppressions() { return "race:pmix_ptl_base_stop_listening"; }
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

#ifdef __x86_64__
/// libuv closes descriptors through syscall(), which TSan does not intercept. It would then report a race between a
/// closed socket and another thread's file with the same number. dlsym() cannot be used before TSan is initialized.
extern "C" long syscall(long number, ...) noexcept {  // NOLINT(cert-dcl50-cpp): replaces the C library's
  long words[6];
  std::va_list arguments;
  va_start(arguments, number);
  for (long& word : words) word = va_arg(arguments, long);
  va_end(arguments);
  if (number == SYS_close) return close(static_cast<int>(words[0]));
  long result = number;
  asm volatile("mov %4, %%r10; mov %5, %%r8; mov %6, %%r9; syscall"
               : "+a"(result)
               : "D"(words[0]), "S"(words[1]), "d"(words[2]), "m"(words[3]), "m"(words[4]), "m"(words[5])
               : "rcx", "r8", "r9", "r10", "r11", "memory");
  constexpr long kErrnoMax = 4095;
  if (result >= 0 || result < -kErrnoMax) return result;
  errno = static_cast<int>(-result);
  return -1;
}
#endif
