"""A copy of this machine to install packages in: its files, with changes that are kept in memory
and vanish with it.

    with Scratch() as root:
        root.run("dpkg", "-i", path)            # as root, in there; the status must be 0
        root.run("dpkg", "-r", "stagger", status=1)
        root.changed()                          # paths that were written or deleted

Network, processes and /tmp are the machine's own. It takes root, and a kernel that lets it mount;
without them the test is skipped.
"""

import atexit
import fcntl
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from unittest import SkipTest

SOURCE = Path(__file__).resolve().parent.parent.parent
SKIP = 77
MOUNT = """set -e
mount -t tmpfs scratch .
cd "$PWD"
mkdir changes work root
mount -t overlay scratch -o lowerdir=/,upperdir=changes,workdir=work root
rm -f root/var/lib/man-db/auto-update  # man-db would read all manual pages again, minutes where there are many
mount -t proc proc root/proc
mount --rbind /dev root/dev
mount -t tmpfs run root/run
mount --bind /tmp root/tmp
echo ready
exec cat"""


def skip(why):
    print(f"skipped: {why}")
    sys.exit(SKIP)


def are_packages_current(preset, architecture):
    """Returns whether package and archive are newer than every tracked file and than their program,
    which is up to date. Packing them again for each test would take longer than the tests."""
    made = [
        path
        for ending in (".deb", ".tar.gz")
        for path in (SOURCE / "build").glob(f"stagger_*_{architecture}{ending}")
    ]
    tracked = subprocess.run(
        ["git", "ls-files", "-z"], cwd=SOURCE, capture_output=True, text=True, check=False
    ).stdout.split("\0")[:-1]
    if (
        len(made) != 2
        or not tracked
        or subprocess.run(
            ["cmake", "--build", "--preset", preset], cwd=SOURCE, capture_output=True, check=False
        ).returncode
    ):
        return False
    inputs = [SOURCE / "build" / preset / "stagger", *(SOURCE / name for name in tracked)]
    return all(path.exists() for path in inputs) and max(
        path.stat().st_mtime for path in inputs
    ) < min(path.stat().st_mtime for path in made)


def packages(architecture="amd64"):
    """Returns copies of this tree's Debian package and archive, after rebuilding them if needed."""
    preset = {"amd64": "package", "arm64": "package-arm64"}[architecture]
    (SOURCE / "build").mkdir(exist_ok=True)
    # tests run in parallel
    with open(SOURCE / "build/packages.lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not are_packages_current(preset, architecture):
            done = subprocess.run(
                ["nice", "cmake", "--workflow", "--preset", preset],
                cwd=SOURCE,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                check=False,
            )
            if done.returncode:
                raise AssertionError(done.stdout[-3000:])
        # The caller gets copies, since the next test can pack them again while it reads them.
        folder = tempfile.mkdtemp(prefix="stagger-packages-")
        atexit.register(shutil.rmtree, folder)
        made = [
            next((SOURCE / "build").glob(f"stagger_*_{architecture}{ending}"))
            for ending in (".deb", ".tar.gz")
        ]
        return [Path(shutil.copy(path, folder)) for path in made]


class Scratch:
    def __enter__(self):
        if os.geteuid():
            raise SkipTest("only root can mount a scratch copy of this machine")
        self.folder = tempfile.TemporaryDirectory(prefix="stagger-scratch-")
        self.root = Path(self.folder.name) / "root"
        self.holder = subprocess.Popen(
            ["unshare", "--mount", "--propagation", "private", "sh", "-c", MOUNT],
            text=True,
            cwd=self.folder.name,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
        )
        if self.holder.stdout.readline() != "ready\n":
            why = self.holder.communicate()[1].strip()
            self.folder.cleanup()
            raise SkipTest(f"a scratch copy of this machine cannot be mounted here: {why}")
        return self

    def __exit__(self, *why):
        self.holder.communicate()
        self.folder.cleanup()

    def words(self, words):
        """Returns the command line that runs `words` in the scratch copy."""
        inside = ["nsenter", "--target", self.holder.pid, "--mount", "chroot", self.root]
        return [
            str(word)
            for word in [
                *inside,
                "env",
                "-i",
                "PATH=/usr/sbin:/usr/bin:/sbin:/bin",
                "DEBIAN_FRONTEND=noninteractive",
                *words,
            ]
        ]

    def run(self, *words, status=0):
        """Runs a command without input, asserts its exit status, and returns its output."""
        done = subprocess.run(
            self.words(words),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        if done.returncode != status:
            raise AssertionError(
                f"{' '.join(map(str, words))}: status {done.returncode}, expected {status}\n"
                f"{done.stdout}"
            )
        return done.stdout

    def start(self, *words, **more):
        return subprocess.Popen(self.words(words), stdin=subprocess.DEVNULL, **more)

    def changed(self):
        """Returns {path: kind} for everything written in the copy. The kind is f, d or l as in
        find(1), or c for deleted."""
        changes = self.root.parent / "changes"
        words = [
            "nsenter",
            "--target",
            str(self.holder.pid),
            "--mount",
            "find",
            str(changes),
            "-printf",
            "%y /%P\n",
        ]
        lines = subprocess.run(
            words, stdout=subprocess.PIPE, text=True, check=True
        ).stdout.splitlines()
        return {line[2:]: line[0] for line in lines}
