#!/bin/bash
# Returns when FLURM has looked at Slurm anew. Only its own host can order that; others wait for the next look.
# shellcheck source=docker/scripts/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

[ "$(hostname)" != flurm-controller ] || exec flurm migrate sync
eventually status_has ".copy.time > $(date +%s)"
