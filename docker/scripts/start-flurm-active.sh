#!/bin/bash
# start-flurm-active.sh [--partitions LIST] [--nodes LIST]: on flurm-controller, from shadow to active.
# shellcheck source=docker/scripts/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

flurm migrate active "$@"
