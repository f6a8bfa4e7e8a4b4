# shellcheck shell=bash disable=SC2013,SC2086 # lists of pids and orders are split into words
# The warden of `holdfast run`: knows the processes of the command, and stops them if the holdfast process dies, or is
# frozen until the lease has expired. It runs in a session of its own, and ends when its input ends.
#
#   bash warden.sh PIPE LOCK       (started by Warden.java; only bash can watch the clock, any other sh does the rest)
#
# The processes of the command are those in its session. What a launcher such as su or sudo starts for one of them belongs
# to the command while that launcher works. Afterwards it is detached: it can be a server or work, so the warden reports it
# and stops it only together with the command. Any other new session is a daemon, which the warden ignores. So each search
# decides by what it sees now. Only a signal makes a result last, because it can end a launcher before its work.
# That signal can also come from the command itself, as from `timeout`, or from the kernel.
# When the command is stopped, each living descendant belongs to the command.
# A subreaper would get each orphan without a search, but bash cannot become one.
#
# Input, one order a line (times are hundredths of a second since boot, as in /proc/uptime):
#   child PID          the command's session; the command starts when the warden has read this
#   child PID MARK     a command that shares a session with others. MARK is a variable, with its value, that only processes
#                      of the command have in their environment: that and their parents tell which they are
#   other-user         the command is a program that changes the user
#   quiet              do not warn of processes of another user
#   lease TERM KILL    the times at which to send SIGTERM and SIGKILL, unless a later order changes them
#   standby HOLD       allows a standby (StandbyRenewal.java), which gets HOLD
#   ignore-lease       ignore the lease: stop nothing because of the clock, or because the input has ended
#   signal NAME        send it to the process group of the command, or to the command alone if it shares a session
#   noticed            the terminal has sent a signal that can end the command
#   keep-all           what a launcher leaves behind is never detached
#   timed-out          the command has ended with the exit code of `timeout`
#   count              the command has ended; answer "left COUNT PID:NAME…": the number of its processes, and the detached ones
#   descendants        each living descendant belongs to the command
#   terminate          the same, and SIGTERM to all processes
#   kill               SIGKILL to all processes
#   sweep N            stop what is left: SIGTERM, after N hundredths SIGKILL; answer "swept FOUND SURVIVORS"
#   done               nothing is left to watch: end
# Output: "ready"; "expired" when it stops the command because of the clock; "left"; "swept".

trap '' HUP INT QUIT TERM TSTP TTIN TTOU USR1 USR2 PIPE
java_folder=$PWD
cd /
exec 4>&2
start_pipe=$1 lock=$2
child='' child_name='' mark='' shared_session='' sessions=' ' members='' strays='' foreign='' searched=0
kept_sessions='' kept_launcher='' has_launcher='' spared='' shared_group='' launched='' earlier_sessions=''
seen_sessions=' ' detached='' keeps_all=''
term_at='' kill_at='' obeys_lease=yes termed='' killed='' stops_all='' partial=''
told_expiry='' told_risk='' told_survivors=''
follow_at=0 follow_pause=5 last_pid='' idle_searches=0
hold='' standby=''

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

# Sets $name (in parentheses), $parent, $group and $session of a process. Fails if it has ended or is a zombie.
look_at() {
  read -r rest name state parent group session rest <"/proc/$1/stat" || return
  case $state$parent$group$session$rest in *')'*) # the name contains spaces
    rest="$state $parent $group $session $rest"
    set -- ${rest##*') '}
    state=$1 parent=$2 group=$3 session=$4
    ;;
  esac
  case $state in Z | X) return 1 ;; esac
}

# Sets $table to a word PID:PARENT:SESSION for each process, $launchers, and $in_group to the process group of the command.
# $leaders has PID:PARENT for the leaders of sessions, also for zombies: su keeps one for 2 s after a signal.
# $related has PID:SESSION for the processes that come from the command, whether or not they still belong to it.
read_processes() {
  table='' related='' leaders='' launchers=' ' in_group=' ' searched=0
  for pid in /proc/[0-9]*; do
    pid=${pid#/proc/} searched=$((searched + 1)) session=''
    if ! look_at "$pid"; then
      [ "$session" != "$pid" ] || leaders="$leaders $pid:$parent"
      continue
    fi
    [ "$session" != 0 ] || [ "$shared_session" = 0 ] || continue # threads of the kernel
    table="$table $pid:$parent:$session"
    if [ "$session" = "$shared_session" ]; then
      case "$known$detached " in *" $pid "* | *" $parent "*) related="$related $pid:$session" ;; esac
    else
      case $seen_sessions$sessions in *" $session "*) related="$related $pid:$session" ;; esac
    fi
    [ "$pid" != "$child" ] || child_name=$name
    [ "$session" != "$pid" ] || leaders="$leaders $pid:$parent"
    [ "$group" != "$child" ] && [ "$group" != "$shared_group" ] || in_group="$in_group$pid "
    case $name in '(su)' | '(runuser)' | '(sudo)' | '(script)') launchers="$launchers$pid " ;; esac
  done
}

