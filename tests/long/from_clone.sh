#!/bin/bash
# from_clone.sh [--keep]: clones HEAD by a file:// URL, builds and installs it, and runs TPC-C with the installed
# program after the clone has moved away. Needs cmake/debian-packages.txt and psql.
#   --keep   leaves the folder with the clone, the installation and the logs
set -u
case "$*" in '' | --keep) keep=$* ;; *) echo "usage: $0 [--keep]" >&2; exit 2 ;; esac
root=$(git -C "$(dirname "$0")" rev-parse --show-toplevel) && work=$(mktemp -d) || exit 1
node=
finish() {
  [ -z "$node" ] || { kill -9 "$node"; wait "$node"; } 2>/dev/null
  if [ -n "$keep" ]; then echo "kept $work"; else rm -rf "$work"; fi
}
trap finish EXIT
fail() { tail -30 "$work/$1.log" >&2; echo "from_clone: $1 failed" >&2; exit 1; }
step() { echo "$1"; "${@:2}" >"$work/$1.log" 2>&1 || fail "$1"; }

cd "$work" || exit 1
step clone git clone "file://$root" clone
step build env -C clone ./dev build --preset release quorate
step install cmake --install clone/build --prefix "$work/prefix"
step move mv clone clone.moved

source "$root/tests/e2e/fixture/ports.bash"
quorate=$work/prefix/bin/quorate url=postgresql://postgres@127.0.0.1:$base_port/postgres
"$quorate" start --single --data data --sql "127.0.0.1:$base_port" --rpc "127.0.0.1:$((base_port + 1))" >node.log 2>&1 &
node=$!
SECONDS=0
until psql -X "$url" -c 'SELECT 1' >/dev/null 2>&1; do
  kill -0 "$node" 2>/dev/null && [ $SECONDS -lt 60 ] || fail node
  sleep 0.2
done
step load "$quorate" bench tpcc load -q --url "$url"
step run "$quorate" bench tpcc run -q --url "$url" --duration 10 --no-wait --acked-log acked
[ -s acked ] || fail run
step check "$quorate" bench tpcc check -q --url "$url" --acked-log acked
kill "$node" && wait "$node" || fail node
node=
cat run.log
echo "from_clone: passed"
