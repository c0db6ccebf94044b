"""Package, archive and image have the notice and the licence of each library that the linker took.

What was linked is read from the linker's map, and whose it is stands here, so nothing is taken from
the lists that made the notices.
"""

import json
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from tests.package.scratch import SOURCE, packages

BUILD = SOURCE / "build/package"
# For each of Debian's sources: its archives, words of its notice, and its main licence.
LIBRARIES = {
    "bzip2": ("bz2", "Julian R Seward", "bzip2-1.0.6"),
    "curl": ("curl", "Daniel Stenberg", "curl"),
    "czmq": ("czmq", "czmq", "MPL-2.0"),
    "gcc-12": ("gcc gcc_eh stdc++", "GCC RUNTIME LIBRARY EXCEPTION", "GPL-3.0-or-later"),
    "glibc": ("c m-2.36 mvec", "The GNU C Library is free software", "LGPL-2.1-or-later"),
    "jansson": ("jansson", "Petri Lehtinen", "MIT"),
    "jq": ("jq", "Stephen Dolan", "MIT"),
    "libarchive": ("archive", "Tim Kientzle", "BSD-2-Clause"),
    "libcap2": ("cap psx", "Andrew G. Morgan", "BSD-3-Clause"),
    "libmicrohttpd": ("microhttpd", "Christian Grothoff", "LGPL-2.1-or-later"),
    "libonig": ("onig", "Kosako", "BSD-2-Clause"),
    "libsecp256k1": ("secp256k1", "Pieter Wuille", "MIT"),
    "libsodium": ("sodium", "Frank Denis", "ISC"),
    "libunistring": ("unistring", "Bruno Haible", "LGPL-3.0-or-later"),
    "libyaml": ("yaml", "Kirill Simonov", "MIT"),
    "lz4": ("lz4", "Yann Collet", "BSD-2-Clause"),
    "nettle": ("nettle hogweed", "Niels M", "LGPL-3.0-or-later"),
    "openssl": ("crypto ssl", "The OpenSSL Project", "Apache-2.0"),
    "protobuf-c": ("protobuf-c", "Dave Benson", "BSD-2-Clause"),
    "systemd": ("systemd", "Lennart Poettering", "LGPL-2.1-or-later"),
    "util-linux": ("blkid uuid", "Karel Zak", "LGPL-2.1-or-later"),
    "xz-utils": ("lzma", "Lasse Collin", "LicenseRef-public-domain"),
    "yajl": ("yajl", "Lloyd Hilaiel", "ISC"),
    "zeromq3": ("zmq", "iMatix", "LGPL-3.0-or-later"),
    "zlib": ("z", "Mark Adler", "Zlib"),
    "libzstd": ("zstd", "Yann Collet", "BSD-3-Clause"),
}
CERTIFICATES = {"ca-certificates": ("", "Mozilla", "MPL-2.0")}
# Sentences from the texts of each licence, which the library's own notice or one of the common
# texts must have.
GPL_3 = "The GNU General Public License is a free, copyleft license for software"
AS_IS = 'is provided "as is"'
TERMS = {
    "Apache-2.0": ["TERMS AND CONDITIONS FOR USE, REPRODUCTION, AND DISTRIBUTION"],
    "BSD-2-Clause": ["Redistributions in binary form must reproduce"],
    "BSD-3-Clause": ["Redistributions in binary form must reproduce"],
    "bzip2-1.0.6": ["The origin of this software must not be misrepresented"],
    "curl": [AS_IS],
    "GPL-3.0-or-later": [GPL_3],
    "ISC": [AS_IS],
    "LGPL-2.1-or-later": ["This is the first released version of the Lesser GPL"],
    "LGPL-3.0-or-later": [
        "This version of the GNU Lesser General Public License incorporates",
        GPL_3,
    ],
    "LicenseRef-public-domain": ["public domain"],
    "MIT": ["Permission is hereby granted, free of charge"],
    "MPL-2.0": ["3.2. Distribution of Executable Form"],
    "Zlib": ["The origin of this software must not be misrepresented"],
}


def read_linked():
    """Returns the rows of LIBRARIES for the archives that the linker took members from."""
    archives = set(
        re.findall(r"\blib([\w.+-]+)\.a\(", (BUILD / "stagger.map").read_text(errors="replace"))
    )
    source_of = {archive: source for source, row in LIBRARIES.items() for archive in row[0].split()}
    others = {archive for archive in archives if not archive.startswith("stagger_")}
    assert {"c", "crypto", "zmq"} <= others, "the linker's map has a different form"
    assert others <= source_of.keys(), (
        f"these are linked, but not in LIBRARIES: {others - source_of.keys()}"
    )
    return {source_of[archive]: LIBRARIES[source_of[archive]] for archive in others}


