"""The docker driver against a stand-in for the Docker Engine that answers badly: garbled, cut off, huge, in pieces, slowly,
never. What a real one does is for tests/runtime/test_runtime_docker.py.

    RUNTIME_TOOL=build/dev/tests/runtime_tool python3 -m tests.runtime.test_runtime_docker_faults [TEST...]
"""
import copy
import fcntl
import json
import os
import random
import shlex
import shutil
import socket
import socketserver
import subprocess
import tempfile
import threading
import time
import unittest
from pathlib import Path

from tests.support.net import poll
from tests.support.runtime_case import AT_ONCE, TOOL, Tool

SEED = int(os.environ.get("DOCKER_SEED", "1"))
MUTATIONS = 400
VERSION = {"ApiVersion": "1.41", "MinAPIVersion": "1.12"}
NONE = {"message": "No such container"}
INSPECTED = {
    "Id": "ab" * 32, "Name": "/node", "Image": "sha256:" + "cd" * 32, "RestartCount": 0,
    "State": {"Status": "exited", "Running": False, "Paused": False, "Restarting": False, "ExitCode": 0, "Error": "",
              "StartedAt": "2026-11-22T02:03:44.056770348Z", "Health": {"Status": "healthy"}},
    "HostConfig": {"AutoRemove": False, "NetworkMode": "host", "RestartPolicy": {"Name": "always", "MaximumRetryCount": 0},
                   "Binds": ["/a:/b"], "Links": ["/x:/node/y"], "Mounts": [{"Type": "volume", "Target": "/m"}]},
    "Config": {"Image": "node:v1", "Labels": {"a": "b"}, "Env": ["A=1"], "Cmd": ["x"], "Hostname": "abababababab"},
    "Mounts": [{"Type": "volume", "Name": "v", "Destination": "/m", "RW": True}],
    "NetworkSettings": {"Networks": {"one": {"Aliases": ["abababababab", "z"]}}},
}


def answer(status, body, head=""):
    raw = body if isinstance(body, bytes) else json.dumps(body).encode()
    return ("HTTP/1.1 %d X\r\nContent-Type: application/json\r\n%sContent-Length: %d\r\n\r\n" % (
        status, head, len(raw))).encode() + raw


class Engine:
    """Answers by `rules`, a list of (part of the request's first line, bytes or a function of connection and line)."""

    def __init__(self, path):
        self.path, self.rules, self.lines, self.body = path, [], [], b""
        engine = self

        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                try:
                    while engine.serve(self):
                        pass
                except OSError:
                    pass

        class Server(socketserver.ThreadingMixIn, socketserver.UnixStreamServer):
            daemon_threads, request_queue_size = True, 64

        self.ended = threading.Event()
        self.server = Server(path, Handler)
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def serve(self, handler):
        line = handler.rfile.readline().decode()
        if not line:
            return False
        size = 0
        while (head := handler.rfile.readline()) not in (b"\r\n", b""):
            if head.lower().startswith(b"content-length:"):
                size = int(head.split(b":")[1])
        self.body = handler.rfile.read(size)
        self.lines.append(line.split(" HTTP")[0])
        for part, what in [*self.rules, ("/events", self.hang), ("/version", answer(200, VERSION)),
                           (".stagger-previous/json", answer(404, NONE)), ("/containers/node/json", answer(200, INSPECTED)),
                           ("", answer(500, {"message": "unexpected"}))]:
            if part in line:
                if callable(what):
                    return what(handler.connection)
                handler.connection.sendall(what)
                return True
        return False

    def hang(self, _):
        self.ended.wait()
        return False

    def close(self):
        self.ended.set()
        self.server.shutdown()
        self.server.server_close()


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="stagger-docker-faults-")
        self.engine = Engine(os.path.join(self.folder, "docker.sock"))
        self.tools = []

    def tearDown(self):
        for tool in self.tools:
            if not tool.process.stdout.closed:
                self.assertEqual(tool.quit(), 0, tool.lines)
        self.engine.close()
        shutil.rmtree(self.folder)

    def tool(self, *flags, environment=None):
        self.tools.append(Tool(self.folder, "--runtime=docker", "--docker-socket=" + self.engine.path,
                               "--docker-container=node", *flags, environment=environment or AT_ONCE))
        return self.tools[-1]

    def stop_with(self, rules, *words, environment=None):
        """A STOP that fails with these words."""
        self.engine.rules = rules
        tool = self.tool(environment=environment)
        ended = tool.step("stop")
        self.assertTrue(ended and ended.startswith("ended stop failed"), (rules, tool.lines))
        for word in words:
            self.assertIn(word, ended)
        self.assertEqual(tool.quit(), 0)


