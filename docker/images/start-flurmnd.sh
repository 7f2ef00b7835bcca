#!/bin/bash
# The entrypoint of the node's image. Slinky's operator quotes the arguments for a shell, and refers to variables in them.
set -euo pipefail

stop() { echo "flurmnd: $*" >&2; exit 1; }

eval "set -- ${SLURMD_OPTIONS:-} $*"
options=() conf=
while [ $# -gt 0 ]; do
  case $1 in
    --conf) [ $# -gt 1 ] || stop "--conf needs a value"; conf=$2; shift ;;
    --conf=*) conf=${1#*=} ;;
    *) options+=("$1") ;;
  esac
  shift
done

# The node sees the whole machine. What exceeds the pod's limits is reserved, so that no job is given it.
for name in POD_CPUS POD_MEMORY; do
  [[ ${!name:-0} =~ ^(0|[1-9][0-9]{0,11})$ ]] || stop "$name=${!name} is not a number of at most 12 digits"
done
if ((${POD_CPUS:-0} || ${POD_MEMORY:-0})); then
  declare -A node
  hardware=$(flurmnd -C)
  read -ra items <<<"${hardware%%$'\n'*} $conf"
  for item in "${items[@]}"; do
    key=${item%%=*}
    node[${key,,}]=${item#*=}
  done
  threads=${node[threadspercore]}
  allowed=$((${POD_CPUS:-0} < threads ? 1 : ${POD_CPUS:-0} / threads))
  cores=$((node[cpus] / threads - allowed)) memory=$((node[realmemory] - ${POD_MEMORY:-0}))
  if ((${POD_CPUS:-0} && cores > 0)) && [ -z "${node[corespeccount]:-}${node[cpuspeclist]:-}" ]; then conf+=" CoreSpecCount=$cores"; fi
  if ((${POD_MEMORY:-0} && memory > 0)) && [ -z "${node[memspeclimit]:-}" ]; then conf+=" MemSpecLimit=$memory"; fi
fi
[ -z "${POD_TOPOLOGY:-}" ] || conf+=" Topology=$POD_TOPOLOGY"
[ -z "$conf" ] || options+=(--conf "${conf# }")

# A privileged pod sees the machine's cgroups. Jobs would be moved out of the pod and its limits, into a tree that other pods use too.
if [ "$(stat -fc %T /sys/fs/cgroup)" = cgroup2fs ] && [ -w /sys/fs/cgroup ] && ! grep -qx 0::/ /proc/self/cgroup; then
  exec unshare --cgroup --mount --propagation slave sh -ec \
    'umount --lazy /sys/fs/cgroup; mount -t cgroup2 -o nosuid,nodev,noexec cgroup2 /sys/fs/cgroup; exec flurmnd -D "$@"' sh "${options[@]}"
fi
exec flurmnd -D "${options[@]}"
