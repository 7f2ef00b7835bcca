#!/bin/bash
# The entrypoint of the controller's image. As in Slinky's image, a shell splits $SLURMCTLD_OPTIONS and the arguments.
set -euo pipefail

# A user who cannot write to /var/lib gets the log in StateSaveLocation, which is the volume. Root would get it in the container.
if [ "$(id -u)" = 0 ] && [ -z "${FLURM_RA_DATA_DIR:-}" ]; then
  echo "flurmctld: as root, all jobs would be lost with this container: run it as user 401, or set FLURM_RA_DATA_DIR to a volume" >&2
  exit 1
fi

eval "set -- ${SLURMCTLD_OPTIONS:-} $*"
exec flurmctld -D "$@"
