#!/bin/bash
# Submits a short job whenever fewer than two of its own are in the queue.
# shellcheck source=docker/scripts/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

while sleep 10; do
  if queued=$(squeue --noheader --name=load | wc -l) && ((queued < 2)); then
    submit --job-name=load --time=1 --wrap='sleep 5' || true
  fi
done
