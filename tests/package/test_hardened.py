"""Release builds are hardened. Each protection is read from what the compiler and the linker have
made."""

import os
import platform
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.package.scratch import SOURCE, packages

BUILD = SOURCE / "build/package"
# A small program that is added to the project, so that it gets the project's flags and builds in a
# second. Its frame is larger than a page.
PROBE = """#include <stdio.h>
#include <string.h>
int main(int count, char **words)
{
    char line[300000];
    strcpy(line, words[count - 1]);
    return puts(line) < 0;
}
"""
# The instructions that mark a branch's target, and those that touch each page of a large frame.
LANDING = {"x86_64": r"\bendbr64\b", "aarch64": r"\b(bti|paciasp)\b"}[platform.machine()]
TOUCH = {
    "x86_64": r"sub +\$0x1000,%rsp\n.*\t(orb|orq|movq) +\$0x0,",
    "aarch64": r"str\txzr, \[sp, #1024\]",
}[platform.machine()]
FORTIFIED = r"__(?!stack)\w+_chk\b"
# The libraries that are compiled here. Debian has compiled the others, with a stack protector and
# checked calls.
COMPILED = ("curl", "jq", "microhttpd", "onig", "systemd", "zmq")


def run(*words, **more):
    done = subprocess.run(
        words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, **more
    )
    assert done.returncode == 0, done.stdout[-3000:]
    return done.stdout


def list_absent(text, patterns):
    return {name for name, pattern in patterns.items() if not re.search(pattern, text)}


def find_gaps_in_headers(program):
    return list_absent(
        run("readelf", "-Wld", program),
        {
            "pie": r"FLAGS_1.*\bPIE\b",
            "relro": r"GNU_RELRO",
            "now": r"FLAGS_1.*\bNOW\b",
            "stack not executable": r"GNU_STACK.* RW +0x",
        },
    )


def find_gaps_in_code(code):
    return list_absent(
        code,
        {
            "protector": "__stack_chk_fail",
            "fortify": FORTIFIED,
            "clash": TOUCH,
            "branches": LANDING,
        },
    )


def disassemble(path, *options):
    return run("objdump", "-dr", "--no-show-raw-insn", *options, path)


class FromSource(unittest.TestCase):
    def build_probe(self, *options, **variables):
        """Returns the protections that a program of the project lacks when it is configured with
        these options."""
        self.build = Path(
            self.enterContext(tempfile.TemporaryDirectory(prefix="stagger-hardened-"))
        )
        (self.build / "probe.c").write_text(PROBE)
        (self.build / "probe.cmake").write_text(
            f'cmake_language(DEFER CALL add_executable probe "{self.build}/probe.c")'
        )
        outer = {
            name: value
            for name, value in os.environ.items()
            if name not in ("CFLAGS", "LDFLAGS", "CMAKE_BUILD_TYPE")
        }
        run(
            "cmake",
            "-S",
            SOURCE,
            "-B",
            self.build,
            "-G",
            "Ninja",
            "-DSTAGGER_TESTS=OFF",
            "-DSTAGGER_MPI=OFF",
            "-DSTAGGER_WERROR=ON",
            f"-DCMAKE_PROJECT_stagger_INCLUDE={self.build}/probe.cmake",
            *options,
            env=outer | variables,
        )
        run("cmake", "--build", self.build, "--target", "probe")
        probe = self.build / "probe"
        return find_gaps_in_headers(probe) | find_gaps_in_code(
            disassemble(probe, "--disassemble=main")
        )

    def test_the_preset(self):
        self.assertEqual(self.build_probe("--preset", "release"), set())

    def test_without_a_preset(self):
        self.assertEqual(self.build_probe("-DCMAKE_BUILD_TYPE=Release"), set())

    def test_a_distributions_flags_win(self):
        """A second definition of _FORTIFY_SOURCE would be an error here."""
        gaps = self.build_probe(
            "-DCMAKE_BUILD_TYPE=None",
            CFLAGS="-O2 -Wp,-D_FORTIFY_SOURCE=3 -fno-stack-clash-protection",
            LDFLAGS="-Wl,-z,lazy",
        )
        self.assertEqual(gaps, {"clash", "now"})

    def test_sanitizers_get_no_checked_calls(self):
        self.assertIn(
            "fortify", self.build_probe("-DCMAKE_BUILD_TYPE=Release", CFLAGS="-fsanitize=undefined")
        )

    def test_each_gap_is_found(self):
        gaps = self.build_probe(
            "-DSTAGGER_HARDEN=OFF",
            CFLAGS="-fno-pie -fno-stack-protector -U_FORTIFY_SOURCE",
            LDFLAGS="-no-pie -Wl,-z,norelro,-z,execstack",
        )
        self.assertEqual(
            gaps,
            {
                "pie",
                "relro",
                "now",
                "stack not executable",
                "protector",
                "fortify",
                "clash",
                "branches",
            },
        )


class Packaged(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.deb, _ = packages()

    def test_the_program_in_the_package(self):
        with tempfile.TemporaryDirectory(prefix="stagger-hardened-") as folder:
            run("dpkg-deb", "-x", self.deb, folder)
            self.assertEqual(find_gaps_in_headers(Path(folder) / "usr/bin/stagger"), set())

    def test_its_own_code(self):
        """The package has no symbols, so this reads the same program before it is stripped, where
        the linker has put our own code."""
        parts = re.findall(
            r"^ \.text\s+0x(\w+) +0x(\w+) \S*\.ltrans\S*$",
            (BUILD / "stagger.map").read_text(errors="replace"),
            re.MULTILINE,
        )
        ranges = [
            (int(start, 16), int(start, 16) + int(size, 16))
            for start, size in parts
            if int(start, 16) and int(size, 16)
        ]
        code = "".join(
            disassemble(BUILD / "stagger", f"--start-address={start}", f"--stop-address={stop}")
            for start, stop in ranges
        )
        self.assertEqual(find_gaps_in_code(code), set())

    def test_its_libraries(self):
        linked = set(
            re.findall(
                r"(/\S+/stagger/libraries-\S+/lib(\S+)\.a)\(",
                (BUILD / "stagger.map").read_text(errors="replace"),
            )
        )
        self.assertLess(set(COMPILED), {name for _, name in linked})
        touches = 0
        for path, name in linked:
            with self.subTest(name):
                self.assertIn("U __stack_chk_fail", run("nm", path))
                if name in COMPILED:
                    code = disassemble(path)
                    # Only a library with a large frame shows that one.
                    self.assertLessEqual(find_gaps_in_code(code), {"clash"})
                    touches += bool(re.search(TOUCH, code))
        self.assertGreaterEqual(touches, 3)
