"""A host on which the node is a container. A stand-in answers the Engine's API and the command
`docker`; containers are processes."""

import asyncio
import hashlib
import json
import re
import struct
import time
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, unquote, urlsplit

from ..history import Actor, Version
from ..machine.clock import EPOCH_S, now
from ..machine.processes import Output, Process, list_children, show_control_group
from ..machine.puppets import Puppet
from .node import read_actor
from .node_log import NodeLog
from .supervisor import GRACE_S, Driver, Service

IMAGES = Path("/var/lib/docker/images")
NAME = "node"
RESTART_S = 3
LOST_STATUS = 255  # of a container that the Engine finds dead at its own start
Answer = tuple[int, Any]  # the HTTP status, and JSON or bytes


def make_id(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def format_time(at: float) -> str:
    return (
        time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(EPOCH_S + at)) + f".{int(at % 1 * 1e6):06}Z"
        if at
        else "0001-01-01T00:00:00Z"
    )


class Container:
    def __init__(self, engine: DockerDriver, name: str, config: dict[str, Any]) -> None:
        self.engine, self.name = engine, name
        engine.created += 1
        self.id = make_id(f"container {engine.created}")
        self.control_group = f"/system.slice/docker-{self.id}.scope"
        self.image = engine.find_image(config["Image"])
        self.host_config = config.pop("HostConfig")
        self.config = {**engine.describe_image(), "Labels": {}, "WorkingDir": "", **config}
        self.binary = IMAGES / self.image / "bin" / engine.binary_name
        self.log = NodeLog()
        self.output = Output(self.log.append)
        self.service = Service(engine.processes, self.spawn, RESTART_S)
        self.service.on_change = lambda: engine.announce(
            self, "start" if self.service.process and self.service.wanted else "die"
        )
        self.starts_with_host = False
        self.has_lost_power = False
        self.set_policy(self.host_config["RestartPolicy"])

    def spawn(self, by: Actor) -> Process:
        process = self.engine.spawn_container(self, by)
        show_control_group(process.pid, self.control_group)
        return process

    def set_policy(self, policy: dict[str, Any]) -> None:
        self.host_config["RestartPolicy"] = {"MaximumRetryCount": 0, **policy}
        self.service.restarts_itself = policy["Name"] not in ("no", "")

    def would_start_at_boot(self) -> bool:
        """With `always`, the Engine also starts a container that was stopped, if it has ever
        run."""
        policy = self.host_config["RestartPolicy"]["Name"]
        if policy == "always":
            return self.service.started_at > 0
        return self.service.wanted and self.service.restarts_itself

    @property
    def is_running(self) -> bool:
        return self.service.wanted or self.service.process is not None

    async def stop(self, grace_s: float = GRACE_S) -> None:
        self.engine.announce(self, "kill")
        await self.service.stop(grace_s)
        self.engine.announce(self, "stop")

    def inspect(self) -> dict[str, Any]:
        service, (program, *arguments) = self.service, self.engine.list_command()
        code = (
            0
            if service.process
            else service.exit_status
            if service.exit_status >= 0
            else 128 - service.exit_status
        )
        state = {
            "Running": self.is_running,
            "Paused": False,
            "Restarting": self.is_running and not service.process,
            "ExitCode": code,
            "Error": "",
            "StartedAt": format_time(service.started_at),
            "Pid": service.process.pid if service.process else 0,
        }
        return {
            "Id": self.id,
            "Name": f"/{self.name}",
            "Path": program,
            "Args": arguments,
            "State": state,
            "Image": f"sha256:{make_id(self.image)}",
            "RestartCount": service.restarts,
            "Config": self.config,
            "HostConfig": self.host_config,
            "Mounts": [{"Type": "bind", "Source": "/srv", "Destination": "/srv", "RW": True}],
            "NetworkSettings": {"Ports": {}, "Networks": {}},
        }

    def list_processes(self) -> Answer:
        if not self.service.process:
            return 409, {"message": f"Container {self.id} is not running"}
        first = self.service.process.pid
        rows = [["root", str(first), "1", " ".join(self.engine.list_command())]]
        rows += [
            [
                "root",
                str(node.puppet.pid),
                str(first),
                " ".join([str(node.puppet.binary), *node.puppet.arguments]),
            ]
            for node in self.engine.nodes.list_running()
            if node.puppet.pid in list_children(first)
        ]
        return 200, {"Titles": ["UID", "PID", "PPID", "CMD"], "Processes": rows}

    def read_log(self, since: float) -> bytes:
        return b"".join(
            struct.pack(">BxxxI", 1, len(line.encode()) + 1) + line.encode() + b"\n"
            for line in self.log.list_lines(since)[-500:]
        )


