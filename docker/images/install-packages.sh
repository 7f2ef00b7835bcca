#!/bin/bash
# install-packages.sh [PACKAGE…]: installs these packages, and those of the *.depends files beside this script (compile.sh).
#
# The programs were compiled on an earlier Debian release. A library comes from there (build.sources) only if this release no
# longer has that version of its interface.
set -euo pipefail
shopt -s nullglob
here=$(dirname "$(readlink -f "$0")")
export DEBIAN_FRONTEND=noninteractive

satisfy() { apt-get satisfy -y -qq --no-install-recommends -o Dir::Cache::pkgcache=/tmp/packages.bin "$@"; }

apt-get update -qq --error-on=any
current=("$@") earlier=()
while read -r dependency; do
  if satisfy --simulate "$dependency" &>/dev/null; then current+=("$dependency"); else earlier+=("$dependency"); fi
done < <(sort -u /dev/null "$here"/*.depends)
satisfy "${current[@]}"

if [ ${#earlier[@]} -gt 0 ]; then
  cp "$here/build.sources" /etc/apt/sources.list.d/
  apt-get update -qq --error-on=any
  satisfy --no-remove "${earlier[@]}"
  rm /etc/apt/sources.list.d/build.sources
fi
apt-get clean
rm -rf /var/lib/apt/lists/* /tmp/packages.bin