# Forgets the sessions whose launcher has done its work. If the launcher was killed, the leader of its session still lives.
forget_finished_sessions() {
  [ -z "$keeps_all" ] || return
  unfinished=' ' earlier_sessions=$sessions
  for session in $sessions; do
    case " $child $kept_sessions $leaders" in *" $session"[\ :]*) unfinished="$unfinished$session " ;; esac
  done
  sessions=$unfinished
}

# Adds the sessions that the members in $found have started with a launcher.
add_sessions() {
  for leader in $leaders; do
    session=${leader%:*} parent=${leader#*:}
    case $found in *" $parent "*) ;; *) continue ;; esac
    case $sessions in *" $session "*) continue ;; esac
    case "$launchers${stops_all:+$parent }" in *" $parent "*) sessions="$sessions$session " ;; esac
  done
}

is_foreign() {
  ! kill -s 0 "$1" && [ -e "/proc/$1" ]
}

# Whether a sudo inside the command has started this process. Without a terminal, sudo starts no session.
# A process that sets its title overwrites its environment. Then only its user shows where it comes from.
is_from_sudo() {
  is_intact=''
  # shellcheck disable=SC3045 # with another shell than bash, the process counts as one of the command
  while LC_ALL=C IFS= read -r -d '' variable; do
    case $variable in
      SUDO_COMMAND=*)
        [ "${variable#*=}" != "${SUDO_COMMAND-}" ]
        return
        ;;
      HOLDFAST_TOKEN=* | PATH=* | PWD=*) is_intact=yes ;;
    esac
  done <"/proc/$1/environ"
  [ -n "$BASH_VERSION" ] && [ -z "$is_intact" ] && [ ! -O "/proc/$1" ]
}

# Whether $pid, which has lost its parent, is unfinished work although sudo has ended. If it is the child of sudo itself,
# sudo was killed. In another process group, `timeout` can have ended its parent, so there only `nohup` detaches it.
is_cut_off() {
  case "$was_launched " in *" $pid "*) return 0 ;; esac
  case $in_group in *" $pid "*) return 1 ;; esac
  read -r stat <"/proc/$pid/stat" || return
  set -- ${stat##*') '}
  [ $((${31} & 1)) = 0 ] # the ignored signals; the lowest bit is SIGHUP
}

# Whether $pid, with its $parent and $session, belongs to the command. $found has the members that are known already.
is_member() {
  case ${stops_all:+$related} in *" $pid:"*) is_foreign "$pid" || return 0 ;; esac
  if [ "$session" = "$shared_session" ]; then
    case $found in *" $parent "*) return 0 ;; esac
    case $known in *" $pid "*) ;; *) return 1 ;; esac
  else
    case $sessions in *" $session "*) ;; *) return 1 ;; esac
    [ "$session" = "$child" ] || return 0
    case $found in *" $parent "*) return 0 ;; esac
  fi
  # Its parent has ended, so a launcher can have left it behind.
  [ "$pid" != "$child" ] && [ -z "$has_launcher" ] || return 0
  is_foreign "$pid" || is_from_sudo "$pid" || return 0
  if is_cut_off; then
    has_launcher=yes
    return 0
  fi
  is_foreign "$pid" || spared=yes
  return 1
}

