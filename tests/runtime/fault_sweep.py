"""Each change of the data survives a kill at each system call and "no space" at each write, in each
layout.

    RUNTIME_TOOL=... FAULT_INJECTOR=... python3 -m tests.runtime.fault_sweep [--sample|--all-pairs] [--jobs N] [OPERATION[/LAYOUT[/FAULT[/CALL]]]...]

An operation runs once for each of its calls that change files (tests/node/fault_injector.c), with
one of these faults there:

    kill        the process is killed
    refuse      that call fails for want of room
    fill        so do all later ones, until the process has ended
    kill-twice  the process is killed, and so is the next agent while it finishes the change

The first of two kills is at each rename and at each ninth other call. The second is at each eighth
call, from a beginning that moves with the first. --all-pairs tries them all, which takes fifteen
times as long.

Then the files are judged, the node is started, and the operation is repeated:

    at once             the signing state and the key are as before, nothing foreign is touched, and the data exist whole
    at each start       the node gets all old or all new: data in every place, settings, the version's folder and `current`
    at the end          the operation has had its effect, and after `backup tidy` nothing is left of the interrupted one

Many faults leave the same files as an earlier case. Those are judged at once, and the rest is not
repeated for them. Where no call follows a refused one, `fill` would be the same run, and is not
repeated either.
"""

import argparse
import collections
import dataclasses
import multiprocessing
import os
import random
import re
import signal
import stat
import subprocess
import sys

from tests.support.runtime_case import TOOL
from tests.support.runtime_host import (
    MIB,
    SKIP,
    Host,
    Layout,
    View,
    enter_mount_namespace,
    put_file,
)

INJECTOR = os.environ.get("FAULT_INJECTOR", "")
KILLED = 128 + signal.SIGKILL
CASE_SECONDS_MAX = 300  # only what hangs takes as long
FAILURES_MAX = 3  # of one operation in one layout
SAMPLE_CALLS = 3
PAIR_STRIDE = 8
NAME = "data-backup-2026-12-18T150402Z"
STAMP = r"\d{4}-\d\d-\d\dT\d{6}Z"
# the agent's own notes are not the node's files
LEFTOVER = re.compile(r"\.(part|old)$|(?<!/agent)/\.draft-|/\.stagger-restore")

LAYOUTS = {
    "plain": Layout(),
    "data-link": Layout(data="link"),
    "data-mount": Layout(data="mount"),
    "database-link": Layout(database="link"),
    "database-mount": Layout(database="mount"),
    "db-dir": Layout(db_dir="outside"),
    "wasm": Layout(wasm=True),
    "backups-elsewhere": Layout(backups_elsewhere=True),
    "second-node": Layout(has_neighbour=True),
    "state-renamed": Layout(state="renamed"),
    "state-link": Layout(state="link"),
    "db-dir-moves": Layout(db_dir="moves"),
    "state-moves": Layout(state="moves"),
    "state-link-within": Layout(state="link-within"),
    "no-exchange": Layout(can_exchange=False),
    "overlapping": Layout(database="link", db_dir="outside", wal="link"),
}
# These differ from the others only when files return.
LAYOUTS_OF_RETURN = {
    "db-dir-moves",
    "state-moves",
    "state-link-within",
    "no-exchange",
    "overlapping",
}
# With these, `backup restore` and `backup tidy` have little room too.
LAYOUTS_WITH_LITTLE_ROOM = {"plain", "data-link", "data-mount", "overlapping"}
# A folder that the new version has made is not stagger's to remove. If it fills the disk, the
# rollback is refused for want of room.
LAYOUTS_OF_FULL_ROLLBACK = LAYOUTS.keys() - {"db-dir-moves"}


class Failure(Exception):
    pass


def require(condition, complaint):
    if not condition:
        raise Failure(complaint)


def list_differences(view, wanted):
    found = []
    for part, one, other in zip(View._fields, view, wanted):
        if isinstance(one, dict):
            found += [
                f"{part}/{name}"
                for name in sorted(one.keys() | other.keys())
                if one.get(name) != other.get(name)
            ]
        elif one != other:
            found.append(part)
    return found


