"""Writes what the program is made of as a CycloneDX file, from what the program says of itself.

usage: stagger --version --json | sbom.py ARCHITECTURE
"""

import json
import sys
import uuid
from typing import TypedDict
from urllib.parse import quote

from licences import list_names, read_licence

NAMESPACE = uuid.UUID("6ba7b811-9dad-11d1-80b4-00c04fd430c8")  # RFC 4122, for URLs
# Scanners take from this component whose advisories apply to the libraries, and skip them all
# without it. Some overlook one with a purl.
SYSTEM = {"type": "operating-system", "bom-ref": "debian-12", "name": "debian", "version": "12"}


class Library(TypedDict):
    name: str
    version: str


class Program(TypedDict):
    version: str
    commit: str
    libraries: list[Library]


def describe_licence(licence: str) -> list[dict[str, object]]:
    """CycloneDX has one form for a licence of SPDX's list, and another for all other
    expressions."""
    if list_names(licence) == [licence] and not licence.startswith("LicenseRef-"):
        return [{"license": {"id": licence}}]
    return [{"expression": licence}]


def component(library: Library) -> dict[str, object]:
    """By the name and version of Debian's source package, as its security tracker has them."""
    purl = (
        f"pkg:deb/debian/{quote(library['name'])}@{quote(library['version'])}?arch=source&"
        "distro=debian-12"
    )
    return {
        "type": "library",
        "bom-ref": purl,
        "name": library["name"],
        "version": library["version"],
        "purl": purl,
        "licenses": describe_licence(read_licence(library["name"])),
    }


def bill(program: Program, architecture: str) -> dict[str, object]:
    libraries = [component(library) for library in program["libraries"]]
    own = (
        f"pkg:generic/stagger@{program['version']}?arch={architecture}&vcs_ref={program['commit']}"
    )
    text = json.dumps([own, libraries])
    references = [library["bom-ref"] for library in libraries]
    return {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "serialNumber": f"urn:uuid:{uuid.uuid5(NAMESPACE, text)}",
        "version": 1,
        "metadata": {
            "component": {
                "type": "application",
                "bom-ref": own,
                "name": "stagger",
                "version": program["version"],
                "purl": own,
                "licenses": describe_licence("Apache-2.0"),
            }
        },
        "components": [*libraries, SYSTEM],
        "dependencies": [
            {"ref": own, "dependsOn": [*references, SYSTEM["bom-ref"]]},
            {"ref": SYSTEM["bom-ref"], "dependsOn": references},
        ],
    }


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit("usage: stagger --version --json | sbom.py ARCHITECTURE")
    json.dump(bill(json.load(sys.stdin), sys.argv[1]), sys.stdout, indent=2)
    print()


if __name__ == "__main__":
    main()
