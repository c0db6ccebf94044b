"""The package's program, for the benchmarks that set a limit to an agent's memory: other builds
also map shared libraries."""

import argparse
import os
import subprocess
import sys
from pathlib import Path

from tests import SOURCE
from tests.fleet.place import INSIDE
from tests.support.net import STAGGER
from tests.support.releases import LAST_RELEASE, build_release


def add_agent_option(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--agent",
        type=Path,
        metavar="PROGRAM",
        help="measure this stagger instead of the package's",
    )


def choose_agent(options: argparse.Namespace) -> str:
    """Returns the program of --agent. Without that option it brings the package's up to date, and
    returns that."""
    # own_world() starts a script again, without a network
    if not options.agent and not os.environ.get(INSIDE):
        for words in (["--preset", "package"], ["--build", "--preset", "package"]):
            done = subprocess.run(
                ["cmake", *words],
                cwd=SOURCE,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                check=False,
            )
            if done.returncode:
                sys.exit(
                    f"{done.stdout[-3000:]}\n"
                    "The preset package does not build. "
                    "`sh tests/setup-debian.sh --lints` installs what it needs."
                )
    return str((options.agent or SOURCE / "build/package/stagger").resolve())


def build_released_program() -> Path:
    """Returns the program of the last release's package, which is built at the first time."""
    package = build_release(Path(STAGGER).parent, LAST_RELEASE, is_packaged=True)
    return package.parent / "build/stagger"


def bind_agent(host_class: type, program: str) -> type:
    """Returns a class of a fleet's hosts whose agents are this program. Their nodes remain those of
    $STAGGER."""

    class BoundHost(host_class):
        def __init__(self, fleet, number):
            super().__init__(fleet, number)
            self.program = program

    return BoundHost
