#!/bin/bash
# Runs the end-to-end tests of the migration in network namespaces, as root (docs/develop/migration-tests.md).
set -euo pipefail
top=$(dirname "$(dirname "$(readlink -f "$0")")")

usage() {
  cat <<END
Usage: run-migration-e2e-tests.sh [OPTION…]
  --stage NAME    run only this stage (may be repeated): shadow, active, primary, standalone, rollback,
                  continuity, accounting or traffic
  --quick         run a single test that covers all modes and a rollback
  --verbose       also show the output of each migration step
  --keep-running  leave the last test's hosts running, and print how to enter and stop them
END
}

tests=()
while (($#)); do
  case $1 in
    --stage)
      [[ ${2:-} =~ ^(shadow|active|primary|standalone|rollback|continuity|accounting|traffic)$ ]] || { usage >&2; exit 2; }
      tests+=("${2^}")
      shift ;;
    --quick) tests+=(Continuity.test_job_continuity) ;;
    --verbose) export FLURM_VERBOSE=1 ;;
    --keep-running) export FLURM_KEEP_RUNNING=1 ;;
    -h | --help) usage; exit ;;
    *) usage >&2; exit 2 ;;
  esac
  shift
done

if [ -z "${FLURM_BIN:-}" ]; then
  "$top/tools/install-packages" build use test
  "$top/tools/build" programs
  export FLURM_BIN=$top/build/release/bin
fi
export FLURM_RESULTS=${FLURM_RESULTS:-$top/docker/test-results}
mkdir -p "$FLURM_RESULTS"
rm -f "$FLURM_RESULTS"/{container-logs.txt,flurm-controller.log,slurm-controller.log}
PYTHONPATH=$top/tests python3 -B "$top/tests/e2e/migration/test_migration_e2e.py" "${tests[@]}" 2>&1 |
  tee "$FLURM_RESULTS/e2e-results-$(date +%Y%m%d-%H%M%S).log"
