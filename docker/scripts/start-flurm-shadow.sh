#!/bin/bash
# flurmctld beside the running Slurm.
# shellcheck source=docker/scripts/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

prepare
eventually quietly test_node_status.sh
flurm migrate shadow
exec tail -n +1 -F /var/log/slurm/flurmctld.log
