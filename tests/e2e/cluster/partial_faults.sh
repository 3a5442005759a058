#!/bin/bash
# The clients of healthy nodes wait at most five seconds while the leaseholder is deaf, lacks a link, has a blocked port
# or stalls. Each node advertises a port of partial_faults.py, which passes the bytes on or holds them back.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs_python psycopg2
node_join=127.0.0.1:$((base_port + 51)),127.0.0.1:$((base_port + 52)),127.0.0.1:$((base_port + 53))
for i in 1 2 3; do node_flags="--advertise 127.0.0.1:$((base_port + 50 + i)) --cores 2 --spread always" node_start "$i"; done
/usr/bin/python3 partial_faults.py "$quorate" "$base_port" "${node_pid[1]}" "$(within 5)" &
faults=$!
cluster_init
wait "$faults" || fail "partial_faults.py"
# The links have ended with that program, which has verified the data.
verify_at_end=
echo "partial faults: passed"
