"""Plays as much of a running node of an earlier release as a new node gets to see: the hello of a connection.

old_node.py record PORT FILE   keeps the hello of the first node that connects to PORT
old_node.py play PORT FILE     answers each connection to PORT with that hello, until it is killed
"""
import socket
import struct
import sys
from pathlib import Path

mode, port, file = sys.argv[1], int(sys.argv[2]), Path(sys.argv[3])
server = socket.create_server(("127.0.0.1", port))
if mode == "record":
    stream = server.accept()[0].makefile("rb")
    head = stream.read(12)  # the magic, the protocol and the length (runtime/real/tcp_network.h)
    file.write_bytes(head + stream.read(struct.unpack("<I", head[8:])[0]))
else:
    print("listening", flush=True)
    connections = []
    while True:
        connections.append(server.accept()[0])
        connections[-1].sendall(file.read_bytes())
