#!/bin/bash
# A real Prometheus watches real nodes, with the shipped rules and shorter waits. Each fault raises its alerts and no
# others, and all are quiet again after the repair.
set -u
source "$(dirname "$0")/../fixture/demo.bash"
needs prometheus
needs_python yaml
demo_start
# A node of its own, in a job of its own, has the certificate that is about to expire.
"$quorate" cert ca --certs "$cluster_dir/certs" >/dev/null
"$quorate" cert node --certs "$cluster_dir/certs" 127.0.0.1 >/dev/null
"$quorate" start --single --data "$cluster_dir/lone" --certs "$cluster_dir/certs" --sql "127.0.0.1:$(sql_port 180)" \
  --rpc "127.0.0.1:$(sql_port 181)" --http "127.0.0.1:$(sql_port 182)" >"$cluster_dir/lone.log" 2>&1 &
node_pid[lone]=$!
/usr/bin/python3 -B alerts.py "$quorate" "$base_port" "$cluster_dir" "${node_pid[lone]}" || fail alerts.py
demo_stop
echo "alerts: passed"
