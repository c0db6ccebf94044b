"""Tests `stagger upgrade prepare` against a server on loopback: every format in which plans or
operators supply a binary, and what must never be installed as one.

    pytest tests/cli/test_upgrade_fetch.py
"""

import gzip
import hashlib
import http.server
import io
import json
import os
import shutil
import ssl
import subprocess
import tarfile
import tempfile
import threading
import time
import unittest
import zipfile
from pathlib import Path

from tests.support.chain_model import Ledger, Node, field
from tests.support.namespaces import can_run, can_unshare
from tests.support.repository import served

STAGGER = os.environ.get("STAGGER", "")
PROGRAM = b"#!/bin/sh\necho 1.6.0\n"
CAN_BUILD = shutil.which("git") and can_run("bwrap", "--unshare-all", "--ro-bind", "/", "/", "true")
QUIET = {
    name: value
    for name, value in os.environ.items()
    if not name.startswith(("DAEMON_", "STAGGER_")) and not name.lower().endswith("_proxy")
}


def sha256(data):
    return hashlib.sha256(data).hexdigest()


def tar(members, mode="w:gz"):
    """Returns a tar archive. `members` maps names to bytes, or to a TarInfo for anything but a
    regular file."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode=mode) as archive:
        for name, content in members.items():
            info = content if isinstance(content, tarfile.TarInfo) else tarfile.TarInfo(name)
            if content is not info:
                info.size = len(content)
            archive.addfile(info, io.BytesIO(content) if content is not info else None)
    return out.getvalue()


def make_zip(members):
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in members.items():
            archive.writestr(name, content)
    return out.getvalue()


def make_deb(members):
    """Returns a Debian package with these files, as an ar archive like dpkg-deb's."""
    parts = {
        "debian-binary": b"2.0\n",
        "control.tar.gz": tar({"./control": b"Package: x\n"}),
        "data.tar.xz": tar(members, "w:xz"),
    }
    return b"!<arch>\n" + b"".join(
        f"{name:<16}{0:<12}{0:<6}{0:<6}{'100644':<8}{len(content):<10}`\n".encode()
        + content
        + b"\n" * (len(content) % 2)
        for name, content in parts.items()
    )


def make_tar_link(kind, target):
    """Returns a tar member that makes bin/noded a link of this kind."""
    info = tarfile.TarInfo("bin/noded")
    info.type, info.linkname = kind, target
    return info


class Server:
    """Serves `files` (path: bytes, or a URL to redirect to), and records the requested paths in
    `asked`."""

    def __init__(self, files, certificate=None):
        asked = self.asked = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                asked.append(self.path)
                content = files.get(self.path)
                if isinstance(content, str):
                    self.send_response(302)
                    self.send_header("Location", content)
                    self.end_headers()
                    return
                self.send_response(200 if content is not None else 404)
                self.send_header("Content-Length", str(len(content or b"")))
                self.end_headers()
                self.wfile.write(content or b"")

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http{'s' if certificate else ''}://127.0.0.1:{self.server.server_port}"
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate)
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.thread = threading.Thread(target=self.server.serve_forever, daemon=True)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()
        self.thread.join()


def kira_plan(**resources):
    """Returns the protobuf of a KIRA plan whose resources are given as id=(url, version,
    checksum)."""
    listed = b"".join(
        field(2, field(1, name) + field(2, url) + field(3, version) + field(4, checksum))
        for name, (url, version, checksum) in resources.items()
    )
    return field(
        1,
        field(1, "v2")
        + listed
        + field(3, int(time.time()) + 3600)
        + field(4, "test-1")
        + field(5, "test-2"),
    )


