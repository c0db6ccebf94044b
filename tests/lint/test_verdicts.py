"""Checks that clang-tidy is spared a file only while nothing that it would see has changed."""

import json
import os
import shlex

import pytest

from tests.lint.verdicts import Verdicts


class Clone:
    """A tree with one source and its header."""

    def __init__(self, root):
        self.root, self.linter, self.flag = root, "22", "-O2"
        root.mkdir()
        (root / "a.c").write_text('#include "a.h"\n')
        (root / "a.h").write_text("int a; /* NOLINT */\n")

    def read_verdicts(self):
        source = str(self.root / "a.c")
        entry = {
            "directory": str(self.root),
            "file": source,
            "command": shlex.join(["cc", self.flag, "-o", "a.o", "-c", source]),
        }
        (self.root / "compile_commands.json").write_text(json.dumps([entry]))
        return Verdicts(self.root, self.root, self.linter, self.root.parent / "verdicts")

    def lint(self, complaint, file="a.c"):
        """Returns the complaint if the linter was asked."""
        return self.read_verdicts().lint_if_changed(file, lambda _: complaint)


@pytest.fixture
def clone(tmp_path):
    return Clone(tmp_path / "a clone")


def test_a_file_that_has_passed_is_skipped_in_every_clone(clone, tmp_path):
    clone.lint("")
    assert clone.lint("asked") == Clone(tmp_path / "another").lint("asked") == ""


def test_a_complaint_is_repeated(clone):
    assert clone.lint("wrong") == clone.lint("wrong") == "wrong"


@pytest.mark.parametrize(
    "change",
    [
        lambda clone: (clone.root / "a.c").write_text('#include "a.h"\nint b;\n'),
        lambda clone: (clone.root / "a.h").write_text("int a;\n"),
        lambda clone: (clone.root / "a.h").unlink(),
        lambda clone: setattr(clone, "flag", "-DMORE"),
        lambda clone: setattr(clone, "linter", "15"),
    ],
    ids=["source", "comment in a header", "header gone", "option", "linter"],
)
def test_a_change_is_linted(clone, change):
    clone.lint("")
    change(clone)
    assert clone.lint("asked") == "asked"


def test_a_file_that_the_build_lacks_is_always_linted(clone):
    clone.lint("", "b.c")
    assert clone.lint("asked", "b.c") == "asked"


def test_only_unused_verdicts_are_forgotten(clone, tmp_path):
    clone.lint("")
    clone.read_verdicts().forget_unused()
    (verdict,) = (tmp_path / "verdicts").iterdir()
    os.utime(verdict, (0, 0))
    clone.read_verdicts().forget_unused()
    assert clone.lint("asked") == "asked"
