# For sourcing by the script that examples.py makes of a page. That script is process 1 in namespaces of its own.
#   cluster KIND [FLAG...]   stops the page's nodes and starts fresh ones: none, single, three or demo
#   postgresql               starts a PostgreSQL at 127.0.0.1:5432
#   run_sql FILE             runs the file in psql; exactly the announced statements must fail
#   await_server PID         returns when a node or demo that was just started is up
#   await_sql                returns when all nodes accept clients
#   passed                   the script has reached the end of the page
[ $$ = 1 ] || { echo "page.bash runs only in a process namespace of its own"; exit 1; }
set -Eeo pipefail
fail() { echo "FAILED: $*"; exit 1; }
trap '[ $BASH_SUBSHELL != 0 ] || fail "line $LINENO: $BASH_COMMAND"' ERR
page_dir=$PWD
passed() { touch "$page_dir/passed"; }

ip link set lo up
# An example may write only below its scratch directory.
mount --bind "$page_dir" "$page_dir"
mount -o remount,bind,ro /
chmod go+x "$page_dir"
mkdir "$page_dir"/{bin,home,tmp}
ln -s "$QUORATE_BUILD_DIR/quorate" "$page_dir/bin/quorate"
cd "$page_dir/home"
unset "${!PG@}" "${!AWS_@}" http_proxy https_proxy
export PATH=$page_dir/bin:$PATH HOME=$PWD TMPDIR=$page_dir/tmp

# patiently COMMAND...: repeats the command until it succeeds.
patiently() {
  local end=$((SECONDS + 30 * ${QUORATE_SLOWER:-1}))
  until "$@"; do
    [ $SECONDS -lt $end ] || fail "waited in vain for: $*"
    sleep 0.1
  done
}
listens() {
  [ -d "/proc/$1" ] || fail "line ${BASH_LINENO[-2]}: the server has stopped"
  [[ $(ss -Hltnp) == *"pid=$1,"* ]]
}
# The addresses that nodes were given for clients. A witness serves none.
sql_addresses() {
  local process words
  for process in /proc/[0-9]*; do
    words=$(tr '\0' ' ' 2>/dev/null <"$process/cmdline") || continue
    [[ $words =~ ^quorate\ (start|demo) && $words != *--witness* ]] || continue
    if [[ $words =~ --sql[\ =]([^ ]+) ]]; then echo "${BASH_REMATCH[1]}"; else echo 127.0.0.1:26257; fi
  done
}
accepts_clients() { pg_isready -q -d "postgresql://postgres@$1/postgres"; }
await_sql() {
  local address
  for address in $(sql_addresses); do patiently accepts_clients "$address"; done
}
await_server() {
  patiently listens "$1"
  local words address
  words=$(tr '\0' ' ' <"/proc/$1/cmdline")
  if [[ $words == "quorate demo"* || $words == *--single* ]]; then await_sql; return; fi
  # A node that joins comes up only if a cluster runs already. Otherwise `quorate init` follows.
  for address in $(sql_addresses); do
    if accepts_clients "$address"; then await_sql; return; fi
  done
}

no_node_runs() { [ -z "$(sql_addresses)" ]; }
cluster() {
  local kind=$1 n process
  shift
  for process in /proc/[0-9]*; do
    if [ "$(cat "$process/comm" 2>/dev/null)" = quorate ]; then kill -9 "${process#/proc/}" && wait "${process#/proc/}" || true; fi
  done 2>/dev/null
  patiently no_node_runs
  rm -rf n1 n2 n3
  mkdir -p backups
  case $kind in
    none) ;;
    single)
      quorate start --data n1 --single --http 127.0.0.1:26287 --backup-dir "$PWD/backups" "$@" &
      await_server $! ;;
    three)
      for n in 1 2 3; do
        quorate start --data n$n --sql 127.0.0.1:$((26256 + n)) --rpc 127.0.0.1:$((26356 + n)) --http 127.0.0.1:$((26286 + n)) \
          --join 127.0.0.1:26357,127.0.0.1:26358,127.0.0.1:26359 --backup-dir "$PWD/backups" "$@" &
        patiently listens $!
      done
      patiently quorate init --rpc 127.0.0.1:26357
      await_sql
      quorate node wait --rpc 127.0.0.1:26357 ;;
    demo)
      quorate demo --no-psql "$@" &
      await_server $!
      patiently quorate demo status ;;
    *) fail "no such cluster: $kind" ;;
  esac
}

postgresql() {
  local bin data=$page_dir/postgresql as=()
  bin=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -1)
  mkdir "$data"
  # PostgreSQL refuses to run as root.
  [ "$(id -u)" != 0 ] || { chown postgres "$data"; as=(setpriv --reuid postgres --regid postgres --clear-groups); }
  "${as[@]}" "$bin/initdb" -D "$data" -U postgres -A trust -E UTF8 --locale=C --no-sync >/dev/null
  "${as[@]}" "$bin/pg_ctl" -D "$data" -l "$data/log" -o "-p 5432 -k $data -c wal_level=logical -c fsync=off" -w start >/dev/null
}

run_sql() {
  local file=$page_dir/$1 announced seen
  psql -X -v VERBOSITY=verbose "${EXAMPLES_URL:-postgresql://postgres@127.0.0.1:26257/postgres}" -f "$file" 2>"$file.errors" ||
    fail "psql: $(cat "$file.errors")"
  announced=$(awk 'match($0, /-- fails with [0-9A-Z]+/) { print "line " NR ": " substr($0, RSTART + 14, 5) }' "$file")
  seen=$(sed -nE 's/^psql:[^:]*:([0-9]+): (ERROR|FATAL|error): +([^:]*).*/line \1: \3/p' "$file.errors")
  sed -E 's/^psql:[^:]*:/line /; /^LOCATION:/d' "$file.errors"
  [ "$seen" = "$announced" ] || fail "the page announces the errors [${announced//$'\n'/, }], but psql got [${seen//$'\n'/, }]"
}
