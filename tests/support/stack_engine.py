"""A stand-in for a Docker Engine with one container like that of KIRA's Compose stack: its own
command only waits, and an exec has started the node. No process runs; the owner is told of the
node's stops and starts."""

import hashlib
import json
import re
import socketserver
import threading
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, unquote, urlsplit

NAME = "sekin-sekai-1"
FIRST_PID, NODE_PID = 4_200_001, 4_200_002  # above the kernel's limit, so no process has them
Answer = tuple[int, Any]
# It notes its arguments, knows `tag`, and prints a version for `run`.
CLIENT = """#!/bin/sh
cd "$(dirname "$0")" && echo "$*" >>calls
[ "$1" = --host ] || [ "$1" = --url ] && shift
[ "$2" != tag ] || echo "$3" >"tag-$4"
[ "$2" != run ] || echo v9
"""


def make_image_id(name: str) -> str:
    return f"sha256:{hashlib.sha256(name.encode()).hexdigest()}"


class StackEngine(socketserver.ThreadingUnixStreamServer):
    """Serves FOLDER/docker.sock, and writes the command FOLDER/docker."""

    daemon_threads = True

    def __init__(self, folder: Path, home: Path, words: list[str]) -> None:
        self.folder, self.home, self.socket_path = folder, home, folder / "docker.sock"
        self.words: list[str] | None = words  # of the exec that is the node; None: there is none
        self.node_line = "sekaid start --home /sekai"
        self.execs: list[list[str]] = []  # all that were asked for
        self.exit_code = 0  # of the latest of those
        self.programs = {"/scaller", "/sekaid", "/boot.sh"}
        self.images = {"sekai:first": make_image_id("first")}
        self.registry: dict[str, str] = {}  # what can be pulled
        self.security_options: list[str] = []
        self.neighbours: list[dict[str, Any]] = []  # further rows of `docker ps`
        self.on_node: Callable[[str], object] = lambda _: None  # gets "stop" or "start"
        self.containers: list[dict[str, Any]] = []
        self.created = 0
        self.create_container(NAME, {"Image": "sekai:first"})["State"] |= self.describe_run(True)
        (folder / "docker").write_text(CLIENT)
        (folder / "docker").chmod(0o755)
        super().__init__(str(self.socket_path), EngineHandler)
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def handle_error(self, *_: object) -> None:
        """A client can exit during a request."""

    def describe_run(self, is_running: bool) -> dict[str, Any]:
        started = f"2026-01-01T00:00:00.{len(self.execs):03}Z"
        return {"Running": is_running, "Pid": FIRST_PID * is_running, "StartedAt": started}

    def create_container(self, name: str, body: dict[str, Any]) -> dict[str, Any]:
        self.created += 1
        state = {"Paused": False, "Restarting": False, "ExitCode": 0, "Error": ""}
        policy = {"Name": "always", "MaximumRetryCount": 0}
        container: dict[str, Any] = {
            "Id": f"{self.created:064x}",
            "Name": f"/{name}",
            "Image": self.find_image(body["Image"]),
            "Path": "/scaller",
            "Args": ["wait"],
            "RestartCount": 0,
            "State": state | {"Running": False, "StartedAt": "0001-01-01T00:00:00Z"},
            "Config": {"Image": body["Image"], "Labels": body.get("Labels") or {}},
            "HostConfig": {"AutoRemove": False, "NetworkMode": "host", "RestartPolicy": policy},
            "Mounts": [{"Type": "bind", "Source": str(self.home), "Destination": "/sekai"}],
            "NetworkSettings": {"Networks": {}},
        }
        self.containers.append(container)
        return container

    def find_image(self, name: str) -> str | None:
        tag = self.folder / f"tag-{name}"
        name = tag.read_text().strip() if tag.exists() else name
        return name if name in self.images.values() else self.images.get(name)

    def find_container(self, name: str) -> dict[str, Any] | None:
        return next((one for one in self.containers if name in (one["Id"], one["Name"][1:])), None)

    def read_installed_image(self) -> str | None:
        container = self.find_container(NAME)
        return container["Image"] if container and self.words else None

    def run_exec(self, words: list[str]) -> None:
        """Only the agent's script stops the node, and only `start` starts it."""
        if words[0] == "sh" and len(words) == 4:  # it looks for a program
            self.exit_code = int(words[3] not in self.programs)
        elif words[0] == "sh":
            self.stop_node()
        elif words[1] == "start":
            self.words = words
            self.on_node("start")

    def stop_node(self) -> None:
        if self.words:
            self.on_node("stop")
        self.words = None

    def answer(self, method: str, path: str, query: dict[str, str], body: Any) -> Answer:
        rows = [{"Id": one["Id"], "Names": [one["Name"]]} for one in self.containers]
        fixed = {
            "/version": {"ApiVersion": "1.41"},
            "/info": {"SecurityOptions": self.security_options},
            "/containers/json": rows + self.neighbours,
        }
        if path in fixed:
            return 200, fixed[path]
        if path == "/containers/create":
            return 201, {"Id": self.create_container(query["name"], body)["Id"]}
        if path == "/images/create" and query["fromImage"] in self.registry:
            self.images[query["fromImage"]] = self.registry[query["fromImage"]]
            return 200, {"status": "Pulled"}
        if (found := re.fullmatch("/images/(.+)/json", path)) and self.find_image(found[1]):
            return 200, {"Id": self.find_image(found[1]), "Config": {}}
        if path == "/exec/node/json" and self.words:
            config = {"entrypoint": self.words[0], "arguments": self.words[1:]}
            return 200, {"Running": True, "Pid": NODE_PID, "ProcessConfig": config}
        if path == "/exec/new/json":
            return 200, {"Running": False, "ExitCode": self.exit_code}
        if path == "/exec/new/start":
            self.run_exec(self.execs[-1])
            return 200, {}
        name, _, verb = path.removeprefix("/containers/").partition("/")
        if container := self.find_container(name):
            return self.act(container, "remove" if method == "DELETE" else verb, query, body)
        return 404, {"message": f"No such object: {path}"}

    def act(self, container: dict[str, Any], verb: str, query: dict[str, str], body: Any) -> Answer:
        if verb == "json":
            return 200, container | {"ExecIDs": ["node"] if self.words else None}
        if verb == "top":
            rows = [["root", str(FIRST_PID), "1", "/scaller wait"]]
            rows += [["root", str(NODE_PID), "1", self.node_line]] if self.words else []
            top = {"Titles": ["UID", "PID", "PPID", "CMD"], "Processes": rows}
            return (200, top) if container["State"]["Running"] else (409, {"message": "stopped"})
        if verb == "exec":
            self.execs.append(body["Cmd"])
            return 201, {"Id": "new"}
        if verb in ("stop", "kill") and container["State"]["Running"]:
            self.stop_node()
        if verb in ("start", "stop", "kill"):
            container["State"] |= self.describe_run(verb == "start")
        elif verb == "rename":
            container["Name"] = f"/{query['name']}"
        elif verb == "update":
            container["HostConfig"]["RestartPolicy"] |= body["RestartPolicy"]
        elif verb == "remove":
            self.containers.remove(container)
        return 200, {}


class EngineHandler(BaseHTTPRequestHandler):
    server: StackEngine

    def do_GET(self) -> None:
        address = urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        status, answer = self.server.answer(
            self.command,
            re.sub(r"^/v[\d.]+", "", unquote(address.path)),
            {name: values[0] for name, values in parse_qs(address.query).items()},
            json.loads(body or "null"),
        )
        content = json.dumps(answer).encode() + b"\n"
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_POST = do_DELETE = do_GET

    def log_message(self, *_: Any) -> None:
        pass
