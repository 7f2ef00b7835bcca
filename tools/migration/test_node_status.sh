#!/bin/bash
# test_node_status.sh: some node takes jobs, and none is silent that is not known to be down or drained.
# shellcheck source=tools/migration/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

nodes=$(sinfo --noheader --Node --format='%N %T' | sort -u)
silent=$(awk '$2 ~ /^unknown|\*$/ && $2 !~ /^(down|drained)/ { print $1 }' <<<"$nodes" | xargs)
[ -z "$silent" ] || fail "nodes not responding: $silent"
usable=$(grep -cE ' (idle|mixed|allocated|completing|planned)' <<<"$nodes") || fail "no node accepts jobs"
echo "PASS: $usable of $(wc -l <<<"$nodes") nodes accept jobs"
