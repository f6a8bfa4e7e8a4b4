# shellcheck shell=sh disable=SC2154
# The launcher sources this script for `run` and `elect`, with the arguments for Java. The script saves the environment
# and the signal settings, which shells and Java change, so that the user's command can get the original ones. It then
# replaces this process with watchdog.sh. It returns only if there is no bash, and Java then reports that problem.
if bash=$(command -v bash); then
  folder=$(mktemp -d "${TMPDIR:-/tmp}/holdfast-run-XXXXXX" 2>/dev/null) ||
    fail "cannot create a folder in ${TMPDIR:-/tmp}; set TMPDIR to a folder that can be written to"
  case $folder in /*) ;; *) folder=$PWD/$folder ;; esac
  if [ -r /proc/$$/environ ]; then
    cat /proc/self/status >"$folder/status" && cat /proc/$$/environ >"$folder/environment"
  else
    : >"$folder/status" && (unset LC_ALL && eval "$exported" && env -0) >"$folder/environment"
  fi || { rm -rf "$folder" && fail "cannot write to $folder; set TMPDIR to a folder with free space"; }
  # If LC_ALL names a locale that is not installed, use C.UTF-8. Otherwise bash prints a warning, and cron sends a mail
  # for any output.
  [ "${LC_ALL:-C.UTF-8}" = C.UTF-8 ] || [ -z "$("$bash" -pc : 2>&1)" ] || LC_ALL=C.UTF-8
  [ ! -r "$caches/small.aot" ] || size=small
  # -p: bash ignores the user's functions and start-up file.
  # -XX:-MaxFDLimit: the JVM does not raise its limit of open files, which the job inherits.
  # -Xmn8m: a small young generation saves memory.
  exec "$bash" -p "$app/lib/watchdog.sh" start "$folder" "$class_path" "${caches:+$caches/$size.aot}" \
    "$java_home/bin/java" -XX:-MaxFDLimit -Xmn8m "$@"
fi
set -- -Dholdfast.parent=none "$@"
