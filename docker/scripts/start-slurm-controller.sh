#!/bin/bash
# slurmctld. The service outlives it, for a take-over and a roll-back.
# shellcheck source=docker/scripts/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

prepare
key=/var/spool/slurmctld/jwt_hs256.key
[ -e $key ] || install -o slurm -m 600 <(head -c 32 /dev/urandom) $key
if grep -q ^AccountingStorageHost "$SLURM_CONF"; then eventually quietly sacctmgr list cluster; fi
slurmctld
exec tail -n +1 -F /var/log/slurm/slurmctld.log
