# shellcheck shell=bash
# The functions of scenarios. A wait that times out prints a line, so that the scenario's output shows it.
umask 022

# as USER COMMAND…: runs a program or one of these functions as alice, bob or carol.
as() {
  local user=$1
  shift
  HOME=$(getent passwd "$user" | cut -d: -f6) USER=$user LOGNAME=$user setpriv --reuid="$user" --regid="$user" \
    --init-groups bash -c '. "$DIR/library.sh"; "$@"' as "$@"
}

# submit NAME [-u USER] SBATCH_OPTION…: sets the variable NAME to the job's ID, which the output shows as $NAME.
submit() {
  local submit_name=$1 submit_as=() submit_id
  shift
  [ "$1" != -u ] || { submit_as=(as "$2") && shift 2; }
  submit_id=$("${submit_as[@]}" sbatch --parsable "$@") || return
  name_job "$submit_name" "${submit_id%%;*}"
}

# name_job NAME ID: the same for a job that was submitted in another way.
name_job() {
  printf -v "$1" %s "$2"
  echo "$2 $1" >>"$DIR/job-names"
}

# await [-t SECONDS] COMMAND…: repeats the command until it succeeds; 30 seconds by default.
await() {
  local await_end=$((SECONDS + 30)) await_pause=0.1
  [ "$1" != -t ] || { await_end=$((SECONDS + $2)) && shift 2; }
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < await_end)) || { echo "timed out: $*" && return 1; }
    sleep $await_pause
    case $await_pause in 0.1) await_pause=0.2 ;; *) await_pause=0.5 ;; esac
  done
}

# prints REGEX COMMAND…: whether the command's output has a match.
prints() { "${@:2}" 2>&1 | grep -E -- "$1" >/dev/null; }

# fields KEY…: these KEY=VALUE pairs of each line of the input; a value ends before the next key.
fields() {
  awk -v keys="$*" 'BEGIN { count = split(keys, key, " ") } NF {
    line = ""
    for (i = 1; i <= count; i++) if (match(" " $0, " " key[i] "=")) {
      value = substr($0, RSTART + RLENGTH - 1)
      sub(/ +[A-Z][A-Za-z_\/:]*=.*/, "", value)
      sub(/ +$/, "", value)
      line = line (line == "" ? "" : " ") key[i] "=" value
    }
    print line
  }'
}

# job ID KEY…, and so on: fields of `scontrol show`.
job() { scontrol -do show job "$1" | fields "${@:2}"; }
step() { scontrol -o show step "$1" | fields "${@:2}"; }
node() { scontrol -dFo show node "$1" | fields "${@:2}"; }
partition() { scontrol -o show partition "$1" | fields "${@:2}"; }
reservation() { scontrol -o show reservation "$1" | fields "${@:2}"; }

# await_job ID STATE_REGEX [SECONDS], await_reason ID REGEX [SECONDS], await_node NAME REGEX [SECONDS]: the whole value must match.
await_job() { await -t "${3:-30}" prints "^($2)\$" squeue -h -t all -j "$1" -o %T; }
await_reason() { await -t "${3:-30}" prints "^($2)\$" squeue -h -t all -j "$1" -o %r; }
await_node() { await -t "${3:-30}" prints "^State=($2)\$" node "$1" State; }

# await_end [ID [SECONDS]]: until the job has left the queue; without an ID, until every job has.
has_ended() { local queue && queue=$(squeue -ah ${1:+-j "$1"} -o %i) && [ -z "$queue" ]; }
await_end() { await -t "${2:-30}" has_ended "${1:-}"; }

# batch SBATCH_OPTION…: runs a job to its end, and prints its output. The job is $last.
batch() {
  # shellcheck disable=SC2154
  submit last "$@" && await_end "$last" && cat "slurm-$last.out"
}

# allocate NAME SALLOC_OPTION…: like submit, for an allocation that starts within three seconds; else prints why not.
allocate() {
  local said
  if said=$(salloc --no-shell --immediate=3 "${@:2}" 2>&1) && [[ $said =~ Granted\ job\ allocation\ ([0-9]+) ]]; then
    name_job "$1" "${BASH_REMATCH[1]}"
  else
    grep error <<<"$said" | tail -n1 | sed 's/.*: //; s/Requested nodes are busy/waits/; s/Connection timed out/waits/'
    return 1
  fi
}

# layout ID: the CPUs, memory and GRES on each node, in one line.
layout() { scontrol -d show job "$1" | sed -n 's/ GRES=\((null)\)\?$//; s/^ *Nodes=//p' | paste -sd';'; }

# release ID…: cancels the jobs, and waits for their end.
release() { scancel "$@" && await_end "$(IFS=, && echo "$*")"; }

# granted SALLOC_OPTION…: prints the options and the layout that they get. nodes_granted prints only the nodes.
granted() { printf '%s: ' "$*" && allocate last "$@" && layout "$last" && release "$last"; }
nodes_granted() { printf '%s: ' "$*" && allocate last "$@" && squeue -hj "$last" -o %N && release "$last"; }

