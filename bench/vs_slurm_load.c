/* bench/vs_slurm_load.c — asks a controller for one kind of work, through Debian's libslurm, and prints what it took.
 *
 *   vs_slurm_load submit JOBS CLIENTS PARTITION   every client submits its part, one after the other
 *   vs_slurm_load loop JOBS CLIENTS PARTITION     the same with jobs as from a user's loop of sbatch: each has its own name,
 *                                                 and all bring a script of 1 KB and 50 variables of 80 bytes
 *   vs_slurm_load site JOBS CLIENTS USERS         jobs of many shapes, of the users from UID 50000 on; see commands_site.py
 *   vs_slurm_load ping PINGS CLIENTS -            a connection and four MUNGE operations each, and no work
 *   vs_slurm_load ping PINGS CLIENTS FOLDER       after each the client waits for a write to the disk there: the bound
 *   vs_slurm_load list LISTS                      the whole job list, as squeue fetches it
 *   vs_slurm_load life JOBS CLIENTS PARTITION     submits `exit 0`, then waits until none of them is left unfinished
 *
 * SLURM_CONF says which cluster. One line of "key=value" words goes to standard output; times are milliseconds.
 * Each client is a process, because libslurm keeps its configuration per process. bench/vs-slurm builds and runs it.
 */
#define _GNU_SOURCE /* O_DIRECT, O_TMPFILE */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <slurm/slurm.h>
#include <slurm/slurm_errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { JOBS_MAX = 1000000, CLIENTS_MAX = 64, LIFE_LIMIT_S = 300, LOOK_EVERY_MS = 50 };

/* What the clients share: the time of each request in milliseconds, and how many failed. */
struct board {
  unsigned failed;
  double took_ms[];
};

static double clock_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6;
}

static void die(const char *what) {
  fprintf(stderr, "vs_slurm_load: %s\n", what);
  exit(1);
}

static unsigned number(const char *text, unsigned most) {
  char *end;
  unsigned long value = strtoul(text, &end, 10);
  if (*end != '\0' || value == 0 || value > most) die("a number is out of range");
  return (unsigned)value;
}

static int by_size(const void *left, const void *right) {
  double difference = *(const double *)left - *(const double *)right;
  return (difference > 0) - (difference < 0);
}

/* The smallest time that `percent` of the requests did not exceed. */
static double percentile(const double *sorted, unsigned count, unsigned percent) {
  unsigned rank = (unsigned)(((unsigned long)count * percent + 99) / 100);
  return sorted[rank ? rank - 1 : 0];
}

/* The disk's part of a submission without a controller: all who wait when a write begins share it. */
enum { BLOCK = 4096, BLOCKS = 256 };
static struct journal {
  _Alignas(BLOCK) char block[BLOCK];
  pthread_mutex_t mutex;
  pthread_cond_t changed;
  unsigned asked, written;
  int file, writing;
} *journal;

static void write_block(unsigned number) {
  if (pwrite(journal->file, journal->block, BLOCK, (off_t)(number % BLOCKS) * BLOCK) != BLOCK) die(strerror(errno));
}

