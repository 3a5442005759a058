#!/bin/bash
# The tests of psycopg 3.2 that use a server, except those of the pool and the copies for asyncio.
# SUITE_TESTS holds arguments for pytest.
. "$(dirname "$0")/lib.bash"
with_python
from_source psycopg3/trixie
begin_suite
cd "$SOURCE" || exit 2
[ ${#TESTS[@]} -gt 0 ] || TESTS=(tests/pq tests/types
  tests/test_{adapt,column,concurrency,connection,connection_info,copy,cursor,cursor_client,cursor_common}.py
  tests/test_{cursor_raw,cursor_server,encodings,errors,generators,notify,pipeline,prepared,psycopg_dbapi20}.py
  tests/test_{rows,sql,tpc,transaction,typeinfo}.py)
# Tests that name other hosts or ports are left out, and so are those that measure time.
other_hosts='test_ping or test_connect_args or test_connect_badargs or resolve_hostaddr or test_ssl_in_use'
other_hosts+=' or used_password or connect_operationalerror_pgconn'
# PYTHONSAFEPATH makes the tests import the installed library instead of this folder's.
PYTHONSAFEPATH=1 run_pytest --test-dsn "host=$PGHOST port=$PGPORT user=$PGUSER dbname=$DB" -k "not ($other_hosts)" \
  -m 'not (proxy or dns or timing or mypy or refcount or numpy or postgis)' "${TESTS[@]}"
judge junit "$WORK/results.xml"
