"""Tries the examples in the documentation: every `stagger ...` line against --help, settings
against --check-config and --print-config, the service unit, scripts against a mock agent, and the
example signer.

None of them needs a devnet, or waits for time to pass.
"""

import functools
import glob
import json
import os
import re
import shlex
import shutil
import socketserver
import subprocess
import threading
import unittest

from tests.support.cli_case import SECONDS_MAX, STAGGER, Case

SOURCE = os.environ.get("STAGGER_SOURCE_DIR") or os.path.dirname(
    os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
)
# that page is --help itself
PAGES = [
    path
    for path in glob.glob(SOURCE + "/**/*.md", recursive=True)
    if "/build/" not in path[len(SOURCE) :] and not path.endswith("/OPTIONS.md")
]
BLOCK = re.compile(r"(?:^ {4}.*\n(?:\n(?= {4}))?)+|^```\w*\n(?:.*\n)*?```$", re.MULTILINE)
ENDS_COMMAND = re.compile(r"^[|&;()]+$")


def read_source_file(path):
    with open(os.path.join(SOURCE, path), encoding="utf-8") as file:
        return file.read()


def find_code_blocks(text):
    """Yields the code blocks of a page, without their indentation or fence."""
    for block in BLOCK.findall(text):
        lines = block.splitlines()
        if block.startswith("```console"):  # of a transcript, only the commands
            lines = [lines[0], *(line[2:] for line in lines if line.startswith("$ ")), lines[-1]]
        yield (
            "\n".join(lines[1:-1] if block.startswith("```") else [line[4:] for line in lines])
            + "\n"
        )


def read_section(path, heading):
    """Returns the text below a heading, up to the next heading of the same or a higher level."""
    text = read_source_file(path)
    rank = heading.split(" ")[0]
    start = text.index(f"\n{heading}\n") + len(heading) + 2
    end = re.search(rf"^#{{1,{len(rank)}}} ", text[start:], re.MULTILINE)
    return text[start : start + end.start()] if end else text[start:]


def find_stagger_calls(line):
    """Yields the arguments of each call of stagger in a shell line."""
    # a message, a drawing
    if not re.search(r"(?:^|[ /])stagger [a-z-]+(?: |$)", line) or "--+--" in line:
        return
    lexer = shlex.shlex(line, posix=True, punctuation_chars=True)
    lexer.whitespace_split = True
    words = []
    for word in [*lexer, ";"]:
        if not ENDS_COMMAND.match(word):
            words.append(word)
            continue
        names = [i for i, each in enumerate(words) if os.path.basename(each) == "stagger"]
        if names and not re.match(r"[A-Z]", (words[names[-1] + 1 :] or ["X"])[0]):
            yield words[names[-1] + 1 :]
        words = []


