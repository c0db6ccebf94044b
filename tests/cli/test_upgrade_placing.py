"""Tests that a command that fails, or that the agent refuses, changes no version (`placed-whole`),
and that none waits for a download.

pytest tests/cli/test_upgrade_placing.py
"""

import contextlib
import json
import os
import signal
import socket
import subprocess
from pathlib import Path
from socketserver import StreamRequestHandler, ThreadingUnixStreamServer
from threading import Thread

import pytest

from tests.cli.test_setup import Engine, describe_container
from tests.cli.test_upgrade_fetch import PROGRAM, QUIET, STAGGER, Server, sha256, tar
from tests.cli.test_upgrade_files import Host
from tests.cli.test_upgrade_whole import FIXED, NEEDS_LIBRARY

BROKEN = b'#!/bin/sh\necho "libc.so.6: version \\`GLIBC_9.9\' not found"; exit 1\n'
RELEASE = tar({"bin/noded": PROGRAM, "lib/libvm.so": b"the library"})
SAME = "the same as the one that runs now"


@pytest.fixture(name="host")
def make_host(tmp_path_factory):
    return Host(tmp_path_factory.mktemp("p"))  # short, for the agent's socket


def read_tree(host):
    """Returns the content and identity of each file, drafts included."""
    return {
        path: (path.read_bytes(), path.stat().st_ino, path.stat().st_mtime_ns)
        for path in host.tree.rglob("*")
        if path.is_file()
    }


def offer(host, content, *words):
    host.file.write_bytes(content)
    return host.prepare("--file", host.file, *words)


@contextlib.contextmanager
def serve_agent(host, answer):
    """Plays an agent that passes all checks, and gives the request itself the answer of answer();
    None hangs up."""

    class Handler(StreamRequestHandler):
        def handle(self):
            request = json.loads(self.rfile.readline())
            is_question = (
                request["command"] == "status" or request.get("dry_run") or request.get("check")
            )
            if reply := {"ok": True, "verdict": {}} if is_question else answer():
                self.wfile.write(json.dumps(reply).encode() + b"\n")

    (host.place / "agent").mkdir(0o700)
    (host.place / "agent.conf").write_text(
        f"[agent]\ndir = {host.place}/agent\n[process]\nhome = {host.tree.parent}\nname = noded\n"
    )
    with ThreadingUnixStreamServer(str(host.place / "agent/control"), Handler) as server:
        Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


def request(host, words, content):
    host.file.write_bytes(content)
    done = subprocess.run(
        [STAGGER, *words.split(), "--file", host.file, "--config", host.place / "agent.conf"],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        env=QUIET,
        check=False,
    )
    return done.returncode, done.stdout


def list_children(*parents):
    children = []
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            children += (
                [int(stat.parent.name)]
                if int(stat.read_text().rpartition(")")[2].split()[1]) in parents
                else []
            )
    return children


REQUESTS = ["reboot --to v2", "upgrade prepare --name v2 --height 900"]
REFUSAL = {"ok": False, "status": 2, "text": "not now"}


@pytest.mark.parametrize("words", REQUESTS)
@pytest.mark.parametrize(
    ("before", "content"),
    [
        (None, FIXED),
        (RELEASE, FIXED),
        (RELEASE, tar({"bin/noded": FIXED, "lib/other.so": b"other"})),
    ],
    ids=("new", "binary", "archive"),
)
def test_a_refused_request_takes_its_file_back(host, words, before, content):
    if before:
        with Server({"/release": before}) as server:
            assert (
                host.prepare("--url", f"{server.url}/release", "--checksum", sha256(before))[0] == 0
            )
    files, seen = read_tree(host), []
    with serve_agent(host, lambda: seen.append(host.binary.read_bytes()) or REFUSAL):
        status, said = request(host, words, content)
    assert (status, seen, read_tree(host)) == (2, [FIXED], files), said
    assert host.binary.parent.exists() == bool(before)


@pytest.mark.parametrize("words", REQUESTS)
@pytest.mark.parametrize(
    ("answer", "status"), [({"ok": True}, 0), (None, 3)], ids=("accepted", "unanswered")
)
def test_a_request_that_might_be_accepted_keeps_its_file(host, words, answer, status):
    with serve_agent(host, lambda: answer):
        assert request(host, words, FIXED)[0] == status
    assert (host.binary.read_bytes(), list(host.tree.glob(".*"))) == (FIXED, [])


