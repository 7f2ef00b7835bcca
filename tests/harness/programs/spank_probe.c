// A SPANK plugin that appends each remote call to the file `calls` in the directory of its first argument. If that
// directory has a file `fail.CALL`, the call returns the number in it. With a file `prepend`, tasks run under `env`.
#include <fcntl.h>
#include <slurm/slurm.h>
#include <slurm/spank.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

SPANK_PLUGIN(probe, 1);

static int callbacks;

static int count_callback(int value, const char* argument, int remote) {
  callbacks += remote;
  return 0;
}

static struct spank_option options[] = {{"probe-word", "word", "A word.", 1, 1, count_callback},
                                        {"probe-flag", NULL, "A flag.", 0, 2, count_callback}};

#ifdef FAILURE_MODE
int slurm_spank_init_failure_mode = FAILURE_MODE;
#endif

static FILE* open_in(const char* directory, const char* prefix, const char* name, const char* mode) {
  char path[4096];
  snprintf(path, sizeof path, "%s/%s%s", directory, prefix, name);
  return fopen(path, mode);
}

static int called(spank_t spank, const char* call, char** argv) {
  if (spank_context() != S_CTX_REMOTE && spank_context() != S_CTX_JOB_SCRIPT) return 0;
  uint32_t step = 0;
  char* word = NULL;
  char directory[4096] = "";
  int result = 0;
  spank_get_item(spank, S_JOB_STEPID, &step);
  spank_option_getopt(spank, &options[0], &word);
  FILE* file = open_in(argv[0], "", "calls", "a");
  if (file) {
    fprintf(file, "%s step=%d word=%s flag=%d callbacks=%d host_tmp=%d cwd=%s\n", call, (int)step, word ? word : "-",
            spank_option_getopt(spank, &options[1], NULL) == ESPANK_SUCCESS, callbacks, access("/srv/host", F_OK) == 0,
            getcwd(directory, sizeof directory));
    fclose(file);
  }
  if ((file = open_in(argv[0], "fail.", call, "r"))) {
    if (fscanf(file, "%d", &result) != 1) result = -1;
    fclose(file);
  }
  return result;
}

#define CALL(name) \
  int slurm_spank_##name(spank_t spank, int argc, char** argv) { return called(spank, #name, argv); }
CALL(init_post_opt)
CALL(user_init)
CALL(task_init_privileged)
CALL(task_post_fork)
CALL(task_exit)
CALL(job_epilog)
CALL(exit)

int slurm_spank_init(spank_t spank, int argc, char** argv) {
  spank_option_register(spank, &options[0]);
  spank_option_register(spank, &options[1]);
  return called(spank, "init", argv);
}

int slurm_spank_task_init(spank_t spank, int argc, char** argv) {
  const char* words[] = {"/usr/bin/env", "WRAPPED=yes"};
  if (open_in(argv[0], "", "prepend", "re")) spank_prepend_task_argv(spank, 2, words);
  return called(spank, "task_init", argv);
}

int slurm_spank_job_prolog(spank_t spank, int argc, char** argv) {
  uint32_t id = 0;
  node_info_msg_t* nodes = NULL;
  FILE* file = open_in(argv[0], "", "query", "r+");
  if (file) {
    slurm_init(NULL);
    spank_get_item(spank, S_JOB_ID, &id);
    if (slurm_load_node(0, &nodes, 0) == 0) fprintf(file, "job %u, %u nodes\n", id, nodes->record_count);
    fclose(file);
  }
  return called(spank, "job_prolog", argv);
}