class Home(Case):
    def setUp(self):
        super().setUp()
        self.home = Path(self.folder, "home")
        (self.home / "data/state.db").mkdir(parents=True)
        (self.home / "data/state.db/LOCK").touch()

    def test_a_paused_container_is_no_stranger(self):
        paused = {**INSPECTED, "State": {**INSPECTED["State"], "Status": "paused", "Running": True, "Paused": True}}
        self.engine.rules = [("/containers/node/json", answer(200, paused))]
        tool = self.tool(f"--process-home={self.home}")
        tool.until("changed down")
        with open(self.home / "data/state.db/LOCK", "w", encoding="ascii") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            tool.step("start")
        self.assertTrue([line for line in self.engine.lines if line.endswith("/unpause")], tool.lines)

    def test_a_backup_names_the_image(self):
        tool = self.tool(f"--process-home={self.home}")
        tool.ask("aim node:v2", "aimed")
        self.assertIn(" ok ", tool.step("stop"))
        tool.step("reinit")  # this Engine creates nothing, but the backup comes first
        conf = Path(self.folder, "agent.conf")
        conf.write_text(f"[runtime]\ndriver = docker\n[process]\nhome = {self.home}\n")
        words = [TOOL, "backup", "list", "--json", f"--config={conf}"]
        listed = json.loads(subprocess.run(words, capture_output=True, check=True).stdout.splitlines()[0])["backups"]
        self.assertEqual([one["version"] for one in listed], [INSPECTED["Image"]], tool.lines)


class Upgrades(Case):
    """What tests/fleet/fork.py does with a real engine."""

    def test_a_program_beside_the_node(self):
        node = {**INSPECTED, "Path": "/sekaid", "Args": ["start", "--home", "/root"],
                "Config": {**INSPECTED["Config"], "User": "7:7"}}
        tool = self.tool()
        tool.until("changed down")
        self.assertIn("process.home is not set", tool.ask("beside v2", "fault", "beside"))
        tool.quit()
        tool = self.tool("--process-home=" + self.folder)
        tool.until("changed down")
        self.assertIn("set docker.program", tool.ask("beside v2", "fault", "beside"))
        self.engine.rules = [("/containers/node/json", answer(200, node))]
        self.assertIn(" ok ", tool.step("stop"))
        words = shlex.split(tool.ask("beside v2 beta", "fault", "beside"))
        for word in ("--pull=never", "--network=none", "--user=7:7", "--volumes-from=node", "--entrypoint=/sekaid",
                     f"--mount=type=bind,source={self.folder},target={self.folder}"):
            self.assertIn(word, words)
        self.assertEqual(words[-1], "upgrade:v2-beta")
        self.assertEqual(shlex.split(tool.ask("beside " + INSPECTED["Image"], "fault", "beside"))[-1], INSPECTED["Image"])

    def test_what_a_plan_names(self):
        """It is fetched by its own name, and gets that of the upgrade."""
        docker, said = Path(self.folder, "docker"), Path(self.folder, "said")
        docker.write_text(f'#!/bin/sh\necho "$@" >>{said}\n')
        docker.chmod(0o700)
        words = shlex.split(self.tool().ask("fetch v2 example.org/node@sha256:ab", "fetch", "fault"))
        subprocess.run(words[1:], check=True, env={**os.environ, "PATH": f"{self.folder}:{os.environ['PATH']}"})
        at = f"--host=unix://{self.engine.path}"
        self.assertEqual(said.read_text().splitlines(), [f"{at} pull --quiet example.org/node@sha256:ab",
                                                         f"{at} tag example.org/node@sha256:ab upgrade:v2"])

    def test_an_image_is_never_fetched(self):
        """What somebody else has published under its name is not what was voted for."""
        self.engine.rules = [("/images/", answer(404, NONE))]
        tool = self.tool()
        self.assertIn("upgrade:v2 is not on this host", tool.ask("upgrade reinit v2", "ended reinit failed"))
        self.assertFalse([line for line in self.engine.lines if line.startswith("POST")])


class Waiting:
    """A container as in KIRA's stack: its own command waits, and the node is started in it by `docker exec`."""

    def __init__(self, engine, words=("/scaller", "start"), line="sekaid start --home /sekai"):
        self.words, self.line, self.up, self.runs = list(words), line, True, True
        self.own, self.parent = ["/scaller", "wait"], "9"
        self.engine, self.did, self.asked, self.deaf = engine, [], [], False
        engine.rules = [(part, self.answer(what)) for part, what in (
            ("/containers/node/top", self.top), ("/exec/e1/json", self.exec), ("/containers/node/exec", self.make),
            ("/exec/e2/start", self.run), ("/stop?", self.stop), (f"/{INSPECTED['Id']}/start", self.start),
            ("/containers/node/json", self.inspect), ("/containers/json", lambda: (200, [])),
            ("/images/", lambda: (200, {"Id": INSPECTED["Image"]})))]

    @staticmethod
    def answer(what):
        def send(connection):
            connection.sendall(answer(*what()))
            return True
        return send

    def inspect(self):
        return 200, {**INSPECTED, "Path": self.own[0], "Args": self.own[1:], "ExecIDs": ["e1"] if self.runs else None,
                     "State": {**INSPECTED["State"], "Running": self.up, "Pid": 10 if self.up else 0}}

    def top(self):
        lines = [["7", "10", "9", " ".join(self.own)]] + ([["7", "20", self.parent, self.line]] if self.runs else [])
        return (200, {"Titles": ["UID", "PID", "PPID", "CMD"], "Processes": lines}) if self.up else (409, {"message": "it is stopped"})

    def exec(self):
        return 200, {"Running": self.runs, "Pid": 20, "ProcessConfig": {
            "entrypoint": self.words[0], "arguments": self.words[1:], "user": "7", "privileged": False, "tty": False}}

    def make(self):
        self.asked = json.loads(self.engine.body)
        return 201, {"Id": "e2"}

    def run(self):
        self.did.append("end" if self.asked["Cmd"][0] == "sh" else " ".join([self.asked.get("User", ""), *self.asked["Cmd"]]))
        self.runs = self.did[-1] != "end" or self.deaf
        return 200, b""

    def stop(self):
        self.did.append("stop")
        self.up = self.runs = False
        return 204, b""

    def start(self):
        self.did.append("start")
        self.up = True
        return 204, b""