class Operation:
    """Sets the host up, runs with a fault, and runs to its end. Subclasses say how."""

    layouts = LAYOUTS.keys() - LAYOUTS_OF_RETURN
    backups_elsewhere = None  # None: as the layout says
    free_bytes = None  # on the node's disks; None: plenty
    uses_backup_up = False
    keeps_new_files = False
    can_be_killed_twice = False

    def __init__(self, layout):
        if self.backups_elsewhere is not None:
            layout = dataclasses.replace(layout, backups_elsewhere=self.backups_elsewhere)
        self.host = Host(layout)
        self.report = self.host.root.with_name(self.host.root.name + ".calls")
        self.backup = None  # the name of one that has to stay whole
        self.whole_views = []
        self.has_lacked_room = False

    def set_up(self):
        host = self.host
        host.write_files("old")
        self.foreign = self.add_foreign_files()
        self.prepare()
        self.signer = host.read_signer()
        self.entries, self.names = host.read_disks(), (host.db_dir, host.state_name)
        self.views = dict(host.views)

    def add_foreign_files(self):
        """Returns the entries that are not this node's to remove. Their names look like its own."""
        host = self.host
        before = host.read_disks()
        for folder in {host.backup_dir or host.home, host.data.resolve().parent}:
            for name in (
                "data-backup-2020-1-2",
                "data-backup-2020-01-02T030405Z",
                "data-replaced-2020-01-02T030405Z.part",
            ):
                put_file(folder / name / "notes", "the operator's")
        if host.db_dir != host.data:
            put_file(host.db_dir / "notes", "the operator's")
        if host.layout.has_neighbour:
            home = host.root / "main" / "neighbour"
            put_file(home / "data" / "CURRENT", "the neighbour's")
            (home / "cosmovisor" / "genesis").mkdir(parents=True)
            for day in "123":
                subprocess.run(
                    [
                        TOOL,
                        "backup",
                        "make",
                        f"data-backup-2021-01-0{day}T000000Z",
                        *host.list_flags(2)[1:],
                        f"--process-home={home}",
                    ],
                    env=host.environment,
                    stdout=subprocess.DEVNULL,
                    check=True,
                )
            (host.backup_dir / "data-backup-2021-01-03T000000Z").rename(
                host.backup_dir / "data-backup-2021-01-03T000000Z.part"
            )
        return {path: entry[:3] for path, entry in host.read_disks().items() if path not in before}

    def reset(self):
        """Restores the disks to their state before the operation, with the free space that this
        operation is to have."""
        host = self.host
        host.write_disks(self.entries)
        (host.db_dir, host.state_name), host.views = self.names, dict(self.views)
        for disk in host.disks if self.free_bytes is not None else []:
            if disk not in (host.root, host.root / "backups"):
                host.leave_room(disk, self.choose_room(disk))

    def choose_room(self, disk):
        return self.free_bytes

    def inject(self, fault, call):
        """Returns the command prefix that injects this fault at the system call with this
        number."""
        return [INJECTOR, fault, str(call), str(self.report)]

    def list_calls(self):
        return self.report.read_text().split()

    # --- checks of the files ---

    def require_view(self, when, *wanted):
        """Fails unless the node's files equal one of the `wanted` views."""
        view = self.host.read_view()
        require(
            view in wanted,
            f"{when}: the node's files are not as they should be; they differ in "
            + ", or else in ".join(" ".join(list_differences(view, one)) for one in wanted),
        )

    def require_nothing_lost(self, entries):
        """Fails if the signing state, the key or foreign files have changed, or if data or a backup
        are incomplete."""
        host = self.host
        # Where two names cannot be exchanged there is no data folder for an instant, and so no node
        # can find a signing state.
        require(
            host.read_signer() == self.signer
            or not (host.layout.can_exchange or host.data.exists()),
            "the signing state or the key has changed",
        )
        touched = [
            path for path, entry in self.foreign.items() if entries.get(path, ())[:3] != entry
        ]
        require(not touched, f"what is foreign was touched: {touched}")
        files = {
            path: (entry.size, entry.content)
            for path, entry in entries.items()
            if stat.S_ISREG(entry.mode)
        }
        old = set(self.views["old"].data.values())
        needed = old | set(self.views["new"].data.values()) if self.keeps_new_files else old
        require(
            needed <= set(files.values()),
            f"data are lost: {[head[:30] for _, head in needed - set(files.values())]}",
        )
        if self.uses_backup_up or (self.has_lacked_room and isinstance(self, Return)):
            # its files can be on their way into the data, and the start shows that they all arrive
            return
        backups = [
            path
            for path in entries
            if re.search(f"/data-backup-{STAMP}$", path) and path not in self.foreign
        ]
        require(
            not self.backup or any(path.endswith(self.backup) for path in backups),
            "the backup is gone",
        )
        for backup in backups:
            require(
                old <= {file for path, file in files.items() if path.startswith(backup + "/")},
                f"{backup} is not whole",
            )

    def require_no_leftovers(self):
        status, said = self.host.run_backup("tidy")
        require(status == 0, f"tidy fails: {said}")
        entries = self.host.read_disks()
        left = [path for path in entries if LEFTOVER.search(path) and path not in self.foreign]
        require(not left, f"left over: {left}")
        states = [path for path, entry in entries.items() if b'"height": "200"' in entry.content]
        require(len(states) <= 1, f"there are several signing states: {states}")
        self.require_nothing_lost(entries)

    def judge_fault(self):
        """Checks the files right after a fault, and returns a hash of them that ignores what
        differs from run to run."""
        if self.host.end_node():
            self.require_view("a node was started despite the fault", *self.whole_views)
        entries = self.host.read_disks()
        self.require_nothing_lost(entries)
        text = sorted(
            re.sub(
                f"{STAMP}|(?<=draft-)\\w+",
                "",
                f"{path} {entry.mode} {entry.size} {entry.content[:4096].rstrip(bytes(1))}",
            )
            for path, entry in entries.items()
            if not path.endswith(("stagger.pid", "node.log"))
        )
        return hash(tuple(text))

    def start_node(self, agent):
        said = agent.start_node()
        require(said.startswith("changed up"), f"the node is not started: {said}")
        self.require_view("at the next start", *self.whole_views)
        require(
            self.host.read_signer() == self.signer,
            "at the next start the signing state or the key has changed",
        )

    def start_and_stop_node(self):
        with self.host.start_agent() as agent:
            self.start_node(agent)
        self.host.end_node()

    def require_success(self, *words):
        status, said = self.host.run_backup(*words)
        require(status == 0, f"`backup {' '.join(words)}` fails afterwards: {said}")


