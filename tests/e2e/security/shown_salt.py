"""shown_salt.py PORT USER: prints the salt with which the server begins SCRAM for that user."""
import socket
import struct
import sys


def sized(body: bytes) -> bytes:
    return struct.pack("!i", len(body) + 4) + body


def shown_salt(port: int, user: str) -> str:
    with socket.create_connection(("127.0.0.1", port), timeout=60) as client:
        answers = client.makefile("rb")

        def receive() -> bytes:
            kind, size = struct.unpack("!ci", answers.read(5))
            body = answers.read(size - 4)
            assert kind == b"R", body
            return body[4:]

        client.sendall(sized(b"\0\3\0\0user\0" + user.encode() + b"\0\0"))
        receive()
        first = b"n,,n=,r=nonce"
        client.sendall(b"p" + sized(b"SCRAM-SHA-256\0" + struct.pack("!i", len(first)) + first))
        return receive().decode().split(",")[1].removeprefix("s=")


print(shown_salt(int(sys.argv[1]), sys.argv[2]))
