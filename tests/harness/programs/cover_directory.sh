#!/bin/bash
# cover_directory.sh DIRECTORY: in this mount namespace, lets a scenario add entries to a directory of /dev, /proc or
# /sys. The existing entries stay as they are.
set -e
shopt -s nullglob
copy=$(mktemp -dp "$DIR")
mount -t tmpfs -o mode=755 none "$copy"
for entry in "$1"/*; do
  name=$copy/${entry##*/}
  if [ -L "$entry" ] || [ -c "$entry" ] || [ -b "$entry" ]; then
    cp -a "$entry" "$name"
  else
    if [ -d "$entry" ]; then mkdir "$name"; else touch "$name"; fi
    mount --rbind "$entry" "$name"
  fi
done
mount --move "$copy" "$1"
