# shellcheck shell=bash
# What the scripts beside this one share. PATIENCE: seconds that they wait for one thing.
set -euo pipefail

fail() { echo "FAIL: $*" >&2; exit 1; }

# eventually COMMAND…: repeats it until it succeeds.
eventually() {
  local deadline=$((SECONDS + ${PATIENCE:-120}))
  until "$@"; do
    ((SECONDS < deadline)) || fail "timed out waiting for: $*"
    sleep 0.5
  done
}

# submit OPTION…: prints the job's number.
submit() { sbatch --parsable --output=/dev/null "$@" | cut -d';' -f1; }

state_of() { squeue --noheader --states=all --jobs="$1" --format=%T; }

# job_is JOB PATTERN
job_is() { [[ $(state_of "$1") =~ ^($2)$ ]]; }
