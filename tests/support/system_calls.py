"""Calls of the C library that portable builds of Python lack, since those are made for an old
Linux."""

import ctypes
import os
import signal
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

POSIX_SPAWN_SETPGROUP, POSIX_SPAWN_SETSIGDEF, POSIX_SPAWN_SETSID = 0x02, 0x04, 0x80
Opaque = ctypes.c_long * 128  # This is larger than any structure that is passed below.
libc = ctypes.CDLL(None, use_errno=True)


def open_pidfd(pid: int) -> int:
    if (descriptor := libc.pidfd_open(pid, 0)) < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return descriptor


def make_string_array(words: Iterable[str | Path]) -> ctypes.Array[ctypes.c_char_p]:
    strings = [*map(os.fsencode, words), None]
    return (ctypes.c_char_p * len(strings))(*strings)


def spawn_detached(
    words: Sequence[str | Path], output: int, environment: Mapping[str, str], own_session: bool
) -> int:
    """Starts a process in a group or a session of its own, and returns its id. It has no input, and
    no longer ignores the signals that Python or a shell has made us ignore."""
    actions, attributes, signals, pid = Opaque(), Opaque(), Opaque(), ctypes.c_int()
    libc.posix_spawn_file_actions_init(actions)
    libc.posix_spawn_file_actions_addopen(actions, 0, b"/dev/null", os.O_RDONLY, 0)
    for descriptor in (1, 2):
        libc.posix_spawn_file_actions_adddup2(actions, output, descriptor)
    for number in (signal.SIGPIPE, signal.SIGINT, signal.SIGHUP):
        libc.sigaddset(signals, number)
    group = POSIX_SPAWN_SETSID if own_session else POSIX_SPAWN_SETPGROUP
    libc.posix_spawnattr_init(attributes)
    libc.posix_spawnattr_setsigdefault(attributes, signals)
    libc.posix_spawnattr_setflags(attributes, POSIX_SPAWN_SETSIGDEF | group)
    arguments = make_string_array(words)
    variables = make_string_array(map("=".join, environment.items()))
    error = libc.posix_spawn(
        ctypes.byref(pid), arguments[0], actions, attributes, arguments, variables
    )
    libc.posix_spawn_file_actions_destroy(actions)
    if error:
        raise OSError(error, os.strerror(error), words[0])
    return pid.value
