// Preloaded into the daemons and clients of a history: the time of day stands still until the test moves it.
// The file that STEPPED_CLOCK names holds a struct Shared. See histories/clock.py.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define REAL(f)                       \
  ({                                  \
    static __typeof__(&f) p;          \
    if (!p) p = dlsym(RTLD_NEXT, #f); \
    p;                                \
  })
#define SECOND 1000000000L

struct Shared {
  long now, moved_at_ns, skipped_s;
  int moves;  // a futex
};
static volatile struct Shared* shared;
static enum { kOther, kFlurmctld, kFlurmdbd, kSlurmDaemon } program;

__attribute__((constructor)) static void attach(void) {
  if (shared) return;
  const char* path = getenv("STEPPED_CLOCK");
  const int fd = open(path ? path : "", O_RDONLY);
  if (fd < 0) abort();
  shared = mmap(0, sizeof *shared, PROT_READ, MAP_SHARED, fd, 0);
  close(fd);
  const char* name = program_invocation_short_name;
  if (!strcmp(name, "flurmctld")) program = kFlurmctld;
  if (!strcmp(name, "flurmdbd")) program = kFlurmdbd;
  if (!strcmp(name, "slurmctld") || !strcmp(name, "slurmdbd")) program = kSlurmDaemon;
}

static int is_time_of_day(clockid_t id) {
  return id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE || id == CLOCK_TAI;
}
static long nanoseconds(const struct timespec* t) { return t->tv_sec * SECOND + t->tv_nsec; }

static long real_ns(clockid_t id) {
  struct timespec t;
  REAL(clock_gettime)(id, &t);
  return nanoseconds(&t);
}

// FLURM's timers use the monotonic clock. Each move fires the controller's, which have a period of one second.
// flurmdbd purges only as far as both clocks have advanced.
static long monotonic_lead_s(void) {
  return program == kFlurmctld ? shared->moves : program == kFlurmdbd ? shared->skipped_s + shared->moves : 0;
}

int clock_gettime(clockid_t id, struct timespec* t) {
  attach();
  // With its boot clock, flurmctld would take each move for a leap in which no job has run.
  if (is_time_of_day(id) || (id == CLOCK_BOOTTIME && program == kFlurmctld)) {
    // The fraction keeps growing, and never completes the second.
    t->tv_sec = shared->now;
    const double since = labs(real_ns(CLOCK_MONOTONIC) - shared->moved_at_ns);
    t->tv_nsec = (long)(0.9 * SECOND * since / (since + 10.0 * SECOND));
    return 0;
  }
  const int status = REAL(clock_gettime)(id, t);
  if (id == CLOCK_MONOTONIC || id == CLOCK_MONOTONIC_COARSE) t->tv_sec += monotonic_lead_s();
  return status;
}

int gettimeofday(struct timeval* v, void* zone) {
  struct timespec t;
  clock_gettime(CLOCK_REALTIME, &t);
  *v = (struct timeval){t.tv_sec, t.tv_nsec / 1000};
  return 0;
}

time_t time(time_t* result) {
  attach();
  return result ? *result = shared->now : shared->now;
}

// A node daemon derives its boot time from the uptime.
int sysinfo(struct sysinfo* info) {
  const int status = syscall(SYS_sysinfo, info);
  const char* booted = getenv("STEPPED_CLOCK_BOOTED");
  if (booted) info->uptime = time(0) - atol(booted);
  return status;
}

// The kernel gets a deadline that is as far away on its clock as `at` is on ours.
static struct timespec real_deadline(clockid_t id, const struct timespec* at) {
  struct timespec now;
  clock_gettime(id, &now);
  if (at->tv_sec > now.tv_sec + SECOND) return *at;
  const long ns = real_ns(id) + nanoseconds(at) - nanoseconds(&now);
  return ns > 0 ? (struct timespec){ns / SECOND, ns % SECOND} : (struct timespec){0, 1};
}

// Slurm's periodic threads wait on condition variables. One thread wakes those whose deadline a move has reached.
struct Waiter {
  pthread_cond_t* condition;
  long deadline;
  int moves;
  struct Waiter* next;
};
static struct Waiter* waiters;
static pthread_mutex_t waiters_lock = PTHREAD_MUTEX_INITIALIZER;
static pid_t waker_process;

static int is_due(const struct Waiter* waiter) {
  return waiter->moves != shared->moves && waiter->deadline <= shared->now;
}

static void* wake_waiters(void* unused) {
  for (;;) {
    const int moves = shared->moves;
    int woken = 0;
    pthread_mutex_lock(&waiters_lock);
    for (struct Waiter* each = waiters; each; each = each->next)
      if (is_due(each)) woken += !pthread_cond_broadcast(each->condition);
    pthread_mutex_unlock(&waiters_lock);
    const struct timespec again = {0, 20000000};  // one of them may not have begun to wait
    syscall(SYS_futex, &shared->moves, FUTEX_WAIT, moves, woken ? &again : 0);
  }
}

static void add_waiter(struct Waiter* waiter) {
  pthread_mutex_lock(&waiters_lock);
  if (waker_process != getpid()) {
    waker_process = getpid();
    waiters = 0;
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    pthread_t thread;
    pthread_create(&thread, 0, wake_waiters, 0);
    pthread_sigmask(SIG_SETMASK, &before, 0);
  }
  waiter->next = waiters;
  waiters = waiter;
  pthread_mutex_unlock(&waiters_lock);
}

static void remove_waiter(void* waiter) {
  pthread_mutex_lock(&waiters_lock);
  struct Waiter** link = &waiters;
  while (*link != waiter) link = &(*link)->next;
  *link = (*link)->next;
  pthread_mutex_unlock(&waiters_lock);
}

int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t id, const struct timespec* at) {
  const struct timespec deadline = real_deadline(id, at);
  if (program != kSlurmDaemon || !is_time_of_day(id))
    return REAL(pthread_cond_clockwait)(condition, mutex, id, &deadline);
  struct Waiter waiter = {condition, at->tv_sec, shared->moves};
  int status;
  add_waiter(&waiter);
  pthread_cleanup_push(remove_waiter, &waiter);
  status = REAL(pthread_cond_clockwait)(condition, mutex, id, &deadline);
  pthread_cleanup_pop(1);
  return is_due(&waiter) ? ETIMEDOUT : status;
}

