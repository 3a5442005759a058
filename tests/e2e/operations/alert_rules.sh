#!/bin/bash
# The alert rules are valid, name only metrics that a node serves, and each has its entry in the manual. On made-up
# series each fires for its own fault and no other does. alerts.sh sees them fire on real nodes.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs promtool
needs_python yaml
node_flags="--http 127.0.0.1:$((base_port + 50))" cluster_start
/usr/bin/python3 -B alert_rules.py "$((base_port + 50))" "$cluster_dir" || fail alert_rules.py
echo "alert rules: passed"
