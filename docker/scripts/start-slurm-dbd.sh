#!/bin/bash
# slurmdbd, whose configuration has to be its user's alone.
# shellcheck source=docker/scripts/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

prepare
install -o slurm -m 600 "$top/config/slurmdbd.conf" /run/slurm/
eventually quietly mariadb-admin --host=mysql ping
SLURM_CONF=/run/slurm/slurm.conf exec slurmdbd -D
