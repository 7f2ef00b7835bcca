#!/bin/bash
# Submits a short job whenever fewer than two of its own are in the queue.
# shellcheck source=docker/scripts/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

# FLURM's copy lags by Slurm's save and its own look, 5 s each: it needs a longer calm to equal the queue.
while sleep 20; do
  if queued=$(squeue --noheader --name=load | wc -l) && ((queued < 2)); then
    submit --job-name=load --time=1 --wrap='sleep 1' || true
  fi
done
