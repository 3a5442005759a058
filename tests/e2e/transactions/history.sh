#!/bin/bash
# ALTER SYSTEM SET quorate.history: all nodes keep the past that long, through schema changes and restarts.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
node_flags=$short_history
cluster_start
wait_replicated
refused() { # SQLSTATE STATEMENT...
  local state=$1 out
  shift
  out=$(psql -XqAt -v VERBOSITY=sqlstate -h 127.0.0.1 -p "$(sql_port 1)" -U postgres -d postgres "${@/#/--command=}" 2>&1)
  expect "${out##*$'\n'}" "ERROR:  $state" "$*"
}
both="SHOW quorate.history; SHOW quorate.max_protection"
longer="ALTER SYSTEM SET quorate.history = '240min'"
for value in "'29s'" "'31d'" 0 -1 "'soon'" "'1GB'" "60, 70"; do refused 22023 "ALTER SYSTEM SET quorate.history = $value"; done
refused 42704 "ALTER SYSTEM SET quorate.histry = 60"
refused 25001 BEGIN "$longer"
refused 25001 "SELECT 1; $longer"
refused 25001 "DO \$\$ BEGIN $longer; END \$\$"
refused 42501 "CREATE ROLE clerk" "SET ROLE clerk" "$longer"
refused 42501 "SET ROLE clerk" "ALTER SYSTEM RESET ALL"
refused 55P02 "SET quorate.history = '1h'"
refused 55P02 "ALTER ROLE clerk SET quorate.history = '1h'"
expect "$(sql 1 "$both" | xargs)" "30s 1d" "the defaults"
expect "$(sql 1 "$longer")$(sql 2 "ALTER SYSTEM SET quorate.max_protection TO 7200")" "" "ALTER SYSTEM"
expect "$(sql 3 "$both" | xargs)" "4h 2h" "another node"
expect_soon 1 "SELECT setting, current_setting(name), context, source FROM pg_settings WHERE name = 'quorate.max_protection'" \
  "7200|2h|sighup|configuration file"

tables="updated deleted dropped truncated rewritten narrowed unindexed"
for t in $tables; do
  sql 1 "CREATE TABLE $t (id int PRIMARY KEY, v int); CREATE INDEX ON $t (v); INSERT INTO $t SELECT g, g FROM generate_series(1, 100) g" || fail "$t"
done
sleep 0.6
moment=$(sql 1 "SELECT clock_timestamp()")
sleep 0.6
for change in "UPDATE updated SET v = 0" "DELETE FROM deleted" "DROP TABLE dropped" "TRUNCATE truncated" \
  "ALTER TABLE rewritten ALTER v TYPE text USING 'x'" "ALTER TABLE narrowed DROP v" "DROP INDEX unindexed_v_idx" \
  "ALTER TABLE updated SPLIT AT VALUES (50)"; do
  sql 1 "$change" >/dev/null || fail "$change"
done
for n in 1 2 3; do node_kill $n; done
for n in 1 2 3; do node_start $n; done
for n in 1 2 3; do wait_sql $n; done
# Without the longer history, the old versions would be gone after this.
sleep $garbage_seconds
for t in $tables; do
  expect "$(sql 2 "BEGIN AS OF SYSTEM TIME '$moment'; SELECT sum(v) FROM $t; SET LOCAL enable_seqscan = off; SELECT id FROM $t WHERE v = 7" | xargs)" \
    "5050 7" "$t"
done

expect "$(sql 3 "ALTER SYSTEM RESET quorate.history")$(sql 2 "$both" | xargs)" "30s 2h" "RESET"
# Each try holds collection back for a moment.
for _ in $(seq "$(within 30)"); do
  out=$(sql 2 "SELECT sum(v) FROM dropped AS OF SYSTEM TIME '$moment'") || break
  expect "$out" 5050 "all rows or an error"
  sleep 2
done
[[ $out == *"snapshot too old"*"kept for 30s"*quorate.history* ]] || fail "beyond the history: $out"
expect "$(sql 3 "ALTER SYSTEM RESET ALL")$(sql 1 "$both" | xargs)" "30s 1d" "RESET ALL"
echo "history: passed"
