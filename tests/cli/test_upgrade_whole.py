"""Tests that `stagger upgrade prepare` installs a version whole: with its libraries, links and
sidecars, next to the operator's own files, and as the plan's list has it now.

    pytest tests/cli/test_upgrade_whole.py
"""

import json
import os
import shutil
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path

from tests.cli.test_upgrade_fetch import (
    PROGRAM,
    QUIET,
    STAGGER,
    Server,
    make_deb,
    make_zip,
    sha256,
    tar,
)
from tests.support.rpc_server import self_signed

FIXED = b"#!/bin/sh\necho 1.6.1\n"
NEEDS_LIBRARY = b"""#!/bin/sh
IFS=:; for one in $LD_LIBRARY_PATH; do [ -f "$one/libvm.so" ] && exec cat "$one/libvm.so"; done
echo "error while loading shared libraries: libvm.so" >&2; exit 127
"""


def links(kind=tarfile.SYMTYPE, **targets):
    """Returns tar members that are links; "__" in a name stands for "/"."""
    members = {}
    for name, target in targets.items():
        member = members[name] = tarfile.TarInfo(name.replace("__", "/"))
        member.type, member.linkname = kind, target
    return members


class Whole(unittest.TestCase):
    def setUp(self):
        self.place = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="stagger-whole-")))
        self.tree = self.place / "home/cosmovisor"
        self.version = self.tree / "upgrades/v2"
        (self.tree / "genesis/bin").mkdir(parents=True)
        (self.tree / "current").symlink_to("genesis")

    def prepare(self, *words, status=0, **environment):
        done = subprocess.run(
            [
                STAGGER,
                "upgrade",
                "prepare",
                "--process-home",
                str(self.tree.parent),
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
        self.assertEqual(done.returncode, status, done.stdout)
        self.assertEqual([one.name for one in self.tree.glob(".*")], [], "a draft is left")
        return done.stdout

    def bring(self, content, **how):
        (self.place / "release").write_bytes(content)
        return self.prepare("--file", str(self.place / "release"), **how)

    def put(self, files):
        for name, content in files.items():
            (self.version / name).parent.mkdir(parents=True, exist_ok=True)
            (self.version / name).write_bytes(content)

    def files(self):
        """Returns the contents of the version's files, also of those that links lead to, without
        stagger's notes."""
        return {
            str(one.relative_to(self.version)): one.read_bytes()
            for one in self.version.rglob("[!.]*")
            if one.is_file()
        }

    def test_every_form_brings_library_and_sidecar(self):
        whole = {"bin/noded": PROGRAM, "bin/bridge": FIXED, "lib/libvm.so": b"vm"}
        forms = {
            "tar": tar(whole),
            "zip without modes": make_zip(whole),
            "in a folder": tar(
                {f"noded-v2/{name}": content for name, content in whole.items()}, "w:xz"
            ),
            "package": make_deb(
                {
                    "./usr/share/bash-completion/noded": b"x",
                    **{f"./usr/{name}": content for name, content in whole.items()},
                }
            ),
        }
        for name, content in forms.items():
            with self.subTest(name):
                shutil.rmtree(self.version, ignore_errors=True)
                (self.version / "bin").mkdir(parents=True)
                self.bring(content)
                self.assertEqual(self.files(), whole)
                self.assertTrue(os.access(self.version / "bin/bridge", os.X_OK))

    def test_a_package_brings_the_libraries_of_the_system(self):
        for binary in ("usr/sbin/noded", "opt/x/bin/noded"):
            for folder in ("lib", "lib/x86_64-linux-gnu"):
                with self.subTest(binary=binary, folder=folder):
                    shutil.rmtree(self.version, ignore_errors=True)
                    package = make_deb(
                        {
                            f"./{binary}": NEEDS_LIBRARY,
                            f"./usr/{folder}/libvm.so.1": b"the new library",
                            **links(**{f"./usr/{folder}/libvm.so": "libvm.so.1"}),
                        }
                    )
                    self.assertIn("it runs here: the new library", self.bring(package))

    def test_what_lay_next_to_the_binary_still_does(self):
        self.bring(tar({"noded": PROGRAM, "libvm.so": b"vm"}))
        self.assertEqual(
            self.files(), {"bin/noded": PROGRAM, "bin/libvm.so": b"vm", "libvm.so": b"vm"}
        )

    def test_links_arrive_unless_they_lead_out(self):
        outside = self.place / "outside"
        outside.mkdir()
        said = self.bring(
            tar(
                {
                    **links(
                        lib__a="b",
                        up="..",
                        bin__noded="../libexec/noded-2",
                        out=str(outside),
                        lib__sly="a/../../..",
                    ),
                    "lib/b": b"vm",
                    "libexec/noded-2": PROGRAM,
                    "out/file": b"x",
                    **links(tarfile.LNKTYPE, lib__c="lib/b", lib__d="../genesis"),
                }
            )
        )
        self.assertEqual(
            self.files(),
            {
                "bin/noded": PROGRAM,
                "libexec/noded-2": PROGRAM,
                "lib/a": b"vm",
                "lib/b": b"vm",
                "lib/c": b"vm",
                "out/file": b"x",
            },
        )
        self.assertEqual(
            sorted(one.name for one in self.version.rglob("*") if one.is_symlink()), ["a", "noded"]
        )
        self.assertEqual(list(outside.iterdir()), [])
        self.assertIn("the link up is left out", said)

    def test_the_operators_files_stay(self):
        own = {"bin/bridge": b"mine", "etc/bridge.toml": b"mine too", "upgrade-info.json": b"{}"}
        self.put(own)
        for release in (
            PROGRAM,
            tar({"bin/noded": FIXED, "lib/libvm.so": b"vm", "upgrade-info.json": b"theirs"}),
        ):
            self.bring(release)
            self.assertLessEqual(own.items(), self.files().items())
        said = self.bring(tar({"bin/noded": FIXED, "bin/bridge": b"theirs"}))
        self.assertIn("yours is kept as bridge.replaced", said)
        self.assertEqual(
            self.files(),
            {**own, "bin/noded": FIXED, "bin/bridge": b"theirs", "bin/bridge.replaced": b"mine"},
        )

    def test_a_corrected_archive_replaces_the_first_and_a_patch_keeps_it(self):
        self.bring(
            tar(
                {
                    "bin/noded": PROGRAM,
                    "lib/libvm.so": b"1",
                    "lib/libold.so": b"1",
                    "etc/edited": b"1",
                }
            )
        )
        self.put({"etc/edited": b"by the operator"})
        self.bring(tar({"bin/noded": PROGRAM, "lib/libvm.so": b"2"}))
        self.assertEqual(
            self.files(),
            {"bin/noded": PROGRAM, "lib/libvm.so": b"2", "etc/edited": b"by the operator"},
        )
        self.bring(FIXED)
        self.assertEqual(
            self.files(),
            {"bin/noded": FIXED, "lib/libvm.so": b"2", "etc/edited": b"by the operator"},
        )

    def test_it_is_tried_with_its_own_library(self):
        (self.tree / "genesis/lib").mkdir()
        (self.tree / "genesis/lib/libvm.so").write_text("the old library")
        release = tar({"bin/noded": NEEDS_LIBRARY, "lib/libvm.so": b"the new library"})
        self.assertIn(
            "it runs here: the new library",
            self.bring(release, LD_LIBRARY_PATH=f"/nowhere:{self.tree}//current/lib/"),
        )
        self.assertIn("it runs here: the new library", self.bring(release))
        self.assertIn(
            "it runs here: the new library",
            self.bring(release, LD_LIBRARY_PATH=f"{self.tree}/genesis/lib"),
        )
        shutil.rmtree(self.version)
        self.assertIn(
            "does not run here",
            self.bring(NEEDS_LIBRARY, status=4, LD_LIBRARY_PATH=f"{self.tree}/current/lib"),
        )

    def test_a_list_that_changes(self):
        certificate, key = self_signed(self.place)
        both = self.place / "both.pem"
        both.write_text(Path(key).read_text() + Path(certificate).read_text())
        files = {"/first": tar({"bin/noded": PROGRAM, "lib/libvm.so": b"1"}), "/fixed": FIXED}
        with Server(files, both) as server:

            def publish(name):
                address = (
                    f"{server.url}/{name}?checksum=sha256:{sha256(files.get('/' + name, b''))}"
                )
                files["/list"] = json.dumps({"binaries": {"any": address}}).encode()

            words = ("--info", f"{server.url}/list", "--ca-file", str(certificate))
            self.put({"bin/bridge": b"mine"})
            publish("first")
            self.prepare(*words)
            self.prepare(*words)
            self.assertEqual(server.asked, ["/list", "/first", "/list"])
            files["/list"] = b"<html>down for maintenance"
            self.assertIn("still has this binary is not known", self.prepare(*words))
            self.prepare(*words, "--recheck", status=4)
            self.assertEqual(
                self.files(), {"bin/noded": PROGRAM, "lib/libvm.so": b"1", "bin/bridge": b"mine"}
            )
            publish("not-uploaded-yet")
            self.assertIn("has withdrawn", self.prepare(*words, status=4))
            self.assertNotIn("bin/noded", self.files())
            publish("fixed")
            self.prepare(*words)
            self.assertEqual(self.files(), {"bin/noded": FIXED, "bin/bridge": b"mine"})
            os.utime(self.version / "bin/.plan", (1, 1))
            publish("first")
            self.prepare(*words)
            self.assertEqual(
                self.files()["bin/noded"],
                FIXED,
                "what the operator has copied there since is not withdrawn",
            )
            os.utime(self.version / "bin/.plan")
            (self.tree / "current").unlink()
            (self.tree / "current").symlink_to("upgrades/v2")
            publish("first")
            self.prepare(*words)
            self.assertEqual(self.files()["bin/noded"], FIXED, "what runs is not withdrawn")

    def test_a_list_of_checksums_that_changes_on_a_public_server(self):
        """chain.ca_file is for the RPC here, and the system trusts the server."""
        for name in ("public", "private"):
            (self.place / name).mkdir()
        (public, key), (private, _) = (
            self_signed(self.place / "public"),
            self_signed(self.place / "private", ("DNS:rpc",)),
        )
        both = self.place / "both.pem"
        both.write_text(Path(key).read_text() + Path(public).read_text())
        files = {}
        with Server(files, both) as server:
            for build in (PROGRAM, FIXED):
                files.update({"/noded": build, "/sums": f"{sha256(build)}  noded\n".encode()})
                self.prepare(
                    "--url",
                    f"{server.url}/noded?checksum=file:{server.url}/sums",
                    "--ca-file",
                    str(private),
                    SSL_CERT_FILE=str(public),
                )
                self.assertEqual(self.files(), {"bin/noded": build})
