#!/bin/bash
# No built-in function, aggregate, operator, cast or collation holds up its node, outlives its timeout or passes the
# memory limit on large arguments.
#
#   large_arguments.sh           a sample of them
#   large_arguments.sh --hard    only the fixed list of calls that both other forms end with
#   large_arguments.sh --all     each, many times, as the soak does; see --help
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs_python psycopg2
http=127.0.0.1:$((base_port + 50))
# As for a node with 512 MB. One call may take three quarters of that.
node_flags="--http $http --cores 1 --sql-memory 128MB --store-memory 64MB"
cluster_start
/usr/bin/python3 -B large_arguments.py "$(sql_port 1)" "$http" "${node_pid[1]}" 384 "$@" || fail "large_arguments.py"