# reserve NAME KEY=VALUE…: for alice, from now, for an hour, unless the keys say otherwise. Prints only an error.
reserve() {
  local defaults=(start=now duration=60)
  [[ $* =~ (users|groups|accounts|qos|allowedpartitions)= ]] || defaults+=(users=alice)
  scontrol create reservation "reservationname=$1" "${defaults[@]}" "${@:2}" 2>&1 | grep -v '^Reservation created'
  return "${PIPESTATUS[0]}"
}

# await_plan ID: until the job has an expected start. starts_in ID: the minutes until then, rounded to fives.
await_plan() { await prints T squeue -hj "$1" -o %S; }
starts_in() { echo $((($(SLURM_TIME_FORMAT=%s squeue -hj "$1" -o %S) - EPOCHSECONDS + 150) / 300 * 5)); }

# Daemons are named slurmctld, slurmdbd, n1, n2, …, whichever program runs.
pid_of() {
  local file pid
  for file in "$DIR/run/$1.pid" "$DIR/flurm/${1/slurm/flurm}.pid"; do
    pid=$(cat "$file" 2>/dev/null) && [ "/proc/$pid/ns/mnt" -ef /proc/self/ns/mnt ] && echo "$pid" && return
  done
  return 1
}

# start NAME [OPTION…]: fails if the daemon does not start. Its output goes to $DIR/log/NAME.out.
start() {
  local command=("$NODED" -N "$1") ready=(pid_of "$1")
  case $1 in
    slurmctld) command=("$CTLD") ready=(scontrol show partition) ;;
    slurmdbd) command=("$DBD") ready=(sacctmgr list cluster) ;;
  esac
  setsid -w "${command[@]}" "${@:2}" </dev/null >>"$DIR/log/$1.out" 2>&1 || return
  await -t 3 pid_of "$1" >/dev/null && await answers_or_exited "$1" "${ready[@]}" && pid_of "$1" >/dev/null
}
answers_or_exited() { ! pid_of "$1" || timeout 2 bash -c '. "$DIR/library.sh"; "$@"' ready "${@:2}"; }

# stop NAME [SIGNAL], restart NAME [OPTION…]
stop() {
  local pid
  pid=$(pid_of "$1") && kill "-${2:-TERM}" "$pid" && await test ! -e "/proc/$pid/ns/mnt"
}
restart() { stop "$1" && start "$@"; }

# set_conf KEY=VALUE…: replaces lines of slurm.conf; KEY= alone removes one. reconfigure: the same, and applies them.
set_conf() {
  local line
  for line; do
    case $line in
      NodeName=* | PartitionName=*) sed -i "/^${line%% *} /d" "$SLURM_CONF" ;;
      *) sed -i "/^${line%%=*}=/d" "$SLURM_CONF" ;;
    esac
    [ -z "${line#*=}" ] || echo "$line" >>"$SLURM_CONF"
  done
}
reconfigure() { set_conf "$@" && scontrol reconfigure && sleep 1 && await scontrol show partition; }

# rest METHOD PATH [JSON]: a request to slurmrestd, as $REST_USER (default: root). Prints the body; the status is in
# $WORK/rest.status. The file of scenarios must enable auth/jwt.
rest() {
  if ! curl -s -o /dev/null "http://127.0.0.1:$PORT5/"; then
    SLURM_JWT=daemon SLURMRESTD_SECURITY=disable_unshare_sysv,disable_unshare_files setsid -f setpriv --reuid=nobody \
      --regid=nogroup --clear-groups slurmrestd -a rest_auth/jwt "127.0.0.1:$PORT5" </dev/null >>"$DIR/log/rest.out" 2>&1
    await curl -s "http://127.0.0.1:$PORT5/"
  fi
  local token
  token=$(scontrol token "username=${REST_USER:-root}")
  curl -s -X "$1" -H "X-SLURM-USER-TOKEN: ${token#*=}" -H "Content-Type: application/json" ${3:+-d "$3"} \
    -w '%{stderr}%{http_code}\n' "http://127.0.0.1:$PORT5$2" 2>"$WORK/rest.status"
}

# json EXPRESSION: prints a Python expression of the input, which is `d`.
json() { python3 -SIc "import json, sys; d = json.load(sys.stdin); print($1)"; }

remember_configuration() { cp -a "$ETC" "$DIR/first-etc"; }

# Runs after each scenario.
clean_cluster() {
  local name changed=
  diff -r "$ETC" "$DIR/first-etc" >/dev/null || { changed=yes && rm -r "${ETC:?}"/* && cp -a "$DIR/first-etc/." "$ETC"; }
  [ ! -e "$ETC/slurmdbd.conf" ] || pid_of slurmdbd || start slurmdbd || return
  for name in slurmctld $NODES; do pid_of "$name" || start "$name" || return; done
  [ -z "$changed" ] || reconfigure || return
  name=$(squeue -ah -o %F) || return
  # shellcheck disable=SC2086
  [ -z "$name" ] || { scancel --cron --full --signal=KILL $name; scancel --cron $name; await_end; } || return
  for name in $(scontrol -o show reservation | sed -n 's/^ReservationName=\([^ ]*\).*/\1/p'); do
    scontrol delete "reservation=$name"
  done
  for name in $(sinfo -ahN -t down,drain,fail -n "${NODES// /,}" -o %N); do scontrol update "node=$name" state=resume; done
  [ -z "$name" ] || await eval "! prints '[*]' sinfo -ah -n ${NODES// /,} -o %t"
}
