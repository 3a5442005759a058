#!/bin/bash
# ALTER SYSTEM and --default-isolation on three nodes: precedence, open sessions, restarts, and the hint of a 40001.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
cluster_start
wait_replicated
export PGHOST=127.0.0.1 PGUSER=postgres
# session NODE STATEMENT...
session() { local all=("${@:2}"); psql -XqAt -p "$(sql_port "$1")" "${all[@]/#/--command=}" 2>&1 | paste -sd ' '; }
elsewhere() { echo "\\! psql -Xq -o /dev/null -p $(sql_port 3) -c \"$1\""; }
shown() { echo "SELECT setting, source FROM pg_settings WHERE name = '$1'"; }
quietly() { expect "$(session "$@")" "" "$*"; }
level=default_transaction_isolation

quietly 1 "CREATE TABLE t AS SELECT 0 AS n"
conflict() { session 1 "$@" "TABLE t" "$(elsewhere "UPDATE t SET n = n + 1")" "UPDATE t SET n = n + 1" COMMIT | grep -oE 'ERROR|ALTER SYSTEM' | xargs; }
expect "$(conflict BEGIN "SET work_mem = 100")" "ERROR ALTER SYSTEM" "a block that names no level"
expect "$(conflict "BEGIN ISOLATION LEVEL SERIALIZABLE")" ERROR "a block that names one"
expect "$(conflict "SET $level = serializable" BEGIN)" ERROR "a session that names one"
quietly 2 "ALTER SYSTEM SET $level = 'read committed'"
expect_soon 1 "$(shown $level)" "read committed|configuration file"
expect "$(conflict BEGIN)" "" "at READ COMMITTED"

# An open session follows at the reload, and keeps what it has set.
expect "$(session 3 "SET lock_timeout = '1h'" "$(elsewhere "ALTER SYSTEM SET work_mem = '2MB'")" "ALTER SYSTEM SET lock_timeout = '2h'" "SHOW work_mem" \
  "$(elsewhere "SELECT pg_reload_conf()")" "SHOW work_mem" "SHOW lock_timeout" "RESET ALL" "SHOW lock_timeout" \
  "ALTER SYSTEM RESET lock_timeout" "SELECT pg_reload_conf()" "$(shown lock_timeout)")" "64MB 2MB 1h 2h t 0|default" "an open session"
quietly 1 "ALTER DATABASE postgres SET work_mem = 3000"
expect "$(session 1 "SELECT pg_reload_conf()" "$(shown work_mem)")" "t 3000|database"
quietly 1 "ALTER ROLE postgres SET work_mem = 4000"
expect "$(sql 1 "$(shown work_mem)")" "4000|user"
expect "$(PGOPTIONS=-cwork_mem=5000 sql 1 "$(shown work_mem)")" "5000|client"

for idle in shared_buffers random_page_cost; do
  expect "$(sql 1 "ALTER SYSTEM SET $idle = 999")" "WARNING:  parameter \"$idle\" has no effect in Quorate"
done
expect "$(session 1 "SHOW shared_buffers" "SELECT name FROM pg_file_settings WHERE NOT applied")" "128MB shared_buffers"
expect "$(session 1 '\set VERBOSITY sqlstate' "ALTER SYSTEM SET archive_mode = on" "ALTER SYSTEM SET array_nulls = off" \
  "ALTER SYSTEM SET dynamic_library_path = '$(printf %070000d 0)'")" "ERROR:  0A000 ERROR:  0A000 ERROR:  54000"
expect "$(session 1 "ALTER SYSTEM SET search_path = 'Acme', public")$(session 1 "SHOW search_path" "ALTER SYSTEM RESET search_path")" \
  '"Acme", public'

# A node that was down has the values before its first session. They override its flag.
node_kill 3
expect "$(insist 1 "ALTER SYSTEM SET timezone = 'Asia/Tokyo'")" ""
echo 'default-isolation = "repeatable read"' >"$cluster_dir/n3.toml"
node_flags="--config $cluster_dir/n3.toml" node_start 3
wait_sql 3
expect "$(session 3 "SHOW timezone" "SHOW transaction_isolation")" "Asia/Tokyo read committed"

# The connection's options override whatever keeps the administrator out.
quietly 3 "ALTER SYSTEM SET "{default_transaction_read_only,idle_session_timeout,quorate.max_statement_time}" = 1"
PGOPTIONS="-cidle_session_timeout=0 -cquorate.max_statement_time=0" quietly 3 "ALTER SYSTEM RESET ALL"
expect "$(sql 3 "$(shown $level)")" "repeatable read|command line"
expect_soon 1 "$(shown $level)" "serializable|default"
