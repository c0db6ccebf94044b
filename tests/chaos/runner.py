"""Runs stories in sandboxes, one on each processor at a time, and judges them."""

import copy
import fcntl
import hashlib
import os
import re
import select
import shutil
import subprocess
import tempfile
import time
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from . import network
from .history import History
from .host.agent import STAGGER
from .judge import Violation, judge, list_reached_preconditions
from .machine import clock, puppets
from .machine.sandbox import Failure, Sandbox
from .networks.history import NetworkHistory
from .networks.judge import judge_network
from .play import make_template, play_story
from .story import Story
from .tally import count_reached

SOURCE = Path(__file__).resolve().parents[2]
# in real time, for a process that computes; then the story's clock moves on without it
PATIENCE_S = 10
MORE_PATIENCE_S = 120
STORY_LIMIT_S = 900
READ_COUNTER = bytes.fromhex("0f31 48c1e220 89c0")  # rdtsc; shl $32, %rdx; mov %eax, %eax
READ_ZERO = bytes.fromhex("31d2 48c1e220 31c0")  # xor %edx, %edx; shl $32, %rdx; xor %eax, %eax


@dataclass
class Result:
    story: Story
    history: History = field(default_factory=History)
    violations: dict[tuple[str, str], Violation] = field(default_factory=dict)
    reached: Counter[str] = field(default_factory=Counter)
    excuses: set[str] = field(default_factory=set)
    error: str = ""  # of the harness
    lag_s: float = 0
    processor_s: float = 0

    def list_histories(self) -> list[History]:
        """Returns that of each host."""
        return (
            [host.history for host in self.history.hosts]
            if isinstance(self.history, NetworkHistory)
            else [self.history]
        )


def play_and_judge(story: Story, patience_s: float, keeps_files: bool) -> Result:
    outcome = play_story(story, patience_s, keeps_files)
    error = outcome.error or (
        "a process has computed for so long that the clock has moved without it"
        if outcome.lag_s
        else ""
    )
    result = Result(
        story, outcome.history, error=error, lag_s=outcome.lag_s, processor_s=outcome.processor_s
    )
    if error:
        return result
    history, hosts = outcome.history, result.list_histories()
    verdict = judge_network(history) if isinstance(history, NetworkHistory) else judge(history)
    result.violations, result.excuses = verdict.violations, verdict.excuses
    result.reached = sum(map(count_reached, hosts), Counter())
    result.reached.update(["stories", *list_reached_preconditions(history)])
    return result


def copy_steady_zeromq(scratch: Path) -> dict[str, Path]:
    """Returns a copy of libzmq that does not read the processor's cycle counter, by the path of the
    original. ZeroMQ skips a look at the clock or at its commands while few cycles have passed,
    which no seed decides. A counter of zero means to it that there is none."""
    listed = subprocess.run(
        ["/sbin/ldconfig", "-p"], stdout=subprocess.PIPE, text=True, check=False
    ).stdout
    if not (found := re.search(r"libzmq\.so\.5 .*x86-64.* => (\S+)", listed)):
        return {}
    library = Path(found[1]).resolve()
    (scratch / library.name).write_bytes(library.read_bytes().replace(READ_COUNTER, READ_ZERO))
    return {str(library): scratch / library.name}


