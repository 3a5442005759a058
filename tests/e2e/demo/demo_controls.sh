#!/bin/bash
# The faults of `quorate demo`, as commands and as SQL functions, judged by what the cluster does.
set -u
NODES=1 source "$(dirname "$0")/../fixture/demo.bash"

cluster_start
shows 'quorate.kill\(\) is only available in a demo' sql 1 'SELECT quorate.kill(1)'
node_kill 1
shows 'unknown region "mars"' demo --regions eu,mars
shows 'not in range 1 to 25' demo --nodes 26

demo_start
soon "http://127.0.0.1:$(sql_port 31)/" cat "$cluster_dir/demo.log"
sql 1 'CREATE TABLE t (k int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0); CREATE ROLE guest' || fail setup
live() { sql "$1" "SELECT string_agg(node_id::text, '' ORDER BY node_id) FROM quorate.nodes WHERE is_live"; }

# --- refusals ---
demo kill 7 2>/dev/null && fail "an error must give an exit code"
shows 'there is no node 7' sql 1 'SELECT quorate.kill(7)'
shows 'usage: cut A B \| cut A B one-way' demo cut 1
shows 'two different nodes' demo cut 1 1
shows 'from 0 to 60000' demo delay 1 2 -5
shows 'from 0 to 60000' sql 1 "SELECT quorate.delay(1, 2, '100000000 years')"
shows "must be 'one-way'" sql 1 "SELECT quorate.cut(1, 2, 'up')"
shows 'permission denied for function heal' sql 1 'SET ROLE guest; SELECT quorate.heal()'
shows 'expected NAME=VALUE' demo add eu
shows 'the locality is empty' sql 1 "SELECT quorate.lose('')"
shows 'no node is in zone=a,rack=1' demo lose zone=a,rack=1
shows '"faults":\[\]' demo state

# --- node 3 is cut off until its schema lease has expired; the others go on ---
shows 'cut off' sql 3 'SELECT quorate.isolate(3)'
soon '^12$' live 1
soon '^1$' sql 1 'UPDATE t SET v = 1 RETURNING v'
shows '100 ms each way' sql 1 "SELECT quorate.delay(1, 2, '0.1 s')"
began=$(date +%s%3N)
soon '^2$' sql 1 'UPDATE t SET v = 2 RETURNING v'
[ $(($(date +%s%3N) - began)) -ge 200 ] || fail "a commit took less than a round trip"
shows healed demo heal 1 2
shows 'is drained' demo drain 2
shows 'node 2 [^l]*l [0-9.:]*  leads nothing  drained' demo status
shows "node 4 serves at 127.0.0.1:$(sql_port 4)" sql 1 "SELECT quorate.add('region=au,zone=x')"
shows '^4$' sql 4 "SELECT node_id FROM quorate.nodes WHERE sql_address = '127.0.0.1:$(sql_port 4)'"
shows 'off by -5000 ms' demo clock 4 -5000
soon 'FATAL.*clock' sql 4 'SELECT 1'
shows 'is right' sql 1 "SELECT quorate.clock(4, '0')"
soon '^2$' sql 4 'SELECT v FROM t'
shows 'is full' demo fill 4
soon '^full$' sql 1 'SELECT disk_space FROM quorate.nodes WHERE node_id = 4'
shows 'has space' demo unfill 4
soon '^ok$' sql 1 'SELECT disk_space FROM quorate.nodes WHERE node_id = 4'
shows 'is paused' sql 4 'SELECT quorate.pause(4)'
soon '^12$' live 1
shows 'node 4 runs' demo resume 4
soon '^2$' sql 4 'SELECT v FROM t'
shows 'is killed' sql 4 'SELECT quorate.kill(4)'
soon 'refused' sql 4 'SELECT 1'
shows '"id":4,"state":"killed"' demo state

export PGOPTIONS='-c statement_timeout=500'
soon 'timeout' sql 3 'SELECT 1'
shows 'timeout' sql 3 'SELECT quorate.status(); SELECT 1'
unset PGOPTIONS
shows 'processed: 2/2' pgbench -n -M prepared -t 2 -f <(echo 'SELECT quorate.status()') -h 127.0.0.1 -p "$(sql_port 3)" -U postgres postgres
shows 'healed' sql 3 'SELECT quorate.heal()'
soon '^2$' sql 3 'SELECT v FROM t'
soon '^1234$' live 1
shows '^isolate 3$' sql 1 "SELECT quorate.state() -> 'faults' -> 0 ->> 'words'"

# --- it stops with a paused node, and starts again from its directory ---
shows 'is paused' demo pause 2
demo_stop
demo_start --regions eu,us,asia
shows 'are lost' sql 1 "SELECT quorate.cut(1, 2, 'one-way')"
shows 'link 1 -> 2  cut.*link 2 -> 1  45 ms' demo status
shows 'healed' demo heal
shows 'node 4  up.*in au.*link 1 <-> 2  45 ms.*link 1 <-> 4  125 ms' demo status
soon '^region=eu,zone=eu-a region=us,zone=us-a region=asia,zone=asia-a region=au,zone=x$' \
  sql 1 "SELECT string_agg(locality, ' ' ORDER BY node_id) FROM quorate.nodes"
soon '^2$' sql 1 'SELECT v FROM t'

# --- a decommissioned node stays away, also after a restart ---
shows 'node 4 decommissioned' "$quorate" node decommission 4 --rpc "127.0.0.1:$(($(sql_port 1) + 100))"
soon 'refused' sql 4 'SELECT 1'
shows 'healed' demo heal
demo_stop
demo_start
shows 'there is no node 4' demo kill 4
shows "node 5 serves at 127.0.0.1:$(sql_port 5)" demo add
soon '^2$' sql 5 'SELECT v FROM t'
shows 'zone=b is lost, with nodes 2, 5;' sql 5 "SELECT quorate.lose('zone=b')"
soon 'node 1  up.*node 2  down.*node 3  up.*node 5  down' demo status
shows 'healed' demo heal
soon '^2$' sql 1 'SELECT v FROM t'
demo_stop
echo "demo controls: passed"
