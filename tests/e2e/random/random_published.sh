#!/bin/bash
# A PostgreSQL that subscribes has our rows after random transactions, and has met no conflict.
#
#   random_published.sh [SEED [ROUNDS]]
set -u
source "$(dirname "$0")/../fixture/script.bash"
pg_settings="-c fsync=off -c wal_retrieve_retry_interval=100ms" source "$fixture/postgres.bash"
NODES=1 source "$fixture/cluster.bash"
trap 'pg_remove; cluster_remove' EXIT
cluster_start
ours() { psql -X -qAt -h 127.0.0.1 -p "$(sql_port 1)" -U postgres -v ON_ERROR_STOP=1 "$@"; }
theirs() { psql -X -qAt "$PG_URL" -v ON_ERROR_STOP=1 "$@"; }

for side in ours theirs; do
  $side <<'SQL' || fail "the tables"
CREATE TABLE keyed (id int PRIMARY KEY, u int NOT NULL UNIQUE, v text);
CREATE TABLE heap (LIKE keyed);
ALTER TABLE heap REPLICA IDENTITY FULL;
CREATE TABLE filtered (LIKE keyed INCLUDING ALL);
ALTER TABLE filtered REPLICA IDENTITY USING INDEX filtered_u_key;
CREATE TABLE parted (LIKE keyed, PRIMARY KEY (id)) PARTITION BY RANGE (id);
CREATE TABLE low PARTITION OF parted (UNIQUE (u)) FOR VALUES FROM (0) TO (10);
CREATE TABLE high (v text, u int NOT NULL, id int NOT NULL);
ALTER TABLE parted ATTACH PARTITION high DEFAULT;
CREATE TABLE woven (LIKE keyed INCLUDING ALL, UNIQUE (id, u));
CREATE TABLE beside (LIKE keyed INCLUDING ALL);
CREATE TABLE long_keys (LIKE keyed, pad text DEFAULT repeat('k', 1500), PRIMARY KEY (pad, id));
CREATE UNIQUE INDEX ON long_keys ((u + 1)) WHERE v IS NOT NULL;
CREATE FUNCTION twice(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 2 * $1; END';
CREATE TABLE computed (LIKE keyed, g int GENERATED ALWAYS AS (u + id) STORED, PRIMARY KEY (id));
CREATE UNIQUE INDEX ON computed (twice(u));
CREATE TABLE apart (LIKE keyed, PRIMARY KEY (id), EXCLUDE USING gist (int4range(u, u + 1) WITH &&));
CREATE TABLE large (LIKE keyed INCLUDING ALL);
CREATE TABLE rounds (name text);
SQL
done
plain="keyed, heap, parted, woven, beside, long_keys, computed, apart, large, rounds"
ours -c "ALTER TABLE woven SET (interleave = cloth); ALTER TABLE beside SET (interleave = cloth)" \
  -c "CREATE PUBLICATION p FOR TABLE $plain, filtered WHERE (u < 10) WITH (publish_via_partition_root)" || fail "the publication"
theirs -c "CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 port=$(sql_port 1) user=postgres' PUBLICATION p
  WITH (copy_data = false, binary = $(((${1:-1} + 1) / 2 % 2)))" || fail "the subscription"

rows_of() { # side, condition on `filtered`
  { printf 'SELECT tableoid::regclass, id, u, md5(t::text) FROM %s t ORDER BY t;\n' ${plain//,/} | grep -v rounds
    echo "SELECT * FROM filtered WHERE $2 ORDER BY id;"; } | $1
}
has_arrived() { grep -q ERROR "$pg_dir/log" || [ -n "$(theirs -c "SELECT 1 FROM rounds WHERE name = '$1'")" ]; }
end_round() {
  ours -c "INSERT INTO rounds VALUES ('$1')"
  local end=$((SECONDS + $(within 30)))
  until has_arrived "$1"; do
    [ $SECONDS -lt $end ] || fail "$1 did not arrive"
    sleep 0.1
  done
  ! grep -A2 ERROR "$pg_dir/log" || fail "the subscriber has failed in $1"
  diff <(rows_of ours 'u < 10') <(rows_of theirs true) || fail "other rows after $1"
  echo "the same rows after $1"
}

for seed in $(seq "${1:-1}" $((${1:-1} + ${2:-3} - 1))); do
  ! python3 random_published.py "$seed" 50 | ours -v ON_ERROR_STOP=0 -v VERBOSITY=verbose 2>&1 |
    grep ERROR | grep -vE '23505|23P01|25P02|3B001' || fail "a statement of seed $seed"
  end_round "seed $seed"
done
ours -c "INSERT INTO large SELECT g, g, repeat('v', 10000) FROM generate_series(1, 300) g" \
  -c "UPDATE large SET u = -u; UPDATE large SET u = 301 + u" || fail "the large swap"
end_round "more swaps than the decoder holds"
