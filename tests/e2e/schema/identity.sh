#!/bin/bash
# Sessions, subscriptions and slots keep to their database and role when names change or are used again.
set -u
source "$(dirname "$0")/../fixture/cluster.bash"
needs python3
cluster_start
python3 identity.py "$(sql_port 1),$(sql_port 2),$(sql_port 3)" || fail "identity.py"
echo "identity: passed"
