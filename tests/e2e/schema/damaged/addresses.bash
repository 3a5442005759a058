# For sourcing after cluster.bash. Data directories name their nodes' addresses, so these are always the same, and
# one script at a time has them.
exec {damaged_lock}>"${TMPDIR:-/tmp}/quorate-ports-damaged" && flock "$damaged_lock"
base_port=27000
rpc_port() { echo $((base_port + 50 + $1)); }
