#!/bin/bash
# SQLAlchemy 2.0's tests of its PostgreSQL dialect and its suite for all dialects, on psycopg2.
# SUITE_TESTS holds arguments for pytest.
. "$(dirname "$0")/lib.bash"
with_python
from_source sqlalchemy/trixie
begin_suite
sql -c "ALTER DATABASE $DB SET default_text_search_config = 'pg_catalog.english'" -c 'CREATE SCHEMA test_schema' \
  -c 'CREATE SCHEMA test_schema_2' -c 'CREATE EXTENSION btree_gist' -c 'CREATE EXTENSION hstore' -c 'CREATE EXTENSION citext'
cd "$SOURCE" || exit 2
[ ${#TESTS[@]} -gt 0 ] || TESTS=(test/dialect/postgresql test/dialect/test_suite.py)
# The tests of several hosts are left out, because they connect to the default port.
PYTHONPATH=lib run_pytest --dburi "postgresql+psycopg2://$PGUSER@$PGHOST:$PGPORT/$DB" --backend-only --maxfail 100000 \
  -k 'not multiple_host and not MultiHost' "${TESTS[@]}"
# The names of the tests contain the server's version.
sed -i -E 's/_postgresql\+psycopg2_[0-9_]+//g' "$WORK/results.xml"
judge junit "$WORK/results.xml"
