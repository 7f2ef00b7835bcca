#!/bin/bash
# hot_migration_check.sh [--once]: shows every 10 seconds what squeue and FLURM see. With --once, fails where they differ.
# FLURM_URL: where flurmctld answers. From another machine it takes a token in SLURM_JWT.
# shellcheck source=tools/migration/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

# The token stays out of the list of processes.
ask() {
  curl -fsS --max-time 30 -H @- "${FLURM_URL:-http://localhost:16817}/api/$1" \
    <<<"${SLURM_JWT:+Authorization: Bearer $SLURM_JWT}"
}

look() {
  local status theirs ours
  status=$(ask v1/migration/status) && ours=$(ask 'jobs?state=running' | jq length) &&
    theirs=$(squeue --all --noheader --states=RUNNING | wc -l) || return
  echo "$(date +%FT%T) mode $(jq -r .mode <<<"$status"), running jobs: squeue $theirs, FLURM $ours"
  jq -r '.failure, .copy.error, .copy.differences[]? | select(length > 0) | "  ! \(.)"' <<<"$status"
  ask 'jobs?limit=5' | jq -r '.[] | "  job \(.id) \(.state), submitted \(.submit_time | todate)"'
  [ "$theirs" = "$ours" ] &&
    jq -e '[.failure, .copy.error, .copy.differences] | all(length == 0)' <<<"$status" >/dev/null
}

case ${1:-} in
  --once) look ;;
  '') while true; do look || true; sleep 10; done ;;
  *) fail "usage: hot_migration_check.sh [--once]" ;;
esac
