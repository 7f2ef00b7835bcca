#!/bin/bash
# test_failover.sh [SBATCH_OPTION…]: a job outlives the leader of three or more controllers. Stops that controller and
# starts it again, by `ssh HOST systemctl …`; REMOTE_SHELL names another program than ssh.
# shellcheck source=tools/migration/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

# flurm's exit status also tells of a missing member.
cluster_has() { [ "$(flurm cluster status --json | jq --arg old "${leader:-}" "$1")" = true ]; }
tell_leader() { "${REMOTE_SHELL:-ssh}" "$leader" systemctl "$1" flurmctld; }

cluster_has '.healthy and (.members | length) >= 3' || fail "needs three or more controllers, all of them healthy"
job=$(submit --time=10 --wrap='exec sleep 600' "$@")
trap 'scancel --quiet "$job"' EXIT
eventually job_is "$job" RUNNING
leader=$(flurm cluster status --json | jq -r .leader)
(
  trap 'tell_leader start' EXIT
  tell_leader stop
  eventually cluster_has "(.leader // \"\") != \"\" and .leader != \$old"
  job_is "$job" RUNNING || fail "job $job is no longer running"
)
eventually cluster_has .healthy
echo "PASS: job $job survived the failover, and $leader has rejoined"