static void open_journal(const char *folder) {
  journal = mmap(NULL, sizeof *journal, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (journal == MAP_FAILED) die("no memory");
  pthread_mutexattr_t of_mutex;
  pthread_mutexattr_init(&of_mutex);
  pthread_mutexattr_setpshared(&of_mutex, PTHREAD_PROCESS_SHARED);
  pthread_mutex_init(&journal->mutex, &of_mutex);
  pthread_condattr_t of_condition;
  pthread_condattr_init(&of_condition);
  pthread_condattr_setpshared(&of_condition, PTHREAD_PROCESS_SHARED);
  pthread_cond_init(&journal->changed, &of_condition);
  journal->file = open(folder, O_TMPFILE | O_WRONLY | O_DSYNC, 0600);
  if (journal->file < 0) die("no file can be made in that folder");
  fcntl(journal->file, F_SETFL, O_DIRECT); /* where the file system has it, as the controller does */
  for (unsigned at = 0; at < BLOCKS; ++at) write_block(at); /* a file that grows costs a second write */
}

static void wait_for_the_disk(void) {
  pthread_mutex_lock(&journal->mutex);
  for (unsigned mine = ++journal->asked; journal->written < mine;) {
    if (journal->writing) {
      pthread_cond_wait(&journal->changed, &journal->mutex);
      continue;
    }
    unsigned these = journal->asked;
    journal->writing = 1;
    pthread_mutex_unlock(&journal->mutex);
    write_block(these);
    pthread_mutex_lock(&journal->mutex);
    journal->writing = 0;
    journal->written = these;
    pthread_cond_broadcast(&journal->changed);
  }
  pthread_mutex_unlock(&journal->mutex);
}

static enum { ALIKE, OF_A_LOOP, OF_A_SITE, PINGS } kind = ALIKE;

static void as_of_a_loop(job_desc_msg_t *job, unsigned number) {
  enum { VARIABLES = 50 };
  static char texts[VARIABLES][81], *variables[VARIABLES + 1], name[20], line[60], script[1025];
  snprintf(name, sizeof name, "round-%u", number);
  snprintf(line, sizeof line, "sbatch -J %s job.sh", name);
  for (int at = 0; at < VARIABLES && !variables[VARIABLES - 1]; ++at) {
    snprintf(texts[at], sizeof texts[at], "VARIABLE_%02d=%068d", at, at);
    variables[at] = texts[at];
  }
  snprintf(texts[VARIABLES - 1], sizeof texts[0], "SLURM_JOB_NAME=%s", name);
  if (!script[0]) snprintf(script, sizeof script, "#!/bin/sh\n#%01005d\nexit 0\n", 0);
  job->name = name;
  job->submit_line = line;
  job->script = script;
  job->environment = variables;
  job->env_size = VARIABLES;
}

/* A quarter needs GPUs, a tenth several nodes, and one in fifty is an array. Low UIDs submit the most. */
static void as_of_a_site(job_desc_msg_t *job, unsigned index, unsigned users) {
  static char script[] = "#!/bin/sh\nsleep 1d\n", gpus[20];
  srandom(index);
  as_of_a_loop(job, index);
  job->script = script;
  job->user_id = 50000 + (unsigned)(random() % (1 + random() % users));
  job->group_id = 100;
  job->partition = index % 4 == 0 ? "gpu" : "cpu";
  job->min_nodes = job->max_nodes = job->num_tasks = index % 10 == 1 ? 2 + (unsigned)(random() % 3) : 1;
  job->cpus_per_task = (uint16_t)(1 << random() % 5);
  job->min_cpus = job->num_tasks * job->cpus_per_task;
  job->pn_min_memory = 1000 * (uint64_t)(1 + random() % 16);
  job->time_limit = 120 + 30 * (unsigned)(random() % 40);
  snprintf(gpus, sizeof gpus, "gres/gpu:%ld", 1 + random() % 2);
  if (index % 4 == 0) job->tres_per_node = gpus;
  if (index % 50 == 2) job->array_inx = "1-20";
}

static int submit_one(char *partition, unsigned number) {
  if (kind == PINGS) {
    int failed = slurm_ping(0) != 0;
    if (journal) wait_for_the_disk();
    return failed;
  }
  static char script[] = "#!/bin/sh\nexit 0\n", where[] = "/tmp", nothing[] = "/dev/null", name[] = "load";
  static char path[] = "PATH=/usr/bin:/bin";
  char *environment[] = {path, NULL};
  job_desc_msg_t job;
  submit_response_msg_t *answer = NULL;
  slurm_init_job_desc_msg(&job);
  job.name = name;
  job.script = script;
  job.partition = partition;
  job.environment = environment;
  job.env_size = 1;
  job.user_id = getuid();
  job.group_id = getgid();
  job.work_dir = where;
  job.std_in = job.std_out = job.std_err = nothing;
  job.min_nodes = job.max_nodes = job.num_tasks = job.min_cpus = 1;
  job.time_limit = 5;
  if (kind == OF_A_LOOP) as_of_a_loop(&job, number);
  if (kind == OF_A_SITE) as_of_a_site(&job, number, (unsigned)atoi(partition));
  int failed = slurm_submit_batch_job(&job, &answer) != 0;
  if (answer) slurm_free_submit_response_response_msg(answer);
  return failed;
}

/* Runs `clients` processes; client k makes requests k, k + clients, ... */
static void submit_all(struct board *board, unsigned jobs, unsigned clients, char *partition) {
  for (unsigned client = 0; client < clients; ++client) {
    pid_t pid = fork();
    if (pid < 0) die("fork failed");
    if (pid > 0) continue;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (unsigned at = client; at < jobs; at += clients) {
      double begin = clock_ms();
      if (submit_one(partition, at)) {
        if (__atomic_fetch_add(&board->failed, 1, __ATOMIC_RELAXED) == 0)
          fprintf(stderr, "vs_slurm_load: submission: %s\n", slurm_strerror(errno));
      }
      board->took_ms[at] = clock_ms() - begin;
    }
    _exit(0);
  }
  while (wait(NULL) > 0 || errno == EINTR) {
  }
}

static void print_times(struct board *board, unsigned count, double took_ms) {
  qsort(board->took_ms, count, sizeof board->took_ms[0], by_size);
  printf("count=%u failed=%u rate=%.2f p50=%.3f p99=%.3f max=%.3f", count, board->failed, count / took_ms * 1e3,
         percentile(board->took_ms, count, 50), percentile(board->took_ms, count, 99), board->took_ms[count - 1]);
}

static job_info_msg_t *job_list(void) {
  job_info_msg_t *jobs = NULL;
  if (slurm_load_jobs(0, &jobs, SHOW_ALL) != 0) die(slurm_strerror(errno));
  return jobs;
}

/* How many jobs of the partition have not come to their end; completing ones have not. */
static unsigned unfinished(const char *partition) {
  job_info_msg_t *jobs = job_list();
  unsigned count = 0;
  for (unsigned at = 0; at < jobs->record_count; ++at) {
    const slurm_job_info_t *job = &jobs->job_array[at];
    if (!job->partition || strcmp(job->partition, partition) != 0) continue;
    if ((job->job_state & JOB_STATE_BASE) < JOB_COMPLETE || (job->job_state & JOB_COMPLETING)) ++count;
  }
  slurm_free_job_info_msg(jobs);
  return count;
}

static void wait_until_finished(const char *partition, double begin) {
  while (unfinished(partition) > 0) {
    if (clock_ms() - begin > LIFE_LIMIT_S * 1e3) die("the jobs did not come to their end in time");
    struct timespec pause = {0, LOOK_EVERY_MS * 1000000L};
    nanosleep(&pause, NULL);
  }
}

int main(int argc, char **argv) {
  if (argc < 3) die("which work? submit, loop, site, ping, list or life; see the head of its source");
  const char *work = argv[1];
  unsigned count = number(argv[2], JOBS_MAX);
  size_t bytes = sizeof(struct board) + count * sizeof(double);
  struct board *board = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (board == MAP_FAILED) die("no memory");
  slurm_init(NULL);

  if (strcmp(work, "loop") == 0) kind = OF_A_LOOP;
  if (strcmp(work, "site") == 0) kind = OF_A_SITE;
  if (strcmp(work, "ping") == 0) kind = PINGS;
  if (kind == PINGS && argc == 5 && strcmp(argv[4], "-") != 0) open_journal(argv[4]);
  double begin = clock_ms();
  if (strcmp(work, "list") == 0) {
    unsigned records = 0;
    clock_t cpu = 0;
    for (unsigned at = 0; at < count; ++at) {
      double since = clock_ms();
      cpu -= clock();
      job_info_msg_t *jobs = job_list();
      cpu += clock();
      board->took_ms[at] = clock_ms() - since;
      records = jobs->record_count;
      slurm_free_job_info_msg(jobs);
    }
    print_times(board, count, clock_ms() - begin);
    printf(" records=%u cpu=%.3f\n", records, (double)cpu * 1e3 / CLOCKS_PER_SEC / count);
  } else if (argc == 5 && (kind != ALIKE || strcmp(work, "submit") == 0 || strcmp(work, "life") == 0)) {
    char *partition = argv[4];
    submit_all(board, count, number(argv[3], CLIENTS_MAX), partition);
    print_times(board, count, clock_ms() - begin);
    if (strcmp(work, "life") == 0) {
      wait_until_finished(partition, begin);
      printf(" life=%.2f", count / (clock_ms() - begin) * 1e3);
    }
    printf("\n");
  } else {
    die("submit, loop, ping and life want JOBS CLIENTS PARTITION");
  }
  return board->failed != 0;
}