class Inside(Case):
    def ends(self, tool, step, *parts, how="ok"):
        ended = tool.step(step)
        self.assertTrue(ended.startswith(f"ended {step} {how}"), tool.lines)
        for part in parts:
            self.assertIn(part, ended)

    def test_it_is_started_as_it_was(self):
        """Also by an agent that has only what the one before has kept."""
        node = Waiting(self.engine)
        tool = self.tool()
        self.assertIn("can be created anew", tool.ask("check ", "checked ok", "checked failed"))
        self.assertEqual(node.did, [])
        self.ends(tool, "stop")
        self.assertEqual(node.did, ["end", "stop"])
        self.assertEqual(tool.ask("node", "node "), "node unseen")
        tool.kill()
        self.tools.remove(tool)
        tool = self.tool()
        self.ends(tool, "start", "and the node in it")
        self.assertEqual(node.did, ["end", "stop", "start", "7 /scaller start"])
        self.assertEqual(tool.ask("node", "node "), "node seen")
        self.ends(tool, "start")  # it runs already
        self.assertEqual(len(node.did), 4)

    def test_a_maintenance_that_begins_after_the_container_has_started(self):
        node, mark = Waiting(self.engine), Path(self.folder, "maintenance")
        tool = self.tool()
        self.ends(tool, "stop")
        self.engine.rules.insert(0, (f"/{INSPECTED['Id']}/start", node.answer(lambda: mark.touch() or node.start())))
        tool.ask("step start", "progress it is not started: it is stopped for maintenance")
        self.assertEqual(node.did, ["end", "stop", "start"])
        mark.unlink()
        self.assertIn("ended start ok", tool.until("ended"))
        self.assertEqual(node.did[3:], ["7 /scaller start"])

    def test_it_is_seen_while_it_is_looked_at(self):
        """The Engine does not answer the next look, and nobody concludes from that that the node is gone."""
        Waiting(self.engine)
        tool = self.tool()
        self.ends(tool, "start")
        self.engine.rules.insert(0, ("/top", self.engine.hang))
        looks = len(self.engine.lines)
        while not any("/top" in line for line in self.engine.lines[looks:]):
            self.assertEqual(tool.ask("node", "node "), "node seen")
            time.sleep(0.05)
        self.assertEqual(tool.ask("node", "node "), "node seen")

    def test_it_does_not_listen(self):
        node = Waiting(self.engine)
        node.deaf = True
        self.ends(self.tool("--docker-grace=0s"), "stop")
        self.assertEqual(node.did, ["end", "stop"])

    def test_nobody_knows_how(self):
        """Somebody's shell has started it, or it is down: nothing is touched, and the sentence names the setting."""
        node = Waiting(self.engine, ["bash"])
        for runs in (True, False):
            node.runs = runs
            tool = self.tool()
            self.assertIn("set docker.start", tool.ask("check ", "checked failed", "checked ok"))
            self.ends(tool, "stop", "set docker.start", how="failed")
            self.ends(tool, "start", "docker.start")  # the container runs, and is no reason to go back to the one before
            self.assertEqual(tool.ask("node", "node "), "node " + ("seen" if runs else "unseen"))
            self.assertEqual(node.did, [])
        tool = self.tool("--docker-start=/scaller start --restart 5")
        self.assertIn("can be created anew", tool.ask("check ", "checked ok", "checked failed"))
        self.ends(tool, "start", "and the node in it")
        self.assertEqual(node.did, [" /scaller start --restart 5"])

    def test_what_has_set_the_home_up_is_not_repeated(self):
        node = Waiting(self.engine, ["/scaller", "join", "--remote-signer"])
        tool = self.tool()
        self.ends(tool, "stop")
        self.ends(tool, "start", "and the node in it")
        self.assertEqual(node.did, ["end", "stop", "start", "7 /scaller start"])
        self.assertEqual(json.loads(Path(self.folder, "docker-start").read_text())["program"], "/sekaid")

    def test_what_an_earlier_release_has_saved_is_judged_too(self):
        for saved, runs, did in ((["/scaller", "join"], False, [" /scaller start"]), (["/boot.sh", "start"], False, []), (["/boot", "start"], True, [])):
            node = Waiting(self.engine, saved)
            node.runs = runs
            Path(self.folder, "docker-start").touch(0o600)
            Path(self.folder, "docker-start").write_text(json.dumps({"container": "node", "exec": {"Cmd": saved}, "program": ""}))
            tool = self.tool()
            self.assertIn("can be created anew" if did else "set docker.start", tool.ask("check ", "checked"))
            self.ends(tool, "start")
            self.assertEqual(node.did, did)
            tool.quit()

    def test_a_script_is_not_repeated_even_by_force(self):
        """It does not matter whether the container's own command is known to wait."""
        node = Waiting(self.engine, ["/boot.sh"])
        node.own = ["supervisord"]
        tool = self.tool()
        tool.say("force")
        self.assertIn("can be created anew", tool.ask("check ", "checked"))
        self.ends(tool, "stop", "set docker.start", how="failed")
        tool.say("force")
        self.ends(tool, "stop")
        self.ends(tool, "start")
        self.assertEqual(node.did, ["end", "stop", "start"])

    def test_a_command_that_only_looks_like_a_start_replaces_none(self):
        """Each runs while the node is down."""
        for words in (["cosmovisor", "run", "rollback"], ["/reset", "run"]):
            node = Waiting(self.engine)
            tool = self.tool()
            self.ends(tool, "start", "and the node in it")
            node.words, node.line = words, "sh -c work"
            tool.ask("check ", "checked")
            tool.quit()
            node.runs, node.words, node.line = False, ["/scaller", "start"], "sekaid start"
            tool = self.tool()
            self.ends(tool, "start", "and the node in it")
            self.assertEqual(node.did, ["7 /scaller start"])
            tool.quit()

    def test_a_second_exec_does_not_hide_that_of_the_node(self):
        node = Waiting(self.engine)
        other = {"Running": True, "Pid": 30, "ProcessConfig": {"entrypoint": "/backup.sh", "arguments": ["run"]}}
        self.engine.rules[:0] = [("/exec/e0/json", answer(200, other)),
                                 ("/containers/node/json", answer(200, {**node.inspect()[1], "ExecIDs": ["e0", "e1"]}))]
        self.assertIn("can be created anew", self.tool().ask("check ", "checked"))

    def test_a_script_ends_the_command_that_was_saved_before_it(self):
        """It can have passed other options. What was typed in a shell proves nothing."""
        for words, said in ((["sh"], "can be created anew"), (["/boot.sh"], "set docker.start")):
            node = Waiting(self.engine)
            tool = self.tool()
            self.ends(tool, "start", "and the node in it")
            node.words, node.line = words, "sekaid start --home /other"
            self.assertIn(said, tool.ask("check ", "checked"))
            tool.quit()

    def test_a_binary_with_a_dot_in_its_name_is_started_by_the_next_agent(self):
        node = Waiting(self.engine, ["env", "A=b", "sekaid-0.4", "start"], "sekaid-0.4 start")
        tool = self.tool()
        self.ends(tool, "stop")
        tool.quit()
        self.ends(self.tool(), "start", "and the node in it")
        self.assertEqual(node.did[-1], "7 env A=b sekaid-0.4 start")

    def test_its_command_is_learned_before_the_node_exits(self):
        node = Waiting(self.engine)
        tool = self.tool()
        saved = Path(self.folder, "docker-start")
        poll(lambda: saved.exists() and "exec" in saved.read_text(), "the command is saved")
        node.runs = False
        self.ends(tool, "start", "and the node in it")

    def test_its_container_starts_it_by_itself_now(self):
        """That takes a while, and how it was started before is no reason for a second node."""
        node = Waiting(self.engine)
        tool = self.tool()
        self.ends(tool, "stop")
        self.ends(tool, "start", "and the node in it")
        node.own, node.parent = ["/run.sh"], "10"
        self.ends(tool, "stop")
        tool.quit()
        del node.did[:]
        self.ends(self.tool(), "start")
        self.assertEqual(node.did, ["start"])

    def test_which_commands_only_wait(self):
        """Others may start the node, and nobody refuses a turn to those."""
        node = Waiting(self.engine)
        node.runs = False
        for waits, commands in ((True, ("/scaller wait", "/bin/sleep infinity", "tail -f /dev/null", "bash", "/tini -- sleep infinity",
                                        "sh -c 'sleep infinity'")),
                                (False, ("sekaid start", "/run.sh", "sh -c 'sleep 5; /run.sh'", "sh -c 'sekaid start & wait'", "/tini -- /run.sh",
                                         "/tini", "/x wait for", "sh /run.sh"))):
            for command in commands:
                node.own = shlex.split(command)
                tool = self.tool()
                self.assertIn("set docker.start" if waits else "can be created anew", tool.ask("check ", "checked"), command)
                tool.quit()

    def test_who_starts_it_stays(self):
        """`scaller start --restart N` is no node, and may be about to start one."""
        node = Waiting(self.engine, line="/scaller start --restart 5")
        tool = self.tool()
        tool.say("step start")
        while sum("/top" in line for line in self.engine.lines) < 3:
            time.sleep(0.01)
        node.line = "/sekaid start --home /sekai"
        self.assertIn("and the node in it", tool.until("ended start ok", "ended start failed"))
        self.assertEqual(node.did, [])

    def test_an_image_without_a_shell(self):
        """Then it is killed with its container, as by `docker stop`."""
        node = Waiting(self.engine)
        self.engine.rules.insert(0, ("/exec/e2/start", answer(400, {"message": "sh: executable file not found"})))
        self.ends(self.tool(), "stop")
        self.assertEqual(node.did, ["stop"])


