#!/bin/bash
# No built-in function, operator, aggregate or cast holds up its node or outlasts its timeout on large arguments.
#
#   large_arguments.sh           some of them
#   large_arguments.sh --hard    only the fixed list of calls that both other forms end with
#   large_arguments.sh --all     each, several times; see --help
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs_python psycopg2
http=127.0.0.1:$((base_port + 50))
node_flags="--http $http --cores 1"
cluster_start
/usr/bin/python3 -B large_arguments.py "$(sql_port 1)" "$http" "$@" || fail "large_arguments.py"
