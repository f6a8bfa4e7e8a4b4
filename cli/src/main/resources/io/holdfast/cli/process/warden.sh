# shellcheck shell=bash disable=SC2013,SC2086 # lists of pids and orders are split into words
# The warden of `holdfast run`: stops all processes of the command if the holdfast process dies, or is frozen until the
# lease has expired. It runs in a session of its own, starts no process while it waits, and ends when its input ends.
#
#   bash warden.sh PIPE LOCK       (started by Warden.java; only bash can watch the clock, any other sh does the rest)
#
# Input, one order a line (times are hundredths of a second since boot, as in /proc/uptime):
#   child PID          the command's session; the command starts when the warden has read this
#   child PID MARK     a command that shares a session with others. MARK is a variable, with its value, that only processes
#                      of the command have in their environment: that and their parents tell which they are
#   lease TERM KILL    the times at which to send SIGTERM and SIGKILL, unless a later order changes them
#   ignore-lease       ignore the lease: stop nothing because of the clock, or because the input has ended
#   signal NAME        send it to the process group of the command, or to the command alone if it shares a session
#   terminate          SIGTERM to all of the session
#   kill               SIGKILL to all of the session
#   sweep N            stop what is left of the session: SIGTERM, after N hundredths SIGKILL; answer "swept COUNT"
#   done               nothing is left to watch: end
# Output: "ready"; "expired" when it stops the command because of the clock; "swept COUNT".

trap '' HUP INT QUIT TERM TSTP TTIN TTOU USR1 USR2 PIPE
cd /
exec 4>&2
start_pipe=$1 lock=$2
child='' mark='' session='' term_at='' kill_at='' termed='' told='' strays='' obeys_lease=yes partial=''

