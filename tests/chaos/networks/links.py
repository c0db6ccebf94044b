"""Decides which nodes and agents reach each other. A node learns it from the file `peers` in its
home (sim/DEVNET.md), and stagger from its connections, which native/preload_hosts.c refuses across
a link that is cut."""

import contextlib
import os
import socket
from dataclasses import dataclass
from pathlib import Path

from tests.support.system_calls import open_pidfd

from ..machine.processes import list_processes
from ..machine.roots import Root
from ..machine.sandbox import libc
from ..network import BASE_PORT, FOLDER, read_node_id

CUTS = FOLDER / "cut"  # has a file with the number of each host that is cut off
PORTS_APART = 100  # the RPC of host N is at BASE_PORT + N, and its gossip so much higher
PIDFD_GETFD = 438


@dataclass(eq=False)
class Peer:
    """A node as the others see it."""

    number: int
    home: Path
    node_id: str
    sentries: tuple[int, ...] = ()  # if it has any, they are its only peers
    chain: str = ""  # on which it runs; "": it does not, or has not said yet
    height: int = 0
    has_failed: bool = False  # it still serves its blocks, but passes no votes on
    is_cut_off: bool = False
    written: str = ""

    def can_reach(self, other: Peer) -> bool:
        is_allowed = all(
            not one.sentries or two.number in one.sentries
            for one, two in ((self, other), (other, self))
        )
        return (
            other is not self
            and is_allowed
            and self.chain == other.chain != ""
            and not self.is_cut_off
            and not other.is_cut_off
        )


class Links:
    def __init__(self) -> None:
        self.peers: list[Peer] = []
        CUTS.mkdir()

    def add_peer(self, number: int, home: Path, sentries: tuple[int, ...] = ()) -> Peer:
        self.peers.append(Peer(number, home, read_node_id(home), sentries))
        return self.peers[-1]

    def update(self) -> None:
        for peer in self.peers:
            others = [other for other in self.peers if peer.can_reach(other)]
            takes_part = any(not other.has_failed for other in others)
            text = "\n".join(
                [
                    "all" if takes_part else str(max(one.height for one in (peer, *others))),
                    *(other.node_id for other in others),
                    "",
                ]
            )
            if text != peer.written:
                (peer.home / "peers").write_text(text)
                peer.written = text

    def cut(self, peer: Peer, root: Root) -> None:
        peer.is_cut_off = True
        (CUTS / str(peer.number)).touch()
        self.update()
        for pid in list_processes():
            reset_connections(pid, peer.number, root.has_process(pid))

    def join(self, peer: Peer) -> None:
        peer.is_cut_off = False
        (CUTS / str(peer.number)).unlink(missing_ok=True)
        self.update()


def reset_connections(pid: int, host: int, is_on_host: bool) -> None:
    """Shuts down the connections that this process has made across the host's link."""
    with contextlib.suppress(OSError), open(open_pidfd(pid), "rb", buffering=0) as process:
        for name in os.listdir(f"/proc/{pid}/fd"):
            if (
                not os.readlink(f"/proc/{pid}/fd/{name}").startswith("socket:")
                or (copy := libc.syscall(PIDFD_GETFD, process.fileno(), int(name), 0)) < 0
            ):
                continue
            with contextlib.suppress(OSError), socket.socket(fileno=copy) as connection:
                offset = (
                    connection.getpeername()[1] - BASE_PORT
                    if connection.family in (socket.AF_INET, socket.AF_INET6)
                    else -1
                )
                if 0 <= offset < 2 * PORTS_APART and (offset % PORTS_APART == host) != is_on_host:
                    connection.shutdown(socket.SHUT_RDWR)
