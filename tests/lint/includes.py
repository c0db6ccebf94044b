"""Include lint: dependencies point one way.

    coord  <-  proto  <-  node          node and sim never see each other;
    coord  <-  proto  <-  sim           node/main.c, the command table, is the one place that sees both
    tests see everything

Inside proto/, node/ and sim/ every folder is a room; modules.txt says which others of the same house it may include.

Beyond that coord/ reads no clock, opens nothing and draws no entropy: it includes a short list of
standard headers, and SHA-256 in one file. A driver (proto/chain/kira.c, node/driver/docker.c and so
on) sees the interface of its kind, never another driver. What protobuf-c generates (NAME.pb-c.h, from
proto/message/NAME.proto) and its own headers are seen by proto/'s .c files and private headers only.

The guard of a header is its path, STAGGER_NODE_BASE_FILE_H, or without the rooms, STAGGER_NODE_FILE_H, where no other has that:
the second of two with one guard is not there for who includes both.

usage: python3 -m tests.lint.includes ROOT
"""
import os
import re
import sys

from tests.lint import csource

MAY_SEE = {
    "coord": {"coord"},
    "proto": {"coord", "proto"},
    "node": {"coord", "proto", "node"},
    "sim": {"coord", "proto", "sim"},
    "tests": {"coord", "proto", "node", "sim", "tests"},
}
COMMAND_TABLE = "node/main.c"
TABLES = {"node/problem/rows.h"}  # each is included once for every use, so it has no guard
DRIVER_INTERFACE = "node/driver/driver.h"  # for every module that sees the settings, also those that the drivers use
# Every room, and the rooms of the same house that it may include. Those stand above it, so nothing goes in a circle. A new
# need is a new word there, or the sign that something is in the wrong room.
ROOMS_FILE = "tests/lint/modules.txt"
ROOM = re.compile(r"^((?:proto|node|sim)/[a-z/]+):([a-z/ ]*)$", re.MULTILINE)
CORE_HEADERS = {
    "assert.h", "inttypes.h", "limits.h", "stdalign.h", "stdarg.h", "stdbool.h", "stdckdint.h", "stddef.h", "stdint.h",
    "stdio.h",   # snprintf; the symbol lint refuses the rest of it
    "stdlib.h",  # malloc and free; the symbol lint refuses the rest of it
    "string.h",
}
EMBEDDED = "proto/base/embedded.h"
HASH_HEADERS = {"openssl/sha.h", "openssl/evp.h"}
GENERATED = re.compile(r"(\w+)\.pb-c\.h$")
SEES_GENERATED = re.compile(r"proto/\w+/(?:\w+\.c|internal\.h|bounded\.h)$")
DRIVER = re.compile(r"(proto/chain/(?!code|chain)\w+|node/driver/(?:command|docker|none|process|systemd))\.[ch]$")


def read_rooms(text: str) -> dict[str, list[str]]:
    """room -> the rooms that it may include."""
    return {room: others.split() for room, others in ROOM.findall(text)}


ROOMS = read_rooms(csource.read(os.path.join(os.path.dirname(__file__), "..", ".."), ROOMS_FILE))


def driver(path):
    match = DRIVER.match(path)
    return match[1] if match else None


def wrong_generated(path, name, exists):
    if not SEES_GENERATED.match(path):
        return f'generated types stay inside proto/ ("{name}")'
    source = "proto/message/" + GENERATED.match(name)[1] + ".proto"
    return None if exists(source) else f'"{name}" has no {source}'


def wrong_room(path, name):
    room, other = os.path.dirname(path), os.path.dirname(name)
    if name == DRIVER_INTERFACE and "settings" in ROOMS.get(room, []):
        return None
    if path == DRIVER_INTERFACE and other != "node/settings":
        return f'the interface of the drivers may see only node/settings/ ("{name}")'
    if room == other or room not in ROOMS or other not in ROOMS:
        return None
    house, part = other.split("/", 1)
    if house != room.split("/")[0]:
        return None
    return None if part in ROOMS[room] else f'{room}/ may not see {other}/ ("{name}")'


def wrong_quoted(path, name, exists):
    if GENERATED.match(name):
        return wrong_generated(path, name, exists)
    folder, target = path.split("/")[0], name.split("/")[0]
    if "/" not in name or ".." in name.split("/"):
        return f'"{name}" is not written from the root; write "{os.path.dirname(path)}/{os.path.basename(name)}"'
    if not exists(name):
        return f'"{name}" does not exist'
    if not name.endswith(".h") and folder != "tests":
        return f'"{name}" is no header'
    allowed = MAY_SEE[folder] | ({"sim"} if path == COMMAND_TABLE else set())
    if target not in allowed:
        return f'{folder}/ may not see {target}/ ("{name}")'
    if driver(path) and driver(name) and driver(path) != driver(name):
        return f'a driver may not see another driver ("{name}")'
    return wrong_room(path, name)


def check(paths, text_of, exists):
    """The complaints about the C files `paths`, one line each."""
    complaints, hashers = [], {}
    for path in paths:
        if path.split("/")[0] in ("proto", "node", "sim") and os.path.dirname(path) not in ROOMS and path != COMMAND_TABLE:
            complaints.append(f"{path}:1: stands in no room; {ROOMS_FILE} lists them")
        if re.search(r"^\s*#\s*embed\b", text_of(path), re.MULTILINE) and f'#include "{EMBEDDED}"' not in text_of(path):
            complaints.append(f'{path}:1: with #embed, include "{EMBEDDED}", or ccache overlooks changes of the text')
        for line, kind, name in csource.includes(text_of(path)):
            wrong = None
            if kind == '"':
                wrong = wrong_quoted(path, name, exists)
            elif name.startswith("protobuf-c/") and not SEES_GENERATED.match(path):
                wrong = f"<{name}>: protobuf-c stays inside proto/"
            elif path.startswith("coord/") and name in HASH_HEADERS:
                hashers.setdefault(path, line)
            elif path.startswith("coord/") and name not in CORE_HEADERS:
                wrong = f"<{name}> is not among the headers that the core may use"
            if wrong:
                complaints.append(f"{path}:{line}: {wrong}")
    for path in sorted(hashers)[1:]:
        complaints.append(f"{path}:{hashers[path]}: SHA-256 is already used by {min(hashers)};"
                          " call that instead of the library")
    return complaints


def check_guards(paths, text_of):
    complaints, taken = [], set()
    for path in (path for path in paths if path.endswith(".h") and path not in TABLES):
        words = path.upper().replace(".", "_").split("/")
        whole = "STAGGER_" + "_".join(words)
        guard = re.search(r"^#ifndef (\w+)\n#define \1$", text_of(path), re.MULTILINE)
        if not guard or guard[1] not in (whole, f"STAGGER_{words[0]}_{words[-1]}") or guard[1] in taken:
            complaints.append(f"{path}:1: its guard is not {whole}")
        else:
            taken.add(guard[1])
    return complaints


def main():
    if len(sys.argv) != 2:
        sys.exit("usage: python3 -m tests.lint.includes ROOT")
    root = sys.argv[1]
    paths = csource.sources(root)
    complaints = check(paths, lambda path: csource.read(root, path),
                       lambda name: os.path.isfile(os.path.join(root, name)))
    complaints += check_guards(paths, lambda path: csource.read(root, path))
    for complaint in complaints:
        print(complaint)
    print(f"{len(paths)} files, {len(complaints)} wrong includes")
    sys.exit(1 if complaints else 0)


if __name__ == "__main__":
    main()
