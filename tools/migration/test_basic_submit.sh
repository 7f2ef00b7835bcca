#!/bin/bash
# test_basic_submit.sh [SBATCH_OPTION…]: a job is accepted, runs and ends well.
# shellcheck source=tools/migration/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

job=$(submit --time=5 --wrap=true "$@")
trap 'scancel --quiet "$job"' EXIT
eventually job_is "$job" 'COMPLETED|.*FAIL.*|CANCELLED|TIMEOUT|OUT_OF_MEMORY'
job_is "$job" COMPLETED || fail "job $job finished in state $(state_of "$job")"
echo "PASS: job $job completed"
