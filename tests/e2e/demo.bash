# For sourcing: a `quorate demo` whose node N has the port that `sql N` of cluster.bash uses.
#   demo_start FLAG...          returns when it serves
#   demo_stop                   after quorate.verify()
#   demo WORD...                gives it a command
#   shows PATTERN COMMAND...    the command's output must match
#   soon PATTERN COMMAND...     the same, tried for a while
source "${BASH_SOURCE%/*}/cluster.bash"
demo() { "$quorate" demo --port "$(sql_port 1)" "$@"; }
shows() {
  local out
  out=$("${@:2}" 2>&1)
  [[ $out =~ $1 ]] || fail "${*:2}: expected \"$1\", got \"$out\""
}
soon() {
  local end=$((SECONDS + $(within 60)))
  while [ $SECONDS -lt $end ]; do
    [[ $("${@:2}" 2>&1) =~ $1 ]] && return
    sleep 0.2
  done
  shows "$@"
}
demo_start() {
  "$quorate" demo --no-psql -v --port "$(sql_port 1)" --data "$cluster_dir/demo" "$@" >>"$cluster_dir/demo.log" 2>&1 &
  node_pid[0]=$!
  verify_at_end=yes
  soon "node 1  up" demo status
}
demo_stop() {
  cluster_verify_last 1 2 3
  kill "${node_pid[0]}"
  wait "${node_pid[0]}" || fail "the demo's exit code is $?"
  unset 'node_pid[0]'
}