class Script(Case):
    def test_the_exit_of_a_node_that_a_script_has_started_is_noticed(self):
        node = Waiting(self.engine, ["/boot.sh"])
        tool = self.tool()
        self.assertIn("docker.start", tool.step("start"))
        node.runs = False
        poll(lambda: tool.ask("node", "node ") == "node unseen", "it is gone")
        poll(lambda: tool.ask("falls", "falls ") == "falls 1", "its exit is counted")


class Versions(Case):
    def test_negotiation(self):
        for newest, oldest, used in (("1.41", "1.12", "/v1.41/"), ("1.51", "1.24", "/v1.51/"), ("1.60", "1.50", "/v1.60/"),
                                     ("1.30", None, "/v1.30/")):
            body = {"ApiVersion": newest, **({"MinAPIVersion": oldest} if oldest else {})}
            self.engine.rules, self.engine.lines = [("/version", answer(200, body))], []
            tool = self.tool()
            self.assertIn("ended stop ok", tool.step("stop"))
            tool.quit()
            lines = self.engine.lines  # before its first one may come the last ones of the tool before it
            asked = [line for line in lines[lines.index("GET /version"):] if "containers" in line]
            self.assertTrue(asked and all(used in line for line in asked), (newest, self.engine.lines))

    def test_an_engine_that_was_replaced(self):
        """400 is "client version is too new": the version is asked for anew."""
        self.engine.rules = [("/v1.41/", answer(400, {"message": "client version 1.41 is too new"}))]
        tool = self.tool()
        self.assertIn("too new", tool.step("stop"))
        self.engine.rules.append(("/version", answer(200, {"ApiVersion": "1.40"})))
        tool.step("stop")  # the watch may have asked for the version before the engine was replaced
        self.assertIn("ended stop ok", tool.step("stop"))

    def test_what_is_no_engine(self):
        for body in (b"", b"hello", b"[]", b"{}", b'{"ApiVersion":"2.0"}', b'{"ApiVersion":41}', b'{"ApiVersion":"1.9999999"}',
                     b'{"ApiVersion":"1."}', b'{"ApiVersion":"1.41x"}', b"\xff\xfe"):
            self.stop_with([("/version", answer(200, body))], "Docker Engine")
        self.stop_with([("/version", answer(200, {"ApiVersion": "1.12"}))], "too old", "upgrade")


