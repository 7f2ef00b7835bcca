#!/bin/bash
# Submits a short job, a long one and an array; prints their numbers.
# shellcheck source=docker/scripts/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

for name in short long array; do submit "$top/jobs/test_$name.sh"; done
