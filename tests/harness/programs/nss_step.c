// A module "slurm" of the name service that asks the steps in SPOOL for users, as Slurm's does, and a SPANK plugin that
// looks users up at each turn.
#define _GNU_SOURCE
#include <dirent.h>
#include <nss.h>
#include <pwd.h>
#include <slurm/slurm.h>
#include <stdint.h>
#include <stdio.h>
#include <unistd.h>

#ifdef SPOOL
int stepd_connect(const char* directory, const char* node, slurm_step_id_t* step, uint16_t* version);
struct passwd* stepd_getpw(int fd, uint16_t version, int mode, uid_t uid, const char* name);

enum nss_status _nss_slurm_getpwuid_r(uid_t uid, struct passwd* out) {
  struct passwd* found = NULL;
  DIR* spool = opendir(SPOOL);
  for (struct dirent* entry; spool && !found && (entry = readdir(spool));) {
    slurm_step_id_t step = {.step_het_comp = NO_VAL};
    uint16_t version = 0;
    if (sscanf(entry->d_name, "n1_%u.%u", &step.job_id, &step.step_id) != 2) continue;
    const int fd = stepd_connect(SPOOL, "n1", &step, &version);
    if (fd < 0) continue;
    found = stepd_getpw(fd, version, 0, uid, NULL);
    close(fd);
  }
  if (spool) closedir(spool);
  if (!found) return NSS_STATUS_NOTFOUND;
  *out = *found;
  out->pw_gecos = "told by the step";
  return NSS_STATUS_SUCCESS;
}
#else
#include <slurm/spank.h>

SPANK_PLUGIN(names, 1)

int slurm_spank_user_init(spank_t spank, int count, char** words) { return getpwuid(0) ? 0 : -1; }
int slurm_spank_task_post_fork(spank_t spank, int count, char** words) { return getpwuid(0) ? 0 : -1; }
int slurm_spank_task_exit(spank_t spank, int count, char** words) { return getpwuid(0) ? 0 : -1; }
#endif
