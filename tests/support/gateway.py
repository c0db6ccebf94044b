"""A reverse proxy before a node's RPC, which fails as nginx does."""

from __future__ import annotations

import contextlib
import http.client
import threading
import urllib.parse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Self

NODE_TIMEOUT_S = 5


class Gateway(ThreadingHTTPServer):
    """Passes each request on. It answers 502 if the node refuses or drops the connection, and 504
    if it is too slow. While `status` is set, it answers all requests with that."""

    daemon_threads = True

    def __init__(self, node_url: str) -> None:
        super().__init__(("127.0.0.1", 0), Forwarder)
        self.node = urllib.parse.urlsplit(node_url).netloc
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.status = 0
        self.status_without_node = 502  # HAProxy has 503
        self.requests = 0

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def ask_node(self, body: bytes) -> tuple[int, bytes]:
        self.requests += 1
        if self.status:
            return self.status, b""
        connection = http.client.HTTPConnection(self.node, timeout=NODE_TIMEOUT_S)
        try:
            connection.request("POST", "/", body, {"Content-Type": "application/json"})
            reply = connection.getresponse()
            return reply.status, reply.read()
        except TimeoutError:
            return 504, b""
        except OSError, http.client.HTTPException:
            return self.status_without_node, b""
        finally:
            connection.close()


class Forwarder(BaseHTTPRequestHandler):
    server: Gateway

    def log_message(self, *_: object) -> None:
        pass

    def do_POST(self) -> None:
        status, body = self.server.ask_node(self.rfile.read(int(self.headers["Content-Length"])))
        with contextlib.suppress(OSError):  # the agent has stopped waiting
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)
