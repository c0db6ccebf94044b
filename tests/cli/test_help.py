"""Checks that the help of every command is short, and that `--help --all` has every option."""

import functools
import os
import re
import subprocess
import unittest
from collections.abc import Iterator

STAGGER = os.environ["STAGGER"]
LINES_MAX = 60


def run_stagger(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [STAGGER, *words], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )


@functools.cache
def read_output(*words: str) -> str:
    done = run_stagger(*words)
    assert (done.returncode, done.stderr) == (0, ""), done
    return done.stdout


def walk_commands(*words: str) -> Iterator[tuple[str, ...]]:
    """Yields the words of every command below this one."""
    for name in re.findall(r"(?m)^  ([a-z][a-z-]*) ", read_output(*words, "--help", "--all")):
        yield (*words, name)
        yield from walk_commands(*words, name)


def list_options(text: str) -> set[str]:
    return set(re.findall(r"(?m)^  (--[a-z-]+)", text))


class Help(unittest.TestCase):
    def test_a_help_is_whole_or_says_where_the_rest_is(self) -> None:
        commands = list(walk_commands())
        self.assertGreater(len(commands), 70)
        for command in commands:
            with self.subTest(command=command):
                short, full = (
                    read_output(*command, "--help"),
                    read_output(*command, "--help", "--all"),
                )
                self.assertLessEqual(len(short.splitlines()), LINES_MAX)
                if len(full.splitlines()) <= LINES_MAX:
                    self.assertEqual(short, full)
                    continue
                self.assertIn(f"`stagger {' '.join(command)} --help --all`", short.splitlines()[-1])
                self.assertLess(list_options(short), list_options(full))
                examples = " ".join(re.findall(r"(?m)^    stagger .*", short))
                self.assertLessEqual(set(re.findall(r"--[a-z-]+", examples)), list_options(short))

    def test_the_full_help_has_every_setting(self) -> None:
        sections = re.findall(
            r"(?m)^\[(\w+)\]\n((?:.+\n)+)",
            read_output("run", "--print-config", "--config", os.devnull),
        )
        settings = {
            f"{section}.{key}"
            for section, lines in sections
            for key in re.findall(r"(?m)^(?:; )?([a-z_]+)(?: = |: not set)", lines)
        }
        self.assertGreater(len(settings), 100)
        for command in ("setup", "run"):
            self.assertEqual(
                set(re.findall(r"\[(\w+\.\w+)\]\n", read_output(command, "--help", "--all"))),
                settings,
            )

    def test_all_can_come_first(self) -> None:
        for command in [(), *walk_commands()]:
            full = read_output(*command, "--help", "--all")
            self.assertEqual(read_output(*command, "--all", "--help"), full, command)
            self.assertEqual(read_output("help", *command, "--all"), full, command)

    def test_the_name_of_a_task_leads_to_its_command(self) -> None:
        for word, command in (
            ("install", "setup"),
            ("patch", "reboot"),
            ("Restart", "reboot"),
            ("undo", "rollback"),
            ("update", "reboot"),
            ("prepare", "upgrade prepare"),
            ("maintain", "pause"),
        ):
            done = run_stagger(word, "v2")
            self.assertEqual((done.returncode, done.stdout), (1, ""))
            self.assertRegex(done.stderr, f"run `(sudo )?stagger {command}[ `]")
            options = set(re.findall(r"--[a-z-]+", done.stderr))
            self.assertLessEqual(
                options, list_options(read_output(*command.split(), "--help", "--all"))
            )

    def test_all_without_help_is_refused(self) -> None:
        for command in ("status", "sim", "devnet"):
            done = run_stagger(command, "--all", "--no-such-option")
            self.assertEqual(done.returncode, 1)
            self.assertIn("unknown option '--all'", done.stderr)

    def test_an_option_that_is_cut_short_is_refused(self) -> None:
        for words, option in (
            ("pause --forc", "--force"),
            ("pause --reas=disk", "--reason"),
            ("sim --agen 5", "--agents"),
            ("devnet --valid 1", "--validators"),
            ("watch --age x", "--agent"),
        ):
            done = run_stagger(*words.split(), "--help")
            self.assertEqual(done.returncode, 1, words)
            self.assertIn(f"'{option}'", done.stderr)


if __name__ == "__main__":
    unittest.main()
