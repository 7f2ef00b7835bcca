#!/bin/bash
# Makes FLURM active, and prints the path of a slurm.conf that leads clients to it.
# shellcheck source=docker/scripts/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

token=$(scontrol token)
ask /api/v1/migration/mode -X PUT -H "Authorization: Bearer ${token#*=}" --json '{"mode": "active"}' >/dev/null
eventually status_has '.mode == "active" and .phase == "none"'
sed -e '/^Include/d' -e '/^SlurmctldHost/s/=.*/=flurm-controller/' -e '/^SlurmctldPort/s/=.*/=6820/' \
  "$top/config/slurm-client.conf" "$SLURM_CONF" >switched.conf
echo "$PWD/switched.conf"
