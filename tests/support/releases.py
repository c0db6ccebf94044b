"""Builds the last release from the repository's history, once for all tests of a build."""

import fcntl
import os
import subprocess
from functools import partial
from pathlib import Path

from tests import SOURCE
from tests.support.net import skip

LAST_RELEASE = "be4264cd"  # 0.9.0


def has_commit(commit: str) -> bool:
    return not subprocess.run(
        ["git", "-C", SOURCE, "cat-file", "-e", commit], stderr=subprocess.DEVNULL, check=False
    ).returncode


def need_commit(commit: str) -> None:
    """Skips the test if the history lacks the commit, as a shallow clone does."""
    if not has_commit(commit):
        skip(f"the commit {commit} is not in this clone")


def run_quietly(folder: Path, *words: str) -> None:
    """Runs a step of a build. A compiler cache sees paths relative to the folder, so other clones
    can share its results. The step has a low priority, since the nodes of other tests would miss
    blocks."""
    environment = os.environ | {"CCACHE_BASEDIR": str(folder), "CCACHE_NOHASHDIR": "1"}
    done = subprocess.run(
        ["nice", *words],
        cwd=folder,
        env=environment,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    if done.returncode:
        raise RuntimeError(f"`{' '.join(words)}` has failed in {folder}:\n{done.stdout[-3000:]}")


def unpack_commit(folder: Path, commit: str) -> None:
    """Puts the files of a commit into FOLDER/source."""
    archive = subprocess.run(
        ["git", "-C", SOURCE, "archive", "--prefix=source/", commit],
        stdout=subprocess.PIPE,
        check=True,
    ).stdout
    subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)


def build_commit(folder: Path, commit: str, is_packaged: bool) -> None:
    print(f"building {commit} in {folder}", flush=True)
    unpack_commit(folder, commit)
    # The commit's own preset names the compiler and the options with which it was released.
    options = ["--preset=package"] if is_packaged else ["-DSTAGGER_MPI=OFF", "-DSTAGGER_TESTS=OFF"]
    run = partial(run_quietly, folder)
    run("cmake", "-S", "source", "-B", "build", "-G", "Ninja", *options)
    run("cmake", "--build", "build", "--target", "all" if is_packaged else "stagger")
    if is_packaged:
        run("cpack", "--config", "build/CPackConfig.cmake", "-B", str(folder))


def build_release(build: Path, commit: str, is_packaged: bool = False) -> Path:
    """Returns the program of a commit, or its Debian package. Tests that need the same one at the
    same time wait for each other."""
    folder = build.absolute() / "releases" / (f"{commit}-package" if is_packaged else commit)
    if not (folder / "built").exists():  # a test on the virtual clock cannot write there
        folder.mkdir(parents=True, exist_ok=True)
        with (folder / "lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not (folder / "built").exists():
                build_commit(folder, commit, is_packaged)
                (folder / "built").touch()
    return next(folder.glob("stagger_*.deb")) if is_packaged else folder / "build/stagger"


def find_release_source(program: Path) -> Path:
    """Returns the tree from which build_release() has built this program."""
    return program.parents[1] / "source"
