# shellcheck shell=sh disable=SC2154
# The launcher sources this for `run` and `elect`, with the arguments of Java. Saves what shells and Java change, for the
# user's command, and becomes watchdog.sh. Returns only if there is no bash, which Java then reports.
if bash=$(command -v bash); then
  folder=$(mktemp -d "${TMPDIR:-/tmp}/holdfast-run-XXXXXX" 2>/dev/null) ||
    fail "cannot create a folder in ${TMPDIR:-/tmp}; set TMPDIR to a folder that can be written to"
  case $folder in /*) ;; *) folder=$PWD/$folder ;; esac
  if [ -r /proc/$$/environ ]; then
    cat /proc/self/status >"$folder/status" && cat /proc/$$/environ >"$folder/environment"
  else
    : >"$folder/status" && (unset LC_ALL && eval "$exported" && env -0) >"$folder/environment"
  fi || { rm -rf "$folder" && fail "cannot write to $folder; set TMPDIR to a folder with free space"; }
  # bash warns of a locale that is not installed, and cron sends a mail for any output.
  [ "${LC_ALL:-C.UTF-8}" = C.UTF-8 ] || [ -z "$("$bash" -pc : 2>&1)" ] || LC_ALL=C.UTF-8
  [ ! -r "$caches/small.aot" ] || size=small
  # -p: without the functions and the start-up file of the user. The job inherits the limit for files. A small young
  # generation saves memory.
  exec "$bash" -p "$app/lib/watchdog.sh" start "$folder" "$class_path" "${caches:+$caches/$size.aot}" \
    "$java_home/bin/java" -XX:-MaxFDLimit -Xmn8m "$@"
fi
set -- -Dholdfast.parent=none "$@"
