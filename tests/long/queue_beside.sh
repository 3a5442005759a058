#!/bin/bash
# Transactions a second of queue workers at SERIALIZABLE: this build against another binary.
#   tests/long/queue_beside.sh BINARY [ROUNDS [SECONDS [QUEUE...]]]      4 rounds of 5 seconds, of `indexed` and `sorted`
# Eight pgbench clients on three local nodes each take a job with SKIP LOCKED, work for 2 ms, and move it to the end of
# the queue. The queues are `indexed`, `sorted`, `joined` and `partitioned`; the last two also sort. The programs take
# turns, each with a new cluster in every round, whose leases are on the clients' node.
[ -x "${1:-}" ] || { sed -n '2,6s/^# //p' "$0"; exit 2; }
other=$(realpath "$1") rounds=${2:-4} seconds=${3:-5} queues=${*:4}
source "$(dirname "$0")/../e2e/fixture/cluster.bash"
needs pgbench
binary=([1]="$quorate" [2]="$other")
: "${queues:=indexed sorted}"
jobs=200

make_queue() {
  local table="CREATE TABLE $1 (id int PRIMARY KEY, place bigint NOT NULL, kind int NOT NULL)"
  case $1 in
    indexed) echo "$table; CREATE INDEX ON $1 (place);" ;;
    sorted) echo "$table;" ;;
    joined) echo "$table; CREATE TABLE kinds (kind int PRIMARY KEY); INSERT INTO kinds VALUES (0), (1), (2);" ;;
    partitioned)
      echo "$table PARTITION BY HASH (id);"
      for n in 0 1; do echo "CREATE TABLE part$n PARTITION OF $1 FOR VALUES WITH (MODULUS 2, REMAINDER $n);"; done
      ;;
    *) echo "there is no queue $1" ;;
  esac
  echo "INSERT INTO $1 SELECT i, i, i % 3 FROM generate_series(1, $jobs) i"
}

worker_script() {
  local join=
  [ "$1" != joined ] || join="JOIN kinds USING (kind)"
  cat <<EOF
BEGIN ISOLATION LEVEL SERIALIZABLE;
SELECT id FROM $1 $join ORDER BY place LIMIT 1 FOR UPDATE OF $1 SKIP LOCKED \\gset
\\sleep 2 ms
UPDATE $1 SET place = place + $jobs WHERE id = :id;
COMMIT;
EOF
}

# Adds the rate, and the number of retries, to the queue's file for this program.
measure() {
  local queue=$1 program=$2 out
  out=$(sql 1 "$(make_queue "$queue")") || fail "$out"
  sql 1 "ANALYZE $queue" >/dev/null
  sql 1 "SELECT quorate.transfer_lease(range_id, 1) FROM quorate.ranges" >/dev/null
  worker_script "$queue" >"$cluster_dir/worker.sql"
  out=$(pgbench -n -M prepared -c 8 -T "$seconds" --max-tries 100 -f "$cluster_dir/worker.sql" \
    "postgresql://postgres@127.0.0.1:$(sql_port 1)/postgres" 2>&1) || fail "$out"
  awk '/^tps/ { rate = $3 } /total number of retries/ { retries = $5 } END { print rate, retries + 0 }' \
    <<<"$out" >>"$cluster_dir/$queue.$program"
}

for round in $(seq "$rounds"); do
  for program in $((1 + round % 2)) $((2 - round % 2)); do
    for node in "${!node_pid[@]}"; do node_kill "$node"; done
    rm -rf "$cluster_dir"/n[123]
    quorate=${binary[$program]} cluster_start
    wait_replicated
    for queue in $queues; do measure "$queue" "$program"; done
  done
done

for queue in $queues; do
  paste "$cluster_dir/$queue".{1,2} | python3 -c '
import statistics, sys
ours, our_retries, other, other_retries = zip(*(map(float, line.split()) for line in sys.stdin))
changes = ", ".join(f"{100 * (a / b - 1):+.0f}" for a, b in zip(ours, other))
print(f"{sys.argv[1]}: {statistics.median(ours):.0f} a second against {statistics.median(other):.0f};",
      f"by round {changes} %; retries {sum(our_retries):.0f} against {sum(other_retries):.0f}")' "$queue"
done
