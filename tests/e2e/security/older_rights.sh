#!/bin/bash
# What protects a cluster that release 0.2 made (tests/stored/unfinished): the salts of unknown users, and function
# bodies that it stored unbound.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
printf 'host all postgres all trust\nhost all all all scram-sha-256\n' >"$cluster_dir/hba"
node_flags="--hba $cluster_dir/hba --insecure"
source ../schema/damaged/addresses.bash
tar -xJf "$root/tests/stored/unfinished/0.2.tar.xz" -C "$cluster_dir" || fail "unpack the directories"
for n in 1 2 3; do node_start $n; done
for n in 1 2 3; do wait_sql $n; done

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

# The dump of an unbound function, with names that its empty search path does not find.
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

for n in 1 2 3; do node_kill $n; done
for n in 1 2 3; do node_start $n; done
for n in 1 2 3; do wait_sql $n; done
for n in 1 2 3; do expect "$(salt $n nobody)" "$first" "the salt on node $n after a restart"; done
sql 1 "SET search_path = north; DO 'BEGIN EXECUTE pg_get_functiondef(''restored''::regproc); END'" || fail "create again"
sql 1 "ALTER VIEW north.approver RENAME TO signer" || fail "rename"
expect "$(sql 1 "SELECT north.restored()")" "Nora!" "a body that was created again"
echo "older rights: passed"
