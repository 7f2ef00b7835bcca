# shellcheck shell=bash
# What the scripts of the Compose environments share. In the images this folder is /scripts, and `top` is /.
top=$(dirname "$(readlink -f "$0")")/..
# shellcheck source=tools/migration/common.sh
. "$top/../tools/migration/common.sh"
export FLURM_URL=http://flurm-controller:8080
PATH=$top/scripts:$top/../tools/migration:$PATH
mkdir -p /var/spool/work
cd /var/spool/work || exit

quietly() { "$@" >/dev/null 2>&1; }
ask() { curl -fsS --max-time 60 "$FLURM_URL$1" "${@:2}"; }
status_has() { ask /api/v1/migration/status | quietly jq -e "$1"; }

# The first service to come starts the munged that all reach through a volume.
prepare() {
  install -d -o slurm -g slurm /var/spool/slurmctld /var/log/slurm /run/slurm /var/lib/flurm
  install -d -o root -m 755 /run/munge
  (
    flock 9
    quietly munge --no-input && exit
    mungekey --force --keyfile=/run/munge/key
    munged --force --key-file=/run/munge/key --log-file=/run/munge/log --seed-file=/run/munge/seed 9>&-
  ) 9>/run/munge/start.lock
}
