#!/bin/bash
# Nodes that are configured only by the variables of the Kubernetes manifest, each in a network namespace, form a
# cluster by themselves, and come back when all restart on new addresses. image.sh runs the real image.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
needs ip unshare nsenter curl
needs_python yaml
isolated=(unshare --net --mount --pid --fork --kill-child --mount-proc)
[ "$(id -u)" = 0 ] || isolated+=(--map-root-user)
"${isolated[@]}" true 2>/dev/null || skip "this user cannot make namespaces"
verify_at_end=
"${isolated[@]}" /usr/bin/python3 -B containers.py "$quorate" "$cluster_dir" || fail containers.py
echo "containers: passed"