class Runner:
    def __init__(
        self,
        build: Path,
        program: Path,
        devnet: Path,
        jobs: int,
        scratch: Path,
        keep: Path | None = None,
    ) -> None:
        """The programs are copied into `scratch`, so that a build can continue while the stories
        run. The hosts' files are copied into `keep`."""
        self.templates, self.jobs, self.keep = build / "chaos", jobs, keep
        self.processors = sorted(os.sched_getaffinity(0))
        sources = {
            STAGGER: program,
            network.DEVNET: devnet,
            clock.DRIVER: build / "tests/libchaos_driver.so",
            clock.PRELOAD: build / "tests/libchaos_preload.so",
            str(puppets.PUPPET): build / "tests/chaos_puppet",
        }
        self.files = {
            inside: Path(shutil.copy(source, scratch / Path(inside).name))
            for inside, source in sources.items()
        }
        self.sources = list(sources.values())
        devnet_sources = sorted(
            file
            for folder in ("sim/devnet", "sim/model")
            for file in (SOURCE / folder).rglob("*.*")
        )
        self.files |= copy_steady_zeromq(scratch)
        self.devnet_digest = hashlib.sha256(
            b"".join(file.read_bytes() for file in devnet_sources)
        ).hexdigest()

    def replace_program(self, program: Path) -> Runner:
        """Returns a runner for a different program, which keeps no files."""
        other = copy.copy(self)
        other.files, other.keep = self.files | {STAGGER: program}, None
        return other

    def find_template(self, chain_name: str) -> Path:
        """Returns a devnet that is old enough for turns. It is kept until the devnet's sources or
        the chain's options change."""
        chain = network.CHAINS[chain_name]
        folder = self.templates / (
            f"{chain_name}-"
            f"{hashlib.sha256(f'{self.devnet_digest} {chain}'.encode()).hexdigest()[:12]}"
        )
        self.templates.mkdir(exist_ok=True)
        # runs that need the same one wait for each other
        with Path(f"{folder}.lock").open("w") as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX)
            if not folder.exists():
                self.create_template(chain_name, folder)
        return folder

    def create_template(self, chain_name: str, folder: Path) -> None:
        with tempfile.TemporaryDirectory(dir=self.templates) as new:
            make = partial(
                Sandbox,
                partial(make_template, network.CHAINS[chain_name]),
                self.files,
                self.processors[-1],
                Path(new),
            )
            failure = make().collect()
            # a rare race of the clock with the devnet's end says nothing about the program
            if isinstance(failure, Failure):
                failure = make().collect()
            if isinstance(failure, Failure):
                raise RuntimeError(f"no devnet for {chain_name}: {failure.text}")  # noqa: TRY004
            Path(shutil.copytree(new, f"{new}.whole", symlinks=True)).rename(folder)

    def start(self, story: Story, slot: int, patience_s: float) -> Sandbox:
        files = {
            **self.files,
            str(network.TEMPLATE): self.find_template(story.complete_host()["chain"]),
        }
        processor = self.processors[-1 - slot % len(self.processors)]
        return Sandbox(
            partial(play_and_judge, story, patience_s, self.keep is not None),
            files,
            processor,
            self.keep,
        )

    def run(self, stories: Iterable[Story]) -> Iterator[tuple[int, Result]]:
        """Yields the position and the result of each story as it ends. Lag makes a run void, and it
        is played again with more patience."""
        waiting = [(position, story, PATIENCE_S) for position, story in enumerate(stories)][::-1]
        running: dict[int, tuple[Sandbox, float, tuple[int, Story, int]]] = {}
        try:
            while waiting or running:
                for slot in (slot for slot in range(self.jobs) if slot not in running and waiting):
                    job = waiting.pop()
                    running[slot] = (
                        self.start(job[1], slot, job[2]),
                        time.monotonic() + STORY_LIMIT_S,
                        job,
                    )
                ready = select.select(
                    [sandbox.result_file for sandbox, _, _ in running.values()], [], [], 10
                )[0]
                for slot, (sandbox, deadline, (position, story, patience_s)) in list(
                    running.items()
                ):
                    if sandbox.result_file not in ready:
                        if time.monotonic() > deadline:
                            sandbox.kill()
                        continue
                    del running[slot]
                    result = collect_result(sandbox, story)
                    if patience_s == PATIENCE_S and result.lag_s > 0:
                        waiting.append((position, story, MORE_PATIENCE_S))
                    else:
                        yield position, result
        finally:
            for sandbox, _, _ in running.values():
                sandbox.kill()
                sandbox.collect()


def collect_result(sandbox: Sandbox, story: Story) -> Result:
    result = sandbox.collect()
    return (
        result
        if isinstance(result, Result)
        else Result(story, error=result.text if isinstance(result, Failure) else "no result")
    )
