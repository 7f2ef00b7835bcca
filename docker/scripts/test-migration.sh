#!/bin/bash
# From a running Slurm to an active FLURM in eight phases. The outcome is in /var/spool/work/results.json.
# shellcheck source=docker/scripts/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

phases=() submitted=()
phase() { phases+=("$1"); echo "Phase ${#phases[@]}: $1"; }
running() { squeue --noheader --name=test_short,test_long --states=RUNNING --sort=i --format='%i %N %S'; }

summary() {
  local status=$?
  echo "Phase 8: summary"
  jq -n --argjson status $status '$ARGS.positional | if $status == 0 then {passed: ., failed: null}
    else {passed: .[:-1], failed: .[-1]} end' --args "${phases[@]}" | tee results.json
  [ ${#submitted[@]} = 0 ] || scancel "${submitted[@]}"
}
trap summary EXIT

phase "Slurm runs"
eventually quietly test_node_status.sh

phase "Slurm takes jobs"
numbers=$(submit-test-jobs.sh)
mapfile -t submitted <<<"$numbers"
for job in "${submitted[@]:0:2}"; do eventually job_is "$job" RUNNING; done
before=$(running)

phase "FLURM is its shadow"
eventually quietly ask /health
eventually status_has '.mode == "shadow" and .slurm.answers'

phase "the copy is complete"
trigger-import.sh
verify-import.sh

phase "clients reach FLURM"
SLURM_CONF=$(switch-traffic.sh)
export SLURM_CONF
scontrol ping | grep 'flurm-controller is UP'

phase "the jobs go on"
diff <(echo "$before") <(running)
eventually hot_migration_check.sh --once

phase "FLURM takes jobs"
run_all_tests.sh
