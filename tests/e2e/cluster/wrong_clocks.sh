#!/bin/bash
# All wall clocks are a day ahead, briefly and then for long and across a restart, and are corrected. Service must go on
# without an operator, and now(), the history and backups must follow the right time. Only the nodes' clocks are shifted.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs gcc curl
gcc -shared -fPIC -x c -o "$cluster_dir/shift.so" - <<'C' || fail "the library that shifts clocks does not compile"
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
static const volatile signed char* days;
__attribute__((constructor)) static void map_days(void) {
  days = mmap(0, 1, PROT_READ, MAP_SHARED, open(getenv("SHIFTED_DAYS"), O_RDONLY), 0);
}
int clock_gettime(clockid_t clock, struct timespec* time) {
  const int result = syscall(SYS_clock_gettime, clock, time);
  if (days && clock == CLOCK_REALTIME) time->tv_sec += *days * 86400L;
  return result;
}
C
mkdir "$cluster_dir/backups"
export PGOPTIONS="-c client_min_messages=warning"
http_port() { echo $((base_port + 50 + $1)); }
start() {
  SHIFTED_DAYS=$cluster_dir/days LD_PRELOAD=$cluster_dir/shift.so ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 \
    node_flags="--backup-dir $cluster_dir/backups --http 127.0.0.1:$(http_port "$1") $short_history ${2:-}" node_start "$1"
}
restart_all() {
  for n in 1 2 3; do node_kill $n; done
  for n in 1 2 3; do start $n; done
}
shift_clocks() { days=$1; printf "\\x0$days" | dd of="$cluster_dir/days" conv=notrunc status=none; }
health() { curl -s -o /dev/null -w '%{http_code}' "http://127.0.0.1:$(http_port "$1")/health"; }
works() { out=$(sql 1 "$1") || fail "$1: $out"; }
is_present() { echo "abs(extract(epoch FROM $1) - $(date +%s) - $days * 86400) < 600"; }
# Each node writes, and no write has another time than the clocks.
expect_service() {
  local n out end=$((SECONDS + $(within 20)))
  for n in 1 2 3; do
    until out=$(sql $n "INSERT INTO beats VALUES (now()) RETURNING $(is_present at)"); do
      [ $SECONDS -lt $end ] || fail "$1: node $n does not write: $out"
      sleep 0.2
    done
    expect "$out" t "$1: now() on node $n is the clock's time"
  done
}
set_step() { expect_soon 1 "UPDATE t SET step = '$1' RETURNING 1" 1; sleep 0.6; moment=$(date -u '+%F %T.%6N+00'); sleep 0.6; }

shift_clocks 0
for n in 1 2 3; do start $n; done
cluster_init
wait_replicated
works "ALTER SYSTEM SET quorate.history = '1h'"
works "CREATE TABLE beats (at timestamptz); CREATE TABLE t (step text); INSERT INTO t VALUES ('')"
set_step before
before=$moment

# --- a brief jump is waited out ---
shift_clocks 1
sleep 0.5
expect "$(health 2)" 503 "/health during the jump"
out=$(sql 2 "SET statement_timeout = '200ms'; INSERT INTO beats VALUES (now())")
[[ $out == *"statement timeout"* ]] || fail "a write during the jump: $out"
shift_clocks 0
sleep 0.3
expect_service "after a brief jump"
expect "$(health 2)" 200 "/health after the jump"

# --- a start stores the wrong time ---
shift_clocks 1
restart_all
expect_service "started a day ahead"
set_step during
during=$moment
works "BACKUP INTO 'file://b'"
sleep "$(within 4)"  # garbage collection looks
shift_clocks 0
sleep 0.3
expect_service "after the correction"
set_step after
works "BACKUP INTO 'file://b' WITH (continuous, period = '1s')"
job=${out%%|*}
expect_soon 1 "SELECT $(is_present recovery_point) AND $(is_present started_at) FROM quorate.jobs WHERE job_id = $job" t
set_step saved
saved=$moment
set_step lost
expect_soon 1 "SELECT recovery_point > '$saved' FROM quorate.jobs WHERE job_id = $job" t

restart_all
expect_service "after a restart"
expect "$(sql 2 "SELECT step FROM t AS OF SYSTEM TIME '$before'")" before "the history from before the error"
expect "$(sql 3 "SELECT step FROM t AS OF SYSTEM TIME '$during'")" during "the history of the error"
expect "$(sql 1 "SELECT step FROM t AS OF SYSTEM TIME '-1ms'")" lost "an interval"
works "SHOW BACKUPS IN 'file://b'"
while IFS='|' read -r _ _ _ from to _; do
  expect "$(sql 1 "SELECT $(is_present "timestamptz '$from'") AND $(is_present "timestamptz '$to'")")" t "a backup from $from to $to"
done <<<"$out"
cluster_verify

# --- another cluster, which has no offset, restores by the time of the clocks ---
for n in 1 2 3; do node_kill $n; rm -r "$cluster_dir/n$n"; done
nodes=1
start 1 "--restore-from file://b --restore-to ${saved/ /T}"
expect_soon 1 "SELECT step FROM t" saved
echo ok
