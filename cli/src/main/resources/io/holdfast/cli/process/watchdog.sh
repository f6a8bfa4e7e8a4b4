# shellcheck shell=bash disable=SC2086,SC2154,SC2317,SC2329 # lists of pids are split; `open` sets variables; traps
# The process that users see as `holdfast run`. Its child is the JVM that renews the lease and starts the job. It passes on
# signals and the exit code, and stops the job if that JVM is killed or frozen. JobWatchdog.java describes their protocol.
#   bash -p watchdog.sh start FOLDER CLASSPATH CACHE JAVA WORD…
set -u +o posix

start() {
  folder=$1 class_path=$2 cache=$3 inherited='' others='' home='' next=20
  shift 3
  printf '%s\0' "$@" >"$folder/words" && mkfifo "$folder/orders" "$folder/answers" || exit 70
  for file in /dev/fd/* /proc/self/fd/*; do
    [ ! -e "$file" ] || [ "$file" -ef "$0" ] || inherited=$inherited${file##*/},
  done
  for fd in 0 1 2; do [[ ,$inherited == *,$fd,* ]] || eval "exec $fd<>/dev/null"; done
  [[ $PWD == /* && . -ef $PWD || ! -r . ]] || { open home '<' . && cd /; } # Java does not start in a deleted folder
  open writer '<>' "$folder/orders" && open orders '<' "$folder/orders" && open answers '<>' "$folder/answers"
  { read -r others </proc/$$/task/$$/children; } 2>/dev/null # such as the tee in `holdfast run … > >(tee log)`
  (
    trap - INT QUIT && eval "exec $answers>&-"
    exec "$1" -Dholdfast.parent="$folder" -Dholdfast.descriptors="$inherited" -Dholdfast.folder="$home" "${@:2}"
  ) <&0 &
  eval "exec $writer>&- </dev/null"
  set -- "$1" watch "$folder" $! "$orders" "$answers" "$others"
  [ -r /proc/self/stat ] || "${@:2}"
  # bash cannot make itself a subreaper. A JVM does that, while the first one starts, and then becomes this script again.
  exec "$1" "@${0%/*}/command.options" ${cache:+"-XX:AOTCache=$cache"} -Xrs -Xint -Xmx16m -cp "$class_path" \
    io.holdfast.cli.process.Subreaper "$BASH" -p "$0" "${@:2}"
}

# open VARIABLE REDIRECTION FILE: uses a descriptor that the job does not inherit.
open() {
  while next=$((next + 1)) && [[ ,$inherited == *,$next,* ]]; do :; done
  eval "exec $next$2\"\$3\" && $1=$next" || exit 70
}

watch() {
  folder=$1 java=$2 orders=$3 answers=$4 others=$5 words=() code=70 ended='' name='' command='' hold='' standby=''
  has_servers='' servers='' term_at='' kill_at='' is_stopping='' has_survivors='' groups='' sending='' seen=0
  trap '' PIPE
  # shellcheck disable=SC2064
  for signal in TERM INT HUP QUIT USR1 USR2 ALRM WINCH; do trap "pass_on $signal" $signal; done
  while LC_ALL=C IFS= read -r -d '' word; do words+=("$word"); done <"$folder/words"
  exec 3>&2 2>/dev/null # processes end while this script looks at them
  is_running $$
  own_group=$group
  echo ready >&"$answers"
  while :; do
    # All orders come first: after Ctrl-Z, they contain the renewals.
    while [ -r /proc/uptime ] && ! read -r -t 0 -u "$orders"; do
      watch_lease 'the holdfast process did not renew the lease in time'
      read -r -t "$pause" -n 1 -u "$orders" _ # takes the space with which an order begins
    done
    read -r -u "$orders" order value || break
    case $order in
      start) code=4 ended='' name="holdfast: $value" ;;
      lease) term_at=${value% *} kill_at=${value#* } ;;
      hold) hold=$value ;;
      command) command=${value% *} has_servers=${value#* } groups=" -${value% *}" ;;
      standby) start_standby ;;
      stopping) is_stopping=yes servers=$value ;;
      end) kill_at='' is_stopping='' servers='' groups='' && stop_standby ;;
      exit) code=$value ;;
    esac
  done
  [ -z "$kill_at" ] || outlive_java
  stop_standby
  [ ! -d "$folder" ] || rm -rf "$folder"
  exit "${ended:-$code}"
}

# A signal that comes before the start of the command ends the JVM, and decides the exit code.
pass_on() {
  [ -n "$name" ] || case $1 in HUP) ended=129 ;; INT) ended=130 ;; QUIT) ended=131 ;; TERM) ended=143 ;; esac
  echo "signal $1" >&"$answers"
}

# Sets $now, in hundredths of a second. Only Linux has this clock, which includes the time of a suspend.
look_at_clock() {
  read -r now _ </proc/uptime || now=${SECONDS}00
  now=$((10#${now/./}))
}

# watch_lease WHY: does what is due, and sets $pause to the seconds until the next call. A message can block: hence the &.
watch_lease() {
  pause=0.5 && look_at_clock
  [ -n "$kill_at" ] || return
  kill -s 0 -- $groups || groups='' # another program can get the id of a group that has ended
  if [ -z "$is_stopping" ] && [ "$now" -ge "$term_at" ]; then
    is_stopping=yes && find_servers
    echo "expired $servers" >&"$answers"
    stop_job TERM
    echo "$name: $1; stopping its command" >&3 &
    look_at_clock
  fi
  if [ -z "$is_stopping" ]; then left=$((term_at - now)); else left=$((kill_at - now)); fi
  if [ $left -gt 0 ]; then
    [ $left -ge 50 ] || printf -v pause 0.%02d $left
  elif stop_job KILL && has_ended; then
    stop_standby
  elif kill -s KILL $members; then
    pause=0.02
  elif [ -z "$has_survivors" ] && find_job && ! kill -s 0 $members; then
    has_survivors=yes && start_standby
    echo "$name: cannot stop processes that belong to another user:$members; keeping the lock while they run" >&3
  fi
}

outlive_java() {
  term_at=0 && look_at_clock
  [ -r /proc/uptime ] && [ "$kill_at" -lt $((now + 500)) ] || kill_at=$((now + 500))
  until has_ended; do
    watch_lease 'the holdfast process died'
    [[ $left -le 0 || $pause == 0.0* ]] || pause=0.05
    read -r -t "$pause" -u "$answers" _ || [ $? -gt 128 ] || sleep "$pause" # bash 3 has no fractions
  done
}

# stop_job SIGNAL: signals all processes of the job. The known process groups are signalled first, and each other group
# as soon as the search finds its first process, so a long search in a large job does not delay the signal. The second
# search finds the children whose parent the signal has ended.
stop_job() {
  sending=$1 singles=yes
  [ -z "$groups" ] || send $groups
  if [ -e /proc/$$/task/$$/children ]; then
    find_job
    singles='' && find_job
  elif [ -n "$command" ] && ! kill -s 0 -- $groups; then
    send "$command"
  fi
  sending=''
}

# Sends the signal, followed by SIGCONT unless it is SIGKILL: a stopped process handles SIGTERM only after it continues.
send() {
  kill -s "$sending" -- "$@"
  [ "$sending" = KILL ] || kill -s CONT -- "$@"
}

# Sends SIGKILL to the known groups if that becomes due during a search, so that a long search does not delay it. The
# clock is checked at every 64th process.
keep_deadline() {
  [ $((++seen % 64)) = 0 ] && [ -n "$kill_at" ] && [ -n "$is_stopping" ] && look_at_clock && [ "$now" -ge "$kill_at" ] || return
  [ -z "$groups" ] || kill -s KILL -- $groups
  [ -z "$sending" ] || sending=KILL
}

has_ended() { ! find_job && ! find_job; } # one search can miss the child of a process that has just ended

list_children() {
  children=''
  for file in /proc/"$1"/task/*/children; do list='' && read -r list <"$file" || children="$children $list"; done
}

# Sets $group and $session, and fails for a zombie.
is_running() {
  keep_deadline
  stat='' && read -r -d '' stat <"/proc/$1/stat"
  set -- ${stat##*) }
  group=${3-hidden} session=${4-hidden} && [ "${1-}:${18-}" != Z:1 ]
}

# The rule of Job.java: a server has lost its parent, and leads a session.
find_servers() {
  [ "$has_servers" = true ] && list_children "$java" && orphans=$children && list_children $$ || return
  for pid in $orphans $children; do
    if is_running "$pid" && [[ $session == "$pid" && " $command $java " != *" $pid "* ]]; then servers="$servers $pid"; fi
  done
}

# Sets $members to the processes of the job, and fails if there are none. Without /proc, that is its process group.
find_job() {
  members=''
  if [ -e /proc/$$/task/$$/children ]; then add_descendants $$; else
    for pid in $command ${command:+-$command}; do ! kill -s 0 -- "$pid" || members="-- $pid"; done
  fi
  [ -n "$members" ]
}

add_descendants() {
  list_children "$1"
  add_listed $children
}

add_listed() {
  local pid first=''
  # With more than 64 children, first visit those whose process group has not been signalled yet. grep finds them much
  # faster than the loop below would.
  if [ -n "$sending" ] && [ $# -gt 64 ]; then
    first=$(cd /proc && grep -sLE "\) . [0-9]+ ($own_group${groups// -/|}) " "${@/%//stat}")
  fi
  for pid in ${first//\/stat/} "$@"; do
    [[ " $others $standby " != *" $pid "* ]] || continue
    if [ "$pid" != "$java" ] && is_running "$pid"; then
      [[ " $servers " != *" $session "* ]] || continue
      members+=" $pid"
      if [ -n "$sending" ] && [[ $group == "$own_group" || $group == hidden ]]; then
        # At a terminal, the job shares the process group of this script, so each process is signalled separately. List
        # the children of the process first, because the signal can end it.
        list_children "$pid"
        [ -z "$singles" ] || send "$pid"
        add_listed $children
        continue
      elif [ -n "$sending" ] && [[ "$groups " != *" -$group "* ]]; then
        groups+=" -$group" && send "-$group"
      fi
    fi
    add_descendants "$pid"
  done
}

# Starts a second JVM that renews the lease, for a job that cannot be stopped (StandbyRenewal.java).
start_standby() {
  [ -n "$hold" ] && [ -z "$standby" ] || return
  (trap '' HUP INT TERM TSTP && eval "exec 3>&- $answers>&-" && HOLDFAST_STANDBY=$hold exec "${words[@]}") >/dev/null &
  standby=$!
}

stop_standby() {
  [ -z "$standby" ] || kill -s KILL "$standby"
  standby='' hold=''
}

"$@"
