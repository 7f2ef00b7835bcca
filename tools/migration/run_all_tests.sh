#!/bin/bash
# run_all_tests.sh [SBATCH_OPTION…]: the tests of this folder that stop no daemon.
# shellcheck source=tools/migration/common.sh
. "$(dirname "$(readlink -f "$0")")/common.sh"

failed=()
for name in test_basic_submit.sh test_node_status.sh test_cancel.sh; do
  "$(dirname "$(readlink -f "$0")")/$name" "$@" || failed+=("$name")
done
[ ${#failed[@]} = 0 ] || fail "${failed[*]}"
echo "PASS: all"