class Command(Operation):
    words = ()
    keeps = 2

    def run(self, prefix):
        """Returns whether it says that it has succeeded."""
        status, self.said = self.host.run_backup(*self.words, keeps=self.keeps, prefix=prefix)
        require(status in (0, 1, KILLED), f"it exits with {status}: {self.said}")
        return status == 0


class Step(Operation):
    name = ""

    def run(self, prefix):
        with self.host.start_agent(prefix=prefix) as agent:
            self.said = agent.step(self.name)
        require(
            agent.process.returncode in (0, 1, KILLED),
            f"the agent exits with {agent.process.returncode}",
        )
        return self.said.startswith(f"ended {self.name} ok")

    def require_step(self, agent, name):
        said = agent.step(name)
        require(said.startswith(f"ended {name} ok"), f"afterwards: {said}")


class Make(Command):
    words = ("make", NAME)

    def prepare(self):
        self.host.run_until_version_is_copied()
        self.whole_views = [self.host.views["old"]]

    def require_effect(self):
        require(
            any(path.endswith(NAME) for path in self.host.read_disks()),
            "it has succeeded, and there is no backup",
        )

    def finish(self):
        self.start_and_stop_node()
        self.require_success(*self.words)
        self.require_no_leftovers()
        self.host.write_files("new", patches=False)
        self.require_success("restore", NAME, "--settings")
        self.require_view("after a restore of that backup", self.views["old"])


class Turn(Step):
    name = "reinit"

    def prepare(self):
        with self.host.start_agent() as agent:
            agent.ask("aim v2", "aimed")
        old = self.host.views["old"]
        self.whole_views = [old, old._replace(current="v2")]

    def require_effect(self):
        self.require_view("it has succeeded", self.whole_views[1])

    def finish(self):
        """A rollback shows that everything was kept before v2 became current."""
        with self.host.start_agent() as agent:
            self.start_node(agent)
            self.require_step(agent, "reinit")
        self.host.end_node()
        self.require_no_leftovers()
        self.host.write_files("new", patches=False)
        with self.host.start_agent() as agent:
            self.require_step(agent, "restore")
            self.require_view("after the rollback of that turn", self.views["old"])
        self.host.end_node()


