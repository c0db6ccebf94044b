"""Runs a function as process 1 of new mount, network and pid namespaces, on a root file system in
memory.

Inside, only /usr of the real machine is visible, read-only, and the only network is a loopback of
its own. So paths and ports are the same in every story, and no command that is typed there can
reach a real service.
"""

import ctypes
import fcntl
import gc
import os
import pickle
import shutil
import signal
import socket
import struct
import sys
import tempfile
import traceback
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import NoReturn

CLONE_NEWNS, CLONE_NEWIPC, CLONE_NEWUSER, CLONE_NEWPID, CLONE_NEWNET = (
    0x20000,
    0x8000000,
    0x10000000,
    0x20000000,
    0x40000000,
)
MS_RDONLY, MS_NOSUID, MS_NODEV, MS_REMOUNT, MS_BIND, MS_REC, MS_PRIVATE = (
    1,
    2,
    4,
    32,
    4096,
    16384,
    1 << 18,
)
PR_SET_PDEATHSIG, PR_SET_NO_NEW_PRIVS = 1, 38
SIOCSIFFLAGS, IFF_UP = 0x8914, 1
FOLDERS = (
    "dev/pts",
    "etc/systemd/system",
    "opt/chaos",
    "proc",
    "root",
    "run/chaos",
    "run/systemd/system",
    "srv",
    "tmp",
    "usr",
    "var/lib",
    "var/log",
)
EXPORT = Path("/run/export")
libc = ctypes.CDLL(None, use_errno=True)


class Unavailable(Exception):
    """This machine does not allow the namespaces."""


@dataclass(frozen=True)
class Failure:
    """The function has raised an exception, or its process has died."""

    text: str
    unavailable: bool = False


def check_call(result: int, what: str) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), f"{what}: {os.strerror(ctypes.get_errno())}")


def mount(
    source: str | Path, target: str | Path, kind: str = "", flags: int = 0, options: str = ""
) -> None:
    check_call(
        libc.mount(
            os.fsencode(source),
            os.fsencode(target),
            kind.encode(),
            ctypes.c_ulong(flags),
            options.encode(),
        ),
        f"mount {target}",
    )


def mount_disk(path: Path) -> None:
    path.mkdir(parents=True, exist_ok=True)
    mount("disk", path, "tmpfs", 0, "size=64g,mode=755")


def resize_disk(path: Path, size: int) -> None:
    mount("disk", path, "tmpfs", MS_REMOUNT, f"size={size}")


def bind(source: Path, target: Path, read_only: bool = False) -> None:
    if source.is_dir():
        target.mkdir(parents=True, exist_ok=True)
    elif not target.exists():
        target.parent.mkdir(parents=True, exist_ok=True)
        target.touch()
    mount(source, target, flags=MS_BIND | MS_REC)
    if read_only:
        # a user namespace cannot drop them
        locked = os.statvfs(target).f_flag & (MS_NOSUID | MS_NODEV)
        mount("", target, flags=MS_BIND | MS_REMOUNT | MS_RDONLY | locked)


def enter_namespaces() -> None:
    user, group = os.geteuid(), os.getegid()
    flags = CLONE_NEWNS | CLONE_NEWIPC | CLONE_NEWPID | CLONE_NEWNET
    if libc.unshare(flags) != 0:
        check_call(libc.unshare(flags | CLONE_NEWUSER), "unshare")
        Path("/proc/self/setgroups").write_text("deny")
        Path("/proc/self/uid_map").write_text(f"0 {user} 1")
        Path("/proc/self/gid_map").write_text(f"0 {group} 1")
    mount("", "/", flags=MS_REC | MS_PRIVATE)
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))


def build_root(root: Path, files: dict[str, Path], export: Path | None) -> None:
    mount_disk(root)
    for folder in FOLDERS:
        (root / folder).mkdir(parents=True)
    (root / "tmp").chmod(0o1777)
    bind(Path("/usr"), root / "usr", read_only=True)
    for folder in ("usr/local/bin", "usr/local/sbin"):
        mount_disk(root / folder)
    for name in ("bin", "sbin", "lib", "lib64"):
        if Path("/", name).is_symlink():
            (root / name).symlink_to(Path("/", name).readlink())
        elif Path("/", name).exists():
            bind(Path("/", name), root / name, read_only=True)
    for name in ("null", "zero", "random", "urandom"):
        bind(Path("/dev", name), root / "dev" / name)
    mount("devpts", root / "dev/pts", "devpts", 0, "newinstance,ptmxmode=666")
    (root / "dev/ptmx").symlink_to("pts/ptmx")
    (root / "var/run").symlink_to("../run")
    mount("proc", root / "proc", "proc")
    shutil.copy("/etc/ld.so.cache", root / "etc")
    (root / "etc/passwd").write_text(
        "root:x:0:0:root:/root:/bin/sh\nstagger:x:0:0::/var/lib/stagger:/usr/sbin/nologin\n"
    )
    (root / "etc/group").write_text("root:x:0:\n")
    for inside, outside in files.items():
        bind(outside, root / inside.lstrip("/"), read_only=True)
    if not Path(sys.base_prefix).is_relative_to("/usr"):  # Python imports some modules late
        bind(Path(sys.base_prefix), root / sys.base_prefix.lstrip("/"), read_only=True)
    if export:
        bind(export, root / EXPORT.relative_to("/"))


class Sandbox:
    """One run of a function. files: what it sees, read-only, by its path inside. export: a folder
    that it can write as EXPORT."""

    def __init__(
        self,
        function: Callable[[], object],
        files: dict[str, Path],
        processor: int,
        export: Path | None = None,
    ) -> None:
        self.root = Path(tempfile.mkdtemp(prefix="stagger-chaos-"))
        self.result_file, result_pipe = os.pipe()
        sys.stdout.flush()
        self.pid = os.fork()
        if self.pid == 0:
            self.run_child(function, files, processor, export, result_pipe)
        os.close(result_pipe)

    def run_child(
        self,
        function: Callable[[], object],
        files: dict[str, Path],
        processor: int,
        export: Path | None,
        pipe: int,
    ) -> NoReturn:
        result: object
        gc.freeze()  # a collection would copy each page of the parent
        try:
            try:
                signal.signal(signal.SIGTERM, signal.SIG_DFL)
                libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
                enter_namespaces()
                if first := os.fork():
                    os.waitpid(first, 0)
                    os._exit(0)
                libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
                build_root(self.root, files, export)
            except PermissionError as error:
                raise Unavailable(str(error)) from error
            os.sched_setaffinity(0, {processor})
            os.chroot(self.root)
            os.chdir("/")
            tempfile.tempdir = os.environ["TMPDIR"] = "/tmp"  # the caller's is outside of this root
            os.umask(0o022)
            libc.prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
            result = function()
        except Unavailable as error:
            result = Failure(str(error), unavailable=True)
        except BaseException:  # noqa: BLE001 - the parent reports it, and this process must not return into the parent's code
            result = Failure(traceback.format_exc())
        with open(pipe, "wb") as out:
            pickle.dump(result, out)
        os._exit(0)  # the kernel kills all other processes of the namespace

    def kill(self) -> None:
        os.kill(self.pid, signal.SIGKILL)

    def collect(self) -> object:
        """Waits for the function, and returns its result or a Failure."""
        with open(self.result_file, "rb") as file:
            data = file.read()
        os.waitpid(self.pid, 0)
        self.root.rmdir()
        result = pickle.loads(data) if data else Failure("the story's process was killed")
        if isinstance(result, Failure) and result.unavailable:
            raise Unavailable(result.text)
        return result
