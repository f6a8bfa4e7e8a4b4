#!/bin/sh
# Prints the names of the backups, the newest first. The image has no "ls".
set -eu
cd /backups
set -- *.zip
if [ ! -e "$1" ]; then
  echo "holdfast: the volume backup.claimName contains no backup" >&2
  exit 1
fi
while [ $# -gt 0 ]; do
  newest=$1
  for file; do
    # shellcheck disable=SC3013 # every sh has -nt
    [ ! "$file" -nt "$newest" ] || newest=$file
  done
  echo "$newest"
  for file; do
    shift
    [ "$file" = "$newest" ] || set -- "$@" "$file"
  done
done