class DockerDriver(Driver):
    policy = "unless-stopped"  # as DOCKER.md advises

    async def install(self, first: Version) -> str:
        self.images: list[str] = []
        self.tags: dict[str, str] = {}  # further names of images
        self.containers: list[Container] = []
        self.created = 0
        self.listeners: list[asyncio.StreamWriter] = []
        self.connections: set[object] = set()
        self.server = await asyncio.start_unix_server(self.serve, "/run/docker.sock")
        self.puppets.add_command("docker", self.run_docker)
        target = self.stage(first)
        self.switch_by_hand(target)
        await self.start_by_hand()
        return target

    def list_command(self) -> list[str]:
        """Returns the command of each image."""
        return [self.binary_name, *self.arguments]

    def list_variables(self) -> list[str]:
        return []

    def describe_image(self) -> dict[str, list[str]]:
        return {
            "Entrypoint": self.list_command()[:1],
            "Cmd": self.list_command()[1:],
            "Env": self.list_variables(),
        }

    def spawn_container(self, container: Container, by: Actor) -> Process:
        return self.spawn_node(container.binary, by, container.output.writer)

    def stage(self, version: Version) -> str:
        self.write_version(IMAGES / version.name, version)
        self.images.append(version.name)
        return f"node:{version.name}"

    def find_image(self, reference: str) -> str:
        found = next(
            (
                name
                for name in self.images
                if reference == f"node:{name}" or reference.endswith(make_id(name))
            ),
            "",
        )
        return self.tags.get(reference, found)

    def find_container(self, reference: str) -> Container | None:
        return next(
            (
                container
                for container in self.containers
                if reference in (container.name, container.id)
            ),
            None,
        )

    def find_binary(self) -> Path:
        container = self.find_container(NAME)
        return container.binary if container else IMAGES / "none"

    def switch_by_hand(self, target: str) -> None:
        self.containers = [container for container in self.containers if container.name != NAME]
        host_config = {
            "NetworkMode": "host",
            "AutoRemove": False,
            "Binds": ["/srv:/srv"],
            "RestartPolicy": {"Name": self.policy},
        }
        self.containers.append(Container(self, NAME, {"Image": target, "HostConfig": host_config}))

    async def stop_by_hand(self) -> None:
        for container in list(self.containers):
            if container.is_running:
                await container.stop()

    async def start_by_hand(self) -> None:
        if container := self.find_container(NAME):
            container.service.start(Actor.OPERATOR)

    def power_off(self) -> None:
        for container in self.containers:
            container.starts_with_host = container.would_start_at_boot()
            container.has_lost_power = bool(container.service.process)
            container.service.give_up()

    def boot(self) -> None:
        for container in self.containers:
            if container.has_lost_power:
                container.service.exit_status = LOST_STATUS
            if container.starts_with_host:
                container.service.start(Actor.SUPERVISOR)

    async def run_docker(self, puppet: Puppet) -> int:
        if words := next(
            (
                puppet.arguments[at:]
                for at, word in enumerate(puppet.arguments[:3])
                if word in ("tag", "run")
            ),
            None,
        ):
            return self.use_image(puppet, words)
        verb, container = puppet.arguments[0], self.find_container(puppet.arguments[-1])
        if (
            verb == "rename"
            and (renamed := self.find_container(puppet.arguments[1]))
            and not container
        ):
            renamed.name = puppet.arguments[2]
            return 0
        if not container:
            puppet.say(f"Error response from daemon: No such container: {puppet.arguments[-1]}")
            return 1
        if verb in ("stop", "restart"):
            await container.stop()
        if verb in ("start", "restart"):
            container.service.start(read_actor(puppet.environment))
        if verb == "logs":
            puppet.say("\n".join(container.log.list_lines()[-50:]))
        return 0

    def use_image(self, puppet: Puppet, words: list[str]) -> int:
        """Plays `docker tag IMAGE TAG` and `docker run ... IMAGE version`."""
        image = self.find_image(words[-2])
        if not image:
            puppet.say(f"Error response from daemon: No such image: {words[-2]}")
            return 125 if words[0] == "run" else 1
        if words[0] == "tag":
            self.tags[words[-1]] = image
        else:
            puppet.say(self.recorder.history.versions[image].software)
        return 0

    # --- the Engine's API ---

    def announce(self, container: Container, action: str) -> None:
        event = {
            "Type": "container",
            "Action": action,
            "Actor": {"ID": container.id, "Attributes": {"name": container.name, "signal": "15"}},
        }
        for listener in self.listeners:
            if container.name == NAME and not listener.is_closing():
                listener.write(json.dumps(event).encode() + b"\n")

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.connections.add(asyncio.current_task())
        try:
            while True:
                await self.serve_request(reader, writer)
        except asyncio.IncompleteReadError, ConnectionError:
            writer.close()
            self.connections.discard(asyncio.current_task())

    async def serve_request(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        head = (await reader.readuntil(b"\r\n\r\n")).decode()
        method, address = head.split()[:2]
        length = re.search(r"(?i)content-length: *(\d+)", head)
        body = await reader.readexactly(int(length[1])) if length else b""
        path = re.sub(r"^/v[\d.]+", "", unquote(urlsplit(address).path))
        if path == "/events":
            writer.write(
                b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: close\r\n\r\n"
            )
            self.listeners.append(writer)
            return
        query = {name: values[0] for name, values in parse_qs(urlsplit(address).query).items()}
        status, answer = await self.answer_request(
            method, path, query, json.loads(body) if body else {}
        )
        if method != "GET":
            self.recorder.log(
                "docker",
                f"{method} "
                f"{re.sub(r'([0-9a-f]{12})[0-9a-f]{52}', lambda found: found[1], address)}: "
                f"{status}",
            )
        data = answer if isinstance(answer, bytes) else json.dumps(answer).encode()
        writer.write(
            (
                f"HTTP/1.1 {status} -\r\nContent-Type: application/json\r\n"
                f"Content-Length: {len(data)}\r\n\r\n"
            ).encode()
            + data
        )

    async def answer_request(
        self, method: str, path: str, query: dict[str, str], body: dict[str, Any]
    ) -> Answer:
        if path == "/version":
            return 200, {"ApiVersion": "1.41", "Version": "20.10.24"}
        if path == "/containers/json":
            return 200, [
                {"Id": one.id, "Names": [f"/{one.name}"], "HostConfig": {"NetworkMode": "host"}}
                for one in self.containers
                if "all" in query or one.is_running
            ]
        if path == "/containers/create":
            return self.create_container(query["name"], body)
        if (found := re.fullmatch(r"/images/(.+)/json", path)) and (
            image := self.find_image(found[1])
        ):
            return 200, {
                "Id": f"sha256:{make_id(image)}",
                "RepoTags": [f"node:{image}"],
                "Config": self.describe_image(),
            }
        if (found := re.fullmatch(r"/containers/([^/]+)/?(\w*)", path)) and (
            container := self.find_container(found[1])
        ):
            return await self.act_on_container(
                container, "remove" if method == "DELETE" else found[2], query, body
            )
        return 404, {"message": f"No such object: {path}"}

    def create_container(self, name: str, config: dict[str, Any]) -> Answer:
        if self.find_container(name):
            return 409, {"message": f'Conflict. The container name "/{name}" is already in use'}
        if not self.find_image(config["Image"]):
            return 404, {"message": f"No such image: {config['Image']}"}
        self.containers.append(Container(self, name, config))
        return 201, {"Id": self.containers[-1].id}

    async def act_on_container(
        self, container: Container, action: str, query: dict[str, str], body: dict[str, Any]
    ) -> Answer:
        if action == "json":
            return 200, container.inspect()
        if action == "top":
            return container.list_processes()
        if action == "logs":
            return 200, container.read_log(float(query.get("since", 0)))
        if action in ("start", "stop") and container.is_running == (action == "start"):
            return 304, b""
        if action == "start" and self.nodes.take_start_failure(Actor.STAGGER):
            return 500, {
                "message": (
                    "driver failed programming external connectivity on endpoint node: "
                    "port is already allocated"
                )
            }
        if action == "start":
            container.service.start(Actor.STAGGER)
        elif action == "stop":
            await container.stop(int(query.get("t", 10)))
        elif action == "kill" and container.service.process:
            await container.stop(0)
        elif action == "update":
            container.set_policy(body["RestartPolicy"])
            return 200, {"Warnings": []}
        elif action == "rename" and not self.find_container(query["name"]):
            self.announce(container, "rename")
            container.name = query["name"]
        elif action == "remove" and not container.is_running:
            self.announce(container, "destroy")
            self.containers.remove(container)
        else:
            self.recorder.log("docker", f"refuses '{action}' at {now():.1f}")
            return 409, {"message": f"cannot {action} the container {container.name}"}
        return 204, b""


class AlwaysDockerDriver(DockerDriver):
    policy = "always"
