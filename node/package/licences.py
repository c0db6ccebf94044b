"""What libraries.lock says about licences."""

import re
from pathlib import Path

LOCK = Path(__file__).with_name("libraries.lock")


def read_licence(source: str) -> str:
    """Returns the SPDX expression for one of Debian's source packages, and ends the program if the
    lock file has none."""
    for line in LOCK.read_text(encoding="ascii").splitlines():
        words = line.split(maxsplit=2)
        if words[:2] == ["licence", source]:
            return words[2]
    raise SystemExit(
        f"{source} is linked, but {LOCK} has no line `licence {source} SPDX-EXPRESSION`"
    )


def list_names(licence: str) -> list[str]:
    """Returns the licences and exceptions that an SPDX expression names."""
    return [word for word in re.findall(r"[\w.+-]+", licence) if word not in ("AND", "OR", "WITH")]


def needs_source(licence: str) -> bool:
    """Tells whether those who get the program must be able to get the library's source."""
    return any(name.startswith(("LGPL-", "MPL-")) for name in list_names(licence))
