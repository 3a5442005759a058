#!/bin/bash
# Nodes with default flags in memory cgroups, under 1,000 connections that write, sort, hold cursors and send huge
# statements at random. No node may die, and a small client's p99 must stay under a second.
#   memory_load.sh [--limit MB] [--seconds N] [--nodes N] [--connections N] [--seed N] [--only KIND...]
# It needs the right to make a memory cgroup below its own.
set -u
arguments=("$@")
limit=512 NODES=1
while [ $# -gt 0 ]; do
  case $1 in --limit) limit=$2 ;; --nodes) NODES=$2 ;; esac
  shift
done
source "$(dirname "$0")/../e2e/fixture/cluster.bash"
needs_python psycopg2
ulimit -Sn "$(ulimit -Hn)"

if own=$(grep -E '^[0-9]+:memory:' /proc/self/cgroup); then
  parent=/sys/fs/cgroup/memory${own#*:memory:} limit_file=memory.limit_in_bytes
else
  parent=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup) limit_file=memory.max
fi
groups=()
trap '(cluster_remove); outcome=$?; wait; [ ${#groups[@]} = 0 ] || rmdir "${groups[@]}"; [ $outcome = 0 ] || exit $outcome' EXIT
program=$quorate
for n in $(seq "$nodes"); do
  group=$parent/quorate-load-$$-$n
  mkdir "$group" 2>/dev/null && groups+=("$group") && echo $((limit << 20)) 2>/dev/null >"$group/$limit_file" ||
    skip "this user cannot make a memory cgroup"
  printf '#!/bin/sh\necho $$ >%s/cgroup.procs && exec %s "$@"\n' "$group" "$program" >"$cluster_dir/limited$n"
  chmod +x "$cluster_dir/limited$n"
  quorate=$cluster_dir/limited$n node_start "$n"
done
cluster_init
wait_replicated

servers=()
for n in $(seq "$nodes"); do servers+=("$(sql_port "$n"):${node_pid[$n]}"); done
/usr/bin/python3 -Bu memory_load.py --servers "${servers[@]}" --logs "$cluster_dir"/n*.log "${arguments[@]}" || fail "memory_load.py"
! grep defect "$cluster_dir"/n*.log || fail "a lack of memory counts as a defect"
echo "memory load: passed"
