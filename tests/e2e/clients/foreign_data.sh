#!/bin/bash
# PostgreSQL updates and deletes our rows through postgres_fdw, one by one, for each kind of primary key.
set -u -o pipefail
source "$(dirname "$0")/../fixture/postgres.bash"
NODES=1
source "$fixture/cluster.bash"
trap 'pg_remove; cluster_remove' EXIT
cluster_start
at() { psql -X -qAt -v ON_ERROR_STOP=1 -v VERBOSITY=sqlstate -h 127.0.0.1 -U postgres -p "$1" -c "$2" 2>&1; }
ours=$(sql_port 1)
gives() { # port, statements, answer
  local got
  got=$(at "$1" "$2")
  [ "$got" = "$3" ] || fail "$2 gives $got, not $3"
}

gives "$pg_port" "CREATE EXTENSION postgres_fdw;
  CREATE SERVER q FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '127.0.0.1', port '$ours', dbname 'postgres');
  CREATE USER MAPPING FOR postgres SERVER q;
  CREATE TABLE chosen AS SELECT generate_series(2, 120, 2) AS n" ""
i=0
for key in ", PRIMARY KEY (n))" ", PRIMARY KEY (big))" ", PRIMARY KEY (u))" ", PRIMARY KEY (name, n))" ")" \
  ", PRIMARY KEY (name)) PARTITION BY HASH (name)" ") PARTITION BY HASH (n)"; do
  t=t$((++i))
  gives "$ours" "CREATE TABLE $t (n int, big bigint, u uuid, name text, v int $key" ""
  [[ $key != *PARTITION* ]] || for r in 0 1; do
    gives "$ours" "CREATE TABLE ${t}_$r PARTITION OF $t FOR VALUES WITH (MODULUS 2, REMAINDER $r)" ""
  done
  gives "$ours" "INSERT INTO $t SELECT n, (n - 60)::bigint << 41, md5(n::text)::uuid, repeat('x', n), 0 FROM generate_series(1, 120) n" ""
  gives "$pg_port" "IMPORT FOREIGN SCHEMA public LIMIT TO ($t) FROM SERVER q INTO public;
    UPDATE $t t SET v = c.n FROM chosen c WHERE c.n = t.n;
    DELETE FROM $t t USING chosen c WHERE c.n = t.n + 1" ""
  gives "$ours" "SELECT count(*), count(*) FILTER (WHERE v = n AND n % 2 = 0) FROM $t" "60|60"
done

# In another session the whole text finds the row, also as a text. The pair alone is an error.
place=$(at "$ours" "SELECT ctid FROM t5 WHERE n = 8")
for condition in "= '$place'::varchar" "= ANY (ARRAY['$place'])" "IN (SELECT '$place'::text)" "|| 'x' LIKE '${place}x' AND length(ctid) > 0"; do
  gives "$ours" "SELECT n FROM t5 WHERE ctid $condition" 8
done
gives "$ours" "SELECT n FROM t5 WHERE ctid > '(0,0)' AND n = 8" 8
for batch in "= ANY (ARRAY(SELECT ctid FROM jobs LIMIT 2))" "IN (SELECT ctid FROM jobs LIMIT 2)"; do
  [[ $(at "$ours" "CREATE TEMP TABLE jobs (id int PRIMARY KEY); EXPLAIN DELETE FROM jobs WHERE ctid $batch") = *"Index Cond"* ]] ||
    fail "ctid $batch reads the table"
done
gives "$ours" "DELETE FROM t5 WHERE ctid = '${place%%)*})'" "ERROR:  55000"
for t in t1 t4 t5; do
  [[ $(at "$ours" "EXPLAIN DELETE FROM $t WHERE ctid = '$place'") = *"Index Cond"* ]] || fail "$t is read whole"
done