def flatten_text(text):
    return " ".join(text.lower().split())


def find_gaps(folder, libraries):
    """Returns what the folder of notices lacks, one line each."""
    gaps = []
    for source, (_, words, licence) in libraries.items():
        path = folder / source / "copyright"
        notice = path.read_text(errors="replace") if path.exists() else ""
        if flatten_text(words) not in flatten_text(notice):
            gaps.append(f"{source}: no notice")
        if not re.search(
            rf"^. {re.escape(source)} .*{re.escape(licence)}",
            (folder / "NOTICE").read_text(),
            re.MULTILINE,
        ):
            gaps.append(f"{source}: not in NOTICE")
        texts = (
            list((folder / "common-licenses").iterdir())
            if re.search("Apache|GPL|MPL", licence)
            else []
        )
        terms = flatten_text(notice + "".join(text.read_text() for text in texts))
        if not all(flatten_text(sentence) in terms for sentence in TERMS[licence]):
            gaps.append(f"{source}: no text of {licence}")
        for name in re.findall(r"/usr/share/common-licenses/([\w.-]*\w)", notice):
            if not (folder / "common-licenses" / name).exists():
                gaps.append(f"{source}: refers to {name}")
    return gaps


class Notices(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        deb, archive = packages()
        cls.folder = Path(
            cls.enterClassContext(tempfile.TemporaryDirectory(prefix="stagger-notices-"))
        )
        subprocess.run(["dpkg-deb", "-x", deb, cls.folder / "deb"], check=True)
        subprocess.run(["tar", "-C", cls.folder, "-xzf", archive], check=True)
        cls.doc, cls.archive = (
            cls.folder / "deb/usr/share/doc/stagger",
            next(cls.folder.glob("stagger_*")),
        )
        cls.linked = read_linked()

    def test_the_package(self):
        self.assertEqual(find_gaps(self.doc / "licences", self.linked), [])
        self.assertIn(
            "/usr/share/doc/stagger/licences/NOTICE", (self.doc / "copyright").read_text()
        )

    def test_the_archive_and_what_its_image_copies(self):
        """test_image.py looks into a real image."""
        copied = re.search(
            r"^COPY (\S+) /usr/share/doc/stagger/licences$",
            (self.archive / "Dockerfile").read_text(),
            re.MULTILINE,
        )
        self.assertEqual(find_gaps(self.archive / copied[1], self.linked | CERTIFICATES), [])

    def test_a_gap_is_found(self):
        folder = shutil.copytree(self.doc / "licences", self.folder / "gaps")
        shutil.copy(folder / "jansson/copyright", folder / "jq/copyright")
        (folder / "common-licenses/MPL-2.0").unlink()
        shutil.rmtree(folder / "zlib")
        self.assertLessEqual(
            {"jq: no notice", "zlib: no notice", "czmq: no text of MPL-2.0"},
            set(find_gaps(folder, self.linked)),
        )

    def test_a_release_gets_the_sources_that_licences_ask_for(self):
        told = json.loads(subprocess.check_output([BUILD / "stagger", "--version", "--json"]))
        listed = dict(line.split("=") for line in (BUILD / "sources.txt").read_text().split())
        self.assertEqual(
            listed.keys(),
            {
                source
                for source, row in (self.linked | CERTIFICATES).items()
                if re.match("LGPL|MPL", row[2])
            },
        )
        for library in told["libraries"]:
            self.assertEqual(listed.get(library["name"], library["version"]), library["version"])

    def test_the_sbom_has_licences_and_the_operating_system(self):
        bill = json.loads((self.doc / "sbom.json").read_text())
        libraries = {one["name"]: one for one in bill["components"] if one["type"] == "library"}
        for source, (_, _, licence) in self.linked.items():
            (given,) = libraries[source]["licenses"]
            self.assertIn(
                licence, re.split(r"[ ()]", given.get("expression") or given["license"]["id"])
            )
        (system,) = (one for one in bill["components"] if one["type"] == "operating-system")
        self.assertEqual((system["name"], system["version"]), ("debian", "12"))
        (held,) = (
            one["dependsOn"] for one in bill["dependencies"] if one["ref"] == system["bom-ref"]
        )
        self.assertCountEqual(held, [one["bom-ref"] for one in libraries.values()])

    def test_a_library_without_a_licence_stops_the_build(self):
        program = {
            "version": "1.0.0",
            "commit": "unknown",
            "libraries": [{"name": "libnew", "version": "1"}],
        }
        done = subprocess.run(
            [sys.executable, "-B", SOURCE / "node/package/sbom.py", "amd64"],
            input=json.dumps(program),
            text=True,
            capture_output=True,
            check=False,
        )
        self.assertEqual(done.returncode, 1)
        self.assertIn("no line `licence libnew", done.stderr)
