#!/bin/bash
# start-slurm-node.sh [flurmnd]: a node's daemon, slurmd unless another is named.
# shellcheck source=docker/scripts/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

prepare
eventually quietly sinfo
exec "${1:-slurmd}" -D