# find_in_proc [PID…]: the PIDs are further members in a shared session.
find_in_proc() {
  known=" $members $* " found=' ' before='' used=' ' strays='' has_launcher=$kept_launcher
  was_launched=$launched launched=''
  read_processes
  forget_finished_sessions
  until [ "$before" = "$found$sessions" ]; do
    before=$found$sessions spared=''
    for process in $table; do
      pid=${process%%:*} session=${process##*:} parent=${process#*:}
      parent=${parent%:*}
      case $found in *" $pid "*) continue ;; esac
      is_member || continue
      found="$found$pid "
      case $launchers in *" $parent "*) launched="$launched $pid" ;; esac
      case "$was_launched " in *" $pid "*) launched="${launched% "$pid"} $pid" ;; esac
      case $launchers in *" $pid "*) has_launcher=yes ;; *) ! is_foreign "$pid" || has_launcher=yes ;; esac
      case $in_group in *" $pid "*) [ -z "$mark" ] || strays="$strays $pid" ;; *) strays="$strays $pid" ;; esac
      case $used in *" $session "*) ;; *) [ "$session" = "$shared_session" ] || used="$used$session " ;; esac
    done
    add_sessions
    [ "$found" != ' ' ] || break
  done
  members=${found% }
  [ -z "$spared" ] || strays=$members
  # An empty session is forgotten, because its id can be used again. That of the command may not have begun yet, and the
  # search misses the child of a process that has just ended.
  for session in $sessions; do
    case $used in *" $session "*) ;; *) ! kill -s 0 -- "-$session" || used="$used$session " ;; esac
  done
  ! has_group || [ ! -e "/proc/$child" ] || used="$used$child "
  sessions=$used
  find_detached
}

# Sets $detached to the related processes that are no members, and remembers their sessions until these are empty.
find_detached() {
  detached='' used=$sessions
  for process in $related; do
    pid=${process%:*} session=${process#*:}
    case $found in *" $pid "*) continue ;; esac
    detached="$detached $pid"
    case "$used$shared_session " in *" $session "*) ;; *) used="$used$session " ;; esac
  done
  for session in $seen_sessions; do
    case $used in *" $session "*) ;; *) ! kill -s 0 -- "-$session" || used="$used$session " ;; esac
  done
  seen_sessions=$used
}

# Whether the id of the command still names its own process group.
has_group() {
  case $sessions in *" $child "*) [ -z "$mark" ] ;; *) return 1 ;; esac
}

# signal_group NAME: signals the process group of the command, unless a daemon is in it. Then $strays has all members.
signal_group() {
  ! has_group || [ -n "$spared" ] || kill -s "$1" -- "-$child"
}

# Makes the result of the last search last, even if the launchers end.
keep_members() {
  kept_sessions=$sessions kept_launcher=$has_launcher
}

# Finds the members in a shared session where there is no /proc, as on macOS.
find_descendants() {
  tree=" $child " known='' members=''
  ! kill -s 0 "$child" || members=" $child"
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
  strays=$members
}

# Prints the processes with the mark of the command, whose parents may have ended.
print_marked() {
  for pid in $(echo "$mark" | grep -lszxFf /dev/stdin /proc/[0-9]*/environ); do
    pid=${pid#/proc/}
    echo "${pid%/environ}"
  done
}

# Sets $members to all live processes of the command, $strays to those outside its process group (`timeout` and `set -m`
# create groups of their own), and $foreign to those that this user cannot signal. Fails if there are none.
find_members() {
  if [ -r /proc/self/stat ]; then
    marked=''
    [ -z "$mark" ] || marked=$(print_marked)
    find_in_proc $marked
  elif [ -n "$mark" ]; then
    find_descendants
  elif kill -s 0 -- "-$child"; then
    members=" $child"
  else
    members=''
  fi
  foreign=''
  for pid in $members; do
    ! is_foreign "$pid" || foreign="$foreign $pid"
  done
  [ -z "$termed$killed" ] || keep_members
  [ -n "$members" ]
} 2>/dev/null

# Sends SIGTERM to the group in one call, so that no new child can escape, and then to each stray.
terminate_all() {
  termed=yes
  find_members || return
  signal_group TERM
  [ -z "$strays" ] || kill -s TERM $strays
  # A stopped process handles the signal only when it continues.
  kill -s CONT $members
  [ -z "$foreign" ] || report_survivors 'belong to another user' $foreign
} 2>/dev/null

# Sends SIGKILL. Fails if processes survive it.
kill_all() {
  # The search takes time, and needs the launchers. So the known processes are first only frozen.
  signal_group STOP
  for pid in $strays; do
    look_at "$pid" || continue
    case $kept_sessions in *" $session "*) kill -s STOP "$pid" ;; esac
  done
  look_at_clock
  give_up_at=$((${now:-0} + 300)) tries=300
  [ -z "$killed" ] || tries=2
  killed=yes
  while find_members; do
    if [ "$members" = "$foreign" ]; then
      report_survivors 'belong to another user' $members
      return 1
    fi
    signal_group KILL
    kill -s KILL $members
    tries=$((tries - 1))
    look_at_clock
    if [ $tries = 0 ] || [ "${now:-0}" -ge $give_up_at ]; then
      report_survivors 'do not end after SIGKILL' $members
      return 1
    fi
    nap 1
  done
  return 0
} 2>/dev/null