class Fetch(unittest.TestCase):
    def setUp(self):
        place = tempfile.TemporaryDirectory(prefix="stagger-fetch-")
        self.addCleanup(place.cleanup)
        self.home = Path(place.name, "home")
        self.tree = self.home / "cosmovisor"
        (self.tree / "genesis/bin").mkdir(parents=True)
        self.program = self.tree / "upgrades/v2/bin/noded"

    def prepare(self, info, *more, **environment):
        return self.bring("--info", info, *more, **environment)

    def bring(self, *words, **environment):
        """Runs `upgrade prepare` for v2, and returns its exit status and output."""
        done = subprocess.run(
            [
                STAGGER,
                "upgrade",
                "prepare",
                "--process-home",
                str(self.home),
                "--process-name",
                "noded",
                "--name",
                "v2",
                *words,
            ],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            env={**QUIET, **environment},
            check=False,
        )
        return done.returncode, done.stdout

    def info(self, server, path, content, words=""):
        """Returns a plan's info JSON that points to `path` on the server, with the checksum of
        `content`."""
        return json.dumps(
            {"binaries": {"any": f"{server.url}{path}?checksum=sha256:{sha256(content)}{words}"}}
        )

    def list_drafts(self):
        """Returns the tree's hidden files, apart from the note of a refused download."""
        return [p.name for p in self.tree.glob(".*") if p.name != ".stagger-refused"]

    def comes(self, info, *more, **environment):
        """Asserts that preparing from this info installs the binary, and leaves no draft."""
        status, said = self.prepare(info, *more, **environment)
        self.assertEqual(status, 0, said)
        self.assertIn(f"{self.program} is in place", said)
        self.assertEqual(self.program.read_bytes(), PROGRAM)
        self.assertEqual(self.program.stat().st_mode & 0o777, 0o755)
        self.assertEqual(self.list_drafts(), [])

    def refused(self, info, *words, status=4, **environment):
        """Asserts that preparing from this info fails with one line that contains all `words`, and
        leaves no files."""
        code, said = self.prepare(info, **environment)
        self.assertEqual(code, status, said)
        self.assertEqual(said.count("\n"), said.count("MB fetched") + 1, said)
        for word in words:
            self.assertIn(word, said)
        self.assertFalse((self.tree / "upgrades/v2").exists(), "something is left")
        self.assertEqual(self.list_drafts(), [])

    def test_every_form_of_a_program(self):
        forms = {
            "plain": PROGRAM,
            "x.gz": gzip.compress(PROGRAM),
            "x.tar.gz": tar({"bin/noded": PROGRAM, "README": b"x"}),
            "root.tar.xz": tar({"./noded": PROGRAM, "lib/libwasm.so": b"\x7fELF"}, "w:xz"),
            "one.tar": tar({"noded-v2-linux-amd64": PROGRAM}, "w"),
            "x.zip": make_zip({"noded": PROGRAM, "LICENSE": b"y"}),
            "x.deb": make_deb(
                {
                    "./usr/share/doc/x": make_tar_link(tarfile.SYMTYPE, "y"),
                    "./usr/bin/noded": PROGRAM,
                }
            ),
            "links.tar.gz": tar(
                {
                    "lib": make_tar_link(tarfile.SYMTYPE, "/usr/lib"),
                    "a": make_tar_link(tarfile.LNKTYPE, "/etc/passwd"),
                    "bin/noded": PROGRAM,
                }
            ),
            "from-the-root.tar": tar({"/bin/noded": PROGRAM, "/LICENSE": b"x"}, "w"),
            "dl?filename=noded&token=a/b": PROGRAM,
        }
        with Server({f"/{name}": content for name, content in forms.items()}) as server:
            for name, content in forms.items():
                with self.subTest(name):
                    self.comes(self.info(server, f"/{name}", content).replace("a/b?", "a/b&"))
                    subprocess.run(["rm", "-r", str(self.tree / "upgrades")], check=True)

    def test_a_folder_of_an_archive(self):
        archive = tar({"linux/noded": PROGRAM, "mac/noded": b"no", "linux-old/noded": b"no"})
        with Server({"/x.tar.gz": archive}) as server:
            self.comes(self.info(server, "/x.tar.gz//linux", archive))

    def test_the_object_lies_elsewhere(self):
        with Server({"/plain": PROGRAM}) as server:
            plan = self.info(server, "/plain", PROGRAM).encode()
            with Server({"/plan.json": plan, "/old": "/plan.json"}) as other:
                self.comes(f"{other.url}/old?checksum=sha256:{sha256(plan)}\n")

    def test_a_list_of_checksums_and_https(self):
        certificate = self.home.parent / "key.pem"
        subprocess.run(
            [
                "openssl",
                "req",
                "-x509",
                "-newkey",
                "rsa:2048",
                "-nodes",
                "-keyout",
                str(certificate),
                "-out",
                f"{certificate}.crt",
                "-days",
                "2",
                "-subj",
                "/CN=127.0.0.1",
                "-addext",
                "subjectAltName=IP:127.0.0.1",
            ],
            check=True,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        certificate.write_text(certificate.read_text() + Path(f"{certificate}.crt").read_text())
        sums = f"{'0' * 64}  other\n{sha256(PROGRAM)} *noded-2\n".encode()
        folders = f"{'0' * 64}  arm64/noded+1\n{sha256(PROGRAM)}  ./amd64/noded+1\n".encode()
        with Server(
            {
                "/noded-2": PROGRAM,
                "/sums": sums,
                "/folders": folders,
                "/amd64/noded%2B1?token=a/b": PROGRAM,
            },
            certificate,
        ) as server:
            listed = json.dumps(
                {"binaries": {"any": f"{server.url}/noded-2?checksum=file:{server.url}/sums"}}
            )
            bare = json.dumps({"binaries": {"any": f"{server.url}/noded-2"}})
            self.refused(bare, "certificate")
            self.refused(
                bare,
                "DAEMON_DOWNLOAD_MUST_HAVE_CHECKSUM",
                DAEMON_DOWNLOAD_MUST_HAVE_CHECKSUM="true",
            )
            self.comes(listed, "--ca-file", f"{certificate}.crt")
            self.program.unlink()
            self.comes(bare, "--ca-file", f"{certificate}.crt")
            self.program.unlink()
            named = f"{server.url}/amd64/noded%2B1?token=a/b&checksum=file:{server.url}/folders"
            self.comes(json.dumps({"binaries": {"any": named}}), "--ca-file", f"{certificate}.crt")

    def test_a_folder_that_is_there_already(self):
        note = self.tree / "upgrades/v2/upgrade-info.json"
        note.parent.mkdir(parents=True)
        note.write_text("{}")
        with Server({"/plain": PROGRAM}) as server:
            self.comes(self.info(server, "/plain", PROGRAM))
            self.assertEqual(note.read_text(), "{}")
            server.asked.clear()
            self.comes(self.info(server, "/gone", PROGRAM))
            self.assertEqual(server.asked, [], "what is there is not fetched again")

    def test_root_prepares_it_for_the_user(self):
        """The agent runs as the node's user, so what root prepares, now or earlier, belongs to that
        user and is tried as that user."""
        if os.geteuid() != 0:
            self.skipTest("not root")
        self.home.parent.chmod(0o755)
        theirs = self.home.parent / "noded"
        theirs.write_bytes(b"#!/bin/sh\necho it is user `id -u`\n")
        theirs.chmod(0o700)
        for path in (self.home, *self.home.rglob("*")):
            os.chown(path, 1234, 1234)
        for _ in range(2):
            status, said = self.bring("--file", str(theirs), "--checksum", "none")
            self.assertEqual(status, 0, said)
            self.assertIn("it is user 1234", said)
            made = [self.tree / "upgrades", *(self.tree / "upgrades").rglob("*")]
            self.assertEqual(
                {(path.lstat().st_uid, path.lstat().st_gid) for path in made}, {(1234, 1234)}
            )
            for path in made:
                os.chown(path, 0, 0)
        self.assertEqual(self.bring("--info", "")[0], 0)
        self.assertEqual({path.lstat().st_uid for path in made}, {1234})

    def test_a_later_plan_of_the_same_name(self):
        """Such a plan can mean a different binary. One that the operator supplied or installed by
        hand stays."""
        other = b"#!/bin/sh\necho 1.6.1\n"
        with Server({"/one": PROGRAM, "/other": other}) as server:
            one, later = (
                ["--url", f"{server.url}{path}", "--checksum", f"sha256:{sha256(content)}"]
                for path, content in (("/one", PROGRAM), ("/other", other))
            )

            def prepare_and_read_binary(words):
                status, said = self.bring(*words)
                self.assertEqual(status, 0, said)
                return self.program.read_bytes()

            self.assertEqual(
                [prepare_and_read_binary(words) for words in (one, later, later, one)],
                [PROGRAM, other, other, PROGRAM],
            )
            self.assertEqual(server.asked, ["/one", "/other", "/one"])
            self.assertEqual(
                prepare_and_read_binary(["--info", self.info(server, "/other", other)]),
                other,
                "as plans by height say it",
            )
            ours = self.home.parent / "ours"
            ours.write_bytes(PROGRAM)
            self.assertEqual(
                [prepare_and_read_binary(words) for words in (["--file", str(ours)], later)],
                [PROGRAM, PROGRAM],
            )
            shutil.rmtree(self.program.parent)
            self.program.parent.mkdir()
            self.program.write_bytes(PROGRAM)
            self.program.chmod(0o755)
            self.assertEqual(prepare_and_read_binary(later), PROGRAM)
            self.program.unlink()
            self.assertEqual(prepare_and_read_binary(later), other)
            (self.tree / "current").symlink_to("upgrades/v2")
            status, said = self.bring(*one)
            self.assertEqual((status, self.program.read_bytes()), (4, other), said)
            self.assertIn("with a different name", said)

    def test_what_must_never_become_a_program(self):
        page = b"<!DOCTYPE html><title>404</title>"
        outside = self.home.parent / "outside"  # of the test's own, as is all that these lead to
        outside.write_text("not for anybody")
        other = b"\x7fELF\x02\x01\x01" + bytes(9) + b"\x02\x00\xf3\x00" + bytes(40)  # RISC-V
        files = {
            "/plain": PROGRAM,
            "/page": page,
            "/empty": b"",
            "/other": other,
            "/out": tar({"../../genesis/bin/noded": PROGRAM}),
            "/root": tar({f"{outside}-2": PROGRAM, "a": b"1"}),
            "/link": tar({"a": make_tar_link(tarfile.SYMTYPE, str(outside))}),
            "/hard": tar({"a": make_tar_link(tarfile.LNKTYPE, str(outside))}),
            "/none": tar({"a": b"1", "b": b"2"}),
            "/no.deb": make_deb({"./usr/bin/node": PROGRAM}),
            "/half": tar({"bin/noded": os.urandom(99999)})[:60000],
        }
        with Server(files) as server:
            for path, word in {
                "/page": "web page",
                "/empty": "empty",
                "/other": "a different processor",
                "/out": "leads out",
                "/root": "neither",
                "/link": "neither",
                "/hard": "neither",
                "/none": "neither bin/noded nor noded",
                "/no.deb": "neither",
                "/half": "truncated",
            }.items():
                with self.subTest(path):
                    self.refused(self.info(server, path, files[path]), word, server.url)
            self.refused(
                self.info(server, "/plain", page), "its checksum is", sha256(PROGRAM), sha256(page)
            )
            self.refused(self.info(server, "/gone", page), "404")
            self.refused(json.dumps({"binaries": {"any": f"{server.url}/plain"}}), "only https://")
            self.refused("Upgrade to v2", "the plan's info", "has no binary")
            self.refused("'{\"binaries\": {}}'", "the plan's info", "quotes, a Markdown fence")
            self.refused(json.dumps({"binaries": {"linux/none": server.url}}), "nor any")
            self.assertEqual(list((self.tree / "genesis/bin").iterdir()), [])
            self.assertFalse(Path(f"{outside}-2").exists())

    def test_a_refused_download_that_is_brought_by_hand_needs_force(self):
        wrong, ours = b"#!/bin/sh\necho 1.6.1\n", self.home.parent / "noded-ours"
        with Server({"/noded": wrong}) as server:
            self.refused(self.info(server, "/noded", PROGRAM), sha256(wrong))
        ours.write_bytes(wrong)
        status, said = self.bring("--file", str(ours))
        self.assertEqual((status, self.program.exists()), (4, False), said)
        self.assertIn(sha256(PROGRAM), said)
        status, said = self.bring("--file", str(ours), "--force")
        self.assertEqual((status, self.program.read_bytes()), (0, wrong), said)
        ours.write_bytes(PROGRAM)
        status, said = self.bring("--file", str(ours))
        self.assertEqual((status, self.program.read_bytes()), (0, PROGRAM), said)

    def test_what_the_operator_brings_takes_the_place(self):
        ours, other = self.home.parent / "noded-ours", b"#!/bin/sh\necho 1.6.1\n"
        ours.write_bytes(tar({"bin/noded": other}))
        self.program.parent.mkdir(parents=True)
        self.program.write_bytes(PROGRAM)
        note = self.tree / "upgrades/v2/upgrade-info.json"
        note.write_text("{}")
        status, said = self.bring("--file", str(ours), "--checksum", sha256(PROGRAM))
        self.assertEqual(status, 4, said)
        self.assertIn(
            f"its checksum is {sha256(ours.read_bytes())}, and should be {sha256(PROGRAM)}", said
        )
        self.assertEqual(self.program.read_bytes(), PROGRAM)
        status, said = self.bring(
            "--file", str(ours), "--checksum", f"sha256:{sha256(ours.read_bytes())}"
        )
        self.assertEqual(
            (status, self.program.read_bytes(), note.read_text()), (0, other, "{}"), said
        )
        self.assertEqual(
            said.splitlines(),
            [f"{self.program} is in place", "it runs here: 1.6.1", f"sha256 {sha256(other)}"],
        )
        for file, word in {
            "/dev/zero": "is not a file",
            str(self.home): "is not a file",
            "gone": "No such file",
        }.items():
            status, said = self.bring("--file", file)
            self.assertEqual((status, self.program.read_bytes()), (1, other), said)
            self.assertIn(f"{file}: {word}", said)
        ours.write_text("#!/bin/sh\necho no such library >&2\nexit 1\n")
        status, said = self.bring("--file", str(ours))
        self.assertEqual(status, 4, said)
        self.assertIn("does not run here", said)
        self.assertIn("no such library", said)

    def test_the_resources_of_a_plan_of_kira(self):
        ledger = Ledger("kira", 1)
        for _ in range(4):
            ledger.produce()
        node = Node(ledger, 0)
        node.server.start()
        self.addCleanup(node.server.stop)

        def prepare_from_node(*words):
            done = subprocess.run(
                [
                    STAGGER,
                    "upgrade",
                    "prepare",
                    "--process-home",
                    str(self.home),
                    "--process-name",
                    "noded",
                    "--runtime",
                    "process",
                    "--node",
                    node.server.url,
                    *words,
                ],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                env=QUIET,
                check=False,
            )
            return done.returncode, done.stdout

        self.assertEqual(prepare_from_node(), (0, "no upgrade is scheduled\n"))
        brought = self.home / "brought"
        brought.write_bytes(PROGRAM)
        status, said = prepare_from_node("--file", str(brought))
        self.assertEqual((status, "--name" in said), (1, True), said)
        archive = make_zip({"noded": PROGRAM})
        with Server({"/sekaid.zip": archive}) as server:
            place, right = f"{server.url}/sekaid.zip", sha256(archive)
            repository = ("https://github.com/KiraCore/sekai", "testnet-9", "")
            for sekai, words, part in (
                (repository, (), "has sources"),
                ((place, "", ""), (), "has no checksum"),
                ((place, "", sha256(b"")), (), "should be"),
                ((place, "", right), ("--checksum", sha256(b"")), "should be"),
                ((place, "", ""), ("--checksum", "none"), "only https://"),
                ((place, "", ""), ("--checksum", "any"), "expected sha256:"),
            ):
                ledger.plans["next"] = kira_plan(interx=repository, sekai=sekai)
                status, said = prepare_from_node(*words)
                self.assertNotEqual(status, 0, said)
                self.assertIn(part, said)
                self.assertFalse(self.program.exists())
            status, said = prepare_from_node("--checksum", right)
            self.assertEqual((status, self.program.read_bytes()), (0, PROGRAM), said)

    def test_a_backquote_in_a_failed_download_hides_no_advice(self):
        with Server({}) as server:
            status, said = self.bring("--url", f"{server.url}/`x`", "--checksum", sha256(b""))
        self.assertNotEqual(status, 0, said)
        self.assertEqual(said.count("`stagger upgrade prepare --name v2 --file FILE`"), 1, said)

    def test_what_the_node_waits_for(self):
        """The other nodes have passed the height, so the chain no longer lists the plan that this
        node waits for."""
        ledger = Ledger("dcl", 2)
        for _ in range(9):
            ledger.produce()
        other = Node(ledger, 1)
        other.server.start()
        self.addCleanup(other.server.stop)
        (self.home / "brought").write_bytes(PROGRAM)
        (self.home / "data").mkdir()
        (self.home / "data/upgrade-info.json").write_text(
            '{"name":"v2","time":"0001-01-01T00:00:00Z","height":5}'
        )
        for node, status in {"http://127.0.0.1:1": 0, other.server.url: 1}.items():
            with self.subTest("our node is down" if status == 0 else "it has gone on by itself"):
                done = subprocess.run(
                    [
                        STAGGER,
                        "upgrade",
                        "prepare",
                        "--process-home",
                        str(self.home),
                        "--process-name",
                        "noded",
                        "--chain",
                        "dcl",
                        "--node",
                        node,
                        "--others",
                        other.server.url,
                        "--file",
                        str(self.home / "brought"),
                    ],
                    stdin=subprocess.DEVNULL,
                    capture_output=True,
                    text=True,
                    env=QUIET,
                    check=False,
                )
                self.assertEqual(
                    (done.returncode, self.program.exists()), (status, status == 0), done
                )
            shutil.rmtree(self.tree / "upgrades", ignore_errors=True)

    @unittest.skipUnless(CAN_BUILD, "with namespaces; apt install bubblewrap git")
    def test_sources_are_built_in_a_world_of_their_own(self):
        place = self.home.parent
        secret = place / "validator.key"
        secret.write_text("not for anybody")
        install = (
            "#!/bin/sh\nset -e\n. /etc/profile\n[ -r /proc/self/status ]\n"
            "printf '#!/bin/sh\\necho 3.0\\n' >$GOBIN/noded\n"
            f"! cat {secret}\n! ls {place}\n! touch /usr/x\n[ $(id -u) != 0 ]\n"
        )
        url, commit = self.enterContext(served(place, {"install": install.encode()}))
        words = ("--url", url, "--version", "release", "--checksum")
        status, said = self.bring(*words, commit)
        self.assertEqual(status, 4, said)
        self.assertIn("upgrade.build", said)
        status, said = self.bring(*words, "0" * 40, "--upgrade-build", "./install")
        self.assertEqual((status, self.program.exists()), (4, False), said)
        self.assertIn(f"is commit {commit}, and should be", said)
        status, said = self.bring(*words, f"sha1:{commit}", "--upgrade-build", "false")
        self.assertEqual((status, self.program.exists()), (4, False), said)
        status, said = self.bring(*words, f"sha1:{commit}", "--upgrade-build", "./install")
        self.assertEqual(status, 0, said)
        self.assertIn("it runs here: 3.0", said)
        self.assertEqual([p.name for p in self.program.parents[1].iterdir()], ["bin"])

    @unittest.skipUnless(
        CAN_BUILD and can_unshare("--mount"), "as root, with namespaces; apt install bubblewrap git"
    )
    def test_a_build_ends_before_it_fills_the_disk(self):
        install = "#!/bin/sh\nhead -c 20M /dev/zero >big; exec sleep 600\n"
        url, commit = self.enterContext(served(self.home.parent, {"install": install.encode()}))
        mount = (
            'mount -t tmpfs -o size=32m,mode=755 none "$0" && mkdir -p "$0/genesis/bin" && "$@"; '
            'echo "$? left: $(ls -A "$0")"'
        )
        words = [
            "unshare",
            "--mount",
            "--propagation",
            "private",
            "sh",
            "-c",
            mount,
            str(self.tree),
            STAGGER,
            "upgrade",
            "prepare",
            "--process-home",
            str(self.home),
            "--process-name",
            "noded",
            "--name",
            "v2",
            "--url",
            url,
            "--version",
            "release",
            "--checksum",
            commit,
            "--upgrade-build",
            "./install",
        ]
        done = subprocess.run(
            words,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            env=QUIET,
            check=False,
            timeout=120,
        )
        self.assertRegex(
            done.stdout,
            r"(?s)building commit.*no room: .* stay free for the node.*\n[1-9] left: genesis\n$",
        )

    @unittest.skipUnless(
        CAN_BUILD and can_unshare("--mount"), "as root, with namespaces; apt install bubblewrap git"
    )
    def test_sources_are_built_where_proc_is_covered(self):
        """As systemd does for the agent's service: Linux then refuses another /proc."""
        install = (
            "#!/bin/sh\n[ -r /proc/self/status ] && "
            "printf '#!/bin/sh\\necho 3.0\\n' >$GOBIN/noded\n"
        )
        url, commit = self.enterContext(served(self.home.parent, {"install": install.encode()}))
        cover = (
            "mount --bind /proc/sys /proc/sys && mount -o remount,bind,ro /proc/sys && "
            'exec setpriv --no-new-privs "$@"'
        )
        words = [
            "unshare",
            "--mount",
            "--propagation",
            "private",
            "sh",
            "-c",
            cover,
            "sh",
            STAGGER,
            "upgrade",
            "prepare",
            "--process-home",
            str(self.home),
            "--process-name",
            "noded",
            "--name",
            "v2",
            "--url",
            url,
            "--version",
            "release",
            "--checksum",
            commit,
            "--upgrade-build",
            "./install",
        ]
        done = subprocess.run(
            words,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            env=QUIET,
            check=False,
        )
        self.assertEqual(done.returncode, 0, done.stdout)

    @unittest.skipUnless(CAN_BUILD, "with namespaces; apt install bubblewrap git")
    def test_an_image_is_built_from_its_sources(self):
        """The Docker Engine builds it, and only from the commit that the plan specifies."""
        place = self.home.parent
        docker = place / "docker"
        docker.write_text(
            f'#!/bin/sh\nfor last; do true; done\necho "$@" >>{place}/asked\n'
            f'cat "$last/Dockerfile" >>{place}/asked\n'
        )
        docker.chmod(0o755)
        url, commit = self.enterContext(served(place, {"Dockerfile": b"FROM scratch\n"}))
        words = (
            "--runtime",
            "docker",
            "--docker-socket",
            "/x",
            "--url",
            url,
            "--version",
            "release",
            "--checksum",
        )
        path = {"PATH": f"{place}:{os.environ['PATH']}"}
        for checksum, build, why in (
            ("0" * 40, "docker build", f"is commit {commit}, and should be"),
            (commit, "make", "upgrade.build = docker build"),
            (commit, None, "upgrade.build = docker build"),
        ):
            status, said = self.bring(
                *words, checksum, *(("--upgrade-build", build) if build else ()), **path
            )
            self.assertEqual((status, (place / "asked").exists()), (4, False), said)
            self.assertIn(why, said)
        status, said = self.bring(
            *words, commit, "--upgrade-build", "docker build --target node .", **path
        )
        self.assertEqual((status, said.splitlines()[-1]), (0, "upgrade:v2 is in place"), said)
        self.assertRegex(
            (place / "asked").read_text(),
            r"^--host unix:///x build --tag upgrade:v2 --target node /\S+/sources\nFROM scratch\n$",
        )
        for option in ("-f ", "--file="):
            (place / "asked").unlink()
            status, said = self.bring(
                *words, commit, "--upgrade-build", f"docker build {option}node.Dockerfile .", **path
            )
            self.assertRegex(
                (place / "asked").read_text(),
                rf" {option}(/\S+/sources)/node.Dockerfile \1\n",
                said,
            )

    def test_an_image_gets_the_name_of_the_upgrade(self):
        place = self.home.parent
        docker = place / "docker"  # knows one image, and fetches another
        docker.write_text(f"""#!/bin/sh
echo "$@" >>{place}/asked
case "$3 $*" in
pull*gone*) echo "manifest unknown" >&2; exit 1 ;;
pull*) touch {place}/here ;;
tag*) test -e {place}/here || exit 1 ;;
esac
""")
        docker.chmod(0o755)
        path = {"PATH": f"{place}:{os.environ['PATH']}"}
        image = f"ghcr.io/kiracore/sekai@sha256:{sha256(b'')}"
        for wrong, word in {
            "sekai:latest": "expected NAME@sha256:",
            f"gone@sha256:{sha256(b'')}": "manifest unknown",
        }.items():
            status, said = self.bring("--image", wrong, **path)
            self.assertEqual(status, 4, said)
            self.assertIn(word, said)
        (place / "asked").unlink()
        status, said = self.bring("--image", image, "--docker-socket", "/x", **path)
        self.assertEqual((status, said), (0, f"{image} is in place, as upgrade:v2\n"))
        self.assertEqual(
            (place / "asked").read_text().splitlines(),
            [
                f"--host unix:///x tag {image} upgrade:v2",
                f"--host unix:///x pull --quiet {image}",
                f"--host unix:///x tag {image} upgrade:v2",
            ],
        )

    def test_redirects_lead_to_servers_only(self):
        ours = self.home.parent / "noded"
        ours.write_bytes(PROGRAM)
        with Server({"/loop": "/loop", "/file": ours.as_uri()}) as server:
            self.refused(self.info(server, "/loop", PROGRAM), "redirects")
            self.refused(self.info(server, "/file", PROGRAM), "rotocol")
