/* claiming_client.c — submits, through Debian's libslurm, what sbatch lets nobody say.
 *
 *   claiming_client PARTITION ALLOC_NODE SITE_FACTOR PRIORITY RESTARTS
 *
 * Prints the number of the job, which begins in a day, or why it is refused. test_rights.py builds and runs it.
 */
#include <slurm/slurm.h>
#include <slurm/slurm_errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

int main(int argc, char** argv) {
  if (argc != 6) return 2;
  char* environment[] = {"PATH=/bin"};
  job_desc_msg_t job;
  slurm_init(NULL);
  slurm_init_job_desc_msg(&job);
  job.partition = argv[1];
  job.alloc_node = argv[2];
  job.site_factor = NICE_OFFSET + strtoul(argv[3], NULL, 10);
  job.priority = strtoul(argv[4], NULL, 10);
  job.restart_cnt = strtoul(argv[5], NULL, 10);
  job.min_nodes = job.min_cpus = 1;
  job.user_id = getuid();
  job.group_id = getgid();
  job.begin_time = time(NULL) + 86400;
  job.work_dir = "/";
  job.script = "#!/bin/sh\n";
  job.environment = environment;
  job.env_size = 1;
  submit_response_msg_t* answer = NULL;
  if (slurm_submit_batch_job(&job, &answer) != SLURM_SUCCESS) {
    slurm_perror("refused");
    return 1;
  }
  printf("%u\n", answer->job_id);
  return 0;
}