# Sends SIGTERM, and SIGKILL at a time of the boot clock. Fails if processes survive that.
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
  return 0
}

say() {
  echo "holdfast: $lock: $1" >&4
} 2>/dev/null # stderr may be closed

# report_survivors WHY PID…
report_survivors() {
  start_standby
  [ -z "$told_survivors" ] || return
  told_survivors=yes why=$1 list=''
  shift
  for pid; do
    ! look_at "$pid" || list="$list, $pid $name"
  done
  say "cannot stop processes that $why:${list#,}; keeping the lock for as long as possible while they run"
} 2>/dev/null

report_risk() {
  [ -z "$told_risk$told_survivors" ] && [ -n "$obeys_lease" ] || return
  told_risk=yes
  say "warning: the command runs processes as another user, which holdfast cannot stop if the lock is lost;\
 start holdfast as that user or as root"
}

expired() {
  stops_all=yes
  [ -z "$told_expiry" ] || return
  told_expiry=yes
  say 'the holdfast process did not renew the lease in time; stopping its command'
  echo expired
}

# Remembers the command line of the holdfast process, with which the standby starts.
allow_standby() {
  [ -n "$BASH_VERSION" ] || return
  count=0
  while IFS= read -r -d '' word; do
    case $word in -Dholdfast.parent=*) continue ;; esac
    java_words[count]=$word
    count=$((count + 1)) hold=$1
  done <"/proc/$PPID/cmdline"
} 2>/dev/null

# Starts a second Java process that renews the lease, because the command may outlive the first one. That must happen
# early: on a busy machine, the start can take longer than a lease.
start_standby() {
  [ -n "$hold" ] && [ -n "$obeys_lease" ] && [ -z "$standby" ] || return
  (
    cd "$java_folder" || cd /
    HOLDFAST_STANDBY=$hold exec "${java_words[@]}"
  ) </dev/null >/dev/null 2>&1 3>&- 4>&- &
  standby=$!
}

stop_standby() {
  [ -n "$standby" ] || return
  standby=''
  kill -s KILL %%
  wait
} 2>/dev/null

# The holdfast process has ended, so the lease is no longer renewed: the command must end before the lease.
orphaned() {
  stops_all=yes
  [ -n "$child" ] && [ -n "$obeys_lease" ] && find_members || return
  say 'the holdfast process died; stopping its command'
  look_at_clock
  limit=$((${now:-0} + 500))
  [ "${kill_at:-0}" -ge "$limit" ] || limit=${kill_at:-0}
  end_all_by "$limit" && return
  until kill_all; do nap 50; done
}

count_leftovers() {
  # A search misses the child of a process that has just ended.
  find_members || ! has_group || ! kill -s 0 -- "-$child" || find_members
  list=''
  for pid in $detached; do
    look_at "$pid" || continue
    name=${name#'('}
    list="$list $pid:${name%')'}"
  done
  set -- $members
  echo "left $#$list"
} 2>/dev/null

sweep() {
  count=0 survivors=0
  if find_members; then
    for _ in $members; do count=$((count + 1)); done
    look_at_clock
    limit=$((${now:-0} + $1))
    [ -z "$kill_at" ] || [ "$kill_at" -ge "$limit" ] || limit=$kill_at
    end_all_by "$limit" || for _ in $members; do survivors=$((survivors + 1)); done
  fi
  echo "swept $count $survivors"
}

# Searches before a signal that can end a launcher. In a shared session, sudo can have received it too, and have ended.
find_and_keep_members() {
  [ -z "$mark" ] || kept_launcher=$has_launcher
  find_members && keep_members
}

# Keeps all processes if the command is `timeout`. A script can have its exit code from any step, such as a check of a server.
keep_timed_out_work() {
  [ "$child_name" = '(timeout)' ] || return
  # The last search can have come between the end of a launcher and this order.
  sessions="$earlier_sessions$sessions"
  kept_sessions=$sessions kept_launcher=yes
}

pass_on() {
  case $1 in TERM | INT | HUP | QUIT) find_and_keep_members ;; *) find_members ;; esac || return
  has_group && kill -s "$1" -- "-$child" && return
  case "$members " in *" $child "*) kill -s "$1" "$child" ;; *) ! has_group || kill -s "$1" "$child" ;; esac
} 2>/dev/null

