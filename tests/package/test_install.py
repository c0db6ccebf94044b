"""Tests `cmake --install` to any prefix, and the core as a library of a different program, built
with it or installed."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

STAGGER = Path(os.environ["STAGGER"]).resolve()
SOURCE = Path(os.environ["STAGGER_SOURCE_DIR"])
BUILD = STAGGER.parent
EXAMPLE = SOURCE / "coord" / "example"
TURN = "from block 7 on: validator 3 may pause\n"


def run_checked(*words, **more):
    """Runs a command, which must succeed, and returns its output."""
    done = subprocess.run(
        [str(word) for word in words],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
        **more,
    )
    if done.returncode:
        raise AssertionError(
            f"{' '.join(map(str, words))}: status {done.returncode}\n{done.stdout}"
        )
    return done.stdout


class Case(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="stagger-install-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def install(self, prefix, stage=""):
        run_checked(
            "cmake",
            "--install",
            BUILD,
            "--prefix",
            prefix,
            env={**os.environ, "DESTDIR": str(stage)},
        )


class Install(Case):
    def check_unit(self, unit, command, config):
        """Asserts that an installed unit equals node/stagger.service, except that ExecStart has
        this command and configuration."""
        text = unit.read_text()
        self.assertIn(f"\nExecStart={command} run --config {config}\n", text)
        for line in re.findall(
            r"^\w+=.*$", (SOURCE / "node/stagger.service").read_text(), re.MULTILINE
        ):
            if not line.startswith("ExecStart="):
                self.assertIn(f"\n{line}\n", text)

    def test_a_prefix_holds_everything(self):
        prefix = self.folder / "opt"
        self.install(prefix)
        self.assertEqual(
            run_checked(prefix / "bin/stagger", "--version"), run_checked(STAGGER, "--version")
        )
        self.check_unit(
            prefix / "lib/systemd/system/stagger.service",
            prefix / "bin/stagger",
            prefix / "etc/stagger/agent.conf",
        )
        further = (prefix / "lib/systemd/system/stagger@.service").read_text()
        for line in (
            f"ExecStart={prefix}/bin/stagger run --config {prefix}/etc/stagger/%i.conf",
            "StateDirectory=stagger-%i",
            "User=stagger",
        ):
            self.assertIn(f"\n{line}\n", further)
        for path in (
            "etc/stagger/agent.conf",
            "share/man/man1/stagger-run.1",
            "share/man/man5/agent.conf.5",
            "share/bash-completion/completions/stagger",
            "share/zsh/site-functions/_stagger",
            "share/doc/stagger/README.md",
            "share/stagger/keep-image",
            "share/stagger/ansible/stagger/tasks/main.yml",
            "share/stagger/ansible/stagger/files/install.sh",
        ):
            self.assertTrue((prefix / path).stat().st_size, path)

    def test_the_usual_prefixes_read_etc(self):
        for prefix, units in {
            "/usr": "usr/lib/systemd/system",
            "/usr/local": "etc/systemd/system",
        }.items():
            stage = self.folder / prefix.replace("/", "-")
            config = stage / "etc/stagger/agent.conf"
            config.parent.mkdir(parents=True)
            config.write_text("; an operator's\n")
            self.install(prefix, stage)
            self.assertEqual(config.read_text(), "; an operator's\n")
            config.unlink()
            self.install(prefix, stage)
            self.assertEqual(config.read_text(), (SOURCE / "node/agent.conf").read_text())
            self.check_unit(
                stage / units / "stagger.service",
                f"{prefix}/bin/stagger",
                "/etc/stagger/agent.conf",
            )


class Library(Case):
    def test_built_with_the_program(self):
        if not (SOURCE / ".git").exists():
            self.skipTest("this is no clone")
        build = self.folder / "build"
        run_checked(
            "cmake", "-S", EXAMPLE, "-B", build, "-G", "Ninja", f"-DSTAGGER_GIT=file://{SOURCE}"
        )
        run_checked("cmake", "--build", build)
        self.assertEqual(run_checked(build / "draw"), TURN)
        cache = re.findall(r"^(\w+):", (build / "CMakeCache.txt").read_text(), re.MULTILINE)
        ours = [
            name
            for name in cache
            if not re.match(r"CMAKE_|_CMAKE|FETCHCONTENT_|GIT_EXECUTABLE|draw_|STAGGER_GIT$", name)
        ]
        self.assertEqual(
            sorted(ours), ["stagger_BINARY_DIR", "stagger_IS_TOP_LEVEL", "stagger_SOURCE_DIR"]
        )
        self.assertIn("CMAKE_BUILD_TYPE:STRING=\n", (build / "CMakeCache.txt").read_text())
        self.assertIsNone(
            re.search(
                r"^(test|stagger_node|package)\b",
                run_checked("cmake", "--build", build, "--target", "help"),
                re.MULTILINE,
            )
        )

    def test_installed(self):
        prefix, build = self.folder / "opt", self.folder / "build"
        self.install(prefix)
        run_checked(
            "cmake", "-S", EXAMPLE, "-B", build, "-G", "Ninja", f"-DCMAKE_PREFIX_PATH={prefix}"
        )
        run_checked("cmake", "--build", build)
        self.assertEqual(run_checked(build / "draw"), TURN)
        path = next(prefix.glob("lib/**/pkgconfig"))
        flags = run_checked(
            "pkg-config",
            "--cflags",
            "--libs",
            "stagger-coord",
            env={**os.environ, "PKG_CONFIG_PATH": str(path)},
        ).split()
        run_checked(
            "cc",
            *os.environ.get("CFLAGS", "").split(),
            EXAMPLE / "draw.c",
            "-o",
            self.folder / "draw",
            *flags,
        )
        self.assertEqual(run_checked(self.folder / "draw"), TURN)
        headers = list(prefix.glob("include/stagger/coord/*.h"))
        self.assertGreater(len(headers), 5)
        for header in headers:  # a project's own code can stay in C11
            run_checked(
                *("cc", "-std=c11", "-pedantic-errors", "-fsyntax-only", "-xc", header),
                f"-I{prefix}/include/stagger",
            )


class Version(Case):
    """`--version` shows the commit; scripts read the version itself as the second word."""

    def commit(self, source):
        """Returns the commit that commit.cmake determines for this source tree."""
        out = self.folder / "commit.c"
        run_checked(
            "cmake",
            f"-DSOURCE={source}",
            f"-DOUT={out}",
            "-P",
            source / "node/package/commit.cmake",
        )
        return re.search(r'"(.*)"', out.read_text())[1]

    def test_what_is_built(self):
        self.assertRegex(
            run_checked(STAGGER, "--version"),
            r"^stagger \d+\.\d+\.\d+ \(commit (?:[0-9a-f]{12}(?:-changed)?|unknown)\)\n$",
        )

    def test_without_git(self):
        bare = self.folder / "bare"
        shutil.copytree(SOURCE / "node/package", bare / "node/package")
        self.assertEqual(self.commit(bare), "unknown")
        (bare / "node/package/commit.txt").write_text("0123456789abcdef0123456789abcdef01234567\n")
        self.assertEqual(self.commit(bare), "0123456789ab")

    def test_an_archive(self):
        if not (SOURCE / ".git").exists():
            self.skipTest("this is no clone")
        run_checked(
            "sh",
            "-c",
            f"git -C '{SOURCE}' archive HEAD node/package .gitattributes | "
            f"tar -x -C '{self.folder}'",
        )
        self.assertEqual(
            self.commit(self.folder), run_checked("git", "-C", SOURCE, "rev-parse", "HEAD")[:12]
        )
