"""A snapshot download that blocks the leader's step-down."""

import socket
import ssl


from .base import check

DOWNLOAD = "sys/storage/raft/snapshot"


class SlowDownload:
    """A snapshot download whose reader has gone to lunch: it holds the leader until it is closed."""

    def __init__(self, cluster):
        leader = cluster.node(cluster.leader_ordinal())
        plain = socket.socket()
        # Small, so that the server soon has nowhere to put its bytes.
        plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        plain.settimeout(10)
        plain.connect((leader.address, 8200))
        tls = ssl.create_default_context(cadata=cluster.ca)
        self._stream = tls.wrap_socket(plain, server_hostname=leader.host)
        self._stream.sendall(f"GET /v1/{DOWNLOAD} HTTP/1.1\r\nHost: {leader.host}\r\n"
                             f"X-Vault-Token: {cluster.token()}\r\n\r\n".encode())
        first = self._stream.recv(512)
        check(first.startswith(b"HTTP/1.1 200"), f"the download was answered with {first[:80]!r}")

    def close(self):
        """Hang up."""
        self._stream.close()
