# shellcheck shell=bash disable=SC2016,SC2317,SC2329 # quoted programs of sh and perl; functions that traps call
# The supervisor of `holdfast run` and `holdfast elect`. The launcher becomes this script, which the build copies beside the jars.
#
#   bash -p supervisor.sh FOLDER WORD…
#
# The WORDs are the command line of the Java process that renews the lease, and end with the user's command. This shell
# starts that command, because Java cannot give it the open files, environment, limits, ignored signals and terminal of
# `holdfast`. It must be bash: in other shells, a background process ignores SIGINT.
#
# Java writes to the pipe FOLDER/orders, one order a line:
#   name NAME, token TOKEN, owner OWNER    the values of the HOLDFAST_ variables of the command
#   pids JAVA WARDEN     the pids of these two processes
#   start COUNT PIPE     start the last COUNT words; the command begins once it can read a line from PIPE
#   exit CODE            the exit code of this process
# and reads from FOLDER/answers:
#   child PID session    the command leads a session of its own
#   child PID terminal   it stays in this session, because it may need the terminal
#   signal NAME          this process has received a signal for the command
#   noticed NAME         it has received a signal that the command needs no copy of
#   ended CODE           the command has ended
# When `answers` ends, Java knows that this process has died. The two subshells of this script report through `orders`.
set -u

supervise() {
  folder=$1 child='' has_ended='' how='' result='' java='' warden='' start_pipe=''
  shift
  mkfifo -m 600 "$folder/orders" "$folder/answers" || exit 70
  find_free_descriptor 20
  orders=$free
  eval "exec $orders<>\"\$folder/orders\""
  find_free_descriptor 21
  answers=$free
  eval "exec $answers<>\"\$folder/answers\""
  for signal in $passed_on; do
    # The empty order ends `read`, so that bash handles a signal that has arrived during the trap.
    # shellcheck disable=SC2064
    trap "pass_on $signal; echo >&$orders" "$signal"
  done
  set -m # gives Java its own process group, which does not get Ctrl-C and Ctrl-Z
  keep_lease "$@" &
  keeper=$!
  set +m
  load_environment <"$folder/environment"
  rm -f "$folder/environment" # it may contain passwords
  while :; do
    read -r <&"$orders" # traps run inside this call, and would get an IFS that is set for it
    order=${REPLY-}
    case $order in
      'name '*) add_variable "HOLDFAST_NAME=${order#name }" ;;
      'token '*) add_variable "HOLDFAST_TOKEN=${order#token }" ;;
      'owner '*) add_variable "HOLDFAST_OWNER=${order#owner }" ;;
      'pids '*)
        order=${order#pids }
        java=${order% *} warden=${order#* }
        ;;
      'start '*)
        order=${order#start }
        start_pipe=${order#* }
        start_command "${order%% *}" "$@"
        ;;
      'child '*)
        child=${order#child }
        echo "$order $how" >&"$answers"
        ;;
      'ended '*)
        has_ended=yes
        echo "$order" >&"$answers"
        ;;
      'exit '*) result=${order#exit } ;;
      'gone '*) break ;;
    esac
  done
  [ ! -d "$folder" ] || rm -rf "$folder"
  code=${order#gone }
  if [ -n "$result" ]; then
    code=$result
  elif [ -n "$child" ]; then
    code=4 # Java was killed, so the lease is lost. The warden deletes its pipe when all processes have ended.
    while [ -p "$start_pipe" ] && kill -0 "$warden"; do sleep 0.1; done
  elif [ "$code" = 1 ]; then
    code=70 # the JVM did not start; 1 would mean that the lock is taken
  fi
  exit "$code"
}

passed_on='TERM INT HUP QUIT USR1 USR2 ALRM WINCH'

# Sets $free to the first descriptor from $1 on that is not open.
find_free_descriptor() {
  free=$1
  while { true >&"$free"; } 2>/dev/null; do free=$((free + 1)); done
}

keep_lease() {
  # shellcheck disable=SC2086
  trap : $passed_on # these signals stop Java, and this process reports that
  trap '' TTOU      # Java may write to the terminal from the background
  [ -t 0 ] || exec </dev/null
  cd "${PWD:-/}" 2>/dev/null || cd /
  eval "exec $answers>&-" # or Java would not notice when the parent is killed
  { true >&2; } 2>/dev/null || exec 2>/dev/null
  # Hides the message of bash if Java is killed.
  { eval '"$@" 2>&3 3>&- '"$orders>&-"; } 3>&2 2>/dev/null
  echo "gone $?" >&"$orders"
}

# All users can read the arguments of a process, so no variable may become one. And a shell changes or drops variables
# such as PWD and spring.profile. So each NAME=VALUE travels as the value of a numbered variable, and `env -S` unpacks it.
# Their names are short, because the argument that lists them can have at most 128 KiB.
load_environment() {
  packed=0 unpack='-i --' can_unpack=''
  while LC_ALL=C IFS= read -r -d '' variable; do
    case $variable in ?*=*) add_variable "$variable" ;; esac
  done
  [ "$(_HF='a=b  $c' env -S '-i -- ${_HF}' 2>/dev/null)" != 'a=b  $c' ] || can_unpack=yes
}