class Return:
    """What a restore and a rollback share: v2 has changed everything since the backup."""

    layouts = LAYOUTS.keys()
    restores_settings = True

    def prepare(self):
        host = self.host
        self.backup = host.install_v2()
        host.write_files("new", filler=3 * MIB if self.free_bytes == 0 else 0)
        old, new = host.views["old"], host.views["new"]
        self.goal = old if self.restores_settings else old._replace(settings=new.settings)
        self.whole_views = [self.goal, new]

    def require_effect(self):
        self.require_view("it has succeeded", self.goal)

    def require_way(self):
        """Checks a run without a fault, so that the sweep does not silently take a different
        way."""
        require(re.search(self.way, self.said), f"it has taken a different way: {self.said}")
        is_left = any(path.endswith(self.backup) for path in self.host.read_disks())
        require(
            is_left != self.uses_backup_up,
            f"it has taken a different way: the backup is {'left' if is_left else 'gone'}",
        )


class Restore(Return, Command):
    restores_settings = False
    keeps_new_files = True
    way = "is restored"

    def prepare(self):
        super().prepare()
        self.words = ("restore", self.backup, *["--settings"] * self.restores_settings)

    def finish(self):
        self.start_and_stop_node()
        if self.host.read_view() != self.goal:
            self.require_success(*self.words)
        self.require_view("at the end", self.goal)
        self.require_no_leftovers()


class RestoreSettings(Restore):
    restores_settings = True
    can_be_killed_twice = True


class RestoreTight(RestoreSettings):
    """The copy fits, but leaves less than the node's spare room. The operator repeats the command
    before any agent starts."""

    layouts = LAYOUTS_WITH_LITTLE_ROOM
    backups_elsewhere, free_bytes, can_be_killed_twice = True, 4 * MIB, False

    def finish(self):
        self.require_success(*self.words)
        self.require_view("after the same command again", self.goal)
        self.start_and_stop_node()
        self.require_no_leftovers()


class RestoreMove(RestoreSettings):
    """The disk of the data and their backup is full to its last byte."""

    layouts = LAYOUTS_WITH_LITTLE_ROOM
    backups_elsewhere, free_bytes, uses_backup_up, can_be_killed_twice = False, 0, True, False

    def choose_room(self, disk):
        return 0 if disk.stat().st_dev == self.host.data.stat().st_dev else 4 * MIB

    def finish(self):
        """The operator repeats the command first, unless the backup is no longer listed."""
        if self.backup in self.host.run_backup("list")[1]:
            self.require_success(*self.words)
        super().finish()


class Rollback(Return, Step):
    name = "restore"
    way = "what was in its place is in"
    can_be_killed_twice = True

    def prepare(self):
        """A node that has run has left a line in its lock file, so its next start needs no room for
        that."""
        super().prepare()
        (self.host.home / "stagger.pid").write_text("pid 0\n")

    def finish(self):
        with self.host.start_agent() as agent:
            self.start_node(agent)
            self.require_step(agent, "restore")
            self.require_view("at the end", self.goal)
        self.host.end_node()
        self.require_no_leftovers()


class RollbackMove(Rollback):
    """All disks are full. What lies on a different one than the backup is removed and copied."""

    layouts = LAYOUTS_OF_FULL_ROLLBACK
    backups_elsewhere, free_bytes, uses_backup_up = False, 0, True


class RollbackDiscard(Rollback):
    layouts = LAYOUTS_OF_FULL_ROLLBACK
    backups_elsewhere, free_bytes = True, 0
    way = "what was in its place was removed"


class Tidy(Command):
    """Two turns have failed, and a third has installed v2."""

    words, keeps = ("tidy",), 1

    def prepare(self):
        host = self.host
        for day in "12":
            host.install_v2(keeps=9)
            host.write_files("new")
            with host.start_agent(keeps=9) as agent:
                agent.step("restore")
            host.end_node()
            # so that their order does not depend on the machine's speed
            for path in host.read_disks():
                if re.search(f"/data-\\w+-(?!202[0-2]){STAMP}[-\\d]*$", path):
                    os.rename(path, re.sub(STAMP, f"2022-01-0{day}T000000Z", path))
        self.backup = host.install_v2(keeps=9)
        host.write_files("new")
        self.whole_views = [host.views["new"]]

    def require_effect(self):
        backups = [
            path
            for path in self.host.read_disks()
            if re.search(f"/data-backup-{STAMP}$", path) and path not in self.foreign
        ]
        require(len(backups) == 1, f"it has succeeded, and left {backups}")

    def finish(self):
        self.start_and_stop_node()
        self.require_no_leftovers()
        require(self.run(()), f"it fails afterwards: {self.said}")
        self.require_effect()


