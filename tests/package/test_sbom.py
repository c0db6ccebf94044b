"""Checks that the packaged program's list of libraries, the SBOM and the linker's map agree, and
that newer Debian security fixes are reported.
"""

import json
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from tests.package.scratch import SOURCE, packages

BUILD = SOURCE / "build/package"
SECURITY = SOURCE / "node/package/security.py"
# archives of the C compiler, whose names are not those of Debian's sources
COMPILER = {
    "libc.a": "glibc",
    "libm-2.36.a": "glibc",
    "libgcc.a": "gcc-12",
    "libgcc_eh.a": "gcc-12",
    "libstdc++.a": "gcc-12",
}


class Inside(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.deb, _ = packages()
        cls.told = json.loads(
            subprocess.run(
                [BUILD / "stagger", "--version", "--json"], stdout=subprocess.PIPE, check=True
            ).stdout
        )

    def test_the_list_is_what_was_linked(self):
        cache = (BUILD / "CMakeCache.txt").read_text()
        folder = Path(re.search(r"/[^;\n]*/stagger/libraries-amd64-\w+", cache)[0])
        of_archive = {
            line.split()[0]: line.split()[1]
            for line in (folder / "libraries").read_text().splitlines()
        } | COMPILER
        linked = set(
            re.findall(r"(lib[\w.+-]+\.a)\(", (BUILD / "stagger.map").read_text(errors="replace"))
        )
        others = {name for name in linked if not name.startswith("libstagger_")}
        self.assertEqual(
            {of_archive[name] for name in others}, {one["name"] for one in self.told["libraries"]}
        )
        self.assertTrue(self.told["portable"])

    def test_the_locks_compiler_has_added_nothing_of_its_own(self):
        lock = (SOURCE / "node/package/libraries.lock").read_text()
        version = re.search(r"(?m)^compiler x86_64 x86_64 gcc_impl\S+ (16\.\S+)", lock)[1]
        comments = subprocess.check_output(["readelf", "-p.comment", BUILD / "stagger"], text=True)
        self.assertIn(f"conda-forge gcc {version}", comments)
        loaded = re.findall(
            r"(?m)^LOAD (\S+/stagger/compiler-\S+)$",
            (BUILD / "stagger.map").read_text(errors="replace"),
        )
        self.assertIn("libgcc.a", {Path(path).name for path in loaded})
        for path in loaded:
            self.assertTrue(Path(path).resolve().is_relative_to("/usr/lib"), path)

    def test_the_package_says_so(self):
        with tempfile.TemporaryDirectory() as folder:
            subprocess.run(["dpkg-deb", "-x", self.deb, folder], check=True)
            bill = json.loads((Path(folder) / "usr/share/doc/stagger/sbom.json").read_text())
        libraries = [one for one in bill["components"] if one["type"] == "library"]
        self.assertEqual(
            [{"name": one["name"], "version": one["version"]} for one in libraries],
            self.told["libraries"],
        )
        self.assertEqual(
            (bill["bomFormat"], bill["metadata"]["component"]["version"]),
            ("CycloneDX", self.told["version"]),
        )
        about = subprocess.run(
            ["dpkg-deb", "-f", self.deb, "Description"],
            stdout=subprocess.PIPE,
            text=True,
            check=True,
        ).stdout
        for chain in ("KIRA", "DCL", "Cosmos Hub", "CometBFT"):
            self.assertIn(chain, about)

    def test_what_debian_has_fixed_since(self):
        ours = {one["name"]: one["version"] for one in self.told["libraries"]}

        def run_security_check(**state):
            with tempfile.TemporaryDirectory() as folder:
                tracker = Path(folder) / "tracker.json"
                tracker.write_text(
                    json.dumps({"openssl": {"CVE-2026-1": {"releases": {"bookworm": state}}}})
                )
                done = subprocess.run(
                    [sys.executable, SECURITY, tracker, BUILD / "sbom.json"],
                    stdout=subprocess.PIPE,
                    text=True,
                    check=False,
                )
            return done.returncode, done.stdout

        self.assertEqual(
            run_security_check(status="resolved", fixed_version=ours["openssl"]),
            (0, "no new build is needed\n"),
        )
        self.assertEqual(run_security_check(status="resolved", fixed_version="0")[0], 0)
        status, text = run_security_check(status="resolved", fixed_version=ours["openssl"] + "+1")
        self.assertEqual(status, 1)
        self.assertRegex(text, r"^openssl .*: CVE-2026-1 \(.*\)\na new build is needed\n$")
        status, text = run_security_check(status="open")
        self.assertEqual(status, 0)
        self.assertIn("1 not fixed by Debian yet", text)