@functools.cache
def read_help(*words):
    """Returns the full help of a command, or "" if the command does not exist. Without a command it
    returns the overview."""
    done = subprocess.run(
        [STAGGER, *words, "--help", *(["--all"] if words else [])],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    return done.stdout if done.returncode == 0 else ""


def find_unknown_argument(words):
    """Returns the first command or option of a call that --help does not list, or None."""
    command, rest = words[:1], words[1:]
    if not command or command[0].startswith("-"):
        return None
    said = read_help(*command)
    if f"`stagger {command[0]} " in said and rest and not rest[0].startswith("-"):
        command, said = [*command, rest[0]], read_help(command[0], rest[0]) or said
        if not re.search(rf"\b{re.escape(rest[0])}\b", said):
            return " ".join(command)
    if not said:
        return " ".join(command)
    if rest[:2] == ["--chain", "cosmos"]:  # a simulator of its own, with other options
        said += read_help(*command, *rest[:2])
    if "--help" in rest:  # every help accepts --all, and does not list it
        rest = [word for word in rest if word != "--all"]
    flags = [word.split("=")[0] for word in rest if re.match(r"--\w", word)]
    return next(
        (flag for flag in flags if not re.search(rf"{re.escape(flag)}(?![\w-])", said)), None
    )


class Help(unittest.TestCase):
    def list_commands(self, *family):
        return re.findall(r"(?m)^  ([a-z][a-z-]*) ", read_help(*family or ("--help", "--all")))

    def test_the_overview_fits_a_screen_and_names_every_command(self):
        lines = read_help().splitlines()
        self.assertLess(len(lines), 24)
        self.assertLessEqual(max(map(len, lines)), 80)
        self.assertEqual(
            set(self.list_commands()) - set(re.findall(r"[a-z-]+", " ".join(lines))),
            {"update-genesis", "rollback-genesis"},
        )

    def test_every_command_has_examples_whose_options_it_lists(self):
        for name in self.list_commands():
            for command in [(name, word) for word in self.list_commands(name)] or [(name,)]:
                examples = re.findall(r"(?m)^    stagger .*", read_help(*command))
                self.assertTrue(examples, command)
                for option in re.findall(r"--[a-z-]+", " ".join(examples)):
                    self.assertRegex(read_help(*command), rf"(?m)^  {option}\s", command)


class Lines(unittest.TestCase):
    def test_commands_and_options_exist(self):
        seen = 0
        for path in PAGES:
            for line in (
                "".join(find_code_blocks(read_source_file(path))).replace("\\\n", " ").splitlines()
            ):
                for words in find_stagger_calls(line):
                    seen += 1
                    with self.subTest(page=os.path.relpath(path, SOURCE), line=line):
                        self.assertIsNone(find_unknown_argument(words))
        self.assertGreater(seen, 50)

    def test_what_does_not_exist_is_noticed(self):
        for line, fault in {
            "stagger puase": "puase",
            "stagger tx unpuase --wait": "tx unpuase",
            "stagger status --wach": "--wach",
            "sleep 1 && stagger tx pause --wait --now": "--now",
            "stagger status --watch": None,
        }.items():
            self.assertEqual(
                [find_unknown_argument(words) for words in find_stagger_calls(line)], [fault], line
            )


def find_program_strings():
    """Yields (file, string literal) for the program's sources, with X in place of each format
    specifier."""
    for path in glob.glob(SOURCE + "/coord/*.[ch]") + glob.glob(
        SOURCE + "/node/**/*.[ch]", recursive=True
    ):
        text = re.sub(
            r'"(?:\s*PRI\w+)?\s*"', "", re.sub(r"(?<=%)\" PRI\w+", 'd"', read_source_file(path))
        )
        for literal in re.findall(r'"((?:[^"\\\n]|\\.)*)"', text):
            yield (
                os.path.relpath(path, SOURCE),
                re.sub(
                    r"%%|%[-.\d*]*(?:l|z|j)*[a-z](?!\w)|\$\w",
                    "X",
                    literal.replace("%sst", "st").replace("\\n", " "),
                ),
            )


class Texts(unittest.TestCase):
    """The commands, options and settings that the program's messages mention must exist."""

    def test_commands_and_options_exist(self):
        seen = 0
        for path, text in find_program_strings():
            for line in re.findall(r"`([^`]*\bstagger [^`]+)`", text):
                if " X" in line.split("stagger", 1)[1][:2]:  # the command itself is filled in
                    continue
                # Chains have their own verbs for one transaction, with the same options.
                for words in find_stagger_calls(line.replace("tx X ", "tx unpause ")):
                    seen += 1
                    with self.subTest(file=path, line=line):
                        self.assertIsNone(find_unknown_argument(words))
        self.assertGreater(seen, 80)

    def test_settings_exist(self):
        known = set(re.findall(r"\[(\w+\.\w+)\]", read_help("run")))
        sections = "|".join({name.split(".")[0] for name in known})
        seen = 0
        for path, text in find_program_strings():
            for name in re.findall(
                rf"(?<![\w./`-])((?:{sections})\.(?!conf|h\b|io\b)[a-z_]+)(?![\w./])",
                text if " " in text else "",
            ):
                seen += 1
                with self.subTest(file=path, text=text):
                    self.assertTrue(name in known, name)
        self.assertGreater(seen, 150)


class Settings(Case):
    def test_the_example(self):
        os.mkdir("etc")
        os.mkdir("state", 0o700)
        text = read_source_file("node/agent.conf").replace("/etc/stagger", os.path.abspath("etc"))
        self.write("agent.conf", text.replace("/var/lib/stagger", os.path.abspath("state")))
        self.write("etc/passphrase", "correct horse battery staple\n")
        self.succeeds(["keys", "import", "validator", "--file", "key", "--config", "agent.conf"])
        done = self.succeeds(["run", "--config", "agent.conf", "--check-config"])
        self.assertEqual(done.out, "ok\n")

    def test_the_others(self):
        found = [
            block
            for path in PAGES
            for block in find_code_blocks(read_source_file(path))
            if re.match(r"\[(?:process|docker|systemd|command|hooks)\]\n", block)
        ]
        self.assertGreaterEqual(len(found), 5)
        for text in found:
            with self.subTest(text):
                self.write("agent.conf", text)
                self.succeeds(["run", "--config", "agent.conf", "--print-config"])


class Unit(Case):
    def test_systemd_takes_it(self):
        text = read_source_file("node/stagger.service")
        for line in (
            "Type=notify",
            "Restart=always",
            "TimeoutStartSec=infinity",
            "StartLimitIntervalSec=0",
        ):
            self.assertIn(f"\n{line}\n", text)
        words = re.search(r"^ExecStart=stagger (.*)$", text, re.MULTILINE)[1]
        self.assertIsNone(find_unknown_argument(words.split()))
        if shutil.which("systemd-analyze"):
            self.write(
                "stagger.service",
                text.replace("ExecStart=stagger ", f"ExecStart={STAGGER} "),
                0o644,
            )
            done = subprocess.run(
                ["systemd-analyze", "verify", "--man=no", "./stagger.service"],
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                check=False,
            )
            self.assertEqual(
                [line for line in done.stdout.splitlines() if "stagger.service" in line], []
            )
        else:
            print("\nskipped: systemd-analyze is not installed")


class MockAgent(socketserver.ThreadingUnixStreamServer):
    """A control socket that accepts every request, and appends it to `asked`."""

    daemon_threads = True

    def __init__(self, path, asked):
        class Yes(socketserver.StreamRequestHandler):
            def handle(self):
                request = json.loads(self.rfile.readline())
                asked.append(
                    {key: value for key, value in request.items() if value not in (False, None)}
                )
                self.wfile.write(
                    b'{"ok":true,"status":0,"text":"so it is","said":[],"state":"IDLE","verdict":{}}\n'
                )

        super().__init__(path, Yes)
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Scripts(Case):
    """Runs the pages' scripts with the real command, against mocks of the agent, systemctl and
    docker that record their calls."""

    def setUp(self):
        super().setUp()
        self.asked = []
        os.mkdir("agent", 0o700)
        os.mkdir("bin")
        os.symlink(STAGGER, "bin/stagger")
        for name in ("docker", "systemctl"):
            self.write(
                f"bin/{name}", f'#!/bin/sh\necho "{name} $*" >> "{os.getcwd()}/told"\n', 0o700
            )
        self.write("told", "")
        self.write("agent.conf", f"[agent]\ndir = {os.getcwd()}/agent\n")
        self.agent = MockAgent("agent/control", self.asked)

    def tearDown(self):
        self.agent.shutdown()
        self.agent.server_close()
        super().tearDown()

    def play(self, script):
        """Runs a shell script, and returns the agent's requests and the calls of systemctl and
        docker that it caused."""
        env = {
            "PATH": f"{os.getcwd()}/bin:{os.environ['PATH']}",
            "STAGGER_CONFIG": f"{os.getcwd()}/agent.conf",
        }
        done = subprocess.run(
            ["sh", "-eu", "-c", script],
            env=env,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=SECONDS_MAX,
            check=False,
        )
        self.assertEqual(done.returncode, 0, f"{script}\n{done.stdout}")
        # each command first asks for the status, to check who answers
        asked = [request for request in self.asked if request["command"] != "status"]
        told = read_source_file(os.path.abspath("told")).splitlines()
        self.asked.clear()
        self.write("told", "")
        return asked, told

    def test_maintenance(self):
        script = next(
            iter(find_code_blocks(read_section("node/guide/OPERATOR.md", "## Maintenance")))
        )
        asked, told = self.play(script)
        self.assertEqual(
            asked,
            [
                {"command": "pause", "reason": "a new disk", "expected_ms": 1200000, "wait": True},
                {"command": "unpause", "wait": True},
            ],
        )
        self.assertEqual(told, [])  # the node's own unit would start a second signer


class Signer(Case):
    @unittest.skipUnless(shutil.which("openssl"), "openssl is not installed")
    def test_the_example_signs(self):
        (block,) = (
            block
            for block in find_code_blocks(
                read_section("node/guide/KEYS.md", "## An external signer")
            )
            if block.startswith("#!")
        )
        self.write(
            "account.pem",
            subprocess.run(
                "openssl ecparam -name secp256k1 -genkey -noout",
                shell=True,
                stdout=subprocess.PIPE,
                check=True,
            ).stdout,
        )
        self.write(
            "signer",
            block.replace("/etc/stagger/account.pem", os.path.abspath("account.pem")),
            0o700,
        )
        # the command verifies each signature before it prints it; lengths of r and s differ from
        # one to the next
        for sequence in range(8):
            self.succeeds(
                [
                    "tx",
                    "pause",
                    "--offline",
                    "--chain-id",
                    "a-1",
                    "--account-number",
                    "1",
                    "--sequence",
                    str(sequence),
                    "--fee",
                    "100ukex",
                    "--timeout-height",
                    "9",
                    "--signer",
                    os.path.abspath("signer"),
                ]
            )
