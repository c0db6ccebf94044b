"""An asyncio loop whose time is the virtual clock of the story (native/clock.h).

While the loop waits, the story's processes run and the clock moves. While Python runs, the clock
stands still.
"""

import asyncio
import ctypes
import math
import random
import selectors
from pathlib import Path

DRIVER = "/opt/chaos/driver.so"
PRELOAD = "/opt/chaos/preload.so"
CLOCK_FILE = "/run/chaos/clock"
NS = 1_000_000_000
EPOCH_S = 2524608000  # the wall clock at time 0, as in clock.h
LONGEST_WAIT_S = 60
AWAKE_S, DOZE_GRID_S = 9, 3


class Clock:
    def __init__(
        self, now: float, patience_s: float, grid_s: float = 1, devnet_slowness: int = 6
    ) -> None:
        """If a process computes for patience_s real seconds without waiting, the clock moves on,
        and counts that as lag. All but the shortest waits end on a multiple of grid_s. One second
        of `stagger devnet` takes devnet_slowness seconds."""
        self.driver = ctypes.CDLL(DRIVER, use_errno=True)
        for function in (
            self.driver.driver_run,
            self.driver.driver_lag,
            self.driver.driver_read_kill_countdown,
        ):
            function.restype = ctypes.c_int64
        self.now = now
        if (
            self.driver.driver_open(to_ns(now), to_ns(patience_s), to_ns(grid_s), devnet_slowness)
            != 0
        ):
            raise OSError(ctypes.get_errno(), "the clock cannot be opened")
        Path(CLOCK_FILE).chmod(0o666)
        Path("/etc/ld.so.preload").write_text(PRELOAD + "\n")

    def set_seed(self, seed: int) -> None:
        """Lets the seed decide all that is random, in the harness and in each process that starts
        from now on, and the order of those."""
        random.seed(seed)
        # a connection that meets a closed one is repeated in real time
        Path("/proc/sys/net/ipv4/tcp_max_tw_buckets").write_text("0")
        self.driver.driver_set_seed(ctypes.c_uint64(seed))

    def stir(self) -> None:
        """Notes that something has happened. AWAKE_S after the latest call the story dozes: the
        waits of all but the devnet and the harness then end on a multiple of DOZE_GRID_S."""
        self.driver.driver_doze(to_ns(self.now + AWAKE_S), to_ns(DOZE_GRID_S))

    def run(self, events: int, seconds: float) -> None:
        self.now = self.driver.driver_run(events, to_ns(self.now + seconds)) / NS

    def read_lag(self) -> float:
        return float(self.driver.driver_lag() / NS)

    def show_busy(self, process: int, since: float, until: float) -> None:
        """Makes /proc show that the process uses half of a processor between these times."""
        self.driver.driver_set_busy(process, to_ns(since), to_ns(until))

    def set_kill_countdown(self, changes: int) -> None:
        """Kills the program under test before so many more changes of the node's folders; 0:
        never."""
        self.driver.driver_set_kill_countdown(ctypes.c_int64(changes))

    def set_backup_time(self, seconds: int) -> None:
        self.driver.driver_set_backup_time(ctypes.c_int64(seconds))

    def set_sync_time(self, seconds: float) -> None:
        self.driver.driver_set_sync_time(ctypes.c_int64(round(seconds * 1000)))

    def read_kill_countdown(self) -> int:
        return int(self.driver.driver_read_kill_countdown())


def to_ns(seconds: float) -> ctypes.c_int64:
    return ctypes.c_int64(math.ceil(seconds * 1_000_000) * 1000)


class ClockSelector(selectors.EpollSelector):
    def __init__(self, clock: Clock) -> None:
        super().__init__()
        self.clock = clock

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        if timeout != 0:
            self.clock.run(self.fileno(), LONGEST_WAIT_S if timeout is None else timeout)
        return super().select(0)


class ClockLoop(asyncio.SelectorEventLoop):
    def __init__(self, clock: Clock) -> None:
        self.clock = clock
        super().__init__(ClockSelector(clock))

    def time(self) -> float:
        return self.clock.now


def now() -> float:
    return asyncio.get_running_loop().time()


def get_driver() -> ctypes.CDLL:
    loop = asyncio.get_running_loop()
    assert isinstance(loop, ClockLoop)
    return loop.clock.driver


def settle() -> None:
    """Returns when the kernel has finished starting or ending processes, so that the harness never
    sees one half way."""
    get_driver().driver_settle()


def add_terminal(reader: int) -> None:
    """Keeps the clock from moving while output is on its way through this terminal."""
    get_driver().driver_add_terminal(reader)
