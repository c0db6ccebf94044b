"""A TCP relay that a test can unplug."""

import contextlib
import socket
import threading

from tests.real.network import HOST


class Cable:
    """Relays the connections to a port while it is plugged in."""

    def __init__(self, port: int, node_port: int) -> None:
        self.listener, self.node_port = socket.create_server((HOST, port)), node_port
        self.is_plugged = True
        threading.Thread(target=self.accept_peers, daemon=True).start()

    def accept_peers(self) -> None:
        while True:
            outer = self.listener.accept()[0]
            try:
                inner = socket.create_connection((HOST, self.node_port))
            except OSError:
                outer.close()
                continue
            for ends in ((outer, inner), (inner, outer)):
                threading.Thread(target=self.relay, args=ends, daemon=True).start()

    def relay(self, source: socket.socket, sink: socket.socket) -> None:
        with source, contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while (data := source.recv(1 << 16)) and self.is_plugged:
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)
