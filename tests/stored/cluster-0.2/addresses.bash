# For sourcing after cluster.bash. The directories remember their peers' addresses, and a node waits 30 s for peers that
# are not there. So the addresses are always the same, and one script at a time has them.
exec {stored_cluster_lock}>"${TMPDIR:-/tmp}/quorate-ports-cluster-0.2" && flock "$stored_cluster_lock"
rpc_port() { echo $((27100 + $1)); }
