"""Runs a command, with all that it starts, on the virtual clock of the chaos test
(tests/chaos/native/clock.h).

    STAGGER=build/dev/stagger python3 -m tests.support.on_clock [--grid SECONDS] python3 -m tests.fleet.fork --switch

Waiting takes no real time there and work takes no virtual time, so a test costs only its processor
time, and a busy machine does not change its result. The command gets a sandbox
(tests/chaos/machine/sandbox.py) in which it can read /usr, the tree and the build. If the build has
no clock or the machine allows no namespaces, it runs in real time.
"""

import argparse
import contextlib
import itertools
import os
import resource
import shutil
import signal
import socket
import sys
from functools import partial
from pathlib import Path

from tests import SOURCE
from tests.chaos.machine.clock import DRIVER, LONGEST_WAIT_S, PRELOAD, Clock
from tests.chaos.machine.sandbox import Failure, Sandbox, Unavailable
from tests.fleet.place import INSIDE
from tests.support.net import SHARED

GRID_S = 0.1
START_S = 1000
PATIENCE_S = 600  # in real time, for a process that computes
NICENESS = 10
SYSTEM_FILES = ("/etc/alternatives", "/etc/hosts", "/etc/os-release", "/etc/protocols", "/etc/ssl")


def claim_processor(claim: socket.socket) -> int:
    """Returns the processor that the fewest other commands on the clock have. It is claimed until
    the socket is closed."""
    for share in itertools.count():
        for processor in sorted(os.sched_getaffinity(0)):
            with contextlib.suppress(OSError):
                claim.bind(f"\0stagger-clock-{processor}-{share}")
                return processor
    raise AssertionError("the count has no end")


def lower_priority() -> None:
    """Lets tests in real time go first, since their results depend on their pace. Linux weighs
    sessions against each other, so this one gets its own; those that the command starts get the
    same priority (chaos/native/preload_priority.c)."""
    os.setsid()
    with contextlib.suppress(OSError):
        Path("/proc/self/autogroup").write_text(str(os.nice(NICENESS)))


def drive_command(words: list[str], grid_s: float) -> int:
    """As process 1 of the sandbox, moves the clock and reaps orphans until the command ends.
    Returns its status as a shell does."""
    exits, exits_writer = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
    signal.signal(signal.SIGCHLD, lambda *_: None)
    signal.set_wakeup_fd(exits_writer, warn_on_full_buffer=False)
    os.chdir(SOURCE)
    lower_priority()
    clock = Clock(START_S, PATIENCE_S, grid_s, devnet_slowness=1)
    environment = {
        **os.environ,
        INSIDE: "yes",
        "TMPDIR": "/tmp",
        "PATH": f"{os.environ['PATH']}:/usr/sbin",
    }
    command = os.posix_spawn(words[0], words, environment, setsigdef=(signal.SIGPIPE,))
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    # the clock keeps three or four open for each thread
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    while True:
        clock.run(exits, LONGEST_WAIT_S)
        with contextlib.suppress(BlockingIOError):
            os.read(exits, 4096)
        while (ended := os.waitpid(-1, os.WNOHANG))[0]:
            if ended[0] == command:
                print(f"{clock.now - START_S:.0f} s on the clock", flush=True)
                status = os.waitstatus_to_exitcode(ended[1])
                return status if status >= 0 else 128 - status


def run_on_clock(words: list[str], grid_s: float, build: Path) -> int:
    files = {
        DRIVER: build / "tests/libchaos_driver.so",
        PRELOAD: build / "tests/libchaos_preload.so",
    }
    if not all(file.exists() for file in files.values()):
        raise Unavailable(f"{build} has no clock")
    files |= {
        str(path): path
        for path in (SOURCE, build, SHARED, *map(Path, SYSTEM_FILES))
        if path.exists()
    }
    with socket.socket(socket.AF_UNIX) as claim:
        sandbox = Sandbox(partial(drive_command, words, grid_s), files, claim_processor(claim))
        result = sandbox.collect()
    if isinstance(result, Failure):
        sys.exit(result.text)
    assert isinstance(result, int)
    return result


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument(
        "--grid",
        type=float,
        default=GRID_S,
        help="waits end on a multiple of so many seconds; a finer grid costs more",
    )
    parser.add_argument("command")
    parser.add_argument("arguments", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    program = Path(os.environ.get("STAGGER") or SOURCE / "build/dev/stagger").absolute()
    os.environ["STAGGER"] = str(program)
    # python3 can be a script that finds it
    command = sys.executable if options.command == "python3" else shutil.which(options.command)
    if not command:
        parser.error(f"there is no command {options.command}")
    words = [os.path.abspath(command), *options.arguments]
    try:
        sys.exit(run_on_clock(words, options.grid, program.parent))
    except Unavailable as why:
        print(f"in real time: {why}", flush=True)
        os.execv(words[0], words)


if __name__ == "__main__":
    main()
