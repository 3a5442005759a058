#!/bin/bash
# RESTORE TABLE copies keys as they were computed. So it fails if a function that took part has changed, and gives a
# notice if only other values came from it.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
source "$fixture/refusals.bash"
mkdir "$cluster_dir/backups"
node_flags="--backup-dir $cluster_dir/backups" cluster_start
works() { out=$(sql 1 "$1") || fail "$1: $out"; }
from="FROM 'file://b' INTO SCHEMA back"
# define NUMBER
define() {
  works "CREATE OR REPLACE FUNCTION step(int) RETURNS int IMMUTABLE RETURN \$1 + $1;
    CREATE OR REPLACE FUNCTION unmarked(int) RETURNS int RETURN \$1 + $1"
}
define 1
works "CREATE FUNCTION quoted(i int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT public.step(i)';
  CREATE FUNCTION wrapper(i int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT public.unmarked(i)';
  CREATE FUNCTION bound(i int) RETURNS int IMMUTABLE RETURN unmarked(i);
  CREATE TABLE parted (i int) PARTITION BY LIST (quoted(i));
  CREATE TABLE computed (i int, j int GENERATED ALWAYS AS (quoted(i)) STORED); INSERT INTO computed VALUES (1)"
for f in step quoted wrapper bound; do works "CREATE TABLE by_$f AS SELECT 1 AS i; CREATE INDEX ON by_$f ($f(i))"; done
works "BACKUP INTO 'file://b'"
works "DROP TABLE parted, computed, by_step, by_quoted, by_wrapper, by_bound"
define 2

refused 1 "RESTORE TABLE parted $from" 55000 'function "step"'
works "RESTORE TABLE computed $from"
[[ $out == *'NOTICE:  function "step"'*'quorate.verify()'* ]] || fail "no notice: $out"
expect "$(sql 1 "TABLE back.computed")" "1|2" "a generated value"
# This brings back.step, which quoted() does not call.
works "RESTORE TABLE by_step $from"
refused 1 "RESTORE TABLE by_quoted $from" 55000 'function "step"'
refused 1 "RESTORE TABLE by_wrapper $from" 55000 'function "unmarked"'
refused 1 "RESTORE TABLE by_bound $from" 55000 'function "unmarked"'

define 1
works "RESTORE TABLE parted, by_quoted, by_wrapper, by_bound $from"
[[ $out != *'NOTICE:  function'* ]] || fail "a needless notice: $out"

# Another spelling is no change. The first is that of release 0.2.
# spell CONSTANT
spell() {
  works "DROP DOMAIN IF EXISTS amount CASCADE; DROP TABLE IF EXISTS spelled; DROP TYPE IF EXISTS mood CASCADE;
    CREATE DOMAIN amount AS bigint CHECK (VALUE > $1);
    CREATE OR REPLACE FUNCTION plus(a bigint, b bigint DEFAULT $1) RETURNS bigint IMMUTABLE RETURN a + b"
}
spell "'0'::bigint"
works "CREATE TABLE spelled (a amount CHECK (plus(a) > 0)); CREATE TYPE mood AS ENUM ('calm');
  CREATE DOMAIN named AS text CHECK (VALUE::mood = 'calm' AND step(1) > 0)"
works "BACKUP INTO 'file://spelled'"
# The saved check of this domain names a type that will be gone.
works "DROP DOMAIN named; CREATE DOMAIN named AS text CHECK (VALUE <> '')"
spell 1::bigint
refused 1 "RESTORE TABLE spelled FROM 'file://spelled'" 42723 plus
spell 0::bigint
works "RESTORE TABLE spelled FROM 'file://spelled'"
echo "changed functions: passed"