@pytest.mark.parametrize("words", REQUESTS)
@pytest.mark.parametrize("answer", [{"ok": True}, REFUSAL], ids=("accepted", "refused"))
def test_a_kill_of_the_child_after_the_rename_ends_the_command_as_killed(host, words, answer):
    """An exit status would say that nothing has changed."""

    def kill_child():
        for child in list_children(*list_children(os.getpid())):
            os.kill(child, signal.SIGKILL)
        return answer

    with serve_agent(host, kill_child):
        status, said = request(host, words, FIXED)
    assert (status, "the file can be in place" in said, host.binary.read_bytes()) == (
        -signal.SIGKILL,
        True,
        FIXED,
    ), said


@pytest.mark.parametrize("words", REQUESTS)
def test_only_force_places_a_file_that_fails(host, words):
    with serve_agent(host, lambda: {"ok": True}):
        status, said = request(host, words, BROKEN)
        assert (status, "does not run here" in said, read_tree(host)) == (4, True, {}), said
        status, said = request(host, f"{words} --force", BROKEN)
        assert (status, "warning: it has failed its try" in said, host.binary.read_bytes()) == (
            0,
            True,
            BROKEN,
        ), said


def test_a_download_that_fails_is_not_placed(host):
    with Server({"/noded": BROKEN}) as server:
        status, said = host.prepare(
            "--url", f"{server.url}/noded", "--checksum", sha256(BROKEN), "--upgrade-mode", "auto"
        )
    assert (status, read_tree(host)) == (4, {}), said


def test_it_is_tried_without_the_libraries_that_it_would_remove(host):
    assert offer(host, RELEASE)[0] == 0
    files = read_tree(host)
    status, said = offer(host, tar({"bin/noded": NEEDS_LIBRARY, "README": b"text"}))
    assert (status, "libvm.so" in said, read_tree(host)) == (4, True, files), said


@pytest.mark.parametrize(("option", "status"), [("--url", 0), ("--file", 4)])
def test_a_file_overtakes_a_download(host, option, status):
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(60)
        ends = []
        url = f"http://127.0.0.1:{server.getsockname()[1]}/noded"
        download = Thread(
            target=lambda: ends.append(host.prepare(option, url, "--checksum", sha256(PROGRAM)))
        )
        download.start()
        with server.accept()[0] as slow:
            slow.recv(4096)
            assert offer(host, FIXED)[0] == 0
            slow.sendall(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n" % len(PROGRAM) + PROGRAM)
        download.join()
    assert (ends[0][0], host.binary.read_bytes(), list(host.tree.glob(".*"))) == (
        status,
        FIXED,
        [],
    ), ends


@pytest.mark.parametrize("copy", ["running", "on-trial"])
def test_the_running_version_keeps_a_copy(host, copy):
    """The agent has not made one yet. That of a previous version stays."""
    store = host.tree / ".stagger-backups"
    assert offer(host, PROGRAM)[0] == 0
    (host.tree / "current").symlink_to("upgrades/v2")
    (host.tree.parent / "stagger.pid").touch()
    if copy == "on-trial":
        (store / "running/folder").mkdir(parents=True)
    assert "has replaced the binary of the current version" in offer(host, FIXED)[1]
    assert (store / copy / "folder/bin/noded").read_bytes() == PROGRAM


def test_a_running_version_without_a_copy_gets_a_warning(host):
    """A unit runs this node, so the agent has made none."""
    assert offer(host, PROGRAM)[0] == 0
    (host.tree / "current").symlink_to("upgrades/v2")
    assert "has no copy for a rollback" in offer(host, FIXED)[1]


def test_the_running_binary_gets_a_warning(host):
    (host.tree / "genesis/bin/noded").write_bytes(PROGRAM)
    for content, is_same in ((PROGRAM, True), (FIXED, False), (RELEASE, False)):
        host.file.write_bytes(content)
        for status, said in host.run_dry("--file", host.file), host.prepare("--file", host.file):
            assert (status, SAME in said) == (0, is_same), said


def test_the_running_image_gets_a_warning(host, monkeypatch):
    (host.place / "docker").write_text("#!/bin/sh\n")
    (host.place / "docker").chmod(0o755)
    monkeypatch.setitem(QUIET, "PATH", f"{host.place}:{os.environ['PATH']}")
    with contextlib.closing(
        Engine(host.place / "engine", [describe_container("node", ["noded", "start"], 1)])
    ):
        for more in ["--dry-run"], []:
            status, said = host.prepare(
                "--image",
                f"node@sha256:{'2' * 64}",
                "--docker-socket",
                host.place / "engine",
                "--docker-container",
                "node",
                *more,
            )
            assert (status, SAME in said) == (0, True), said
