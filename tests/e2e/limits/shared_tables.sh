#!/bin/bash
# No role can fill a table that all sessions of a node share: that of collations, or that of the settings of
# cached plans. What other statements still need of them stays.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
node_flags="--cores 1"
cluster_start
session() { psql -XqAt -v ON_ERROR_STOP=1 -h 127.0.0.1 -p "$(sql_port 1)" -U postgres 2>&1; }
megabytes() { awk '/^RssAnon/ { print int($2 / 1024) }' "/proc/${node_pid[1]}/status"; }

uses="EXECUTE sorted; EXECUTE grouped; SELECT string_agg(name, '') FROM (SELECT name FROM account WHERE name > 'b' ORDER BY 1) s;
      INSERT INTO account VALUES ('ä', NULL) ON CONFLICT (name) DO UPDATE SET is_last = excluded.is_last RETURNING is_last;"
answers=$'azä\n2\nzä\nt'
expect "$(session <<SQL
CREATE COLLATION swedish (provider = icu, locale = 'sv-x-own');
CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2-x-own', deterministic = false);
CREATE TABLE account (name text COLLATE swedish PRIMARY KEY, is_last bool);
CREATE FUNCTION compare() RETURNS trigger LANGUAGE plpgsql AS
  'DECLARE r record := ROW(new.name); BEGIN new.is_last := r.f1 > ''z''; RETURN new; END';
CREATE TRIGGER compare BEFORE INSERT ON account FOR EACH ROW EXECUTE FUNCTION compare();
INSERT INTO account VALUES ('a'), ('z'), ('ä');
PREPARE sorted AS SELECT string_agg(x, '' ORDER BY ROW(1, x COLLATE "fi-x-icu")) FROM unnest('{ä,z,a}'::text[]) x;
PREPARE grouped AS SELECT count(*) FROM (SELECT DISTINCT ROW(x COLLATE caseless) FROM unnest('{a,A,b}'::text[]) x) s;
$uses
CREATE ROLE nobody;
BEGIN;
DECLARE later CURSOR FOR SELECT x FROM unnest('{ä,z}'::text[]) x ORDER BY ROW(2, 3, x COLLATE "da-x-icu");
SET LOCAL ROLE nobody;
DO \$\$ DECLARE c name; BEGIN
  FOR c IN SELECT collname FROM pg_collation WHERE collprovider = 'i' LOOP
    EXECUTE format('SELECT ROW(%s''a'' COLLATE %I) IS NULL', repeat('NULL::text,', 1599), c);
  END LOOP;
END \$\$;
FETCH ALL later;
COMMIT;
$uses
SQL
)" "$answers"$'\nz\nä\n'"$answers" "collations of rows"

before=$(megabytes)
for i in $(seq 150); do echo "SELECT set_config('search_path', repeat('a', 1000000) || $i, false) = ''; SELECT 1;"; done |
  session | grep -vx '[f1]' && fail "long settings"
# The allocator of a sanitizer keeps what is freed.
[ "$slower" -gt 1 ] || [ $(($(megabytes) - before)) -lt 100 ] || fail "the node has grown by $(($(megabytes) - before)) MB"
echo "shared tables: passed"