obey() {
  case $1 in
    child)
      child=$2 mark=${3-}
      if [ -z "$mark" ]; then
        sessions=" $child "
      elif look_at "$child" 2>/dev/null; then
        shared_session=$session shared_group=$group members=$child
      fi
      echo go >&3
      look_at_clock
      follow_at=$((${now:-0} + follow_pause))
      ;;
    other-user) [ "${EUID:-0}" = 0 ] || report_risk ;;
    quiet) told_risk=yes ;;
    lease) term_at=$2 kill_at=$3 obeys_lease=yes ;;
    standby) allow_standby "$2" ;;
    ignore-lease) term_at='' kill_at='' obeys_lease='' ;;
    signal) pass_on "$2" ;;
    noticed) find_and_keep_members ;;
    keep-all) keeps_all=yes kept_launcher=yes ;;
    timed-out) keep_timed_out_work ;;
    count) count_leftovers ;;
    descendants) stops_all=yes ;;
    terminate)
      told_expiry=yes stops_all=yes
      terminate_all
      ;;
    kill) kill_all ;;
    sweep) sweep "$2" ;;
    done) leave ;;
  esac
}

leave() {
  stop_standby
  rm -rf "${start_pipe%/*}" # first: a command that has not opened the start pipe yet must not wait at it
  exec 3>&-
  exit
}

# Searches for processes that need a standby, and for sessions whose launcher could be killed: often after the start, later
# with about 1 % of a processor, and not at all while the machine starts no processes.
follow() {
  follow_pause=$((follow_pause * 2)) longest=$((searched / 2))
  [ "$longest" -ge 20 ] || longest=20
  [ "$longest" -le 500 ] || longest=500
  [ "$follow_pause" -le "$longest" ] || follow_pause=$longest
  follow_at=$((now + follow_pause))
  if [ -n "$killed" ]; then
    kill_all && stop_standby
    return
  fi
  read -r rest rest rest rest newest </proc/loadavg
  [ "$newest" = "$last_pid" ] && [ "${newest:-0}" != 0 ] || idle_searches=0
  [ "$idle_searches" -lt 2 ] || return
  last_pid=$newest idle_searches=$((idle_searches + 1)) were_foreign="$foreign "
  find_members || stop_standby
  for pid in $foreign; do # a short use of sudo has no effect
    case $were_foreign in *" $pid "*)
      report_risk
      start_standby
      ;;
    esac
  done
} 2>/dev/null

# If su gets SIGTERM, as from `timeout`, it ends only the leader of its session. The rest is unfinished work.
# su then sleeps for 2 s instead of waiting for that leader. Where the kernel does not show that, the leader can be a zombie
# whose last field, the status for wait(2), is signal 15 or exit code 143.
keep_cut_off_sessions() {
  for leader in $sessions; do
    [ "$leader" != "$child" ] || continue
    read -r stat <"/proc/$leader/stat" || continue
    stat=${stat##*') '} waits_in=''
    set -- $stat
    case $launchers in *" $2 "*) read -r waits_in <"/proc/$2/wchan" ;; esac
    case $waits_in:$stat in *nanosleep*:* | *':Z '*' 15' | *':Z '*' 36608')
      kept_sessions="$kept_sessions $leader "
      ;;
    esac
  done
} 2>/dev/null

# Stops the command if it is time.
watch_lease() {
  [ -n "$kill_at" ] || return
  if [ "$now" -ge "$kill_at" ]; then
    expired
    kill_all
    kill_at='' term_at=''
  elif [ -z "$termed" ] && [ "$now" -ge "$term_at" ]; then
    expired
    terminate_all
  fi
}

# Does what is due, and sets $pause to the hundredths until the next check: half a second at most, in case the machine
# was suspended.
watch_clock() {
  look_at_clock
  pause=50
  [ -n "$child" ] && [ -n "$now" ] || return
  watch_lease
  keep_cut_off_sessions
  [ "$now" -lt "$follow_at" ] || follow
  look_at_clock
  next=$term_at
  [ -z "$termed" ] || next=$kill_at
  for next in $next $follow_at; do
    [ $((next - now)) -ge "$pause" ] || pause=$((next - now))
  done
  [ "$pause" -ge 1 ] || pause=1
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
