"""Tests `stagger upgrade prepare` with files and checksums as people have them: its dry run, its
refusals and its memory.

pytest tests/cli/test_upgrade_files.py
"""

import fcntl
import select
import shutil
import socket
import subprocess
import sys
import tarfile
import zipfile
from pathlib import Path

import pytest

from tests.cli.test_upgrade_fetch import (
    PROGRAM,
    QUIET,
    STAGGER,
    Server,
    make_zip,
    sha256,
    tar,
)
from tests.cli.test_upgrade_whole import FIXED, NEEDS_LIBRARY

SUM = sha256(PROGRAM)
MB = 1_000_000
# Prints the peak memory of a command and its children in KB. A process of its own, since a child of
# pytest inherits that one's peak.
MEASURE = f"""import resource, subprocess, sys
resource.setrlimit(resource.RLIMIT_DATA, ({50 * MB}, {50 * MB}))
status = subprocess.call(sys.argv[1:])
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)
sys.exit(status)"""


class Host:
    def __init__(self, place):
        self.place, self.tree, self.file = place, place / "home/cosmovisor", place / "release"
        self.binary = self.tree / "upgrades/v2/bin/noded"
        (self.tree / "genesis/bin").mkdir(parents=True)
        (place / "tmp").mkdir()

    def prepare(self, *words, before=()):
        done = subprocess.run(
            [
                *before,
                STAGGER,
                "upgrade",
                "prepare",
                "--process-home",
                self.tree.parent,
                "--process-name",
                "noded",
                "--name",
                "v2",
                "--dir",
                self.place / "agent",
                *words,
            ],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            env={**QUIET, "TMPDIR": str(self.place / "tmp")},
            check=False,
        )
        return done.returncode, done.stdout

    def list_files(self):
        return {
            path: path.lstat().st_ctime_ns
            for path in self.place.rglob("*")
            if path != self.place / "tmp"
        }

    def run_dry(self, *words):
        before = self.list_files()
        answer = self.prepare(*words, "--dry-run")
        assert self.list_files() == before
        return answer

    def compare(self, *words):
        """Returns the command's status and output, after its dry run has agreed with it."""
        dry, real = self.run_dry(*words), self.prepare(*words)
        assert dry[0] == real[0], (dry, real)
        assert real[0] == 0 or dry == real
        return real

    def bring(self, content, *words):
        self.file.write_bytes(content)
        return self.compare("--file", self.file, *words)


@pytest.fixture(name="host")
def make_host(tmp_path):
    return Host(tmp_path)


REFUSED = {
    "it is empty": b"",
    "it is a web page": b"<!DOCTYPE html>\n",
    "it is no program": b"some notes\n",
    "a different processor": b"\x7fELF\x02\x01\x01" + bytes(9) + b"\x02\x00\xf3\x00" + bytes(40),
    "cut short": Path(shutil.which("ls")).read_bytes()[:9000],
    "leads out": tar({"../noded": PROGRAM}),
    "but noded-v3-linux-amd64, README.md;": make_zip(
        {"README.md": "text", "noded-v3-linux-amd64": PROGRAM}
    ),
    "more than one noded: amd64/noded, arm64/noded;": make_zip(
        {"amd64/noded": PROGRAM, "arm64/noded": PROGRAM}
    ),
    "files outside of rel/": make_zip({"rel/noded": PROGRAM, "README.md": "text"}),
    " more;": make_zip({f"file-{number}": "text" for number in range(50)}),
}


@pytest.mark.parametrize("cause", REFUSED)
def test_dry_run_refuses_the_same_file_for_the_same_cause(host, cause):
    status, said = host.bring(REFUSED[cause])
    assert (status, cause in said, host.binary.exists()) == (4, True, False), said


def test_dry_run_agrees_about_downloads_and_places(host):
    assert host.compare("--file", host.place)[0] == 1
    with Server({"/noded": PROGRAM}) as server:
        for path, checksum, status in (
            ("/gone", SUM, 4),
            ("/noded", sha256(FIXED), 4),
            ("/noded", "none", 4),
            ("/noded", SUM, 0),
        ):
            assert host.compare("--url", server.url + path, "--checksum", checksum)[0] == status
    shutil.rmtree(host.tree / "upgrades/v2")
    (host.tree / "upgrades/v2").symlink_to("../genesis")
    assert "it is a link or a file" in host.bring(PROGRAM)[1]
    (host.tree / "upgrades/v2").unlink()
    (host.tree / ".stagger.lock").touch(0o600)
    with (host.tree / ".stagger.lock").open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert "is running here" in host.bring(PROGRAM)[1]


def test_dry_run_runs_nothing_and_says_so(host):
    assert host.bring(PROGRAM)[0] == 0
    host.file.write_text(f"#!/bin/sh\ntouch {host.place}/ran\n")
    status, said = host.run_dry("--file", host.file)
    assert status == 0 and "not checked: whether the binary runs here" in said, said
    assert said.index("is lost") < said.index("from genesis to v2") < said.index("  place "), said