# Sets $now. Empty where there is no boot clock.
look_at_clock() {
  now=''
  { read -r now rest </proc/uptime; } 2>/dev/null
  now=${now%.*}${now#*.}
}

# Waits N hundredths of a second. The start pipe never has input while the command runs.
nap() {
  if [ -n "$BASH_VERSION" ]; then
    printf -v moment '%d.%02d' $(($1 / 100)) $(($1 % 100)) # not $pause, which the main loop uses
    read -r -t "$moment" -u 3 rest
  else
    sleep "$(($1 / 100)).$((($1 / 10) % 10))$(($1 % 10))"
  fi
}

# Checks one process: sets $kin to member (in the process group of the command), stray (only in its session) or nothing.
# A zombie counts as ended.
look_at() {
  kin=''
  { read -r line <"/proc/$1/stat"; } 2>/dev/null || return
  line=${line##*') '} # state parent group session …
  case $line in Z* | X*) return ;; esac
  line=${line#* }
  line=${line#* }
  case $line in
    "$child "*) kin=member ;;
    *" $child "*)
      line=${line#* }
      [ "${line%% *}" != "$child" ] || kin=stray
      ;;
  esac
}

# Sets $parent, and $in_session to the session of a live process.
look_at_parent() {
  parent='' in_session=''
  { read -r line <"/proc/$1/stat"; } 2>/dev/null || return
  line=${line##*') '} # state parent group session …
  case $line in Z* | X*) return ;; esac
  line=${line#* }
  parent=${line%% *}
  line=${line#* }
  line=${line#* }
  in_session=${line%% *}
}

# Sets $members to all live processes that a command in a shared session has started there: its descendants, and the
# processes with its mark, whose parents may have ended.
find_marked_members() {
  tree=" $child " known='' members=''
  for pid in $(grep -lszxF -- "$mark" /proc/[0-9]*/environ); do
    pid=${pid#/proc/}
    tree="$tree${pid%/environ} "
  done
  until [ "$known" = "$tree" ]; do
    known=$tree members=''
    for pid in /proc/[0-9]*; do
      pid=${pid#/proc/}
      look_at_parent "$pid"
      [ "$in_session" = "$session" ] || continue
      case $tree in
        *" $pid "*) members="$members $pid" ;;
        *" $parent "*) members="$members $pid" tree="$tree$pid " ;;
      esac
    done
  done
  [ -n "$members" ]
} 2>/dev/null

# The same where there is no /proc, as on macOS.
find_descendants() {
  tree=" $child " known='' members=''
  ! kill -s 0 "$child" || members=$child
  until [ "$known" = "$tree" ]; do
    known=$tree
    for pair in $(ps -A -o ppid= -o pid= | while read -r parent pid; do echo "$parent:$pid"; done); do
      pid=${pair#*:}
      case $tree in
        *" $pid "*) ;;
        *" ${pair%:*} "*) members="$members $pid" tree="$tree$pid " ;;
      esac
    done
  done
  [ -n "$members" ]
} 2>/dev/null

# Sets $members to all live processes in the session of the command, and $strays to those outside its process group:
# `timeout` and `set -m` create groups of their own.
find_members() {
  members='' strays=''
  if [ -n "$mark" ] && [ -r /proc/self/stat ]; then
    find_marked_members
  elif [ -n "$mark" ]; then
    find_descendants
  elif [ -r /proc/self/stat ]; then
    for pid in /proc/[0-9]*; do
      pid=${pid#/proc/}
      look_at "$pid"
      [ -z "$kin" ] || members="$members $pid"
      [ "$kin" != stray ] || strays="$strays $pid"
    done
  elif kill -s 0 -- "-$child" 2>/dev/null; then
    members=$child
  fi
  [ -n "$members" ]
}

# Sends SIGTERM to the group in one call, so that no new child can escape, and then to each stray.
terminate_all() {
  termed=yes
  [ -n "$mark" ] || kill -s TERM -- "-$child"
  find_members || return
  [ -z "$mark" ] || strays=$members
  [ -z "$strays" ] || kill -s TERM $strays
  # A stopped process handles the signal only when it continues.
  kill -s CONT $members
} 2>/dev/null

# Kills the known strays first, because the search for others takes time.
kill_all() {
  if [ -z "$mark" ]; then
    kill -s KILL -- "-$child"
    for pid in $strays; do
      look_at "$pid"
      [ "$kin" != stray ] || kill -s KILL "$pid"
    done
  fi
  tries=0
  while find_members; do
    kill -s KILL $members
    tries=$((tries + 1))
    if [ $tries = 500 ]; then # they belong to another user, as with sudo, or hang in the kernel
      say "cannot stop the processes$members"
      return
    fi
    nap 1
  done
} 2>/dev/null

# Sends SIGTERM, and SIGKILL at a time of the boot clock.
end_all_by() {
  [ -n "$termed" ] || terminate_all
  while find_members; do
    look_at_clock
    if [ -z "$now" ] || [ "$now" -ge "$1" ]; then
      kill_all
      return
    fi
    nap 2
  done
}

say() {
  echo "holdfast: $lock: $1" >&4
} 2>/dev/null # stderr may be closed

expired() {
  [ -z "$told" ] || return
  told=yes
  say 'the holdfast process did not renew the lease in time; its command is stopped'
  echo expired
}

# The holdfast process has ended, so the lease is no longer renewed: the command must end before the lease.
orphaned() {
  [ -n "$child" ] && [ -n "$obeys_lease" ] && find_members || return
  say 'the holdfast process died; its command is stopped'
  look_at_clock
  limit=$((${now:-0} + 500))
  [ "${kill_at:-0}" -ge "$limit" ] || limit=${kill_at:-0}
  end_all_by "$limit"
}

sweep() {
  count=0
  if find_members; then
    for _ in $members; do count=$((count + 1)); done
    look_at_clock
    limit=$((${now:-0} + $1))
    [ -z "$kill_at" ] || [ "$kill_at" -ge "$limit" ] || limit=$kill_at
    end_all_by "$limit"
  fi
  echo "swept $count"
}

obey() {
  case $1 in
    child)
      child=$2 mark=${3-}
      look_at_parent "$child"
      session=$in_session
      echo go >&3
      ;;
    lease) term_at=$2 kill_at=$3 obeys_lease=yes ;;
    ignore-lease) term_at='' kill_at='' obeys_lease='' ;;
    signal)
      target=-$child
      [ -z "$mark" ] || target=$child
      kill -s "$2" -- "$target" 2>/dev/null
      ;;
    terminate)
      told=yes
      terminate_all
      ;;
    kill) kill_all ;;
    sweep) sweep "$2" ;;
    done) leave ;;
  esac
}

leave() {
  rm -rf "${start_pipe%/*}" # first: a command that has not opened the start pipe yet must not wait at it
  exec 3>&-
  exit
}

# Stops the command if it is time, and sets $pause to the hundredths until the next check: half a second at most, in case
# the machine was suspended.
watch_clock() {
  look_at_clock
  pause=50
  if [ -z "$child" ] || [ -z "$kill_at" ] || [ -z "$now" ]; then
    return
  fi
  if [ "$now" -ge "$kill_at" ]; then
    expired
    kill_all
    kill_at='' term_at=''
    return
  fi
  if [ -z "$termed" ] && [ "$now" -ge "$term_at" ]; then
    expired
    terminate_all
  fi
  next=$term_at
  [ -z "$termed" ] || next=$kill_at
  [ $((next - now)) -ge "$pause" ] || pause=$((next - now))
}

(umask 077 && mkfifo "$start_pipe") && exec 3<>"$start_pipe" || exit
echo ready

if [ -n "$BASH_VERSION" ]; then
  while :; do
    watch_clock
    printf -v pause '%d.%02d' $((pause / 100)) $((pause % 100))
    if read -r -t "$pause" line; then
      obey $partial$line
      partial=''
    elif [ $? -gt 128 ]; then
      partial=$partial$line # the time ended in the middle of a line
    else
      break
    fi
  done
else
  while read -r line; do
    obey $line
  done
fi
orphaned
leave
