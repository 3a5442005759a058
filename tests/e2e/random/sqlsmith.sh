#!/bin/bash
# Random statements by sqlsmith, drawn from the node's own catalogs. Any of them may be refused; none may end the node,
# give XX000 or ignore statement_timeout.
#   sqlsmith.sh [STATEMENTS [SEED]]
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
statements=${1:-1000} seed=${2:-1}
needs sqlsmith
cluster_start
sql 1 "CREATE TABLE parent (id int PRIMARY KEY, name text UNIQUE, price numeric(8,2), seen timestamptz, tags text[]);
  CREATE TABLE child (id bigserial PRIMARY KEY, parent int REFERENCES parent, doc jsonb, share float8, due date, ok bool);
  CREATE INDEX ON child (parent, due);
  INSERT INTO parent SELECT g, 'n' || g, g * 1.5, timestamptz '2020-01-01' + g * interval '9 days', ARRAY['a', g::text]
    FROM generate_series(1, 20) g;
  INSERT INTO child (parent, doc, share, due, ok)
    SELECT nullif(g % 21, 0), jsonb_build_object('k', g), g / 7.0, date '2020-01-01' + g, g % 2 = 0
    FROM generate_series(1, 50) g" || fail "tables"
target="host=127.0.0.1 port=$(sql_port 1) user=postgres dbname=postgres"
sqlsmith --target="$target" --seed="$seed" --max-queries="$statements" --dry-run >"$cluster_dir/drawn" 2>"$cluster_dir/sqlsmith.log" ||
  fail "sqlsmith could not read the catalogs"
# Three of four statements have a TABLESAMPLE, which is refused before anything else is looked at.
{ echo "BEGIN;"; sed -E 's/tablesample [a-z]+ \([0-9.]+\)//g; s/;$/; ROLLBACK; BEGIN;/' "$cluster_dir/drawn"; } |
  PGOPTIONS="-c statement_timeout=300" timeout "$(within $((60 + statements / 10)))" \
    psql -X -v VERBOSITY=verbose -o /dev/null "$target" 2>"$cluster_dir/errors" ||
  fail "seed $seed: the session hung or was lost: $(tail -5 "$cluster_dir/errors")"
! grep -a 'XX000' "$cluster_dir/errors" || fail "seed $seed: internal errors"
refused=$(grep -ac '^ERROR' "$cluster_dir/errors")
[ "$refused" -lt $((statements * 9 / 10)) ] || fail "$refused of $statements were refused: the test shows little"
echo "sqlsmith: $statements statements, $refused refused, no defect (seed $seed)"