class TidyFull(Tidy):
    layouts = LAYOUTS_WITH_LITTLE_ROOM
    free_bytes = 0


OPERATIONS = {
    "make": Make,
    "turn": Turn,
    "restore": Restore,
    "restore-settings": RestoreSettings,
    "restore-tight": RestoreTight,
    "restore-move": RestoreMove,
    "rollback": Rollback,
    "rollback-move": RollbackMove,
    "rollback-discard": RollbackDiscard,
    "tidy": Tidy,
    "tidy-full": TidyFull,
}
FAULTS = ("kill", "refuse", "fill", "kill-twice")


class Sweep:
    """All cases of one operation in one layout."""

    def __init__(self, operation, label, wishes):
        self.operation, self.label, self.wishes = operation, label, wishes
        self.counts, self.failures, self.seen = collections.Counter(), [], set()
        self.last_calls = set()  # those that no other call follows once they are refused

    def choose_calls(self, fault, calls):
        """A sample prefers the later renames, at which a change takes effect."""
        numbers = [
            n
            for n in range(1, len(calls) + 1)
            if is_wanted(self.wishes, f"{self.label}/{fault}/{n}")
        ]
        renames = [n for n in numbers if calls[n - 1].startswith("rename")]
        if self.wishes.sample:
            late = renames[len(renames) // 2 :] or numbers
            chosen = random.Random(self.label + fault).sample(
                late, min(SAMPLE_CALLS - 1, len(late))
            )
            return (
                chosen[:1]
                if fault == "kill-twice"
                else sorted({*chosen, *numbers[len(numbers) // 2 :][:1]})
            )
        if fault == "kill-twice" and not self.wishes.all_pairs:
            return [n for n in numbers if n in renames or n % (PAIR_STRIDE + 1) == 0]
        return numbers

    def run_with_fault(self, fault, call):
        signal.alarm(CASE_SECONDS_MAX)
        self.operation.reset()
        self.operation.has_lacked_room = fault != "kill"
        if self.operation.run(self.operation.inject(fault, call)):
            self.operation.require_effect()
        return self.operation.judge_fault()

    def count_calls(self, fault):
        """Runs the operation without a fault, and returns the system calls at which this fault can
        be injected."""
        operation = self.operation
        operation.reset()
        require(
            operation.run(operation.inject(fault, 0)), f"it fails without a fault: {operation.said}"
        )
        operation.host.end_node()
        if isinstance(operation, Return):
            operation.require_way()
        return operation.list_calls()

    def finish_unless_seen(self, files):
        if files not in self.seen:
            self.seen.add(files)
            self.operation.finish()

    def try_once(self, fault, call):
        self.counts[fault] += 1
        if fault == "fill" and call in self.last_calls:
            return
        files = self.run_with_fault(fault, call)
        if fault == "refuse" and len(self.operation.list_calls()) == call:
            self.last_calls.add(call)
        self.finish_unless_seen(files)

    def try_twice(self, _, call):
        """Kills the recovery too, if the first kill has left anything to recover."""
        operation, stride = self.operation, 1 if self.wishes.all_pairs else PAIR_STRIDE
        second = 1 + call % stride
        while True:
            self.run_with_fault("kill", call)
            if not any(operation.host.home.glob(".stagger-restore*")):
                return
            with operation.host.start_agent(prefix=operation.inject("kill", second)) as agent:
                agent.ask("state", "state")
            if agent.process.returncode != KILLED:
                return
            self.counts["kill-twice"] += 1
            try:
                self.finish_unless_seen(operation.judge_fault())
            except Failure as failure:
                raise Failure(f"after a second kill at call {second}: {failure}") from None
            second += stride

    def try_fault(self, fault):
        twice = fault == "kill-twice"
        calls = self.count_calls("kill" if twice else fault)
        for call in self.choose_calls(fault, calls):
            try:
                (self.try_twice if twice else self.try_once)(fault, call)
            except Failure as failure:
                self.operation.host.end_node()
                self.failures.append(
                    (f"{self.label}/{fault}/{call}", f"at {calls[call - 1]}: {failure}")
                )
            if len(self.failures) >= FAILURES_MAX:
                return

    def run(self):
        try:
            signal.alarm(CASE_SECONDS_MAX)
            self.operation.set_up()
            for fault in FAULTS[: None if self.operation.can_be_killed_twice else -1]:
                if (
                    is_wanted(self.wishes, f"{self.label}/{fault}")
                    and len(self.failures) < FAILURES_MAX
                ):
                    self.try_fault(fault)
        except Failure as failure:
            self.failures.append((self.label, str(failure)))
        signal.alarm(0)


def is_wanted(wishes, case):
    """Returns whether a pattern is the beginning of the case, or the case of a pattern. "*" stands
    for any word."""
    return not wishes.cases or any(
        all(word in (own, "*") for word, own in zip(pattern.split("/"), case.split("/")))
        for pattern in wishes.cases
    )


def on_timeout(*_):
    raise Failure("it hangs")


def sweep(task):
    """Runs all cases of one operation in one layout, and returns (label, counts, failures)."""
    name, layout, wishes = task
    signal.signal(signal.SIGALRM, on_timeout)
    operation = OPERATIONS[name](LAYOUTS[layout])
    one = Sweep(operation, f"{name}/{layout}", wishes)
    with operation.host:
        one.run()
    operation.report.unlink(missing_ok=True)
    return (
        one.label,
        one.counts,
        [(case, text.replace(str(operation.host.root), "")) for case, text in one.failures],
    )


def list_tasks(wishes):
    """A sample has each layout once, with the operation that has had the fewest so far. An
    operation that says where the backups are makes the layout for that the same as the plain
    one."""
    pairs = [
        (name, layout)
        for name, kind in OPERATIONS.items()
        for layout in LAYOUTS
        if layout in kind.layouts
        and (layout != "backups-elsewhere" or kind.backups_elsewhere is None)
    ]
    if wishes.sample:
        chosen = []
        for layout in LAYOUTS:
            fitting = [pair for pair in pairs if pair[1] == layout]
            chosen.append(
                min(
                    fitting,
                    key=lambda pair: (
                        [name for name, _ in chosen].count(pair[0]),
                        len(OPERATIONS[pair[0]].layouts),
                    ),
                )
            )
        pairs = chosen
    return [
        (name, layout, wishes) for name, layout in pairs if is_wanted(wishes, f"{name}/{layout}")
    ]


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--sample", action="store_true", help="a few calls of a few layouts")
    parser.add_argument(
        "--all-pairs", action="store_true", help="each second kill after each first one"
    )
    parser.add_argument("--jobs", type=int, default=2)
    parser.add_argument("cases", nargs="*")
    wishes = parser.parse_args()
    if not TOOL or not INJECTOR:
        sys.exit(
            "RUNTIME_TOOL and FAULT_INJECTOR do not name tests/runtime_tool and "
            "tests/fault_injector"
        )
    enter_mount_namespace()
    if (
        subprocess.run([INJECTOR, "kill", "0", os.devnull, "/bin/true"], check=False).returncode
        == SKIP
    ):
        sys.exit(SKIP)
    total, failed = collections.Counter(), 0
    with multiprocessing.get_context("fork").Pool(wishes.jobs) as pool:
        for label, counts, failures in pool.imap_unordered(sweep, list_tasks(wishes)):
            print(
                f"{label:36}",
                *(f"{fault} {counts[fault]:<5}" for fault in FAULTS if counts[fault]),
                flush=True,
            )
            for case, text in failures:
                print(
                    f"    FAILED {text}\n"
                    f"    RUNTIME_TOOL={TOOL} FAULT_INJECTOR={INJECTOR} python3 "
                    f"-m tests.runtime.fault_sweep {case}",
                    flush=True,
                )
            total += counts
            failed += len(failures)
    print(
        f"{total.total()} cases ({', '.join(f'{fault} {total[fault]}' for fault in FAULTS)}), "
        f"{failed} failures"
    )
    sys.exit(1 if failed or not total else 0)


if __name__ == "__main__":
    main()