class Answers(Case):
    def test_bad_answers(self):
        json_path = "/containers/node/json"
        for raw, *words in (
                (answer(500, b""), "status 500 and no reason"),
                (answer(500, b"<html>"), "status 500 and no reason"),
                (answer(500, {"message": "disk\nfull \x1b[31m"}), "docker says: disk?full ?[31m"),
                (answer(500, {"message": "x" * 5000}), "docker says: xxxx"),
                (answer(301, b"", "Location: /elsewhere\r\n"), "status 301"),
                (answer(200, b"{"), "cannot be read"),
                (answer(200, b"[" * 100000), "deeper than"),
                (answer(200, b'{"a":' + b" " * 2000000 + b"1}"), "larger than 1048576 bytes"),
                (answer(200, INSPECTED)[:-40],),
                (b"HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\n{}",),
                (b"garbage\r\n\r\n",),
                (b"HTTP/1.1 200 OK\r\n" + b"X: y\r\n" * 20000 + b"\r\n", "head"),
                (b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n{}",)):
            def send(connection, raw=raw):
                connection.sendall(raw)
                connection.shutdown(socket.SHUT_WR)
                return False
            self.stop_with([(".stagger-previous", answer(404, NONE)), (json_path, send)], *words)

    def test_in_pieces(self):
        def chunked(connection):
            raw = json.dumps(INSPECTED).encode()
            connection.sendall(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")
            for at in range(0, len(raw), 7):
                part = raw[at:at + 7]
                connection.sendall(b"%x\r\n%s\r\n" % (len(part), part))
                if at % 350 == 0:
                    time.sleep(0.005)  # a slow engine
            connection.sendall(b"0\r\n\r\n")
            return True
        self.engine.rules = [(".stagger-previous", answer(404, NONE)), ("/containers/node/json", chunked)]
        self.assertIn("ended stop ok", self.tool().step("stop"))

    def test_no_answer(self):
        self.stop_with([("/containers/node/json", self.engine.hang)], "no answer from the Docker Engine", "timed out",
                       environment={"RUNTIME_TOOL_ANSWER": "1000"})

    def test_events_without_end(self):
        """A stream of lines too long, of no JSON and of nothing harms nobody."""
        def events(connection):
            connection.sendall(b"HTTP/1.1 200 OK\r\n\r\n" + b"x" * 100000 + b"\n\n{}\n[1]\n\xff\n" + b'{"a":1}\n' * 1000)
            return self.engine.hang(connection)
        self.engine.rules = [("/events", events)]
        tool = self.tool()
        tool.until("changed down")
        self.assertIn("ended stop ok", tool.step("stop"))

    def test_a_pull_that_says_odd_things(self):
        lines = [b'{"status":"Downloading","progressDetail":{"current":5,"total":10}}', b"{", b"[]", b"x" * 100000,
                 b'{"status":7,"progressDetail":{"current":-5,"total":9223372036854775807}}', b'{"error":"no\\nspace"}', b""]
        self.engine.rules = [("/images/create", answer(200, b"\r\n".join(lines))), ("/images/", answer(404, NONE)),
                             ("/rename", answer(204, b""))]
        tool = self.tool()
        tool.ask("aim a/b:c", "aimed")
        ended = tool.step("reinit")
        self.assertIn("docker pull a/b:c", ended)
        self.assertIn("no?space", ended)
        self.assertTrue(any("pulling a/b:c: Downloading" in line for line in tool.lines), tool.lines)
        self.assertTrue(any("fromImage=a/b:c" in line for line in self.engine.lines))

    def test_a_pull_that_fails_in_the_words_of_newer_engines(self):
        lines = b'{"status":"Pulling"}\r\n{"errorDetail":{"code":404,"message":"manifest unknown"}}\r\n'
        self.engine.rules = [("/images/create", answer(200, lines)), ("/images/", answer(404, NONE))]
        tool = self.tool()
        tool.ask("aim a/b:c", "aimed")
        self.assertIn("manifest unknown", tool.step("reinit"))

    def test_what_the_node_said_of_its_end(self):
        """Whoever makes another container in its place removes the log with it."""
        said = b"panic: no such table\n\ngoroutine 1 [running]:\nmain.main()\n"
        frames = b"".join(bytes([2, 0, 0, 0]) + len(line).to_bytes(4, "big") + line for line in said.splitlines(True))
        for log in (frames, said.replace(b"\n", b"\r\n"), b""):
            self.engine.rules = [("/start", answer(204, b"")), ("/logs", answer(200, log))]
            ended = self.tool().step("start")
            self.assertIn("ended as soon as it was started", ended)
            self.assertEqual("its last line: panic: no such table" in ended, log != b"", ended)

    def test_a_crash_is_found_before_the_stacks_of_all_goroutines(self):
        stacks = b"goroutine 7 [select]:\nmain.wait()\n" * 250
        self.engine.rules = [("/start", answer(204, b"")), ("tail=500", answer(200, stacks)),
                             ("/logs", answer(200, b"fatal error: out of memory\n" + stacks * 3))]
        self.assertIn("its last line: fatal error: out of memory", self.tool().step("start"))

    def test_a_node_that_ends_between_steps(self):
        ended = copy.deepcopy(INSPECTED)
        ended["State"]["ExitCode"] = 2
        self.engine.rules = [("/logs", answer(200, b"panic: no such table\n\ngoroutine 1 [running]:\n")), ("/containers/node/json", answer(200, ended))]
        self.assertIn("its exit status is 2; its last line: panic: no such table", self.tool().until("changed down"))
        self.assertEqual(sum("/logs" in line for line in self.engine.lines), 1)

    def test_each_exit_is_told_once(self):
        """The Engine may have started the container again before anyone looks."""
        def stands(restarts, begun, running=True, restarting=False):
            one = copy.deepcopy(INSPECTED)
            one["State"].update({"Running": running, "Restarting": restarting, "ExitCode": 0 if running and not restarting else 137,
                                 "StartedAt": f"2026-11-22T02:0{begun}:44.056770348Z"})
            one["RestartCount"] = restarts
            self.engine.rules = [("/containers/node/json", answer(200, one)), ("/top", answer(200, {"Titles": [], "Processes": []}))]
            tool.say("supervise")
        tool = self.tool()
        tool.until("changed down")
        stands(0, 1)
        tool.until("changed up")
        self.assertEqual(tool.ask("falls", "falls"), "falls 0")
        stands(1, 2)
        self.assertIn("has exited, and was restarted: 1 times so far", tool.until("changed starting"))
        tool.until("changed up")
        stands(2, 2, restarting=True)
        self.assertIn("is about to be restarted", tool.until("changed starting"))
        stands(2, 3)
        tool.until("changed up")
        self.assertEqual(tool.ask("falls", "falls"), "falls 2")
        stands(2, 3, running=False)
        tool.until("changed down")
        self.assertEqual(tool.ask("falls", "falls"), "falls 3")
        stands(0, 4)  # someone has started it by hand
        tool.until("changed up")
        self.assertEqual(tool.ask("falls", "falls"), "falls 3")

    def test_exits_that_no_agent_has_seen(self):
        """They count for a version on trial, without those that an agent has counted before."""
        one = copy.deepcopy(INSPECTED)
        one["State"].update({"Running": True, "ExitCode": 0, "StartedAt": "2026-11-22T02:01:44.056770348Z"})
        one["RestartCount"] = 2
        rules = [("/containers/node/json", answer(200, one)), ("/top", answer(200, {"Titles": [], "Processes": []}))]
        for trial, attempt, falls in (("1", "1", 1), ("1", "2", 1), ("1", "3", 0), ("0", "1", 0)):
            with self.subTest(trial=trial, attempt=attempt):
                self.engine.rules = rules
                tool = self.tool(environment={"RUNTIME_TOOL_TRIAL": trial, "RUNTIME_TOOL_ATTEMPT": attempt})
                tool.until("changed up")
                self.assertEqual(tool.ask("falls", "falls"), f"falls {falls}")
                tool.quit()

    def test_a_stop_by_hand_is_no_exit(self):
        """Its status tells where the node heeds SIGTERM; else the events do, which have the signal."""
        def stands(running, status=0):
            one = copy.deepcopy(INSPECTED)
            one["State"].update({"Running": running, "ExitCode": status, "StartedAt": "2026-11-22T02:01:44.056770348Z"})
            self.engine.rules = [("/events", events), ("/containers/node/json", answer(200, one)), ("/logs", answer(200, b"")),
                                 ("/top", answer(200, {"Titles": [], "Processes": []}))]
            tool.say("supervise")
        for signal, status, falls in (("15", 143, 0), ("15", 0, 0), ("9", 137, 0), ("1", 137, 1), ("1", 2, 1)):
            event = {"Type": "container", "Action": "kill", "Actor": {"Attributes": {"name": "node", "signal": signal}}}
            asked = threading.Semaphore(0)

            def events(connection, told=answer(200, json.dumps(event).encode() + b"\n"), asked=asked):
                asked.release()
                connection.sendall(told)
                return True
            with self.subTest(signal=signal, status=status):
                self.engine.rules = [("/events", events)]
                tool = self.tool()
                tool.until("changed down")
                stands(True)
                tool.until("changed up")
                for _ in range(2):  # it asks again once it has read the first answer
                    self.assertTrue(asked.acquire(timeout=60))
                stands(False, status)
                tool.until("changed down")
                self.assertEqual(tool.ask("falls", "falls"), f"falls {falls}")
                tool.quit()

    def test_a_node_that_was_started_inside_exits(self):
        """Its container goes on, and the Engine restarts nothing."""
        def runs(*processes):
            self.engine.rules = [("/containers/node/json", answer(200, waits)),
                                 ("/top", answer(200, {"Titles": ["PID", "PPID", "CMD"], "Processes": [["7", "1", "/scaller wait"], *processes]}))]
        waits = {**INSPECTED, "Path": "/scaller", "Args": ["wait"], "State": {**INSPECTED["State"], "Running": True, "Pid": 7, "Status": "running"}}
        tool = self.tool("--docker-start=/sekaid start")
        runs(["9", "2", "/sekaid start --home /sekai"])
        self.assertIn(" ok ", tool.step("start"))
        runs()
        end = time.monotonic() + 60
        while tool.ask("falls", "falls") == "falls 0" and time.monotonic() < end:  # processes are looked at every 5 s at most
            tool.say("supervise")
            time.sleep(0.2)
        self.assertTrue(any("the node in the container node has exited" in line for line in tool.lines), tool.lines)
        self.assertEqual(tool.ask("falls", "falls"), "falls 1")

    def test_what_compose_looks_for(self):
        """Its label has the image's id, from 5.5 on the digest of the manifest for this platform; the hash is that of the file with its variables."""
        old, new, manifest = ({"Id": "sha256:" + digit * 64, "Architecture": "amd64", "Config": {}} for digit in "cef")
        new["Manifests"] = [{"ID": "sha256:" + "0" * 64, "Kind": "attestation", "Available": True},
                            {"ID": "sha256:" + "1" * 64, "Kind": "image", "Available": False, "ImageData": {"Platform": {"architecture": "arm64"}}},
                            {"ID": manifest["Id"], "Kind": "image", "Available": True, "ImageData": {"Platform": {"architecture": "amd64"}}}]
        stub = Path(self.folder, "docker")
        stub.write_text('#!/bin/sh\necho "$*" >>"$0.said"\necho node 77\n')
        stub.chmod(0o755)
        for label, expected in ((old["Id"], new["Id"]), ("sha256:" + "a" * 64, manifest["Id"])):
            made = []
            def refuse(connection, made=made):
                made.append(json.loads(self.engine.body))
                connection.sendall(answer(500, {"message": "enough"}))
                return True
            one = copy.deepcopy(INSPECTED)
            one.update({"Name": "/node.stagger-previous", "Image": old["Id"]})
            one["Config"]["Labels"] = {f"com.docker.compose.{name}": value for name, value in (
                ("project", "p"), ("service", "node"), ("project.config_files", "/srv/a.yml"), ("project.working_dir", "/srv"),
                ("project.environment_file", "/srv/prod.env"), ("config-hash", "77"), ("image", label))}
            self.engine.rules = [(".stagger-previous/json", answer(200, one)), ("/containers/node/json", answer(404, NONE)),
                                 ("/containers/create", refuse), ("/images/" + old["Id"], answer(200, old)), ("/images/", answer(200, new))]
            tool = self.tool(environment={**AT_ONCE, "PATH": self.folder + ":" + os.environ["PATH"]})
            tool.ask("aim node:v2", "aimed")
            self.assertIn("enough", tool.step("reinit"))
            self.assertEqual((made[0]["Labels"]["com.docker.compose.config-hash"], made[0]["Labels"]["com.docker.compose.image"]), ("77", expected))
            self.assertIn("--env-file /srv/prod.env", Path(self.folder, "docker.said").read_text())
            tool.quit()

    def test_an_image_without_a_tag_is_not_all_of_them(self):
        self.engine.rules = [("/images/create", answer(200, b"")), ("/images/", answer(404, NONE))]
        tool = self.tool()
        tool.ask("aim localhost:5000/b", "aimed")
        self.assertIn("fetched, and is not there", tool.step("reinit"))
        self.assertTrue(any("fromImage=localhost:5000/b:latest" in line for line in self.engine.lines))

    def test_who_shares_its_network(self):
        """They would have none after the turn, so it does not begin."""
        def other(name, mode):
            return {"Names": ["/" + name], "HostConfig": {"NetworkMode": mode}}
        shared = "container:" + INSPECTED["Id"]
        others = [other("signer", shared), other("web", "host"), other("exporter", shared), other("x", "container:abab")]
        self.engine.rules = [("/images/", answer(200, {"Id": "sha256:" + "ef" * 32})),
                             ("/containers/json", answer(200, others))]
        tool = self.tool()
        for target in ("node:v2", ""):
            said = tool.ask("check " + target, "checked")
            self.assertIn("checked failed the network of node is shared by signer, exporter, which would have none", said)
        self.engine.rules[1] = ("/containers/json", answer(200, others[1:2]))
        self.assertIn("checked ok the image node:v2 is here", tool.ask("check node:v2", "checked"))
        self.engine.rules[1] = ("/containers/json", answer(500, {"message": "busy"}))
        self.assertIn("checked failed docker says: busy", tool.ask("check node:v2", "checked"))

    def test_never_at_rest(self):
        """What is removed is there again each time: the step ends all the same."""
        self.engine.rules = [("POST", answer(204, b"")), ("DELETE", answer(204, b"")),
                             ("/containers/node/json", answer(200, {**INSPECTED, "State": {
                                 **INSPECTED["State"], "Running": True}}))]
        self.assertIn("keep changing", self.tool().step("stop"))

    def test_somebody_else_is_at_it(self):
        """A conflict is waited for."""
        state = {"busy": 2, "Running": True}

        def stop(connection):
            state["busy"] -= 1
            state["Running"] = state["busy"] >= 0
            connection.sendall(answer(409, {"message": "in progress"}) if state["busy"] >= 0 else answer(204, b""))
            return True

        def look(connection):
            connection.sendall(answer(200, {**INSPECTED, "State": {**INSPECTED["State"], "Running": state["Running"]}}))
            return True

        self.engine.rules = [("POST", stop), ("/containers/node/json", look)]
        self.assertIn("ended stop ok", self.tool().step("stop"))

    def test_mutations(self):
        """What was spoilt on the way ends a step in order, whatever it is."""
        chance = random.Random(SEED)
        spoilt = {"body": b""}

        def send(connection):
            connection.sendall(answer(200, spoilt["body"]))
            return True

        self.engine.rules = [(".stagger-previous", send), ("/containers/node/json", send), ("/images/create", answer(200, b"")),
                             ("/images/", send), ("POST", answer(200, b"{}")), ("DELETE", answer(204, b""))]
        tool = self.tool()
        tool.ask("aim node:v2", "aimed")
        for number in range(MUTATIONS):
            body = copy.deepcopy(INSPECTED)
            for _ in range(chance.randrange(1, 4)):
                self.mutate(body, chance)
            raw = json.dumps(body).encode()
            if chance.random() < 0.2:
                at = chance.randrange(len(raw))
                raw = raw[:at] + bytes([chance.randrange(256)]) + raw[at + 1:]
            spoilt["body"] = raw
            step = chance.choice(("stop", "reinit", "restore"))
            ended = tool.step(step)
            self.assertIsNotNone(ended, "DOCKER_SEED=%d, mutation %d: %s %r" % (SEED, number, step, raw))

    @staticmethod
    def mutate(body, chance):
        places = []

        def walk(value):
            for key in list(value) if isinstance(value, dict) else range(len(value)):
                places.append((value, key))
                if isinstance(value[key], (dict, list)):
                    walk(value[key])
        walk(body)
        value, key = chance.choice(places)
        if chance.random() < 0.2:
            del value[key]
        else:
            value[key] = chance.choice((None, True, -1, 1 << 62, 0.5, "", "x" * 3000, "\x00\x1b", [], {}, [[]], {"": None},
                                        ":", "/", "../../x", ["a:b:c"], [None], {"Name": 3}))


if __name__ == "__main__":
    if not TOOL:
        raise SystemExit("RUNTIME_TOOL names no executable")
    unittest.main(verbosity=2)
