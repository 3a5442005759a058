#!/bin/bash
# migration.sh [BINARY_OF_RELEASE_0.2]
# Three nodes that release 0.2 left (tests/stored/cluster-0.2) migrate to this build: under kill -9, on hold, and with a
# node that is lost. Beside a running node of 0.2 this build refuses to start. With the real binary, that release is the
# running node, and it must serve again after the refusal and after the hold.
# The migration ends at cluster version 5. The cluster then goes on to version 6, unless --newest holds it back.
# ROUNDS=N repeats the part with kill -9, and SEED=N repeats its choices.
set -u
old=${1:+$(realpath "$1")}
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
stored=$root/tests/stored/cluster-0.2
source "$stored/addresses.bash"
RANDOM=${SEED:=$$}

admin() { "$quorate" "${@:2}" --rpc "127.0.0.1:$(rpc_port "$1")" 2>&1; }
says() { [[ $1 == *"$2"* ]] || fail "expected \"$2\", got \"$1\""; }
log_of() { cat "$cluster_dir/n$1.log" 2>&1; }
soon_says() { # TEXT COMMAND...
  local end=$((SECONDS + $(within 60)))
  until [[ $("${@:2}") == *"$1"* ]]; do
    [ $SECONDS -lt $end ] || fail "${*:2}: expected \"$1\", got \"$("${@:2}")\""
    sleep 0.05
  done
}
start() { local n; for n; do node_start "$n"; done; }
kill_all() { local n; for n in "${!node_pid[@]}"; do node_kill "$n"; done; node_pid=(); }
# unpack crashed|held
unpack() {
  kill_all
  rm -rf "$cluster_dir"/n?{,.log}
  tar -xJf "$stored/nodes.tar.xz" -C "$cluster_dir" --strip-components 1 "$1" || fail "unpack $1"
}
files_of() { (cd "$cluster_dir/n$1" && find . -type f -print0 | sort -z | xargs -0 cksum); }
promise_of() { "$quorate" inspect --data "$cluster_dir/n$1" | grep promised; }
is_refused() {
  node_start "$1"
  timeout "$(within 60)" tail -s 0.02 --pid "${node_pid[$1]}" -f /dev/null || fail "node $1 runs beside release 0.2"
  wait "${node_pid[$1]}"
  expect $? 1 "exit code of node $1"
  says "$(log_of "$1")" "runs release 0.2"
  says "$(log_of "$1")" "stop all nodes"
  says "$(log_of "$1")" "through each release up to 0.4"
}
old_release_serves() {
  local n
  for n in 1 2 3; do [ -n "${node_pid[$n]:-}" ] && kill -0 "${node_pid[$n]}" 2>/dev/null || quorate=$old node_start $n; done
  for n in 1 2 3; do wait_sql $n; done
  expect "$(insist 1 "UPDATE account SET balance = balance; TABLE total")" "300|45150" "release 0.2 $1"
}
has_migrated() {
  local n
  for n; do wait_sql "$n"; done
  expect "$(insist "$1" "TABLE total")" "300|45150" "the rows"
  # A key of this length and a change of the schema were impossible at version 3.
  expect "$(insist "$2" "ALTER TABLE account ADD note text; INSERT INTO account VALUES (0, repeat('o', 2000), 0)")" "" "new writes"
  expect_soon "$1" "SELECT DISTINCT active_version FROM quorate.versions" 5
  cluster_verify "$1"
}

echo "beside a running node of release 0.2"
unpack crashed
before=$(files_of 1)
if [ -n "$old" ]; then
  quorate=$old start 2 3
  wait_sql 2
else
  python3 -B old_node.py play "$(rpc_port 2)" "$stored/hello" >"$cluster_dir/nold.log" &
  node_pid[old]=$!
  soon_says listening log_of old
fi
is_refused 1
expect "$(files_of 1)" "$before" "the directory of the refused node"
if [ -n "$old" ]; then
  is_refused 4 # with an empty directory
  old_release_serves "after the refusal"
fi

echo "on hold"
unpack held
start 1 2 3
command="quorate cluster version --finalize --rpc 127.0.0.1:$(rpc_port 2)"
soon_says "on hold. To go on, run \`$command\`" sql 2 "SELECT 1"
soon_says "$command" log_of 2
says "$(admin 1 cluster version)" "cluster version 3 (held)"
says "$(admin 1 cluster balance)" "on hold"
kill -TERM "${node_pid[@]}"
for n in 1 2 3; do
  wait "${node_pid[$n]}" || fail "node $n does not stop in order"
  expect "$(promise_of $n)" "promised: 3" "node $n on hold"
done
if [ -n "$old" ]; then
  old_release_serves "after the hold"
  kill_all
fi
start 1 2 3
soon_says "on hold" sql 2 "SELECT 1"
soon_says "cluster version 5" admin 2 cluster version --finalize
has_migrated 1 2 3

echo "with a node that is lost"
unpack crashed
start 1 2
soon_says "quorate node remove 3 --rpc 127" sql 1 "SELECT 1"
node_kill 2
soon_says "a majority of the nodes must be running" sql 1 "SELECT 1"
start 2
soon_says "quorate node remove 3 --rpc 127" sql 1 "SELECT 1"
expect "$(promise_of 1)" "promised: 3" "while a node is down"
says "$(admin 1 node remove 3)" "node 3 removed"
has_migrated 1 2

# The steps follow each other within milliseconds, so each kill waits for the sign of one.
reached() {
  case $1 in
    opened) grep -qs "migrating from cluster version" "$cluster_dir"/n?.log ;;
    promised) ! cat "$cluster_dir"/n?/version | cmp -s - "$cluster_dir/versions" ;;
    active) grep -qs "cluster version 5 is active" "$cluster_dir"/n?.log ;;
  esac
}
for round in $(seq "${ROUNDS:-1}"); do
  echo "kill -9, round $round of SEED=$SEED"
  unpack crashed
  cat "$cluster_dir"/n?/version >"$cluster_dir/versions"
  start 1 2 3
  for step in opened promised active; do
    end=$((SECONDS + $(within 60)))
    until reached $step; do [ $SECONDS -lt $end ] || fail "the migration does not reach the step \"$step\""; done
    [ $step = promised ] || sleep "0.$((RANDOM % 2))$((RANDOM % 10))"
    victims=(1 2 3)
    ((RANDOM % 2)) || victims=($((1 + RANDOM % 3)))
    for n in "${victims[@]}"; do kill -9 "${node_pid[$n]}"; done 2>/dev/null
    for n in "${victims[@]}"; do node_kill "$n"; done
    start "${victims[@]}"
  done
  has_migrated 3 1 2
done

echo "--newest"
restart() { kill -TERM "${node_pid[1]}"; wait "${node_pid[1]}"; node_flags=$1 node_start 1; }
restart "--newest 4"
wait_sql 1
says "$(log_of 1)" "--newest 4 is older than this release serves: cluster version 5 is used"
expect_soon 2 "SELECT min(newest_version) FROM quorate.versions" 5
soon_says "knows cluster versions only up to 5" admin 2 cluster version --finalize
restart ""
wait_sql 1
expect_soon 2 "SELECT min(newest_version) FROM quorate.versions" 6
soon_says "cluster version 6"$'\n' admin 2 cluster version --finalize
expect "$(insist 1 "TABLE total")" "301|45150" "the rows at version 6"
restart "--newest 5"
soon_says "start it without --newest" log_of 1
expect "$("$quorate" --version)" "$("$quorate" version)" "--version"
echo "migration: passed"