add_variable() {
  packed=$((packed + 1))
  export "_HF$packed=$1"
  unpack="$unpack \${_HF$packed}"
}

# For an `env` without -S, as in BusyBox. The shells of such systems pass on the names that bash cannot export.
unpack_in_bash='unset LC_ALL _HF
  for ((_HF = 1; ; _HF++)); do
    set -- "_HF$_HF" "$@"
    [ -n "${!1-}" ] || break
    export -- "${!1}" 2>/dev/null
    unset "$1"
    shift
  done
  shift
  exec -- "$@"'

# start_command COUNT WORD…: starts the last COUNT words.
start_command() {
  how=session
  ! { true </dev/tty; } 2>/dev/null || how=terminal
  # A shell connects the input of a background process to /dev/null, unless it is redirected.
  if { true <&0; } 2>/dev/null; then
    await_command "$@" <&0 &
  else
    await_command "$@" <&- &
  fi
  exec </dev/null 2>/dev/null # closes stdin here, so that its writer notices when the command closes it
}

# Is the parent of the command. It has no traps, because `wait` can lose an exit code that arrives with a trapped signal.
await_command() {
  # shellcheck disable=SC2086
  trap '' $passed_on
  eval "exec $answers>&-"
  if { true <&0; } 2>/dev/null; then
    become_command "$@" <&0 &
  else
    become_command "$@" <&- &
  fi
  exec </dev/null >/dev/null 2>&1
  echo "child $!" >&"$orders"
  wait $!
  echo "ended $?" >&"$orders"
}

become_command() {
  shift $(($# - $1))
  if [ -n "$can_unpack" ]; then
    case $1 in *=*) set -- nice -n 0 "$@" ;; esac # else `env` would take it for a variable
    set -- env -S "$unpack" "$@"
  else
    set -- "$BASH" -p -c "$unpack_in_bash" holdfast "$@"
  fi
  # The command starts only when the warden knows its pid.
  set -- sh -c 'read -r go <"$0" && exec "$@"' "$start_pipe" "$@"
  if [ "$how" = session ]; then
    if command -v setsid >/dev/null; then
      set -- setsid "$@"
    else
      set -- perl -e 'use POSIX; POSIX::setsid(); exec { $ARGV[0] } @ARGV or exit 127' "$@"
    fi
  fi
  # shellcheck disable=SC2086
  trap - $passed_on
  eval 'exec "$@" '"$orders>&-"
}

# pass_on SIGNAL: sends a signal to Java while it waits for the lock, and later to the command.
pass_on() {
  if [ -z "$child" ]; then
    [ "$1" != QUIT ] || set -- INT # Java would only print its threads
    kill -s "$1" -- "-$keeper" 2>/dev/null
  elif [ -n "$has_ended" ] || { [ "$how" = terminal ] && is_from_terminal "$1"; }; then
    echo "noticed $1" >&"$answers"
  elif is_for_warden "$1"; then
    echo "signal $1" >&"$answers"
  elif [ "$how" = session ]; then
    kill -s "$1" -- "-$child"
  else
    kill -s "$1" "$child"
  fi
}

# A signal that ends su goes through Java to the warden, which first looks for the processes that su has started. That
# needs a Java process that is neither dead nor frozen.
is_for_warden() {
  case $1 in TERM | INT | HUP | QUIT) ;; *) return 1 ;; esac
  IFS= read -r stat <"/proc/$java/stat" || return 1
  case ${stat##*) } in [RSD]*) ;; *) return 1 ;; esac
}

# A terminal sends these signals to its whole foreground process group, so the command has received them already.
is_from_terminal() {
  case $1 in
    WINCH) return 0 ;;
    INT | QUIT | HUP) ;;
    *) return 1 ;;
  esac
  if [ -r /proc/$$/stat ]; then
    IFS= read -r stat </proc/$$/stat
    # shellcheck disable=SC2086
    set -- ${stat##*)} # state parent group session terminal foreground-group …
    [ "$3" = "$6" ]
  else
    case $(ps -o stat= -p $$) in *+*) ;; *) return 1 ;; esac
  fi
}

supervise "$@"
