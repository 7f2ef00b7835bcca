#!/bin/bash
# FLURM's copy has the jobs, nodes and partitions that the clients show.
# shellcheck source=docker/scripts/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

same() { diff <(ask "$1" | jq -r "$2" | sort) <("${@:3}" --noheader | sort -u); }
eventually same /api/jobs '.[].id' squeue --format=%A
eventually same /api/nodes '.[].name' sinfo --Node --format=%N
eventually status_has ".copy | .difference_count == 0 and .partitions == $(sinfo --noheader --format=%R | wc -l)"
