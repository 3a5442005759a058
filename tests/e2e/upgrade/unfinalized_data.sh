#!/bin/bash
# A directory that release 0.4 left at cluster version 4 (tests/stored/unfinalized/make.sh) migrates. What that version
# stored in an older way gives right answers, and so does what only releases up to 0.4 accepted.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
tar -xJf "$root/tests/stored/unfinalized/node.tar.xz" -C "$cluster_dir" || fail "unpack the directory"
cluster_start
expect "$(sql 1 "SELECT active_version FROM quorate.versions")" 5 "the version after the migration"

expect "$(sql 1 "SELECT count(*) FROM quorate.range_of('keyed', '2')")" 1 "the rows are under their new key"
expect "$(sql 1 "SELECT pg_get_indexdef('german'::regclass, 1, true)")" '(x COLLATE "de-x-icu")' "the stored key"

answers() { # WHEN
  local german='x COLLATE "de-x-icu"' only_indexes="SET enable_seqscan = off"
  expect "$(sql 1 "$only_indexes; SELECT x FROM t ORDER BY $german LIMIT 3" | xargs)" "a ä B" "the order $1"
  expect "$(sql 1 "$only_indexes; SELECT id FROM t WHERE $german < 'c' ORDER BY 1" | xargs)" "1 2 3" "a range $1"
  expect "$(sql 1 "$only_indexes; SELECT min($german), max(lower(x) COLLATE \"de-x-icu\") FROM t")" "a|z999" "extremes $1"
  expect "$(sql 1 "$only_indexes; SELECT id FROM t WHERE $german = 'ä'")" 3 "equality $1"
  expect "$(sql 1 "INSERT INTO t VALUES (4, 'B') ON CONFLICT (($german)) DO UPDATE SET d = 'x' RETURNING id")" 2 "an upsert $1"
  expect "$(sql 1 "INSERT INTO child VALUES (2); SELECT * FROM quorate.verify()")" "" "verify() $1"
}
answers "at version 5"
expect "$(sql 1 "INSERT INTO drawn DEFAULT VALUES RETURNING id > 300")" t "a sequence that had a block"

expect "$(sql 1 "TABLE paged; SELECT count_paged()" | xargs)" "1 1" "an empty tid in definitions"
expect "$(sql 1 "TABLE aged; INSERT INTO terms DEFAULT VALUES RETURNING *" | xargs)" "t|3 mons 6 mons|t" "age() and quarters"
expect "$(sql 1 "TABLE digests; SELECT digest_length()" | xargs)" "16 16" "public.digest() with the extension in another schema"
for view in paged aged digests; do
  expect "$(sql 1 "$(sql 1 "SELECT pg_get_viewdef('$view')")")" "$(sql 1 "TABLE $view")" "the text of $view in a dump"
done
expect "$(sql 1 "SELECT early_settings(), public.uuid_nil()")" "pg_default off|own" "routines"
settings="SHOW TimeZone; SHOW synchronous_commit; SHOW default_tablespace; SHOW app.ids"
expect "$(psql -XqAt -h 127.0.0.1 -p "$(sql_port 1)" -U early -d postgres -c "$settings" 2>&1 | xargs)" \
  "<+09>-09 off pg_default 1, 2" "the settings of a role"
expect "$(sql 1 "SELECT array_to_string(rolconfig, ';') FROM pg_roles WHERE rolname = 'early'")" \
  "TimeZone=<+09>-09;synchronous_commit=false;default_tablespace=pg_default;app.ids=1, 2" "what a dump takes"

"$quorate" cluster version --finalize --rpc "127.0.0.1:$(rpc_port 1)" --timeout "$(within 60)" >/dev/null || fail "--finalize"
expect "$(sql 1 "CREATE INDEX ON copy (x COLLATE \"de-x-icu\"); REINDEX TABLE t")" "" "REINDEX"
answers "after REINDEX"
echo "unfinalized data: passed"
