"""Two builds of one commit give the same bytes: in different folders, by different users, with
other locales, time zones and clocks."""

import hashlib
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.package.scratch import SOURCE, skip

USER = 12345


def build_and_hash_packages(folder, *words, **environment):
    """Builds the packages in a fresh clone, and returns their SHA-256 by name. `words` is a prefix
    for each command that switches to USER."""
    tree, home = folder / "stagger", folder.with_name(folder.name.replace(" ", "-") + "-home")
    subprocess.run(["git", "clone", "-q", "--no-hardlinks", SOURCE, tree], check=True)
    home.mkdir()
    if words:
        subprocess.run(["chown", "-R", f"{USER}:{USER}", folder, home], check=True)
    plain = {
        name: value for name, value in os.environ.items() if name in ("PATH", "MIRROR", "PIP_CERT")
    }

    def run_in_clone(*command):
        done = subprocess.run(
            ["nice", *words, *command],
            cwd=tree,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            env={**plain, "HOME": str(home), **environment},
            check=False,
        )
        assert done.returncode == 0, done.stdout[-3000:]

    later = ["faketime", "-f", "+37d"] if words and shutil.which("faketime") else []
    if later:  # Downloads and dpkg-source can fail with such a clock, so they are cached first.
        run_in_clone("sh", "node/package/build.sh")
        shutil.rmtree(tree / "build")
    run_in_clone(*later, "sh", "node/package/build.sh")
    return {
        path.name: hashlib.sha256(path.read_bytes()).hexdigest()
        for path in (tree / "build").glob("stagger_*")
    }


class Same(unittest.TestCase):
    def test_the_same_bytes(self):
        with tempfile.TemporaryDirectory(prefix="stagger-same-") as folder:
            os.chmod(folder, 0o755)
            one, other = Path(folder) / "one", Path(folder) / "a longer name"
            one.mkdir()
            other.mkdir()
            first = build_and_hash_packages(one)
            second = build_and_hash_packages(
                other,
                "setpriv",
                f"--reuid={USER}",
                f"--regid={USER}",
                "--clear-groups",
                LC_ALL="tr_TR.UTF-8",
                TZ="Pacific/Kiritimati",
            )
        self.assertEqual(len(first), 2)
        self.assertEqual(first, second)


def setUpModule():
    if os.geteuid():
        skip("only root can build as a different user")
