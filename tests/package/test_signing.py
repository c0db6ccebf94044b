"""release.sh tries its key before it builds, and signs all that it has made. git and gpg are the
real ones; build and downloads are not."""

import os
import shutil
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path

from tests.package.scratch import SOURCE, skip

PASSPHRASE = "correct 'horse' $battery"
BUILD = """mkdir -p build/package build/package-arm64
env >build/environment
for name in amd64.deb amd64.tar.gz arm64.deb arm64.tar.gz; do echo "$name" >"build/stagger_1.2.3_$name"; done
echo {} | tee build/package/sbom.json >build/package-arm64/sbom.json
printf 'czmq=4\\nglibc=2-9\\n' >build/package/sources.txt
printf 'czmq=4\\nglibc=2-8\\n' >build/package-arm64/sources.txt
gpgconf --reload gpg-agent  # The agent forgets a passphrase while a real build runs.
"""
FETCH = 'shift; for source; do [ "$source" != "${GONE-}" ] || exit 100; echo >"$source.dsc"; done'


class Signing(unittest.TestCase):
    def setUp(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="stagger-sign-")))
        self.tree, self.out = folder / "tree", folder / "tree/build/release/1.2.3"
        shutil.copytree(SOURCE / "node/package", self.tree / "node/package")
        files = {
            "tree/node/package/build.sh": BUILD,
            "tree/node/package/fetch.sh": FETCH,
            "tree/.gitignore": "/build/\n",
            "tree/CHANGELOG.md": "## [1.2.3]\n\nNews.\n",
            "bin/docker": "#!/bin/sh\nexit 1\n",
            ".gnupg/gpg-agent.conf": "s2k-count 65536\n",
        }
        for name, text in files.items():
            (folder / name).parent.mkdir(mode=0o700, exist_ok=True)
            (folder / name).write_text(text)
        (folder / "bin/docker").chmod(0o755)
        self.variables = {
            "HOME": str(folder),
            "GNUPGHOME": str(folder / ".gnupg"),
            "PATH": f"{folder}/bin:{os.environ['PATH']}",
        }
        self.addCleanup(self.must, "gpgconf", "--kill", "gpg-agent")
        self.must(
            "sh",
            "-ec",
            "git init -q; git add .; git -c user.name=a -c user.email=a@stagger.invalid commit "
            "-qm all; git tag v1.2.3",
        )

    def ask(self, *words, **variables):
        """Runs without a terminal, as a workflow does."""
        return subprocess.run(
            words,
            cwd=self.tree,
            env=self.variables | variables,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
            check=False,
        )

    def must(self, *words, **variables):
        done = self.ask(*words, **variables)
        self.assertEqual(done.returncode, 0, done.stdout)

    def make_key(self, passphrase, *options):
        self.must(
            "gpg",
            "--batch",
            "--pinentry-mode",
            "loopback",
            "--passphrase",
            passphrase,
            *options,
            "--quick-generate-key",
            "release@stagger.invalid",
            "ed25519",
            "sign",
            "1y",
        )
        self.must("gpgconf", "--reload", "gpg-agent")

    def check_refused(self, why, *options, **variables):
        done = self.ask("sh", "node/package/release.sh", *options, **variables)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn(why, done.stdout)
        self.assertFalse((self.tree / "build").exists())

    def check_signed(self):
        self.must(
            "sh",
            "-ec",
            'cd "$0"; sha256sum -c SHA256SUMS; gpg --verify SHA256SUMS.asc SHA256SUMS',
            self.out,
        )
        listed = (self.out / "SHA256SUMS").read_text().split()[1::2]
        self.assertCountEqual([*listed, "SHA256SUMS", "SHA256SUMS.asc"], os.listdir(self.out))

    def test_a_release_has_the_sources_of_both_architectures(self):
        self.make_key("")
        self.must("sh", "node/package/release.sh", SIGNING_PASSPHRASE="")
        self.check_signed()
        with tarfile.open(self.out / "stagger_1.2.3_sources.tar") as sources:
            names = {name.removeprefix("stagger_1.2.3_sources/") for name in sources.getnames()}
        self.assertLess(
            {"czmq=4.dsc", "glibc=2-8.dsc", "glibc=2-9.dsc", "stagger/node/package/RELEASE.md"},
            names,
        )

    def test_no_release_without_a_source(self):
        self.make_key("")
        done = self.ask("sh", "node/package/release.sh", GONE="glibc=2-8")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stdout, "lacks these sources.*: glibc=2-8\n")
        self.assertFalse((self.out / "SHA256SUMS").exists())
        self.must("sh", "node/package/release.sh", "--differs", GONE="glibc=2-8")
        with tarfile.open(self.out / "stagger_1.2.3_sources.tar") as sources:
            self.assertEqual(
                sources.extractfile("stagger_1.2.3_sources/MISSING").read(), b"glibc=2-8\n"
            )

    def test_a_key_with_a_passphrase(self):
        self.make_key(PASSPHRASE)
        self.check_refused("SIGNING_PASSPHRASE")
        self.check_refused("SIGNING_PASSPHRASE", SIGNING_PASSPHRASE="wrong")
        self.must(
            "sh",
            "node/package/release.sh",
            "--key",
            "release@stagger.invalid",
            SIGNING_PASSPHRASE=PASSPHRASE,
        )
        self.check_signed()
        self.assertNotIn("horse", (self.tree / "build/environment").read_text())

    def test_keys_that_cannot_sign(self):
        self.check_refused("no secret key")
        self.make_key("", "--faked-system-time", "20200101T000000")
        self.check_refused("cannot sign")
        self.check_refused("no secret key other@stagger.invalid", "--key", "other@stagger.invalid")


def setUpModule():
    if not shutil.which("gpg") or not shutil.which("gpg-agent"):
        skip("there is no gpg with its agent")
