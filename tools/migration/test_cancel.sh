#!/bin/bash
# test_cancel.sh [SBATCH_OPTION…]: a running job can be cancelled.
# shellcheck source=tools/migration/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

job=$(submit --time=10 --wrap='exec sleep 600' "$@")
trap 'scancel --quiet "$job"' EXIT
eventually job_is "$job" RUNNING
scancel "$job"
eventually job_is "$job" CANCELLED
echo "PASS: job $job was cancelled"
