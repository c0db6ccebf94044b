"""Collects the notice and the licences of each library in the program, and lists the sources that a
release must include.

usage: notices.py PROGRAM.json LIBRARIES COMPILER-NOTICES OUT SOURCES

PROGRAM.json is the output of `stagger --version --json`, and LIBRARIES the folder that libraries.mk
has filled. COMPILER-NOTICES is like the list `notices` in there, for this machine's own packages.
The folder OUT is replaced. SOURCES gets a line NAME=VERSION for each source.
"""

import json
import re
import shutil
import sys
from pathlib import Path
from typing import NamedTuple

from licences import list_names, needs_source, read_licence

DOC = "usr/share/doc"
TEXTS = Path("/usr/share/common-licenses")
CERTIFICATES = "ca-certificates"  # They are not linked, but the archive and the image have them.
INTRODUCTION = """stagger is licensed under the Apache License 2.0. Its program contains the libraries below, as Debian 12 has them. The archive and the
image also contain Mozilla's certificates, from ca-certificates.

NAME/copyright has the authors, notices and terms of each. Where it refers to /usr/share/common-licenses, the folder common-licenses here has
that text.

The sources of those that are marked with * are in stagger_{version}_sources.tar, which you get where you got this release. That file also has
the source of stagger, whose page node/package/RELEASE.md says how to link the program with a library that you have changed.

"""


class Notice(NamedTuple):
    source: str
    version: str
    licence: str
    text: bytes


def read_copyright(root: Path, package: str) -> bytes:
    folder = root / DOC / package
    if folder.is_symlink() and not folder.exists():
        # The notice is in a package that was not downloaded. This machine has it, in the version of
        # a line `tool` of the lock file.
        folder = Path("/") / DOC / folder.readlink()
    return (folder / "copyright").read_bytes()


def find_notices(lists: dict[Path, Path], wanted: set[str]) -> list[Notice]:
    """Returns one notice for each wanted source. `lists` has a list of packages for each root
    folder that they are installed in."""
    found = {}
    for root, path in lists.items():
        for package, source, version in map(
            str.split, path.read_text(encoding="ascii").splitlines()
        ):
            if source in wanted:
                found[source] = Notice(
                    source, version, read_licence(source), read_copyright(root, package)
                )
    if missing := wanted - found.keys():
        sys.exit(f"no notice was found for {', '.join(sorted(missing))}")
    return sorted(found.values())


def list_texts(notice: Notice) -> set[str]:
    """Returns the files of TEXTS that a notice needs. Debian's notices quote all other licences in
    full."""
    names = {
        name.rstrip(".")
        for name in re.findall(r"common-licenses/([\w.-]+)", notice.text.decode(errors="replace"))
    }
    for name in list_names(notice.licence):
        debians = re.sub(r"(\.0)?-(only|or-later)$", "", name)
        if (TEXTS / debians).exists():
            names.add(debians)
    if "LGPL-3" in names:
        names.add("GPL-3")  # The LGPL 3 only adds permissions to it.
    return names


def write_folder(out: Path, notices: list[Notice], version: str) -> None:
    shutil.rmtree(out, ignore_errors=True)
    (out / TEXTS.name).mkdir(parents=True)
    index = INTRODUCTION.format(version=version)
    for notice in notices:
        (out / notice.source).mkdir()
        (out / notice.source / "copyright").write_bytes(notice.text)
        for name in list_texts(notice):
            shutil.copyfile(TEXTS / name, out / TEXTS.name / name)
        mark = "*" if needs_source(notice.licence) else " "
        index += f"{mark} {notice.source:16} {notice.version:26} {notice.licence}\n"
    (out / "NOTICE").write_text(index, encoding="ascii")


def main() -> None:
    if len(sys.argv) != 6:
        sys.exit(__doc__)
    described, libraries, compiler, out, sources = map(Path, sys.argv[1:])
    program = json.loads(described.read_bytes())
    wanted = {library["name"] for library in program["libraries"]} | {CERTIFICATES}
    notices = find_notices({libraries: libraries / "notices", Path("/"): compiler}, wanted)
    write_folder(out, notices, program["version"])
    sources.write_text(
        "".join(f"{one.source}={one.version}\n" for one in notices if needs_source(one.licence)),
        encoding="ascii",
    )


if __name__ == "__main__":
    main()
