#!/bin/bash
# An HTTP request whose empty chunked body arrives byte by byte. An assertion in Beast ended the node.
set -u
NODES=1 source "$(dirname "$0")/../fixture/cluster.bash"
port=$((base_port + 50))
node_flags="--http 127.0.0.1:$port" cluster_start
exec {http}<>"/dev/tcp/127.0.0.1/$port"
for piece in 'GET /metrics HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n' 0 '\r' '\n' '\r' '\n'; do
  sleep 0.2
  printf %b "$piece" >&$http
done
read -r -t "$(within 30)" _ status _ <&$http
expect "${status:-}" 200 "the answer's status"
