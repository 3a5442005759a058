#!/bin/bash
# What protects a cluster that an older release made, before and after its version is raised: the salts of unknown
# users, and function bodies that were stored unbound.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
printf 'host all postgres all trust\nhost all all all scram-sha-256\n' >"$cluster_dir/hba"
node_flags="--hba $cluster_dir/hba --newest 3"
cluster_start
wait_replicated

salt() { /usr/bin/python3 shown_salt.py "$(sql_port "$1")" "$2"; }
# The first clients of all nodes come at once.
for n in 1 2 3; do
  salt $n nobody >"$cluster_dir/salt$n" &
  asking[n]=$!
done
wait "${asking[@]}"
first=$(<"$cluster_dir/salt1")
expect "${#first}" 24 "the length of a salt"
expect "$(sort -u "$cluster_dir"/salt?)" "$first" "the salt on each node"
[ "$(salt 1 somebody)" != "$first" ] || fail "two names have one salt"
sql 1 "ALTER ROLE postgres PASSWORD 'guessable'" || fail "password"
expect "$(salt 1 nobody)" "$first" "the salt after a change of the first password"

sql 1 "CREATE ROLE clerk; CREATE SCHEMA north; CREATE SCHEMA south AUTHORIZATION clerk; CREATE SCHEMA inside;
  GRANT USAGE ON SCHEMA north TO clerk; SET search_path = north;
  CREATE TABLE inside.approver AS SELECT 'Nora'::varchar AS name; CREATE VIEW approver AS SELECT name || '!' AS name FROM inside.approver;
  CREATE TABLE log (name text); CREATE DOMAIN word AS text; CREATE FUNCTION tag(text) RETURNS text RETURN \$1 || '?';
  CREATE FUNCTION approve() RETURNS text SECURITY DEFINER BEGIN ATOMIC
    INSERT INTO log SELECT tag(lower(name::varchar)) FROM approver RETURNING name::word; END" || fail "functions"
# A dump of such a function, with names that its empty search path does not find.
warning=$(sql 1 "SET search_path = ''; SET check_function_bodies = off;
  CREATE FUNCTION north.restored() RETURNS text SECURITY DEFINER RETURN (SELECT name FROM approver)") || fail "$warning"
expect "${warning%%$'\n'*}" 'WARNING:  the body of "restored" is not bound' "a restored function"
sql 1 "SET ROLE clerk; SET search_path = south; CREATE TABLE approver AS SELECT 'the clerk' AS name; CREATE TABLE log (name text);
  CREATE DOMAIN word AS text CHECK (false); CREATE FUNCTION tag(text) RETURNS text RETURN 'the clerk';
  CREATE FUNCTION lower(varchar) RETURNS text RETURN 'the clerk'" || fail "the clerk's objects"
call() {
  insist 1 "SET ROLE clerk; SET search_path = south, north; CREATE TEMP TABLE approver AS TABLE south.approver;
    CREATE DOMAIN pg_temp.word AS text CHECK (false); SELECT approve(), restored(), (SELECT count(*) FROM south.log)"
}
expect "$(call)" "nora!?|Nora!|0" "unbound bodies"

node_flags="--hba $cluster_dir/hba"
for n in 1 2 3; do node_kill $n; done
for n in 1 2 3; do node_start $n; done
for n in 1 2 3; do wait_sql $n; done
for _ in $(seq "$(within 100)"); do
  "$quorate" cluster version --finalize --rpc "127.0.0.1:$(rpc_port 1)" >/dev/null 2>&1 && break
  sleep 0.1
done
for n in 1 2 3; do expect "$(salt $n nobody)" "$first" "the salt on node $n after a restart"; done
expect "$(call)" "nora!?|Nora!|0" "unbound bodies at the newest version"
sql 1 "SET search_path = north; DO 'BEGIN EXECUTE pg_get_functiondef(''restored''::regproc); END'" || fail "create again"
sql 1 "ALTER VIEW north.approver RENAME TO signer" || fail "rename"
expect "$(sql 1 "SELECT north.restored()")" "Nora!" "a body that was created again"
echo "older rights: passed"