@pytest.mark.parametrize(
    "content",
    [
        make_zip({"rel/noded": PROGRAM, "__MACOSX/rel/._noded": b"\0\5\x16\7", ".DS_Store": b"\0"}),
        tar({"._rel": b"\0\5\x16\7", "rel/._noded-v2": b"\0\5\x16\7", "rel/noded-v2": PROGRAM}),
    ],
    ids=("zip", "tar"),
)
def test_archive_from_macos(host, content):
    assert host.bring(content)[0] == 0
    assert {
        path.name: path.read_bytes()
        for path in host.binary.parents[1].rglob("*")
        if path.is_file() and path.name != ".plan"
    } == {"noded": PROGRAM}


def test_killed_dry_run_stops_downloading(host):
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(30)
        command = subprocess.Popen(
            [
                STAGGER,
                "upgrade",
                "prepare",
                "--process-home",
                host.tree.parent,
                "--process-name",
                "noded",
                "--name",
                "v2",
                "--dry-run",
                "--file",
                f"http://127.0.0.1:{server.getsockname()[1]}/noded",
                "--checksum",
                SUM,
            ],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            env={**QUIET, "TMPDIR": str(host.place / "tmp")},
        )
        with command, server.accept()[0]:
            command.terminate()
            assert select.select([command.stdout], [], [], 30)[0], (
                "a child still has the command's output open"
            )
            assert command.stdout.read() == b""
    assert list((host.place / "tmp").iterdir()) == []


@pytest.mark.parametrize(
    "form",
    [
        "{}  noded",
        "{} *dist/noded-" + "ab" * 20,
        "sha256 {}",
        " sha256:{} \r",
        "SHA256 (noded) = {}",
        "SHA2-256(noded)= {}",
        "SHA-256: {}",
        "\ufeff`{}`\u00a0",
        "checksum=sha256:{}",
        "0x{}",
        "sha256-{}",
    ],
)
def test_checksum_as_it_is_pasted(host, form):
    assert f"should be {SUM}" in host.bring(FIXED, "--checksum", form.format(SUM))[1]
    assert (
        host.prepare("--file", host.file, "--checksum", form.format(sha256(FIXED).upper()))[0] == 0
    )


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        (SUM[:-1], "63 hex digits"),
        (f"sha256: {SUM[:40]}", "40 hex digits in a row"),
        (f"blake2b:{SUM}", "expected sha256:"),
        (f"{SUM}  a\n{sha256(FIXED)}  b", "several checksums"),
    ],
)
def test_what_is_no_checksum(host, text, cause):
    status, said = host.bring(PROGRAM, "--checksum", text)
    assert (status, cause in said, ": --checksum: " in said) == (1, True, True), said


def test_a_binary_that_fails_replaces_none(host):
    assert host.bring(tar({"bin/noded": PROGRAM, "lib/libvm.so": b"the library"}))[0] == 0
    host.file.write_text("#!/bin/sh\necho broken; exit 1\n")
    status, said = host.prepare("--file", host.file)
    assert (status, "nothing was replaced" in said, "broken" in said, host.binary.read_bytes()) == (
        4,
        True,
        True,
        PROGRAM,
    ), said
    assert "it runs here: the library" in host.bring(NEEDS_LIBRARY)[1]
    assert not list(host.tree.glob(".*"))


def test_a_unit_without_folders_is_told_what_to_do(host):
    shutil.rmtree(host.tree)
    status, said = host.bring(PROGRAM, "--runtime", "systemd")
    assert (status, "`stagger setup --runtime process`" in said, "systemd.reinit" in said) == (
        1,
        True,
        True,
    ), said


@pytest.mark.parametrize(
    ("at", "lacks"), [(None, True), (100, False), (65530, False), (200000, False)]
)
def test_a_command_is_found_anywhere_in_the_binary(host, at, lacks):
    content = bytearray((PROGRAM + b"exit\nunknown command %q for %q").ljust(300000))
    if at:
        content[at : at + 11] = b"pre-upgrade"
    assert ("pre-upgrade" in host.bring(content)[1]) == lacks


class TestMemory:
    @pytest.mark.parametrize("form", ["plain", "tar", "zip"])
    def test_a_binary_of_300_mb_takes_50(self, host, form):
        """The plain file is copied, and the archives are downloaded with a checksum."""
        if b"__asan_init" in Path(STAGGER).read_bytes():
            pytest.skip("a sanitizer needs more memory than the program")
        with host.file.open("wb") as file:
            file.write(PROGRAM + b"exit\nunknown command %q for %q")
            file.truncate(300 * MB)
        packed = host.place / "packed"
        if form == "tar":
            with tarfile.open(packed, "w:gz", compresslevel=1) as archive:
                archive.add(host.file, "bin/noded")
        elif form == "zip":
            with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
                archive.write(host.file, "noded")
        content = packed.read_bytes() if packed.exists() else b""
        with Server({"/packed": content}) as server:
            words = (
                ("--file", f"{server.url}/packed", "--checksum", sha256(content))
                if content
                else ("--file", host.file)
            )
            status, said = host.prepare(*words, before=(sys.executable, "-ISc", MEASURE))
        assert status == 0 and "it runs here" in said, said
        assert host.binary.stat().st_size == 300 * MB
        host.binary.unlink()
        assert int(said.split()[-1]) * 1024 <= 50 * MB, said