int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const struct timespec* at) {
  return pthread_cond_clockwait(condition, mutex, at->tv_sec > SECOND ? CLOCK_REALTIME : CLOCK_MONOTONIC, at);
}

// slurmdbd 24.11 sleeps until the next rollup.
unsigned sleep(unsigned seconds) {
  if (program != kSlurmDaemon) return REAL(sleep)(seconds);
  // With a new MariaDB client, the first connection fails for lack of TLS, and slurmdbd waits this long for the next.
  if (seconds == 5 && !strcmp(program_invocation_short_name, "slurmdbd")) return usleep(100000);
  const long end = shared->now + seconds;
  for (long tenths = 0; tenths < 10L * seconds && shared->now < end; ++tenths) usleep(100000);
  return 0;
}

int sem_timedwait(sem_t* semaphore, const struct timespec* at) {
  const struct timespec deadline = real_deadline(CLOCK_REALTIME, at);
  return REAL(sem_timedwait)(semaphore, &deadline);
}

int pthread_timedjoin_np(pthread_t thread, void** result, const struct timespec* at) {
  const struct timespec deadline = real_deadline(CLOCK_REALTIME, at);
  return REAL(pthread_timedjoin_np)(thread, result, &deadline);
}

int timer_settime(timer_t timer, int flags, const struct itimerspec* value, struct itimerspec* old) {
  struct itimerspec real = *value;
  if ((flags & TIMER_ABSTIME) && value->it_value.tv_sec > SECOND)
    real.it_value = real_deadline(CLOCK_REALTIME, &value->it_value);
  return REAL(timer_settime)(timer, flags, &real, old);
}

// Each move also touches the clock's file, which wakes FLURM's event loops.
int epoll_pwait(int fd, struct epoll_event* events, int count, int timeout_ms, const sigset_t* mask) {
  if ((program != kFlurmctld && program != kFlurmdbd) || timeout_ms <= 0)
    return REAL(epoll_pwait)(fd, events, count, timeout_ms, mask);
  static __thread int watch;
  static __thread pid_t owner;
  if (owner != getpid()) {
    owner = getpid();
    watch = inotify_init1(IN_CLOEXEC);
    if (inotify_add_watch(watch, getenv("STEPPED_CLOCK"), IN_ATTRIB) < 0) abort();
    return 0;
  }
  struct pollfd sources[] = {{fd, POLLIN}, {watch, POLLIN}};
  if (poll(sources, 2, timeout_ms) < 0) return -1;
  char notes[256];
  if (sources[1].revents && read(watch, notes, sizeof notes) < 0) return -1;
  return REAL(epoll_pwait)(fd, events, count, 0, mask);
}

int epoll_wait(int fd, struct epoll_event* events, int count, int timeout_ms) {
  return epoll_pwait(fd, events, count, timeout_ms, 0);
}
