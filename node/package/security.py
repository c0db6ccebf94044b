"""Says whether Debian has fixed something in the libraries of a stagger program since it was built.

usage: security.py TRACKER.json [SBOM.json]

TRACKER.json is https://security-tracker.debian.org/tracker/data/json. SBOM.json comes with the
program: /usr/share/doc/stagger/sbom.json, which is also what is read without it. The exit status is
0 if no new build is needed, 1 if one is, and 2 if that is not known.
"""

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

INSTALLED = "/usr/share/doc/stagger/sbom.json"
RELEASE = "bookworm"


def older(version: str, fixed: str) -> bool:
    return (
        subprocess.run(["dpkg", "--compare-versions", version, "lt", fixed], check=False).returncode
        == 0
    )


def look(tracker: dict[str, Any], name: str, version: str) -> tuple[list[str], int]:
    """What a new build would fix, and how much is still open at Debian."""
    fixed, still_open = [], 0
    for issue, about in sorted(tracker.get(name, {}).items()):
        state = about.get("releases", {}).get(RELEASE, {})
        if state.get("status") == "open":
            still_open += 1
        elif older(version, state.get("fixed_version", "0")):
            fixed.append(f"{issue} ({state['fixed_version']})")
    return fixed, still_open


def read(path: str) -> Any:
    try:
        return json.loads(Path(path).read_text(encoding="utf-8-sig"))
    except (OSError, ValueError) as trouble:
        print(f"{path}: {trouble}", file=sys.stderr)
        sys.exit(2)


def main() -> None:
    if len(sys.argv) not in (2, 3) or sys.argv[1].startswith("-"):
        print(__doc__.strip(), file=sys.stderr)
        sys.exit(2)
    tracker, bill = read(sys.argv[1]), read(sys.argv[2] if len(sys.argv) == 3 else INSTALLED)
    if (
        not isinstance(tracker, dict)
        or "openssl" not in tracker
        or not isinstance(bill, dict)
        or "components" not in bill
    ):
        print(
            "these are not the tracker's data and a program's SBOM, in this order", file=sys.stderr
        )
        sys.exit(2)
    needed = False
    for library in bill["components"]:
        if library.get("type") == "operating-system":
            continue
        fixed, still_open = look(tracker, library["name"], library["version"])
        needed = needed or bool(fixed)
        if fixed or still_open:
            waits = f"{still_open} not fixed by Debian yet" if still_open else ""
            print(
                f"{library['name']} {library['version']}: "
                + "; ".join(filter(None, [", ".join(fixed), waits]))
            )
    print("a new build is needed" if needed else "no new build is needed")
    sys.exit(needed)


if __name__ == "__main__":
    main()
