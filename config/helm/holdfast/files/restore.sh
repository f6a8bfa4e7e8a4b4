#!/bin/sh
# Prepares the volume of one node for a restored cluster. One node gets the backup. With --join, a node only moves its
# old data aside, and later copies the state from that one.
# Each epoch works once for each node, because a repeated job would discard all that the cluster has stored since.
#
# Usage: restore.sh NODE FILE EPOCH [--join] [--trust-backup-access] [--discard-newer]
set -eu
node=$1 file=$2 epoch=$3
shift 3

data=/var/lib/holdfast/data
# A node does not start while its empty folder has this file, so that a failed job is noticed.
unfinished=$data/restore-has-failed
# Has an empty folder for each epoch that was used. It is beside the backups, because it must outlast the volume of the node.
used=/backups/used-epochs/$node
max_age=3600

refuse() {
  echo "holdfast: nothing was restored to $node: $1. To restore a backup, set recovery.epoch to the present output of" \
    "'date +%s'" >&2
  exit 2
}

# After a restore that was killed, the file "$data.restoring" names the old data.
if [ -e "$data/identity" ] || [ -s "$data.restoring" ]; then
  has_data=true
else
  has_data=false
  (umask 077 && mkdir -p "$data")
  : >"$unfinished"
fi

# A copy of the backups may lack the used epochs, so an old epoch is refused too. The image has no "date".
while read -r key value; do
  [ "$key" != btime ] || boot=$value
done </proc/stat
IFS=. read -r uptime _ </proc/uptime
age=$((boot + uptime - epoch))
[ "$age" -le $max_age ] || refuse "recovery.epoch is $epoch, which is $age s old; the limit is $max_age s"
[ "$age" -ge -60 ] || refuse "recovery.epoch is $epoch, which is in the future"

for earlier in "$used"/*; do
  [ ! -d "$earlier" ] || [ "$epoch" -gt "${earlier##*/}" ] ||
    refuse "recovery.epoch is $epoch, but an earlier restore has used ${earlier##*/}"
done
mkdir -p "$used"
mkdir "$used/$epoch"
sync "$used" "${used%/*}" /backups

restore() {
  code=0
  holdfast restore "/backups/$file" --config "/etc/holdfast/config/$node.yaml" --force-new-epoch "$@" || code=$?
  [ "$code" != 2 ] || echo "holdfast: the value for --discard-newer is recovery.discardNewer=true" >&2
}

if $has_data; then
  # The old data can be newer than the backup. If the command fails, it puts that data back.
  restore --replace "$@"
  exit "$code"
fi

# The restore needs an empty folder. Until it is complete, this file beside the folder keeps the node from starting.
: >"$data.restoring"
sync "${data%/*}"
rm "$unfinished"
restore "$@"
[ "$code" = 0 ] || : >"$unfinished"
rm "$data.restoring"
exit "$code"
