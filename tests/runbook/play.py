"""Tests the advice of `stagger status`. For every concern, a scene causes a fault, and a simulated
operator runs exactly the commands that are shown until the validator signs again. The rules are in
world.py.

    STAGGER=build/dev/stagger python3 -m tests.runbook.play [--jobs N] [SCENE|care|network|upgrade|validator ...]       by default all

Each of several scenes gets a virtual clock of its own (tests/support/on_clock.py). A single one is
played on the clock of this process.
"""

from __future__ import annotations

import argparse
import concurrent.futures
import os
import subprocess
import sys
import time

from tests.fleet.place import INSIDE, own_world, run
from tests.runbook import (  # noqa: F401 (they fill SCENES)
    scenes_care,
    scenes_follower,
    scenes_network,
    scenes_outage,
    scenes_stopped,
    scenes_upgrade,
    scenes_validator,
)
from tests.runbook.world import (
    SCENES,
    BadAdvice,
    Scene,
    World,
    format_repeat_command,
    list_python_arguments,
)
from tests.support.net import SKIP, need_stagger


def play_scene(it: Scene) -> int:
    """Plays one scene in separate namespaces, prints the outcome, and returns the exit status."""
    own_world(("unshare", "ip"))
    if os.environ.get(INSIDE):
        run("ip", "link", "set", "lo", "up")
    began = time.monotonic()
    with World(it.chain) as world:
        try:
            world.obey(it)
        except (BadAdvice, AssertionError, OSError) as error:
            print(
                f"{it.name}: {error}\n{world.explain()}\nagain: {format_repeat_command(it.name)}",
                flush=True,
            )
            return 1
        print(
            f"{it.name}: well after {time.monotonic() - began:.0f} s\n{''.join(world.typed)}",
            flush=True,
        )
    return 0


def play_in_subprocess(name: str) -> int:
    """Plays a scene in a separate process, prints its output in one piece, and returns its exit
    status."""
    done = subprocess.run(
        [sys.executable, "-B", *list_python_arguments(name)],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        start_new_session=True,
        check=False,
    )
    print(done.stdout, flush=True)
    return done.returncode


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--jobs", type=int, default=2)
    parser.add_argument("--list", action="store_true")
    parser.add_argument("scenes", nargs="*")
    options = parser.parse_args()
    if options.list:
        print(*SCENES, sep="\n")
        return
    need_stagger()
    if len(options.scenes) == 1 and options.scenes[0] in SCENES:
        sys.exit(play_scene(SCENES[options.scenes[0]]))
    names = [
        name
        for name, it in SCENES.items()
        if not options.scenes
        or {name, it.play.__module__.removeprefix("tests.runbook.scenes_")} & set(options.scenes)
    ]
    if not names:
        sys.exit(f"there are no such scenes; these are: {' '.join(SCENES)}")
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        ends = dict(zip(names, pool.map(play_in_subprocess, names), strict=True))
    failed = [name for name, status in ends.items() if status not in (0, SKIP)]
    skipped = [name for name, status in ends.items() if status == SKIP]
    print(
        f"{len(names) - len(failed) - len(skipped)} of {len(names)} scenes end well"
        + (f"; skipped: {' '.join(skipped)}" if skipped else "")
        + (f"; these do not: {' '.join(failed)}" if failed else "")
    )
    sys.exit(1 if failed else SKIP if len(skipped) == len(names) else 0)


if __name__ == "__main__":
    main()
