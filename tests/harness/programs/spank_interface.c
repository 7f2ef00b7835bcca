/* A SPANK plugin for Slurm RELEASE. The job's variable MODE says what it does. */
#include <fcntl.h>
#include <slurm/spank.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

const char plugin_name[] = "interface", plugin_type[] = "spank";
const unsigned plugin_version = RELEASE, spank_plugin_version = 1;
spank_err_t spank_prepend_task_argv(spank_t, int, const char*[]); /* since 23.11 */

static int option_calls;
static int count_call(int value, const char* argument, int remote) { return ++option_calls, 0; }
struct spank_option spank_options[] = {{"counted", "X", "counts its calls", 1, 0, count_call}, SPANK_OPTIONS_TABLE_END};

static int is(spank_t spank, const char* mode) {
  char value[32];
  return spank_getenv(spank, "MODE", value, sizeof value) == ESPANK_SUCCESS && strcmp(value, mode) == 0;
}

static char** command(spank_t spank) {
  int count;
  char** words;
  return spank_get_item(spank, S_JOB_ARGV, &count, &words) == ESPANK_SUCCESS ? words : NULL;
}

static void open_as(int number) {
  const int fd = open("/dev/null", O_RDONLY);
  dup2(fd, number);
  close(fd);
}

int slurm_spank_init(spank_t spank, int count, char** arguments) {
  return spank_context() == S_CTX_SLURMD && !getenv("SITE") ? -1 : 0;
}

int slurm_spank_user_init(spank_t spank, int count, char** arguments) {
  if (is(spank, "argv")) command(spank)[1][0] = 'X';
  if (is(spank, "fd")) open_as(76);
  return spank_prepend_task_argv(spank, 1, (const char*[]){"early"}) == ESPANK_NOT_TASK ? 0 : -1;
}

int slurm_spank_task_init_privileged(spank_t spank, int count, char** arguments) {
  return is(spank, "prepend") ? spank_prepend_task_argv(spank, 1, (const char*[]){"inner"}) : 0;
}

int slurm_spank_task_init(spank_t spank, int count, char** arguments) {
  if (is(spank, "prepend")) return spank_prepend_task_argv(spank, 2, (const char*[]){"echo", "outer"});
  if (is(spank, "argv")) command(spank)[0] = strdup("/bin/echo");
  if (is(spank, "argv")) command(spank)[3] = NULL;
  if (is(spank, "fd")) open_as(77);
  if (is(spank, "env")) slurm_spank_log("SITE=%s calls=%d", getenv("SITE"), option_calls);
#ifdef UNDEFINED
  void undefined_function(void);
  undefined_function();
#endif
  return is(spank, "error") ? ESPANK_ERROR : is(spank, "one");
}
