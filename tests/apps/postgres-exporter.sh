#!/bin/bash
# Prometheus' postgres_exporter (Go): one scrape must have no errors and the series that common dashboards draw.
. "$(dirname "$0")/lib.bash"
from_debian exporter prometheus-postgres-exporter
begin
sql -c "CREATE TABLE t AS SELECT generate_series(1, 1000) n"
DATA_SOURCE_NAME="$URL?sslmode=disable" serve exporter.log "$APPS_DIR/exporter/usr/bin/prometheus-postgres-exporter" --web.listen-address "127.0.0.1:$PORT"
must "start" wait_http "http://127.0.0.1:$PORT/metrics" 30
sleep 1; curl -s -m 30 --noproxy '*' "http://127.0.0.1:$PORT/metrics" >metrics
has() { local s rc=0; for s; do grep -qE "^$s" metrics || { echo "# missing: $s"; rc=1; }; done; return $rc; }
step "the server is up" has 'pg_up 1'
quiet() { ! grep -E 'level=error|err=' exporter.log | sed 's/.*\(err=\|msg=\)/# /' | sort -u | grep . && has 'pg_exporter_last_scrape_error 0'; }
step "no errors" quiet
step "series" has pg_settings_max_connections pg_settings_shared_buffers_bytes pg_database_size_bytes pg_locks_count pg_stat_activity_count \
  pg_stat_bgwriter_buffers_alloc pg_stat_database_numbackends "pg_stat_database_xact_commit.*$DB.* [1-9]"
finish
