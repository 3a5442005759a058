# For sourcing by the scripts beside it, which run.sh calls. README.md lists the functions.
set -u
: "${PGHOST:?use run.sh}" "${PGPORT:?}" "${PGUSER:?}" "${APPS_DIR:?}" "${APPS_PORT:?}"
export PGCONNECT_TIMEOUT=10 DO_NOT_TRACK=1 LC_ALL=C.UTF-8
unset PGDATABASE
HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
NAME=$(basename "$0" .sh)
PORT=$APPS_PORT # the application listens here and on the next few ports
DB=app_${NAME//-/_}
WORK=$APPS_DIR/run/$NAME
PIDS=() FAILED=() NOTES=() STEPS=0

# ---- installing
needs() { command -v "$1" >/dev/null || { echo "skipped: $NAME: no $1 on this machine"; exit 77; }; }
once() { # once FOLDER COMMAND...: runs it in an empty $APPS_DIR/FOLDER, unless it has passed there before
  local dir=$APPS_DIR/$1; shift
  (
    flock 9
    [ "$(cat "$dir.done")" = "$*" ] || { rm -rf "$dir" && mkdir "$dir" && cd "$dir" && "$@" && echo "$*" >"$dir.done"; }
  ) 9>"$dir.lock" >"$dir.log" 2>&1 || { tail -5 "$dir.log"; echo "skipped: $NAME: could not be installed"; exit 77; }
}
conda_create() { local dir=$PWD; cd .. && rmdir "$dir" && micromamba create -q -y -p "$dir" --override-channels -c conda-forge "$@"; }
npm_install() { echo '{"private":true}' >package.json && npm install --ignore-scripts --no-audit --no-fund --no-update-notifier "$@"; }
unpack() { apt-get download "$@" && for f in *.deb; do dpkg -x "$f" . && rm "$f" || return; done; }
unpack_with_libraries() {
  unpack $({ printf '%s\n' "$@"; apt-get install -s --no-install-recommends --no-upgrade "$@" | awk '$1 == "Inst" && $3 !~ /^\[/ {print $2}'; } | sort -u)
}
from_conda() { needs micromamba; once "$1" conda_create "${@:2}"; }
from_npm() { from_conda node22 nodejs=22; export PATH=$APPS_DIR/node22/bin:$PATH; once "$1" npm_install "${@:2}"; }
from_debian() { needs apt-get; once "$1" unpack "${@:2}"; }
from_debian_with_libraries() {
  needs apt-get; once "$1" unpack_with_libraries "${@:2}"
  USR=$APPS_DIR/$1/usr; LIB=$USR/lib/$(uname -m)-linux-gnu
  export LD_LIBRARY_PATH=$LIB PATH=$PATH:$USR/bin:$USR/sbin
}
system_libraries() { # interpreters and their libraries, which have no services
  dpkg -s "$@" >/dev/null 2>&1 || once "$NAME-libraries" $([ $UID = 0 ] || echo sudo -n) env DEBIAN_FRONTEND=noninteractive \
    apt-get -o DPkg::Lock::Timeout=900 install -y -q --no-install-recommends --no-upgrade "$@"
}

# ---- running
admin() { timeout 120 psql -XqAt -v ON_ERROR_STOP=1 -d postgres "$@"; }
sql() { timeout 300 psql -XqAt -v ON_ERROR_STOP=1 -d "$DB" "$@"; }
begin() { # after installing: an empty folder and an empty database
  rm -rf "$WORK"; mkdir -p "$WORK"; cd "$WORK" || exit 2
  export HOME=$WORK
  trap stop_servers EXIT; trap 'exit 1' TERM INT
  admin -c "CREATE DATABASE $DB" -c "ALTER DATABASE $DB SET default_transaction_isolation = 'read committed'" ||
    { echo "$NAME: FAILED: no database"; exit 1; }
  URL=postgresql://$PGUSER@$PGHOST:$PGPORT/$DB
}
serve() { # serve LOG COMMAND...: a process group in the background, ended at exit
  local log=$1; shift
  setsid "$@" >>"$WORK/$log" 2>&1 </dev/null &
  PIDS+=($!)
}
stop_servers() {
  local p i
  for p in "${PIDS[@]}"; do kill -- "-$p" 2>/dev/null; done
  for p in "${PIDS[@]}"; do
    for i in {1..30}; do kill -0 -- "-$p" 2>/dev/null || break; sleep 0.1; done
    kill -9 -- "-$p" 2>/dev/null; wait "$p"
  done 2>/dev/null
  PIDS=()
}
wait_for() { # wait_for SECONDS COMMAND...: gives up early when the newest server has ended
  local end=$((SECONDS + $1)); shift
  until "$@" >/dev/null 2>&1; do
    [ ${#PIDS[@]} = 0 ] || kill -0 "${PIDS[-1]}" 2>/dev/null || return 1
    [ $SECONDS -lt $end ] || return 1
    sleep 0.3
  done
}
wait_http() { wait_for "${2:-120}" curl -sf -m 10 --noproxy '*' "$1"; }
step() { # step TITLE COMMAND...: the output goes to $WORK/N.log; lines that begin with "# " are shown
  local title=$1 t0=${EPOCHREALTIME/./} rc; shift
  STEPS=$((STEPS + 1))
  "$@" >"$WORK/$STEPS.log" 2>&1; rc=$?
  local ms=$(((${EPOCHREALTIME/./} - t0) / 1000))
  TOOK=$((ms / 1000)).$((ms % 1000 / 100))
  if [ $rc = 0 ]; then echo "ok    $title (${TOOK} s)"; else echo "FAIL  $title (${TOOK} s, status $rc)"; FAILED+=("$title"); fi
  grep -a '^# ' "$WORK/$STEPS.log" | head -30 | cut -c1-260 | sed 's/^# /        /'
  [ $rc = 0 ] || grep -a '^# ' -q "$WORK/$STEPS.log" ||
    { grep -aiE 'error|fatal|exception|not supported' "$WORK/$STEPS.log" | tail -3 | grep . || tail -3 "$WORK/$STEPS.log"; } | cut -c1-260 | sed 's/^/        /'
  return $rc
}
must() { step "$@" || finish; }      # later steps need this one
migrate() { must "$@"; NOTES+=("schema in $TOOK s"); [ -z "${APPS_SCHEMA_ONLY:-}" ] || finish; }
equal() { [ "$1" = "$2" ] || { echo "# expected '$2', got '$1'"; return 1; }; }
at_once() { # at_once COMMAND...: four times side by side, with 1 to 4 as its last argument
  local i pids=() rc=0
  for i in 1 2 3 4; do "$@" $i & pids+=($!); done
  for i in "${pids[@]}"; do wait "$i" || rc=1; done
  return $rc
}
finish() {
  stop_servers
  if [ ${#FAILED[@]} = 0 ]; then echo "$NAME: works, $STEPS steps${NOTES:+, ${NOTES[*]}}"; exit 0; fi
  echo "$NAME: FAILED ${#FAILED[@]} of $STEPS steps, first: ${FAILED[0]}${NOTES:+; ${NOTES[*]}}"; exit 1
}
py() { PYTHONPATH=$HERE PYTHONDONTWRITEBYTECODE=1 BASE=http://127.0.0.1:$PORT timeout "${LIMIT:-240}" /usr/bin/python3 "$@"; }
