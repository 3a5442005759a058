#!/bin/bash
# Releases 0.2 (three nodes) and 0.3 (one node, at cluster version 3) were killed while a transaction held a table
# offline and an index was half built (tests/stored/unfinished/make.sh). This release converts the catalog, also if it
# is killed right after that. The table is back as it was, the index is finished, and both can be changed.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
source damaged/addresses.bash
conversions() { cat "$cluster_dir"/n?.log | grep -c "converted the catalog"; }

for stored in 0.2:3 0.3:1; do
  release=${stored%:*} nodes=${stored#*:}
  rm -rf "$cluster_dir"/n?*
  tar -xJf "$root/tests/stored/unfinished/$release.tar.xz" -C "$cluster_dir" || fail "unpack $release"
  for n in $(seq "$nodes"); do node_start "$n"; done
  for _ in $(seq "$(within 1200)"); do [ "$(conversions)" = 0 ] && sleep 0.05 || break; done
  for n in $(seq "$nodes"); do node_kill "$n"; done
  for n in $(seq "$nodes"); do node_start "$n"; done
  for n in $(seq "$nodes"); do wait_sql "$n"; done
  expect "$(conversions)" 1 "$release: conversions"

  expect "$(insist 1 "SELECT sum(n), pg_typeof(min(n)), to_regclass('never') FROM held")" "5050|integer|" "$release: the held table"
  expect "$(insist "$nodes" "INSERT INTO indexed VALUES (0, 'row 7')")" "" "$release: a write beside the build"
  expect_soon 1 "SELECT indisvalid FROM pg_index WHERE indexrelid = 'half_built'::regclass" t
  grep -q "build of index half_built after [1-9]" "$cluster_dir"/n?.log || fail "$release: the build began anew"
  expect "$(insist 1 "SET enable_seqscan = off; SELECT count(*) FROM indexed WHERE body = 'row 7'")" 1701 "$release: the index"
  expect "$(insist "$nodes" "ALTER TABLE held ALTER n TYPE bigint USING 2 * n; SELECT sum(n) FROM held")" 10100 "$release: a rewrite"
  cluster_verify
  for n in $(seq "$nodes"); do node_kill "$n"; done
done
verify_at_end=
echo "unfinished changes: passed"
