// faulty_host.c — for LD_PRELOAD: a wrong clock, no processes, a briefly full spool; see harness/faulty_node.py.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <spawn.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define NEXT(function) ((__typeof__(function)*)dlsym(RTLD_NEXT, #function))

// The size of the file is the number of seconds, so that reading it takes no descriptor.
static time_t seconds_ahead(void) {
  const int error = errno;
  struct stat about;
  const time_t seconds = stat(FAULTS "/clock", &about) == 0 ? about.st_size : 0;
  errno = error;
  return seconds;
}

int clock_gettime(clockid_t clock, struct timespec* now) {
  const int result = NEXT(clock_gettime)(clock, now);
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) now->tv_sec += seconds_ahead();
  return result;
}

time_t time(time_t* out) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  if (out) *out = now.tv_sec;
  return now.tv_sec;
}

static int is_out_of_processes(void) { return access(FAULTS "/no_processes", F_OK) == 0; }

int posix_spawn(pid_t* pid, const char* path, const posix_spawn_file_actions_t* actions,
                const posix_spawnattr_t* attributes, char* const argv[], char* const env[]) {
  return is_out_of_processes() ? EAGAIN : NEXT(posix_spawn)(pid, path, actions, attributes, argv, env);
}

int pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*run)(void*), void* argument) {
  return is_out_of_processes() ? EAGAIN : NEXT(pthread_create)(thread, attributes, run, argument);
}

int mkdirat(int directory, const char* name, mode_t mode) {
  if (strncmp(name, "job", 3) != 0 || unlink(FAULTS "/full_once") != 0) return NEXT(mkdirat)(directory, name, mode);
  errno = ENOSPC;
  return -1;
}
