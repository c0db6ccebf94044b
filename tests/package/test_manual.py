"""Checks that the manual pages and shell completions cover every command, option, setting and
scenario of the program."""

import os
import re
import shutil
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

STAGGER = os.environ["STAGGER"]
MANUAL = Path(STAGGER).resolve().parent / "manual"


def run_stagger(*words):
    """Returns the command's standard output."""
    done = subprocess.run(
        [STAGGER, *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=False
    )
    return done.stdout


def list_subcommands(text):
    """Returns the commands that a help text lists."""
    return re.findall(r"^  ([a-z][a-z-]*) +\S", text, re.MULTILINE)


def collect_help_texts():
    """Returns the --help text of every command and subcommand, keyed by the tuple of its words."""
    with ThreadPoolExecutor() as pool:
        first = list_subcommands(run_stagger("--help", "--all"))
        found = {
            (name,): text
            for name, text in zip(
                first, pool.map(lambda name: run_stagger(name, "--help", "--all"), first)
            )
        }
        second = [
            (*words, name) for words, text in found.items() for name in list_subcommands(text)
        ]
        return {
            (): run_stagger("--help", "--all"),
            **found,
            **dict(
                zip(second, pool.map(lambda words: run_stagger(*words, "--help", "--all"), second))
            ),
        }


def list_options(text):
    """Returns the long options that a help text lists."""
    return set(re.findall(r"^  (--[a-z-]+)", text, re.MULTILINE))


def read_manual_page(name):
    """Returns the text of a manual page without its font markup."""
    return re.sub(r"\\f[BPRI]|\\&", "", (MANUAL / name).read_text()).replace("\\-", "-")


class Manual(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.helps = collect_help_texts()

    def test_every_command_and_option_has_its_place(self):
        self.assertGreater(len(self.helps), 40)
        pages = {path.name for path in (MANUAL / "man1").iterdir()}
        self.assertEqual(pages, {"-".join(["stagger", *words]) + ".1" for words in self.helps})
        for words, text in self.helps.items():
            entries = set(
                re.findall(
                    r"^\.TP\n(--[a-z-]+)",
                    read_manual_page(f"man1/{'-'.join(['stagger', *words])}.1"),
                    re.MULTILINE,
                )
            )
            self.assertEqual(entries, list_options(text), words)

    def test_every_setting(self):
        printed = run_stagger("run", "--print-config")
        wanted = {
            (section, key)
            for section, lines in re.findall(r"^\[(\w+)\]\n((?:.+\n)+)", printed, re.MULTILINE)
            for key in re.findall(r"^(?:; )?([a-z_]+)(?: = |: not set)", lines, re.MULTILINE)
        }
        text = read_manual_page("man5/agent.conf.5").partition(".SH SETTINGS")[2]
        found = {
            (section, key)
            for section, lines in re.findall(
                r"^\.SS \[(\w+)\]\n(.*?)(?=^\.S)", text, re.MULTILINE | re.DOTALL
            )
            for key in re.findall(r"^\.TP\n([a-z_]+) ", lines, re.MULTILINE)
        }
        self.assertGreater(len(wanted), 70)
        self.assertEqual(found, wanted)

    def test_every_scenario_and_fault(self):
        text = read_manual_page("man5/scenarios.5")
        scenarios = re.findall(r"^(\S+)", run_stagger("sim", "--list-scenarios"), re.MULTILINE)
        faults = re.findall(r"^  (\S+)", run_stagger("sim", "--list-faults"), re.MULTILINE)
        for name in [*scenarios, *faults, "validators", "expect"]:
            self.assertRegex(text, rf"(?m)^{name}\b")
        self.assertEqual(set(complete_in_bash("sim --scenario ")) & set(scenarios), set(scenarios))

    def test_pages_are_well_formed(self):
        if not shutil.which("man"):
            self.skipTest("there is no man")
        for path in sorted(MANUAL.glob("man?/*")):
            done = subprocess.run(
                ["man", "--warnings", "-E", "UTF-8", "-l", "-Tutf8", "-Z", path],
                stdout=subprocess.DEVNULL,
                stderr=subprocess.PIPE,
                text=True,
                check=False,
                env={**os.environ, "MANROFFSEQ": "", "MANWIDTH": "80"},
            )
            self.assertEqual(done.stderr, "", path)


def complete_in_bash(line):
    """Returns the completions that bash offers at the end of `stagger LINE`."""
    script = f"""source {MANUAL}/bash/stagger
        words=({line}_) && COMP_WORDS=(stagger "${{words[@]}}") && COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1))
        COMP_WORDS[COMP_CWORD]=${{COMP_WORDS[COMP_CWORD]%_}}
        _stagger && printf '%s\\n' "${{COMPREPLY[@]}}" """
    done = subprocess.run(["bash", "-c", script], capture_output=True, text=True, check=False)
    if done.returncode or done.stderr:
        raise AssertionError(f"{line}: {done.stderr}")
    return done.stdout.split()


class Completion(unittest.TestCase):
    def test_bash_offers_every_option(self):
        for words, text in collect_help_texts().items():
            if len(words) != 1 or list_options(text):
                self.assertEqual(
                    set(complete_in_bash(" ".join([*words, "--"]))), list_options(text), words
                )

    def test_bash_offers_values(self):
        for line, offered in {
            "unp": ["unpause"],
            "tx unp": ["unpause"],
            "wait --for b": ["back"],
            "run --process-on-stop = l": ["leave"],
            "sim --strategy one": ["one-lock"],
            "sim --scenario canary": ["canary"],
            "devnet sta": ["start", "status"],
            "run --runtime d": ["docker"],
            "pause --reason x --wa": ["--wait"],
            f"run --config {MANUAL}/man5/ag": [f"{MANUAL}/man5/agent.conf.5"],
        }.items():
            self.assertEqual(complete_in_bash(line), offered, line)

    def test_zsh_knows_the_same(self):
        text = (MANUAL / "zsh" / "_stagger").read_text()
        for words, said in collect_help_texts().items():
            function = re.search(
                rf"^{'_'.join(['_stagger', *words]).replace('-', '_')}\(\) \{{\n(.*?)^\}}$",
                text,
                re.MULTILINE | re.DOTALL,
            )
            self.assertEqual(
                set(re.findall(r"^ +'(--[a-z-]+)", function[1], re.MULTILINE)),
                list_options(said),
                words,
            )
        if shutil.which("zsh"):
            subprocess.run(["zsh", "-n", MANUAL / "zsh" / "_stagger"], check=True)
        else:
            print("\nskipped: there is no zsh")


def setUpModule():
    if not (MANUAL / "made").exists():
        print("skipped: the manual is not built")
        sys.exit(77)
